// Reads a range of a topic's records for a query, in timestamp order if that matters.

import type { WaitContext } from "../cli/command.ts";
import type { Consumer } from "../../client/consumer.ts";
import type { Input } from "../../processing/sql/cluster/cluster.ts";
import type { TopicRecord } from "../../processing/sql/engine/record_reader.ts";
import { TimeOrder } from "../../processing/sql/input/time_order.ts";
import type { Reading } from "../admin/read_plan.ts";
import { type WaitLimits, WaitReporter } from "../admin/wait_reporter.ts";

const POLL_MS = 1000;
/** Where records never end, one that is there does not wait for long for others. */
const SILENCE_MS = 100;

export class TopicReading implements Input {
  readonly #context: WaitContext;
  readonly #consumer: Consumer;
  readonly #open: Map<number, Reading>;
  readonly #waits: WaitReporter;
  readonly #release: () => void;
  #isClosed = false;
  #isPolling = false;
  #order: TimeOrder<number, TopicRecord> | null = null;

  constructor(
    context: WaitContext,
    consumer: Consumer,
    readings: readonly Reading[],
    { limits, release, end }: {
      readonly end: AbortSignal;
      readonly limits: WaitLimits;
      /** Takes the consumer back. */
      readonly release: (isIdle: boolean) => void;
    },
  ) {
    this.#context = context;
    this.#consumer = consumer;
    this.#open = new Map(
      readings.map((reading) => [reading.partition, reading]),
    );
    this.#waits = new WaitReporter(context, limits);
    const close = () => this.close();
    this.#release = () => {
      end.removeEventListener("abort", close);
      release(!this.#isPolling);
    };
    end.addEventListener("abort", close);
    consumer.assign(readings);
    for (const reading of readings) consumer.seek(reading, reading.position);
    if (end.aborted) close();
  }

  order(): void {
    this.#order = new TimeOrder(this.#open.keys());
  }

  close(): void {
    if (this.#isClosed) return;
    this.#isClosed = true;
    if (this.#isPolling) this.#consumer.wakeup();
    this.#release();
  }

  /** The next records, at least one; `null` at the end, or if the user interrupts. */
  async next(): Promise<TopicRecord[] | null> {
    const order = this.#order;
    while (!this.#isClosed) {
      this.#closeFinished();
      if (order === null) {
        if (this.#open.size === 0) return null;
        const lists = (await this.#poll(POLL_MS)).map(([, own]) => own);
        const records = lists.length === 1
          ? lists[0]
          : ([] as TopicRecord[]).concat(...lists);
        if (records.length > 0) return records;
        continue;
      }
      const ordered = order.take().map(([, record]) => record);
      if (ordered.length > 0) return ordered;
      if (this.#open.size === 0) return null;
      this.#pauseOthers(order.waitedFor);
      const isEndless = this.#open.values().some(({ to }) => to === Infinity);
      const wait = isEndless && !order.isEmpty ? SILENCE_MS : POLL_MS;
      const lists = await this.#poll(wait);
      for (const [partition, records] of lists) order.add(partition, records);
      if (lists.length > 0 || !isEndless) continue;
      const late = order.take(true).map(([, record]) => record);
      if (late.length > 0) return late;
    }
    return null;
  }

  /** Only what is waited for is fetched, so that the rest does not fill the memory. */
  #pauseOthers(waitedFor: readonly number[]): void {
    const wanted = new Set(waitedFor);
    const open = [...this.#open.values()];
    const isWanted = ({ partition }: Reading) => wanted.has(partition);
    this.#consumer.resume(open.filter(isWanted));
    this.#consumer.pause(open.filter((reading) => !isWanted(reading)));
  }

  async #poll(timeoutMs: number): Promise<[number, TopicRecord[]][]> {
    this.#isPolling = true;
    const chunks = await this.#consumer.poll(timeoutMs).catch((error) => {
      if (this.#isClosed) return [];
      throw error;
    });
    this.#isPolling = false;
    if (this.#isClosed) return [];
    this.#waits.look(this.#consumer.obstacles());
    if (chunks.length === 0) this.#context.out?.checkReader();
    return chunks.flatMap(({ records, partition }) => {
      const reading = this.#open.get(partition);
      if (reading === undefined) return [];
      const own: TopicRecord[] = [];
      for (const record of records) {
        if (record.offset >= reading.to) break;
        if (record.offset < reading.from) continue;
        own.push({
          key: record.key,
          value: record.value,
          timestampMs: record.timestampMs,
          headers: record.headers,
          partition,
          offset: record.offset,
        });
      }
      return own.length === 0 ? [] : [[partition, own]];
    });
  }

  // Positions pass markers of transactions and holes of compaction.
  #closeFinished(): void {
    const finished = [...this.#open.values()].filter((reading) =>
      (this.#consumer.currentPosition(reading) ?? reading.position) >=
        reading.to
    );
    if (finished.length === 0) return;
    for (const { partition } of finished) {
      this.#open.delete(partition);
      this.#order?.end(partition);
    }
    this.#consumer.assign([...this.#open.values()]);
  }
}
