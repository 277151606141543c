// `produce --dry-run`: checks the input, the topic and the permissions, without creating the topic.

import type { Admin } from "../../core/client/admin.ts";
import { producerConfig } from "../../core/platform/config/client/client_config.ts";
import { readConfig } from "../../core/platform/config/table.ts";
import { isInternalTopic } from "../../core/replication/metadata/topic_name.ts";
import { withAdminOf } from "../../core/tools/connection/connect.ts";
import {
  requireOnTopics,
  requireTransactionalId,
} from "../../core/tools/access/permissions.ts";
import { partitionsOf } from "../../core/tools/topics/topic_partitions.ts";
import { untilInterrupted } from "../../core/tools/connection/wait_reporter.ts";
import type { CommandContext } from "../../core/tools/cli/command.ts";
import type { HarmFlags } from "../../core/tools/cli/harm.ts";
import { ExpiryCheck } from "./_expiry.ts";
import { noteDryRun } from "../../core/tools/cli/dry_run.ts";
import { ExitCode } from "../../core/tools/cli/exit_code.ts";
import type { InputRecord } from "../../core/tools/cli/formats/printed_record.ts";
import { ExitError } from "../../core/tools/cli/usage_error.ts";
import type { RecordSource } from "./_record_source.ts";
import { recordBytesMaxOf } from "../../core/tools/records/bulk_producer.ts";
import { TooLongError } from "../../core/tools/cli/formats/byte_scanner.ts";
import { configsToCheck } from "../../core/tools/topics/configs_to_check.ts";

interface Target extends HarmFlags {
  readonly topic: string;
  readonly key: string | undefined;
  readonly partition: number | undefined;
  readonly partitioner: string | undefined;
}

/** Why a record would be rejected; `null` if no reason is known. */
type RecordCheck = (record: InputRecord) => string | null;

export async function preview(
  context: CommandContext,
  config: Map<string, string>,
  target: Target,
  sources: AsyncIterable<RecordSource>,
): Promise<void> {
  const check = await untilInterrupted(
    context,
    withAdminOf(
      context,
      config,
      (admin) => checkTopic(context, admin, config, target),
    ),
  );
  const expiry = new ExpiryCheck(context, config, target);
  let count = 0;
  for await (const { records } of sources) {
    for (
      let record;
      (record = await nextOf(context, records)) !== null;
      count++
    ) {
      const problem = check(record);
      if (problem !== null) {
        throw new ExitError(ExitCode.FAILED, `${records.place}: ${problem}`);
      }
      if (expiry.isSuspect(record.timestampMs)) {
        await expiry.confirm(record.timestampMs, `${records.place}`);
      }
    }
  }
  if (context.interrupted.aborted) throw new ExitError(ExitCode.INTERRUPTED);
  noteDryRun(
    context,
    `send ${count} record${count === 1 ? "" : "s"} to ${target.topic}`,
  );
}

/** An oversized line is a rejected record. A line without an end is wrong usage, such as a wrong format. */
async function nextOf(
  { interrupted }: CommandContext,
  records: RecordSource["records"],
): Promise<InputRecord | null> {
  try {
    return await records.next();
  } catch (error) {
    const isRejected = error instanceof TooLongError && await error.findEnd();
    // The interrupt may have truncated the line.
    if (interrupted.aborted) return null;
    throw isRejected ? new ExitError(ExitCode.FAILED, error.message) : error;
  }
}

async function checkTopic(
  context: CommandContext,
  admin: Admin,
  config: Map<string, string>,
  target: Target,
): Promise<RecordCheck> {
  const { topic } = target;
  const { length } = await partitionsOf(admin, [{ topic, partitions: null }]);
  await requireOnTopics(admin, "Write", [topic]);
  const id = config.get("transactional.id");
  if (id !== undefined) await requireTransactionalId(admin, id);
  if (isInternalTopic(topic)) {
    throw new ExitError(
      ExitCode.FAILED,
      `cannot write to the internal topic ${topic}`,
    );
  }
  const [described] = await configsToCheck(
    context,
    admin,
    [topic],
    "whether the topic's configs reject a record",
  );
  const settings = new Map(
    described?.entries.map(({ name, value }) => [name, value]),
  );
  const own = readConfig(producerConfig, config);
  const limits: [string, number][] = [[
    "max.request.size",
    recordBytesMaxOf(config),
  ]];
  if (own["compression.type"] === "none") {
    limits.push([
      "max.message.bytes",
      Number(settings.get("max.message.bytes") ?? Infinity),
    ]);
  }
  return ({ key, value, partition: named }) => {
    const partition = target.partition ??
      (target.partitioner === undefined ? named : undefined) ?? 0;
    if (partition >= length) {
      return `topic ${topic} has no partition ${partition}` +
        (target.partition === undefined
          ? "; --partitioner key chooses the partitions again"
          : "");
    }
    if (
      (target.key ?? key) === null &&
      settings.get("cleanup.policy")?.includes("compact")
    ) {
      return `topic ${topic} is compacted, so each record needs a key`;
    }
    const sizeBytes = ((target.key ?? key)?.length ?? 0) + (value?.length ?? 0);
    const limit = limits.find(([, bytesMax]) => sizeBytes > bytesMax);
    return limit === undefined
      ? null
      : `the record has ${sizeBytes} bytes, more than ${limit.join("=")}`;
  };
}
