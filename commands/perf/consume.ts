// kq perf consume

import { command, type CommandContext } from "../../core/tools/cli/command.ts";
import { ExitCode } from "../../core/tools/cli/exit_code.ts";
import { connectionFlags } from "../../core/tools/cli/args/flags.ts";
import {
  type ConsumedUpTo,
  consumerHeader,
  consumerIntervalLine,
  consumerTotalLine,
} from "../../core/tools/cli/perf_stats.ts";
import { ExitError } from "../../core/tools/cli/usage_error.ts";
import { type Consumer, createConsumer } from "../../core/client/consumer.ts";
import { perfConfig, perfTopic, REPORT_INTERVAL_MS } from "./_flags.ts";
import { lookingUp } from "../../core/tools/connection/wait_reporter.ts";

export default command({
  details: `
    Consumes all partitions without a group, and prints results in the format of
    kafka-consumer-perf-test.`,
  args: [{
    name: "TOPIC",
    doc: "The topic; KEY=VALUE arguments are client settings",
    optional: true,
    many: true,
  }],
  flags: {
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
  },
  permissions: { needs: "Read Topic" },
  examples: ["kq perf consume orders -n 1000000"],
  finishesItself: true,
  run: async (context, { flags, args }) => {
    const topic = perfTopic(args, flags.topic);
    const config = await perfConfig(context, flags, args);
    if (!config.has("check.crcs")) config.set("check.crcs", "true");
    const consumer = createConsumer(context.host, config);
    const isDetailed = flags["show-detailed-stats"];
    try {
      const partitions = await lookingUp(
        context,
        consumer.cluster,
        () => consumer.partitionsFor(topic),
      );
      if (!flags["hide-header"]) {
        await context.out.line(consumerHeader(isDetailed));
      }
      consumer.assign(partitions);
      if (flags["from-latest"]) consumer.seekToEnd();
      else consumer.seekToBeginning();
      const { start, end } = await read(context, consumer, {
        countMax: flags.messages,
        idleMs: flags["idle-timeout"] ?? 10_000,
        intervalMs: isDetailed ? flags["reporting-interval"] : Infinity,
      });
      if (!isDetailed) await context.out.line(consumerTotalLine(start, end));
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
      consumer.close();
    }
  },
});

interface Load {
  readonly countMax: number;
  readonly idleMs: number;
  readonly intervalMs: number;
}

const POLL_MS = 100;

async function read(
  { host, out, interrupted }: CommandContext,
  consumer: Consumer,
  { countMax, idleMs, intervalMs }: Load,
): Promise<{ start: ConsumedUpTo; end: ConsumedUpTo }> {
  const { clock } = host;
  const start = { wallMs: clock.wallMs(), sizeBytes: 0, recordCount: 0 };
  let sizeBytes = 0;
  let recordCount = 0;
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
    const now = { wallMs: clock.wallMs(), sizeBytes, recordCount };
    if (now.wallMs - last.wallMs < intervalMs) continue;
    await out.line(consumerIntervalLine(last, now));
    await out.flush();
    last = now;
  }
  return { start, end: { wallMs: clock.wallMs(), sizeBytes, recordCount } };
}
