// kq perf produce

import { command, type CommandContext } from "../../core/tools/cli/command.ts";
import { ExitCode } from "../../core/tools/cli/exit_code.ts";
import {
  connectionFlags,
  dryRunFlags,
} from "../../core/tools/cli/args/flags.ts";
import { ProducerStats } from "../../core/tools/cli/perf_stats.ts";
import { ExitError } from "../../core/tools/cli/usage_error.ts";
import { createProducer, type Producer } from "../../core/client/producer.ts";
import { sleep } from "../../core/platform/host/host.ts";
import { perfConfig, perfTopic, REPORT_INTERVAL_MS } from "./_flags.ts";
import {
  lookingUp,
  sayingWaits,
} from "../../core/tools/connection/wait_reporter.ts";
import { noteDryRun } from "../../core/tools/cli/dry_run.ts";
import { withAdminOf } from "../../core/tools/connection/connect.ts";
import { partitionsOf } from "../../core/tools/topics/topic_partitions.ts";
import { requireOnTopics } from "../../core/tools/access/permissions.ts";
import { anyRecordSize } from "../../core/client/producer/producer_settings.ts";

export default command({
  details: `
    Prints results in the format of kafka-producer-perf-test.`,
  args: [{
    name: "TOPIC",
    doc: "The topic; KEY=VALUE arguments are client settings",
    optional: true,
    many: true,
  }],
  flags: {
    topic: { kind: "text", value: "TOPIC", doc: "Same as the argument TOPIC" },
    "num-records": {
      kind: "whole",
      short: "n",
      min: 1,
      default: 1_000_000,
      doc: "Number of records to produce",
    },
    "record-size": {
      kind: "whole",
      short: "s",
      min: 0,
      max: 2 ** 30,
      default: 100,
      doc: "Value size in bytes",
    },
    throughput: {
      kind: "number",
      min: -1,
      default: -1,
      doc: "Maximum records per second; -1 for no limit",
    },
    "producer-props": {
      kind: "text",
      many: true,
      value: "KEY=VALUE",
      doc: "Producer settings; same as -X",
    },
    ...dryRunFlags,
    ...connectionFlags,
  },
  permissions: { needs: "Write Topic" },
  noUndo: "consumers may read the records at once",
  examples: [
    "kq perf produce orders -n 1000000 -s 100",
    "kq perf produce orders --record-size 1000 -X batch.size=131072 -X linger.ms=5",
  ],
  finishesItself: true,
  run: async (context, { flags, args }) => {
    const topic = perfTopic(args, flags.topic);
    const words = [...args, ...flags["producer-props"]];
    const config = await perfConfig(context, flags, words);
    if (flags["dry-run"]) {
      const { length } = await withAdminOf(
        context,
        config,
        async (admin) => {
          await requireOnTopics(admin, "Write", [topic]);
          return await partitionsOf(admin, [{ topic, partitions: null }]);
        },
      );
      return noteDryRun(
        context,
        `send ${flags["num-records"]} records of ${
          flags["record-size"]
        } bytes to the ${length} partitions of ${topic}`,
      );
    }
    const producer = createProducer(
      context.host,
      config,
      anyRecordSize(config),
    );
    const { clock } = context.host;
    try {
      const { cluster } = producer;
      await lookingUp(context, cluster, () => producer.partitionsFor(topic));
      const stats = new ProducerStats(
        flags["num-records"],
        clock.monotonicMs(),
      );
      const error = await send(context, producer, {
        topic,
        stats,
        recordCount: flags["num-records"],
        values: randomValues(context, flags["record-size"]),
        throughput: flags.throughput,
      });
      await sayingWaits(context, cluster, () => producer.flush());
      await context.out.line(stats.totalLine(clock.monotonicMs()));
      if (error() !== null) {
        throw new ExitError(ExitCode.FAILED, error()!.message);
      }
    } finally {
      await producer.close();
    }
    return context.interrupted.aborted ? ExitCode.INTERRUPTED : ExitCode.DONE;
  },
});

interface Load {
  readonly topic: string;
  readonly stats: ProducerStats;
  readonly recordCount: number;
  readonly values: () => Uint8Array;
  readonly throughput: number;
}

/** Values are sliced from this many letters, enough for consecutive values to differ. */
const LETTER_COUNT = 1 << 16;

function randomValues(
  { host }: CommandContext,
  sizeBytes: number,
): () => Uint8Array {
  const letters = new Uint8Array(LETTER_COUNT + sizeBytes);
  for (let i = 0; i < letters.length; i++) {
    letters[i] = 65 + Math.floor(host.random() * 26);
  }
  return () => {
    const start = Math.floor(host.random() * LETTER_COUNT);
    return letters.subarray(start, start + sizeBytes);
  };
}

/** @returns A function that returns the first error so far. */
async function send(
  { host, out, interrupted }: CommandContext,
  producer: Producer,
  { topic, stats, recordCount, values, throughput }: Load,
): Promise<() => Error | null> {
  const { clock } = host;
  const startMs = clock.monotonicMs();
  let firstError: Error | null = null;
  let reportMs = startMs + REPORT_INTERVAL_MS;
  for (let index = 0; index < recordCount; index++) {
    if (interrupted.aborted || firstError !== null) break;
    const value = values();
    const sentMs = clock.monotonicMs();
    const wait = producer.sendNoWait({ topic, value }, (error) => {
      if (error !== null) firstError ??= error;
      else stats.add(clock.monotonicMs() - sentMs, value.length);
    });
    if (wait !== undefined) await wait;
    if (sentMs >= reportMs) {
      await out.line(stats.windowLine(sentMs));
      await out.flush();
      reportMs = sentMs + REPORT_INTERVAL_MS;
    }
    if (throughput <= 0) continue;
    const aheadMs = startMs + 1000 * (index + 1) / throughput -
      clock.monotonicMs();
    if (aheadMs > 0) await sleep(clock, aheadMs);
  }
  return () => firstError;
}
