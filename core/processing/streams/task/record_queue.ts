// The queued records of one topic for a task. The first one is already deserialized,
// and its timestamp decides when it is processed.
//
// A record that is dropped, or is unreadable and may be skipped, is not scheduled
// unless it is the last one. It is then scheduled without a message, so that the task
// can record its progress.

import type { Message, Source } from "../message.ts";
import { settled } from "../operators/settled.ts";
import type { SourceNode } from "../topology/plan.ts";
import { keyOf, valueOf } from "./input_fields.ts";
import { ProcessingError } from "./processing_error.ts";
import type { InputRecord } from "./task_host.ts";

/** A record as the topology receives it; the message is `null` if it is not processed. */
export interface ReadRecord {
  readonly record: InputRecord;
  readonly message: Message<unknown, unknown> | null;
}

/** Handles the records that the topology does not get. */
export interface Rejects {
  /** For one that its `timestamp` option drops. */
  drop(node: string, from: Source): void;
  /** For one that cannot be read. @throws {ProcessingError} Unless it may be skipped. */
  fail(
    node: string,
    error: ProcessingError,
    from: Source,
    record: InputRecord,
  ): void;
}

/** First in, first out. */
export class RecordQueue {
  readonly topic: string;
  readonly source: SourceNode;
  readonly #partition: number;
  readonly #rejects: Rejects;
  #records: readonly InputRecord[] = [];
  #later: (readonly InputRecord[])[] = [];
  #index = 0;
  #size = 0;
  #head: ReadRecord | null = null;
  /** The highest time of the records that were taken out; -1 before the first. */
  partitionMs = -1;
  /** The offset of the next record; `null` before the first has arrived. */
  nextOffset: number | null = null;

  constructor(
    topic: string,
    source: SourceNode,
    partition: number,
    rejects: Rejects,
  ) {
    this.topic = topic;
    this.source = source;
    this.#partition = partition;
    this.#rejects = rejects;
  }

  /** Records that wait. */
  get size(): number {
    return this.#size + (this.#head === null ? 0 : 1);
  }

  /** The timestamp of the next record; -1 if it has none. */
  get headMs(): number {
    return this.#head?.message?.timestampMs ?? -1;
  }

  /** @throws {ProcessingError} For one that cannot be read, if it is next. */
  add(records: readonly InputRecord[]): void {
    if (records.length === 0) return;
    this.nextOffset ??= records[0].offset;
    this.#later.push(records);
    this.#size += records.length;
    this.#fillHead();
  }

  /**
   * Removes and returns the next record, which must exist.
   *
   * @throws {ProcessingError} If the one after it cannot be read.
   */
  poll(): ReadRecord {
    const head = this.#head!;
    this.partitionMs = Math.max(this.partitionMs, this.headMs);
    this.#head = null;
    this.nextOffset = head.record.offset + 1;
    this.#fillHead();
    return head;
  }

  #fillHead(): void {
    while (this.#head === null) {
      const record = this.#records[this.#index++];
      if (record === undefined) {
        const records = this.#later.shift();
        if (records === undefined) {
          this.#records = [];
          this.#index = 0;
          return;
        }
        this.#records = records;
        this.#index = 0;
        continue;
      }
      this.#size--;
      const message = this.#read(record);
      if (message !== null || this.#size === 0) {
        this.#head = { record, message };
      }
    }
  }

  #sourceOf({ partition = this.#partition, offset }: InputRecord): Source {
    return { topic: this.topic, partition, offset };
  }

  #read(record: InputRecord): Message<unknown, unknown> | null {
    const { key, value, timestamp } = this.source;
    const { timestampMs, headers } = record;
    try {
      const message = {
        key: keyOf(record, key, this.topic),
        value: valueOf(record, value, this.topic),
        timestampMs,
        headers,
      };
      if (timestamp !== null) {
        message.timestampMs = wholeMs(
          timestamp({ ...message }, this.partitionMs),
        );
        if (message.timestampMs >= 0) return message;
        this.#rejects.drop(this.source.name, this.#sourceOf(record));
        return null;
      }
      if (timestampMs >= 0) return message;
      throw new RangeError(
        `the record has the time ${timestampMs}, which no window can hold; give ` +
          "the source a `timestamp` option that says what to take, or -1 to drop it",
      );
    } catch (error) {
      const from = this.#sourceOf(record);
      const failure = new ProcessingError(this.source.name, from, error);
      this.#rejects.fail(this.source.name, failure, from, record);
      return null;
    }
  }
}

/** Checks the result of a `timestamp` option; NaN would stop the task's stream time permanently. */
function wholeMs(given: number): number {
  if (Number.isFinite(settled(given))) return Math.floor(given);
  throw new TypeError(
    `the \`timestamp\` option gave ${given} (${typeof given}): expected ` +
      "milliseconds since 1970, or -1 to drop the record",
  );
}
