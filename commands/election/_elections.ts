// Shared code of the leader election commands: selects the partitions and reports the
// results.

import type { CommandContext } from "../../core/tools/cli/command.ts";
import type { OutputFormat } from "../../core/tools/cli/args/flags.ts";
import { readText, sourceName } from "../../core/tools/cli/read_text.ts";
import { printRows } from "../../core/tools/cli/formats/rows.ts";
import { parseTopicSpec } from "../../core/tools/cli/expressions/topic_spec.ts";
import { UsageError } from "../../core/tools/cli/usage_error.ts";
import type { Admin } from "../../core/client/admin.ts";
import type { PartitionItemResult } from "../../core/client/admin/types.ts";
import {
  partitionKey,
  type TopicPartition,
} from "../../core/client/metadata.ts";
import { errorField, reportItems } from "../../core/tools/cli/item_errors.ts";
import {
  checkOnce,
  partitionsOf as itemsOf,
  placeOf,
} from "../../core/tools/reassignment/reassignment_file.ts";
import { partitionsOf } from "../../core/tools/topics/topic_partitions.ts";

export const electionArguments = [{
  name: "TOPIC",
  flag: "topic",
  doc: "A topic, or some of its partitions (orders:0,2); default: all",
  optional: true,
  many: true,
}] as const;

export const electionFlags = {
  partition: {
    kind: "whole",
    min: 0,
    doc: "Only this partition of the topic",
  },
  "path-to-json-file": {
    kind: "text",
    value: "FILE",
    doc: "Partitions in the JSON format of kafka-leader-election",
  },
  "all-topic-partitions": {
    kind: "switch",
    doc: "All partitions (the default)",
  },
} as const;

/** @returns `null` for all. */
export async function chosenPartitions(
  context: CommandContext,
  admin: Admin,
  args: readonly string[],
  flags: {
    readonly partition: number | undefined;
    readonly "path-to-json-file": string | undefined;
    readonly "all-topic-partitions": boolean;
  },
): Promise<TopicPartition[] | null> {
  const file = flags["path-to-json-file"];
  const ways = [
    args.length > 0,
    file !== undefined,
    flags["all-topic-partitions"],
  ];
  if (ways.filter((each) => each).length > 1) {
    throw new UsageError(
      "topics, --path-to-json-file and --all-topic-partitions are mutually " +
        "exclusive",
    );
  }
  if (flags.partition !== undefined && args.length !== 1) {
    throw new UsageError("--partition needs one topic");
  }
  if (file !== undefined) {
    const name = sourceName(file);
    const partitions = itemsOf(await readText(context, file), name)
      .map((item, index) => placeOf(item, `${name}: partitions[${index}]`));
    checkOnce(partitions, name);
    return partitions;
  }
  if (args.length === 0) return null;
  const specs = flags.partition === undefined
    ? args.map((text) => parseTopicSpec(text))
    : [parseTopicSpec(`${args[0]}:${flags.partition}`)];
  return await partitionsOf(admin, specs);
}

/**
 * Prints the leaders after an election.
 *
 * @returns The exit code; a partition that needed no election is not a failure.
 */
export async function printElected(
  context: CommandContext,
  admin: Admin,
  results: readonly PartitionItemResult[],
  format: OutputFormat,
): Promise<number> {
  const topics = await admin.describeTopics([
    ...new Set(results.map(({ topic }) => topic)),
  ]);
  const leaders = new Map(
    topics.flatMap(({ partitions }) => partitions)
      .map((each) => [partitionKey(each), each.leader]),
  );
  const items = results.map((result) => {
    const isNeedless = result.error?.errorName === "ELECTION_NOT_NEEDED";
    return {
      ...result,
      name: partitionKey(result),
      elected: result.error === null,
      error: isNeedless ? null : result.error,
    };
  });
  await printRows(context.out, format, {
    columns: ["topic", "partition", "leader", "elected"]
      .map((field) => ({ field })),
    nameField: "topic",
    rows: items.map(({ topic, partition, name, elected, error }) => ({
      topic,
      partition,
      leader: leaders.get(name) ?? null,
      elected,
      ...errorField(error),
    })),
  });
  if (!items.some(({ elected, error }) => elected || error !== null)) {
    context.note("no partition needs an election");
  }
  return reportItems(context, items);
}
