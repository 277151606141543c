// Reads the input without sending it: before a load, so that a bad file sends nothing, and for `--dry-run`.

import { type Admin, ConfigResourceType } from "../../client/admin.ts";
import { producerConfig } from "../../platform/config/client/client_config.ts";
import { readConfig } from "../../platform/config/table.ts";
import type { Clock } from "../../platform/host/host.ts";
import type { CommandContext } from "../cli/command.ts";
import { ExitCode } from "../cli/exit_code.ts";
import { formatMoment } from "../cli/expressions/time_expression.ts";
import { TooLongError } from "../cli/formats/byte_scanner.ts";
import type { InputRecord } from "../cli/formats/printed_record.ts";
import type { HarmFlags } from "../cli/harm.ts";
import { ExitError, UsageError } from "../cli/usage_error.ts";
import { withAdminOf } from "../connection/connect.ts";
import { untilInterrupted } from "../connection/wait_reporter.ts";
import { recordBytesMaxOf } from "../records/bulk_producer.ts";
import { occasionalPause } from "../sql_shell/pauses.ts";
import { ifAvailable } from "../topics/replica_status.ts";
import type { ExpiryCheck } from "./expiry.ts";
import type { PlainJsonCheck } from "./plain_json.ts";
import type { RecordSource } from "./record_source.ts";

export interface Target extends HarmFlags {
  readonly topic: string;
  readonly key: string | undefined;
  readonly partition: number | undefined;
  readonly partitioner: string | undefined;
}

/** Why a record would be rejected; `null` if no reason is known. */
export type RecordCheck = (record: InputRecord) => string | null;

interface TopicFacts {
  readonly partitionCount: number;
  /** Empty if the configs cannot be read. */
  readonly entries: readonly { name: string; value: string | null }[];
}

/** @throws {ExitError} At the first record that cannot be read, or that the topic would reject. */
export async function checkFiles(
  context: CommandContext,
  config: Map<string, string>,
  target: Target,
  { sources, expiry }: {
    sources: AsyncIterable<RecordSource>;
    expiry: ExpiryCheck;
  },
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
    await checkSource(context, source, check, expiry).catch((error) => {
      if (!(error instanceof BadRecordError)) throw error;
      throw new ExitError(
        ExitCode.FAILED,
        `${
          source.path ?? "standard input"
        }: ${error.message}; nothing was sent`,
      );
    });
  }
}

/** The load itself creates a missing topic, and reports a missing permission. */
async function visibleFacts(admin: Admin, name: string): Promise<TopicFacts> {
  const [{ error, partitions }] = await admin.describeTopics([name]);
  if (error !== null) return { partitionCount: Infinity, entries: [] };
  const [described] = await ifAvailable(
    admin.describeConfigs([{ type: ConfigResourceType.topic, name }]),
  );
  return {
    partitionCount: partitions.length,
    entries: described?.entries ?? [],
  };
}

export class BadRecordError extends Error {
  /** @param isRejected Whether the record can be read, but the topic would reject it. */
  constructor(message: string, readonly isRejected: boolean) {
    super(message);
  }
}

/** @returns The number of records. @throws {BadRecordError} */
export async function checkSource(
  { interrupted, host }: CommandContext,
  { records }: RecordSource,
  check: RecordCheck,
  expiry: ExpiryCheck,
  plainJson?: PlainJsonCheck,
): Promise<number> {
  const pause = occasionalPause(host.clock);
  for (let count = 0;; count++) {
    let record: InputRecord | null;
    try {
      const next = records.next();
      if (next instanceof Promise) {
        record = await next;
        await pause();
      } else record = next;
    } catch (error) {
      // An oversized line is a rejected record. A line without an end is wrong usage, such as a wrong format.
      const isRejected = error instanceof TooLongError && await error.findEnd();
      // The interrupt may have truncated the line.
      if (interrupted.aborted) throw new ExitError(ExitCode.INTERRUPTED);
      throw error instanceof UsageError
        ? new BadRecordError(error.message, isRejected)
        : error;
    }
    if ((record === null || count % 1024 === 0) && interrupted.aborted) {
      throw new ExitError(ExitCode.INTERRUPTED);
    }
    if (record === null) return count;
    const problem = check(record);
    if (problem !== null) {
      throw new BadRecordError(`${records.place}: ${problem}`, true);
    }
    if (expiry.isSuspect(record.timestampMs)) {
      await expiry.confirm(record.timestampMs, `${records.place}`);
    }
    if (plainJson?.isSuspect(record.value)) {
      await plainJson.confirm(`${records.place}`);
    }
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
  const limits: [string, number][] = [[
    "max.request.size",
    recordBytesMaxOf(config),
  ]];
  if (readConfig(producerConfig, config)["compression.type"] === "none") {
    limits.push([
      "max.message.bytes",
      Number(settings.get("max.message.bytes") ?? Infinity),
    ]);
  }
  const sizeMax = Math.min(...limits.map(([, bytesMax]) => bytesMax));
  const needsKey = settings.get("cleanup.policy")?.includes("compact");
  const timeProblem = timestampCheck(settings, host.clock);
  return ({ key, value, partition: named, timestampMs }) => {
    const problem = timestampMs === undefined ? null : timeProblem(timestampMs);
    if (problem !== null) return problem;
    const partition = target.partition ??
      (target.partitioner === undefined ? named : undefined) ?? 0;
    if (partition >= partitionCount) {
      return `topic ${topic} has no partition ${partition}` +
        (target.partition === undefined
          ? "; --partitioner key chooses the partitions again"
          : "");
    }
    if (needsKey && (target.key ?? key) === null) {
      return `topic ${topic} is compacted, so each record needs a key`;
    }
    const sizeBytes = ((target.key ?? key)?.length ?? 0) + (value?.length ?? 0);
    if (sizeBytes <= sizeMax) return null;
    const limit = limits.find(([, bytesMax]) => sizeBytes > bytesMax)!;
    return `the record has ${sizeBytes} bytes, more than ${limit.join("=")}`;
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
