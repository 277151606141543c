// Reads a range of a topic's records for a query, in timestamp order if that matters.

import type { WaitContext } from "../cli/command.ts";
import type { Consumer, RecordChunk } from "../../client/consumer.ts";
import type { Input } from "../../processing/sql/cluster/cluster.ts";
import type { TopicRecord } from "../../processing/sql/engine/record_reader.ts";
import { TimeOrderReader } from "../records/time_order_reader.ts";
import type { Reading } from "../records/read_plan.ts";
import type { WaitLimits } from "../connection/wait_reporter.ts";
import { RangeReader } from "../../client/range_reader.ts";
import { readerOptions, requireComplete } from "../records/incomplete_read.ts";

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
  #isPolling = false;
  #merge: TimeOrderReader<TopicRecord> | null = null;

  constructor(
    context: WaitContext,
    consumer: Consumer,
    readings: readonly Reading[],
    { limits, release, end }: {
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
    this.#merge = new TimeOrderReader(this.#consumer, this.#reader, recordsOf);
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
    while (!this.#closed.signal.aborted) {
      if (this.#reader.isDone) return this.#end();
      this.#isPolling = true;
      const records = await this.#poll();
      this.#isPolling = false;
      if (this.#closed.signal.aborted) break;
      if (records.length > 0) return records;
      this.#context.out?.checkReader();
    }
    return null;
  }

  async #poll(): Promise<TopicRecord[]> {
    const merge = this.#merge, isEndless = this.#isEndless;
    if (merge !== null) {
      const waitMs = isEndless && merge.isHolding ? SILENCE_MS : POLL_MS;
      return await merge.poll(waitMs, isEndless);
    }
    const lists = (await this.#reader.poll(POLL_MS)).map(recordsOf);
    return lists.length === 1
      ? lists[0]
      : ([] as TopicRecord[]).concat(...lists);
  }

  #end(): null {
    requireComplete(this.#reader.missing);
    return null;
  }
}

function recordsOf({ records, partition }: RecordChunk): TopicRecord[] {
  return records.map(({ key, value, timestampMs, headers, offset }) => ({
    key,
    value,
    timestampMs,
    headers,
    partition,
    offset,
  }));
}
