// Reads the input without sending it: before a load, so that a bad file sends nothing, and for `--dry-run`.

import { type Admin, ConfigResourceType } from "../../client/admin.ts";
import { recordSizeMax } from "../../client/producer/producer_record.ts";
import { varintSize } from "../../platform/base/varint.ts";
import { producerConfig } from "../../platform/config/client/client_config.ts";
import { readConfig } from "../../platform/config/table.ts";
import type { Clock } from "../../platform/host/host.ts";
import { BATCH_HEADER_BYTES } from "../../platform/record/batch_header.ts";
import {
  encodeHeaderKeys,
  recordBodySize,
} from "../../platform/record/record.ts";
import { KafkaError } from "../../platform/wire/kafka/errors.ts";
import { schemaIdOf } from "../../processing/schemas/framing.ts";
import type { CommandContext } from "../cli/command.ts";
import { ExitCode } from "../cli/exit_code.ts";
import { formatMoment } from "../cli/expressions/time_expression.ts";
import { SIDES } from "../cli/formats/content_types.ts";
import type { InputRecord } from "../cli/formats/printed_record.ts";
import { ExitError, UsageError } from "../cli/usage_error.ts";
import { withAdminOf } from "../connection/connect.ts";
import { untilInterrupted } from "../connection/wait_reporter.ts";
import { hasName } from "../inventory/read_errors.ts";
import { recordBytesMaxOf } from "../records/bulk_producer.ts";
import { occasionalPause } from "../sql_shell/pauses.ts";
import { ifAvailable } from "../topics/replica_status.ts";
import type { RecordSource } from "./record_source.ts";
import { changedRecord, type Checks, type Target } from "./target.ts";

/** Why a record would be rejected; `null` if no reason is known. */
export type RecordCheck = (record: InputRecord) => string | null;

export interface TopicFacts {
  readonly partitionCount: number;
  /** Empty if the configs cannot be read. */
  readonly entries: readonly { name: string; value: string | null }[];
}

/** @throws {ExitError} At the first record that cannot be read, or that the topic would reject. */
export async function checkFiles(
  context: CommandContext,
  config: Map<string, string>,
  target: Target,
  sources: AsyncIterable<RecordSource>,
  checks: Checks,
): Promise<void> {
  let check: RecordCheck | undefined;
  for await (const source of sources) {
    check ??= recordCheck(
      context,
      config,
      target,
      await untilInterrupted(
        context,
        withAdminOf(
          context,
          config,
          (admin) => visibleFacts(admin, target.topic),
        ),
      ),
    );
    await checkSource(
      context,
      source,
      target,
      check,
      checks,
      "; nothing was sent",
    );
  }
}

/** The topic that the brokers would create. @throws {KafkaError} If they would not. */
export async function newTopicFacts(
  admin: Admin,
  name: string,
): Promise<TopicFacts> {
  const [{ error, partitionCount, configs }] = await admin.createTopics([{
    name,
  }], { validateOnly: true });
  if (error !== null) throw error;
  return {
    partitionCount: partitionCount > 0 ? partitionCount : Infinity,
    entries: configs ?? [],
  };
}

/** The load itself creates a missing topic, and reports a missing permission. */
async function visibleFacts(admin: Admin, name: string): Promise<TopicFacts> {
  const unknown = { partitionCount: Infinity, entries: [] };
  const [{ error, partitions }] = await admin.describeTopics([name]);
  if (hasName(error, "UNKNOWN_TOPIC_OR_PARTITION")) {
    return await newTopicFacts(admin, name).catch((error) => {
      if (error instanceof KafkaError) return unknown;
      throw error;
    });
  }
  if (error !== null) return unknown;
  const [described] = await ifAvailable(
    admin.describeConfigs([{ type: ConfigResourceType.topic, name }]),
  );
  return {
    partitionCount: partitions.length,
    entries: described?.entries ?? [],
  };
}

/**
 * @param suffix Ends the message of an error.
 * @returns The number of records.
 * @throws {ExitError} At the first record that cannot be read, or that the topic would reject.
 */
