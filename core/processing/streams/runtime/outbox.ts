// Sends the output of tasks to the cluster, and tracks each changelog's offset and the
// first record that could not be written.

import { bulkAccessOf, type Producer } from "../../../client/producer.ts";
import { deliveryFailureText } from "../../../client/producer/producer_batch.ts";
import { KafkaError } from "../../../platform/wire/kafka/errors.ts";
import type { DeliveryCallback } from "../../../client/producer/producer_record.ts";
import type { RecordHeader } from "../message.ts";

/** The end of a partition, as far as it was written here. */
interface Written {
  readonly topic: string;
  readonly partition: number;
  nextOffset: number;
  readonly callback: DeliveryCallback;
}

export class Outbox {
  readonly #producer: Producer;
  readonly #partitionCount: (topic: string) => number;
  readonly #written = new Map<string, Written[]>();
  readonly #onRecord: DeliveryCallback = (error) => {
    if (error !== null) this.#failure ??= located(error);
  };
  #failure: Error | null = null;
  #pause: Promise<void> | null = null;
  /** The callbacks that wait for a topic's partition count, in order. */
  readonly #asking = new Map<string, ((count: number) => void)[]>();
  #responded: Promise<unknown> = Promise.resolve();

  constructor(producer: Producer) {
    this.#producer = producer;
    this.#partitionCount = bulkAccessOf(producer).partitionCount;
  }

  /** Why a record was not written; `null` if all is well. */
  get failure(): Error | null {
    return this.#failure;
  }

  /** False if it is better to wait before more is written. */
  get hasSpace(): boolean {
    return this.#pause === null;
  }

  /** What to wait for before more is written; `null` for nothing. */
  takePause(): Promise<void> | null {
    const pause = this.#pause;
    this.#pause = null;
    return pause;
  }

  emit(
    topic: string,
    partition: number | null,
    key: Uint8Array | null,
    value: Uint8Array | null,
    timestampMs: number,
    headers: readonly RecordHeader[],
  ): void {
    const callback = partition === null
      ? this.#onRecord
      : this.#writtenTo(topic, partition).callback;
    const pause = this.#producer.sendNoWait({
      topic,
      partition: partition ?? undefined,
      timestampMs,
      key,
      value,
      headers,
    }, callback);
    if (pause !== undefined) this.#pause = pause;
  }

  /** As `TaskHost.withPartitionCount`. */
  withPartitionCount(topic: string, use: (count: number) => void): void {
    const waiting = this.#asking.get(topic);
    if (waiting !== undefined) return void waiting.push(use);
    const count = this.#partitionCount(topic);
    if (count > 0) return use(count);
    this.#pause = this.#ask(topic, [use]);
    this.#responded = Promise.all([this.#responded, this.#pause]).then(
      () => {},
    );
  }

  /**
   * Waits until all records are written.
   *
   * @throws The error of a record that was not written.
   */
  async flush(): Promise<void> {
    await this.#responded;
    await this.#producer.flush();
    if (this.#failure !== null) throw this.#failure;
  }

  /** The offset after the last record that was written; `null` if none was. */
  nextOffset(topic: string, partition: number): number | null {
    const offset = this.#written.get(topic)?.[partition]?.nextOffset ?? -1;
    return offset < 0 ? null : offset;
  }

  async #ask(topic: string, uses: ((count: number) => void)[]): Promise<void> {
    this.#asking.set(topic, uses);
    try {
      const { length } = await this.#producer.partitionsFor(topic);
      for (const use of uses) use(length);
    } catch (error) {
      this.#failure ??= error as Error;
    }
    this.#asking.delete(topic);
  }

  #writtenTo(topic: string, partition: number): Written {
    let partitions = this.#written.get(topic);
    if (partitions === undefined) {
      partitions = [];
      this.#written.set(topic, partitions);
    }
    return partitions[partition] ??= this.#newWritten(topic, partition);
  }

  #newWritten(topic: string, partition: number): Written {
    const written: Written = {
      topic,
      partition,
      nextOffset: -1,
      callback: (error, metadata) => {
        if (error !== null) this.#failure ??= located(error);
        else written.nextOffset = metadata!.offset + 1;
      },
    };
    return written;
  }
}

/** Adds the partition to a broker's error. Errors of transactions keep their class. */
function located(error: Error): Error {
  return error instanceof KafkaError && error.constructor === KafkaError
    ? new KafkaError(error.errorName, deliveryFailureText(error), {
      cause: error,
    })
    : error;
}
