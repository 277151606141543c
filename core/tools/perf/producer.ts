// The producer benchmark, for `kq perf produce` and for Kafka's script.

import type { CommandContext } from "../cli/command.ts";
import { ExitCode } from "../cli/exit_code.ts";
import {
  connectionFlags,
  dryRunFlags,
  type FlagRows,
  type FlagValues,
} from "../cli/args/flags.ts";
import { metricsTable, ProducerStats } from "../cli/perf_stats.ts";
import { ExitError } from "../cli/usage_error.ts";
import { createProducer, type Producer } from "../../client/producer.ts";
import { sleep } from "../../platform/host/host.ts";
import { perfConfig, perfTopic, REPORT_INTERVAL_MS } from "./flags.ts";
import { lookingUp, sayingWaits } from "../connection/wait_reporter.ts";
import { noteDryRun } from "../cli/dry_run.ts";
import { withAdminOf } from "../connection/connect.ts";
import { partitionsOf } from "../topics/topic_partitions.ts";
import { requireOnTopics } from "../access/permissions.ts";
import { anyRecordSize } from "../../client/producer/producer_settings.ts";

export const producerFlags = {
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
} as const satisfies FlagRows;

const TRANSACTION_MS = 3000;

/** What only Kafka's script offers. */
interface ScriptOptions {
  /** Replaces the random letters. */
  readonly values?: (index: number) => Uint8Array;
  readonly transactionalId?: string;
  readonly transactionMs?: number;
  readonly warmupCount?: number;
  readonly intervalMs?: number;
  readonly printsMetrics?: boolean;
}

/** Runs the benchmark, and returns its exit code. */
export async function measureProducer(
  context: CommandContext,
  flags: FlagValues<typeof producerFlags>,
  args: readonly string[],
  options: ScriptOptions = {},
): Promise<number> {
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
    const size = options.values ? "" : ` of ${flags["record-size"]} bytes`;
    noteDryRun(
      context,
      `send ${
        flags["num-records"]
      } records${size} to the ${length} partitions of ${topic}`,
    );
    return ExitCode.DONE;
  }
  if (options.transactionalId) {
    config.set("transactional.id", options.transactionalId);
  } else if (options.transactionMs && !config.has("transactional.id")) {
    config.set(
      "transactional.id",
      `performance-producer-${Math.floor(context.host.random() * 1e9)}`,
    );
  }
  const isTransactional = Boolean(config.get("transactional.id"));
  const producer = createProducer(
    context.host,
    config,
    anyRecordSize(config),
  );
  const { clock } = context.host;
  try {
    const { cluster } = producer;
    await lookingUp(context, cluster, () => producer.partitionsFor(topic));
    if (isTransactional) await producer.initTransactions();
    const stats = new ProducerStats(
      flags["num-records"],
      clock.monotonicMs(),
    );
    const { error, steadyStats } = await send(context, producer, {
      topic,
      stats,
      recordCount: flags["num-records"],
      values: options.values ?? randomValues(context, flags["record-size"]),
      throughput: flags.throughput,
      transactionMs: isTransactional
        ? options.transactionMs || TRANSACTION_MS
        : null,
      warmupCount: options.warmupCount ?? 0,
      intervalMs: options.intervalMs ?? REPORT_INTERVAL_MS,
    });
    await sayingWaits(context, cluster, () => producer.flush());
    await context.out.line(stats.totalLine(clock.monotonicMs()));
    if (steadyStats !== null) {
      await context.out.line(
        steadyStats.totalLine(clock.monotonicMs(), "steady state records"),
      );
    }
    if (options.printsMetrics) {
      await context.out.text(metricsTable(producer.metrics()));
    }
    if (error() !== null) {
      throw new ExitError(ExitCode.FAILED, error()!.message);
    }
  } finally {
    await producer.close();
  }
  return context.interrupted.aborted ? ExitCode.INTERRUPTED : ExitCode.DONE;
}

interface Load {
  readonly topic: string;
  readonly stats: ProducerStats;
  readonly recordCount: number;
  readonly values: (index: number) => Uint8Array;
  readonly throughput: number;
  /** `null` without transactions. */
  readonly transactionMs: number | null;
  readonly warmupCount: number;
  readonly intervalMs: number;
}

interface Sent {
  /** The first error so far. */
  readonly error: () => Error | null;
  /** Of the records after the warm-up, if there was one. */
  readonly steadyStats: ProducerStats | null;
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

async function send(
  { host, out, interrupted }: CommandContext,
  producer: Producer,
  load: Load,
): Promise<Sent> {
  const { topic, stats, recordCount, values, throughput } = load;
  const { transactionMs, warmupCount, intervalMs } = load;
  const { clock } = host;
  const startMs = clock.monotonicMs();
  let firstError: Error | null = null;
  let reportMs = startMs + intervalMs;
  let steadyStats: ProducerStats | null = null;
  let commitAtMs: number | null = null;
  for (let index = 0; index < recordCount; index++) {
    if (interrupted.aborted || firstError !== null) break;
    const value = values(index);
    const sentMs = clock.monotonicMs();
    if (index === warmupCount && index > 0) {
      steadyStats = new ProducerStats(recordCount - index, sentMs);
    }
    if (transactionMs !== null && commitAtMs === null) {
      producer.beginTransaction();
      commitAtMs = sentMs + transactionMs;
    }
    const wait = producer.sendNoWait({ topic, value }, (error) => {
      if (error !== null) return void (firstError ??= error);
      const latencyMs = clock.monotonicMs() - sentMs;
      stats.add(latencyMs, value.length);
      if (index >= warmupCount) steadyStats?.add(latencyMs, value.length);
    });
    if (wait !== undefined) await wait;
    if (commitAtMs !== null && sentMs >= commitAtMs) {
      await producer.commitTransaction();
      commitAtMs = null;
    }
    if (sentMs >= reportMs) {
      await out.line(stats.windowLine(sentMs));
      await out.flush();
      reportMs = sentMs + intervalMs;
    }
    if (throughput <= 0) continue;
    const aheadMs = startMs + 1000 * (index + 1) / throughput -
      clock.monotonicMs();
    if (aheadMs > 0) await sleep(clock, aheadMs);
  }
  if (commitAtMs !== null) await producer.commitTransaction();
  return { error: () => firstError, steadyStats };
}
