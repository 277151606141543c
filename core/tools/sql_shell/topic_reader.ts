// Reads a range of a topic's records for a query, in timestamp order if that matters.

import type { WaitContext } from "../cli/command.ts";
import { type Consumer, positionOf } from "../../client/consumer.ts";
import type { Input } from "../../processing/sql/cluster/cluster.ts";
import type { TopicRecord } from "../../processing/sql/engine/record_reader.ts";
import { TimeOrder } from "../../processing/sql/input/time_order.ts";
import type { Reading } from "../records/read_plan.ts";
import type { WaitLimits } from "../connection/wait_reporter.ts";
import { RangeReader } from "../../client/range_reader.ts";
import { readerOptions, requireComplete } from "../records/incomplete_read.ts";
import type { TopicPartition } from "../../client/metadata.ts";
import { UncommittedRecords } from "./uncommitted_records.ts";

const POLL_MS = 1000;
/** In an unbounded read, an available record waits at most this long for others. */
const SILENCE_MS = 100;

export class TopicReading implements Input {
  readonly #context: WaitContext;
  readonly #consumer: Consumer;
  readonly #reader: RangeReader;
  readonly #isEndless: boolean;
  readonly #closed = new AbortController();
  readonly #release: () => void;
  readonly #uncommitted: UncommittedRecords;
  #isPolling = false;
  #order: TimeOrder<number, TopicRecord> | null = null;

  constructor(
    context: WaitContext,
    consumer: Consumer,
    readings: readonly Reading[],
    { limits, release, end, warn }: {
      readonly warn: (line: string) => void;
      readonly end: AbortSignal;
      readonly limits: WaitLimits;
      /** Releases the consumer. */
      readonly release: (isIdle: boolean) => void;
    },
  ) {
    this.#context = context;
    this.#consumer = consumer;
    this.#reader = new RangeReader(consumer, readings, {
      ...readerOptions(context, limits),
      signal: this.#closed.signal,
    });
    this.#uncommitted = new UncommittedRecords(readings[0].topic, warn);
    for (const reading of readings) {
      positionOf(consumer, reading).onTransactional = (batch) =>
        this.#uncommitted.note(batch, reading.to);
    }
    this.#isEndless = readings.some(({ to }) => to === Infinity);
    const close = () => this.close();
    this.#release = () => {
      end.removeEventListener("abort", close);
      release(!this.#isPolling);
    };
    end.addEventListener("abort", close);
    if (end.aborted) close();
  }

  order(): void {
    this.#order = new TimeOrder(this.#openPartitions());
  }

  close(): void {
    if (this.#closed.signal.aborted) return;
    this.#closed.abort();
    this.#release();
  }

  /**
   * The next records, at least one; `null` at the end, or if the user interrupts.
   *
   * @throws {ExitError} In place of the end, if some records could not be read.
   */
  async next(): Promise<TopicRecord[] | null> {
    const order = this.#order;
    while (!this.#closed.signal.aborted) {
      if (order === null) {
        if (this.#reader.isDone) return this.#end();
        const lists = (await this.#poll(POLL_MS)).map(([, own]) => own);
        const records = lists.length === 1
          ? lists[0]
          : ([] as TopicRecord[]).concat(...lists);
        if (records.length > 0) return records;
        continue;
      }
      const ordered = order.take().map(([, record]) => record);
      if (ordered.length > 0) return ordered;
      if (this.#reader.isDone) return this.#end();
      this.#pauseOthers(order.waitedFor);
      const wait = this.#isEndless && !order.isEmpty ? SILENCE_MS : POLL_MS;
      const before = this.#openPartitions();
      const lists = await this.#poll(wait);
      for (const [partition, records] of lists) order.add(partition, records);
      for (const ended of before.difference(this.#openPartitions())) {
        order.end(ended);
      }
      if (lists.length > 0 || !this.#isEndless) continue;
      const late = order.take(true).map(([, record]) => record);
      if (late.length > 0) return late;
    }
    return null;
  }

  /** Fetch only the awaited partitions, so that the others do not fill memory. */
  #pauseOthers(waitedFor: readonly number[]): void {
    const wanted = new Set(waitedFor);
    const open = this.#reader.open;
    const isWanted = ({ partition }: TopicPartition) => wanted.has(partition);
    this.#consumer.resume(open.filter(isWanted));
    this.#consumer.pause(open.filter((reading) => !isWanted(reading)));
  }

  async #poll(timeoutMs: number): Promise<[number, TopicRecord[]][]> {
    this.#isPolling = true;
    const chunks = await this.#reader.poll(timeoutMs);
    this.#isPolling = false;
    if (this.#closed.signal.aborted) return [];
    if (chunks.length === 0) this.#context.out?.checkReader();
    return chunks.map(({ records, partition }) => [
      partition,
      records.map(({ key, value, timestampMs, headers, offset }) => ({
        key,
        value,
        timestampMs,
        headers,
        partition,
        offset,
      })),
    ]);
  }

  #openPartitions(): Set<number> {
    return new Set(this.#reader.open.map(({ partition }) => partition));
  }

  #end(): null {
    this.#uncommitted.end();
    requireComplete(this.#reader.missing);
    return null;
  }
}
