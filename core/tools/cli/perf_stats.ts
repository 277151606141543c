// Load generator statistics, printed in the format of Kafka's own tools so that the
// same parsers work.
//
// Source: the output of Kafka 3.9's kafka-producer-perf-test and
// kafka-consumer-perf-test.

import type { ClientMetric } from "../../client/client_metrics.ts";

const MIB = 1024 * 1024;

/** The maximum number of latency samples; with more records, every nth is sampled. */
const SAMPLE_COUNT_MAX = 500_000;

/** Counts sent records and their latencies. */
export class ProducerStats {
  readonly #latencies: Uint32Array;
  readonly #sampling: number;
  #sampleCount = 0;
  readonly #startMs: number;
  #windowStartMs: number;
  #total = emptyWindow();
  #window = emptyWindow();

  /** @param recordCount The expected number of records. */
  constructor(recordCount: number, startMs: number) {
    this.#latencies = new Uint32Array(Math.min(recordCount, SAMPLE_COUNT_MAX));
    this.#sampling = Math.max(1, Math.floor(recordCount / SAMPLE_COUNT_MAX));
    this.#startMs = startMs;
    this.#windowStartMs = startMs;
  }

  get recordCount(): number {
    return this.#total.count;
  }

  /** Counts an acknowledged record. */
  add(latencyMs: number, sizeBytes: number): void {
    const wholeMs = Math.floor(latencyMs);
    if (
      this.#total.count % this.#sampling === 0 &&
      this.#sampleCount < this.#latencies.length
    ) {
      this.#latencies[this.#sampleCount++] = wholeMs;
    }
    for (const window of [this.#total, this.#window]) {
      window.count++;
      window.sizeBytes += sizeBytes;
      window.latencySumMs += wholeMs;
      window.latencyMaxMs = Math.max(window.latencyMaxMs, wholeMs);
    }
  }

  /** The report line for the interval since the previous one. */
  windowLine(nowMs: number): string {
    const elapsedMs = nowMs - this.#windowStartMs;
    const { count, sizeBytes, latencySumMs, latencyMaxMs } = this.#window;
    this.#window = emptyWindow();
    this.#windowStartMs = nowMs;
    return `${count} records sent, ${
      fixed(1000 * count / elapsedMs, 1)
    } records/sec (${fixed(1000 * sizeBytes / elapsedMs / MIB, 2)} MB/sec), ${
      fixed(latencySumMs / count, 1)
    } ms avg latency, ${fixed(latencyMaxMs, 1)} ms max latency.`;
  }

  /** The final line, with the totals. */
  totalLine(nowMs: number, noun: string = "records"): string {
    const elapsedMs = nowMs - this.#startMs;
    const { count, sizeBytes, latencySumMs, latencyMaxMs } = this.#total;
    const sorted = this.#latencies.subarray(0, this.#sampleCount).toSorted();
    const percentile = (share: number) =>
      sorted[Math.floor(share * sorted.length)] ?? 0;
    return `${count} ${noun} sent, ${
      fixed(1000 * count / elapsedMs, 6)
    } records/sec (${fixed(1000 * sizeBytes / elapsedMs / MIB, 2)} MB/sec), ${
      fixed(latencySumMs / count, 2)
    } ms avg latency, ${fixed(latencyMaxMs, 2)} ms max latency, ${
      percentile(0.5)
    } ms 50th, ${percentile(0.95)} ms 95th, ${percentile(0.99)} ms 99th, ${
      percentile(0.999)
    } ms 99.9th.`;
  }
}

interface Window {
  count: number;
  sizeBytes: number;
  latencySumMs: number;
  latencyMaxMs: number;
}

function emptyWindow(): Window {
  return { count: 0, sizeBytes: 0, latencySumMs: 0, latencyMaxMs: 0 };
}

/** Formats non-finite values as Java does. */
function fixed(value: number, digits: number): string {
  if (Number.isNaN(value)) return "NaN";
  return Number.isFinite(value) ? value.toFixed(digits) : "Infinity";
}

/** A consumer's totals at a wall-clock time. */
export interface ConsumedUpTo {
  readonly wallMs: number;
  readonly sizeBytes: number;
  readonly recordCount: number;
  /** The time spent in the rebalances of its group, if it has one. */
  readonly rebalanceMs?: number;
}

const NEW_FIELDS =
  "rebalance.time.ms, fetch.time.ms, fetch.MB.sec, fetch.nMsg.sec";

/** The header of a consumer's report: for the summary line, or for per-interval lines. */
export function consumerHeader(isDetailed: boolean): string {
  const times = isDetailed ? "time, threadId" : "start.time, end.time";
  return `${times}, data.consumed.in.MB, MB.sec, data.consumed.in.nMsg, ` +
    `nMsg.sec, ${NEW_FIELDS}`;
}

/** The summary line for everything between two points. */
export function consumerTotalLine(
  start: ConsumedUpTo,
  end: ConsumedUpTo,
): string {
  const elapsedMs = end.wallMs - start.wallMs;
  const mib = end.sizeBytes / MIB;
  const { recordCount, rebalanceMs = 0 } = end;
  const fetchMs = elapsedMs - rebalanceMs;
  return [
    javaDate(start.wallMs),
    javaDate(end.wallMs),
    fixed(mib, 4),
    fixed(1000 * mib / elapsedMs, 4),
    recordCount,
    fixed(1000 * recordCount / elapsedMs, 4),
    rebalanceMs,
    fetchMs,
    fixed(1000 * mib / fetchMs, 4),
    fixed(1000 * recordCount / fetchMs, 4),
  ].join(", ");
}

/** The report line for an interval. */
export function consumerIntervalLine(
  last: ConsumedUpTo,
  now: ConsumedUpTo,
): string {
  const elapsedMs = now.wallMs - last.wallMs;
  const mib = (now.sizeBytes - last.sizeBytes) / MIB;
  const count = now.recordCount - last.recordCount;
  const rebalanceMs = (now.rebalanceMs ?? 0) - (last.rebalanceMs ?? 0);
  const fetchMs = elapsedMs - rebalanceMs;
  const perSecond = (amount: number, timeMs: number = elapsedMs) =>
    fixed(timeMs <= 0 ? 0 : 1000 * amount / timeMs, 4);
  return [
    javaDate(now.wallMs),
    0,
    fixed(now.sizeBytes / MIB, 4),
    perSecond(mib),
    now.recordCount,
    perSecond(count),
    rebalanceMs,
    fetchMs,
    perSecond(mib, fetchMs),
    perSecond(count, fetchMs),
  ].join(", ");
}

/** The output of `--print-metrics`. */
export function metricsTable(metrics: readonly ClientMetric[]): string {
  const names = metrics.map(({ group, name, tags }) => {
    const pairs = Object.entries(tags).map((pair) => pair.join("="));
    return `${group}:${name}:{${pairs.join(", ")}}`;
  });
  const width = names.reduce((most, { length }) => Math.max(most, length), 0);
  const lines = metrics.map(({ value }, index) =>
    `${names[index].padEnd(width)} : ${fixed(value, 3)}\n`
  );
  return `\n${"Metric Name".padEnd(width)}   Value\n${lines.sort().join("")}`;
}

/** `2024-05-01 15:04:05:060`, in UTC. */
function javaDate(wallMs: number): string {
  return new Date(wallMs).toISOString().replace("T", " ").replace(".", ":")
    .slice(0, -1);
}
