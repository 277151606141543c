// The consumer benchmark, for `kq perf consume` and for Kafka's script.

import type { CommandContext } from "../cli/command.ts";
import { ExitCode } from "../cli/exit_code.ts";
import {
  connectionFlags,
  type FlagRows,
  type FlagValues,
} from "../cli/args/flags.ts";
import {
  type ConsumedUpTo,
  consumerHeader,
  consumerIntervalLine,
  consumerTotalLine,
  metricsTable,
} from "../cli/perf_stats.ts";
import { ExitError } from "../cli/usage_error.ts";
import { type Consumer, createConsumer } from "../../client/consumer.ts";
import {
  createGroupConsumer,
  type GroupConsumer,
} from "../../client/group_consumer.ts";
import { perfConfig, perfTopic, REPORT_INTERVAL_MS } from "./flags.ts";
import { lookingUp } from "../connection/wait_reporter.ts";

export const consumerFlags = {
  topic: { kind: "text", value: "TOPIC", doc: "Same as the argument TOPIC" },
  messages: {
    kind: "whole",
    short: "n",
    also: ["num-records"],
    min: 1,
    default: 1_000_000,
    doc: "Number of records to consume",
  },
  "idle-timeout": {
    kind: "duration",
    doc: "Give up if no record arrives for this long (default 10s)",
  },
  "from-latest": { kind: "switch", doc: "Start at the latest offset" },
  "show-detailed-stats": {
    kind: "switch",
    doc: "Print a line for each reporting interval",
  },
  "reporting-interval": {
    kind: "whole",
    min: 1,
    default: REPORT_INTERVAL_MS,
    doc: "Reporting interval in milliseconds",
  },
  "hide-header": { kind: "switch", doc: "Omit the header line" },
  ...connectionFlags,
} as const satisfies FlagRows;

/** What only Kafka's script offers. */
interface ScriptOptions {
  readonly group?: string;
  /** Replaces the topic. Without `group`, a new group reads it. */
  readonly pattern?: RegExp;
  readonly printsMetrics?: boolean;
}

/** Runs the benchmark, and returns its exit code. */
export async function measureConsumer(
  context: CommandContext,
  flags: FlagValues<typeof consumerFlags>,
  args: readonly string[],
  options: ScriptOptions = {},
): Promise<number> {
  const { host } = context;
  const source = options.pattern ?? perfTopic(args, flags.topic);
  const config = await perfConfig(context, flags, args);
  if (!config.has("check.crcs")) config.set("check.crcs", "true");
  const group = options.group ??
    (options.pattern && `perf-consumer-${Math.floor(host.random() * 1e9)}`);
  const member = group === undefined ? null : createGroupConsumer(
    host,
    new Map([
      ...config,
      ["group.id", group],
      ["auto.offset.reset", flags["from-latest"] ? "latest" : "earliest"],
    ]),
  );
  const consumer = member ?? createConsumer(host, config);
  const isDetailed = flags["show-detailed-stats"];
  try {
    const partitions = source instanceof RegExp ? [] : await lookingUp(
      context,
      consumer.cluster,
      () => consumer.partitionsFor(source),
    );
    if (!flags["hide-header"]) {
      await context.out.line(consumerHeader(isDetailed));
    }
    if (member === null) {
      consumer.assign(partitions);
      if (flags["from-latest"]) consumer.seekToEnd();
      else consumer.seekToBeginning();
    }
    const { start, end } = await read(context, consumer, {
      // The measurement includes the first rebalance, which `subscribe` begins.
      startMs: host.clock.wallMs(),
      rebalanceMs: member === null ? () => 0 : subscribe(member, source),
      countMax: flags.messages,
      idleMs: flags["idle-timeout"] ?? 10_000,
      intervalMs: isDetailed ? flags["reporting-interval"] : Infinity,
    });
    if (!isDetailed) await context.out.line(consumerTotalLine(start, end));
    if (config.get("enable.auto.commit") !== "false") {
      await member?.commitSync();
    }
    if (options.printsMetrics) {
      await context.out.text(metricsTable(consumer.metrics()));
    }
    if (context.interrupted.aborted) return ExitCode.INTERRUPTED;
    if (end.recordCount < flags.messages) {
      const [obstacle] = consumer.obstacles();
      throw new ExitError(
        ExitCode.TIMED_OUT,
        `received ${end.recordCount} of ${flags.messages} records${
          obstacle ? `: ${obstacle.reason.message}` : ""
        }`,
      );
    }
  } finally {
    await (member?.close() ?? consumer.close());
  }
  return ExitCode.DONE;
}

/** @returns A function that returns the time spent in rebalances up to a wall-clock time. */
function subscribe(
  member: GroupConsumer,
  source: string | RegExp,
): (wallMs: number) => number {
  const { clock } = member.cluster.host;
  let sinceMs: number | null = clock.wallMs();
  let endedMs = 0;
  const totalMs = (wallMs: number): number =>
    endedMs + (sinceMs === null ? 0 : wallMs - sinceMs);
  member.subscribe(source, {
    onRevoked: () => void (sinceMs ??= clock.wallMs()),
    onAssigned: () => {
      endedMs = totalMs(clock.wallMs());
      sinceMs = null;
    },
  });
  return totalMs;
}

interface Load {
  readonly startMs: number;
  readonly rebalanceMs: (wallMs: number) => number;
  readonly countMax: number;
  readonly idleMs: number;
  readonly intervalMs: number;
}

const POLL_MS = 100;

async function read(
  { host, out, interrupted }: CommandContext,
  consumer: Consumer,
  { countMax, idleMs, intervalMs, startMs, rebalanceMs }: Load,
): Promise<{ start: ConsumedUpTo; end: ConsumedUpTo }> {
  const { clock } = host;
  const start = { wallMs: startMs, sizeBytes: 0, recordCount: 0 };
  let sizeBytes = 0;
  let recordCount = 0;
  const totals = (wallMs: number = clock.wallMs()): ConsumedUpTo => ({
    wallMs,
    sizeBytes,
    recordCount,
    rebalanceMs: rebalanceMs(wallMs),
  });
  let last: ConsumedUpTo = start;
  let seenMs = clock.monotonicMs();
  interrupted.addEventListener("abort", () => consumer.wakeup());
  while (recordCount < countMax && !interrupted.aborted) {
    const chunks = await consumer.poll(POLL_MS);
    const nowMs = clock.monotonicMs();
    if (chunks.length > 0) seenMs = nowMs;
    else if (nowMs - seenMs > idleMs) break;
    for (const { records } of chunks) {
      for (const { key, value } of records) {
        sizeBytes += (key?.length ?? 0) + (value?.length ?? 0);
      }
      recordCount += records.length;
    }
    const now = totals();
    if (now.wallMs - last.wallMs < intervalMs) continue;
    await out.line(consumerIntervalLine(last, now));
    await out.flush();
    last = now;
  }
  return { start, end: totals() };
}