export async function checkSource(
  { interrupted, host }: CommandContext,
  { records, path }: RecordSource,
  target: Target,
  check: RecordCheck,
  checks: Checks,
  suffix: string = "",
): Promise<number> {
  const pause = occasionalPause(host.clock);
  const failure = (problem: string) =>
    new ExitError(
      ExitCode.FAILED,
      `${path ?? "standard input"}: ${problem}${suffix}`,
    );
  for (let count = 0;; count++) {
    let record: InputRecord | null;
    try {
      const next = records.next();
      if (next instanceof Promise) {
        record = await next;
        await pause();
      } else record = next;
    } catch (error) {
      // The interrupt may have truncated the line.
      if (interrupted.aborted) throw new ExitError(ExitCode.INTERRUPTED);
      throw error instanceof UsageError ? failure(error.message) : error;
    }
    if ((record === null || count % 1024 === 0) && interrupted.aborted) {
      throw new ExitError(ExitCode.INTERRUPTED);
    }
    if (record === null) return count;
    record = changedRecord(record, target);
    const problem = check(record);
    if (problem !== null) throw failure(`${records.place}: ${problem}`);
    const confirmed = checks.confirm(record, records.place);
    if (confirmed !== undefined) await confirmed;
  }
}

export function recordCheck(
  { host }: CommandContext,
  config: Map<string, string>,
  target: Target,
  { partitionCount, entries }: TopicFacts,
): RecordCheck {
  const { topic } = target;
  const settings = new Map(entries.map(({ name, value }) => [name, value]));
  const requestBytesMax = recordBytesMaxOf(config);
  const batchBytesMax =
    readConfig(producerConfig, config)["compression.type"] === "none"
      ? Number(settings.get("max.message.bytes") ?? Infinity)
      : Infinity;
  const needsKey = settings.get("cleanup.policy")?.includes("compact");
  const validated = SIDES.filter((side) =>
    settings.get(`confluent.${side}.schema.validation`) === "true"
  );
  const timeProblem = timestampCheck(settings, host.clock);
  return (record) => {
    const { key, value, headers, partition = 0, timestampMs } = record;
    const problem = timestampMs === undefined ? null : timeProblem(timestampMs);
    if (problem !== null) return problem;
    if (partition >= partitionCount) {
      return `topic ${topic} has no partition ${partition}` +
        (target.partition === undefined
          ? "; --partitioner key chooses the partitions again, or give the topic more partitions first"
          : "");
    }
    if (needsKey && key === null) {
      return `topic ${topic} is compacted, so each record needs a key`;
    }
    for (const side of validated) {
      if (record[side] === null || schemaIdOf(record[side]) !== null) continue;
      return `the ${side} has no schema id, but the topic has confluent.${side}.schema.validation=true; add --encode ${side}`;
    }
    // The producer limits an estimate, and the broker the exact size.
    const estimateBytes = recordSizeMax(key, value, headers);
    if (estimateBytes > requestBytesMax) {
      return `the record needs ${estimateBytes} bytes, more than max.request.size=${requestBytesMax}`;
    }
    if (BATCH_HEADER_BYTES + estimateBytes <= batchBytesMax) return null;
    const bodyBytes = recordBodySize({ key, value, headers, timestampMs: 0 }, {
      offsetDelta: 0,
      timestampDelta: 0,
    }, encodeHeaderKeys(headers));
    const sizeBytes = BATCH_HEADER_BYTES + varintSize(bodyBytes) + bodyBytes;
    return sizeBytes <= batchBytesMax
      ? null
      : `the record needs ${sizeBytes} bytes, more than max.message.bytes=${batchBytesMax}`;
  };
}

/** A broker accepts only timestamps near its own time. */
function timestampCheck(
  settings: ReadonlyMap<string, string | null>,
  clock: Clock,
): (timestampMs: number) => string | null {
  if (settings.get("message.timestamp.type") === "LogAppendTime") {
    return () => null;
  }
  const [before, after] = ["before", "after"].map((side) => {
    const name = `message.timestamp.${side}.max.ms`;
    return { name, limitMs: Number(settings.get(name) ?? Infinity) };
  });
  let nowMs = clock.wallMs();
  const isAccepted = (timestampMs: number): boolean =>
    timestampMs >= nowMs - before.limitMs &&
    timestampMs <= nowMs + after.limitMs;
  return (timestampMs) => {
    if (isAccepted(timestampMs)) return null;
    // A dry run can read live records for a long time.
    nowMs = clock.wallMs();
    if (isAccepted(timestampMs)) return null;
    const { name, limitMs } = timestampMs < nowMs ? before : after;
    return `the timestamp ${
      formatMoment(timestampMs)
    } is further from now than the topic's ${name}=${limitMs} allows`;
  };
}
