// The partitions that the arguments of `consume` select.

import type { CommandContext } from "../../core/tools/cli/command.ts";
import { parseTopicSpec } from "../../core/tools/cli/expressions/topic_spec.ts";
import { ExitError, UsageError } from "../../core/tools/cli/usage_error.ts";
import type { Admin } from "../../core/client/admin.ts";
import type { TopicPartition } from "../../core/client/metadata.ts";
import {
  topicNames,
  topicPattern,
} from "../../core/tools/topics/topic_names.ts";
import { partitionsOf } from "../../core/tools/topics/topic_partitions.ts";
import { chosenTopics } from "../../core/tools/topics/name_patterns.ts";
import { ExitCode } from "../../core/tools/cli/exit_code.ts";
import type { ConsumeFlags } from "./_flags.ts";

/** Combines several patterns into one; `chosenPartitions` reports an invalid one. */
export function anyOf(patterns: readonly string[]): RegExp {
  const all = patterns.map((text) => topicPattern(text).source);
  // Without the anchors, which subscriptions have anyway.
  const inner = all.map((source) => source.slice(1, -1));
  return new RegExp(
    patterns.length === 1 ? patterns[0] : inner.join("|"),
  );
}

/** All partitions of the topics that currently exist. */
export async function partitionsNow(
  admin: Admin,
  args: readonly string[],
  isRegex: boolean,
): Promise<TopicPartition[]> {
  const pattern = isRegex ? topicPattern(anyOf(args).source) : null;
  const topics = pattern === null
    ? topicNames(args)
    : (await admin.listTopics({ includeInternal: true })).map(({ name }) =>
      name
    ).filter((name) => pattern.test(name));
  const described = topics.length === 0
    ? []
    : await admin.describeTopics(topics);
  return described.filter(({ error }) => error === null).flatMap((
    { name, partitions },
  ) => partitions.map((_, partition) => ({ topic: name, partition })));
}

/** The partitions to read at startup. */
export async function chosenPartitions(
  context: CommandContext,
  admin: Admin,
  args: readonly string[],
  flags: ConsumeFlags,
): Promise<TopicPartition[]> {
  // A read without an end includes topics that are created later.
  const unmatched = flags["until-end"] || flags["to-offset"] !== undefined
    ? "error"
    : "warning";
  const specs = flags.regex
    ? (await chosenTopics(context, admin, args, flags, unmatched)).map((
      topic,
    ) => ({
      topic,
      partitions: null,
    }))
    : args.map((text) => parseTopicSpec(text));

  if (specs.length === 0) {
    throw new ExitError(ExitCode.NOT_FOUND, "no topic matches");
  }
  if (flags.partition.length === 0) return await partitionsOf(admin, specs);
  if (specs.some(({ partitions }) => partitions !== null)) {
    throw new UsageError("--partition and TOPIC:N are mutually exclusive");
  }
  const partitions = flags.partition;
  return await partitionsOf(
    admin,
    specs.map(({ topic }) => ({ topic, partitions })),
  );
}
