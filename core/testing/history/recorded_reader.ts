// A read_committed reader that records everything it receives in a history. Sometimes it
// rewinds and starts a new session, to check that the value at an offset never changes.

import { decodeUtf8 } from "../../platform/base/bytes.ts";
import { asError } from "../../client/client_error.ts";
import {
  type Consumer,
  createConsumer,
  type RecordChunk,
} from "../../client/consumer.ts";
import type { TopicPartition } from "../../client/metadata.ts";
import { type Host, HostError, sleep } from "../../platform/host/host.ts";
import { KafkaError } from "../../platform/wire/kafka/errors.ts";
import type { HistoryWriter } from "./history.ts";
import type { SimRandom } from "../sim/random.ts";

interface RecordedReaderOptions {
  readonly host: Host;
  readonly config: { readonly [key: string]: string };
  readonly partitions: readonly TopicPartition[];
  readonly history: HistoryWriter;
  readonly random: SimRandom;
  readonly logger: (line: string) => void;
  /** How far a new session may rewind. */
  readonly backMax: number;
  /** The mean length of a session. */
  readonly sessionMs: number;
}

const POLL_MS = 200;
const REST_MS = 200;

export class RecordedReader {
  readonly #options: RecordedReaderOptions;
  /** The next offset of each partition, by its index in the options. */
  readonly #next: number[];
  #sessionCount = 0;

  constructor(options: RecordedReaderOptions) {
    this.#options = options;
    this.#next = options.partitions.map(() => 0);
  }

  get sessionCount(): number {
    return this.#sessionCount;
  }

  /** Reads until `isOver` returns true, despite broker failures. */
  async run(isOver: () => boolean): Promise<void> {
    const { host, random, sessionMs, backMax } = this.#options;
    while (!isOver()) {
      const endMs = host.clock.monotonicMs() + random.between(0, 2 * sessionMs);
      const starts = this.#next.map((offset) =>
        Math.max(0, offset - random.below(backMax + 1))
      );
      await this.#session(
        starts,
        () => isOver() || host.clock.monotonicMs() >= endMs,
      );
    }
  }

  /** Reads everything committed so far, from the first record. */
  async readAll(): Promise<void> {
    const { partitions } = this.#options;
    await this.#session(partitions.map(() => 0), async (consumer) => {
      const ends = await consumer.endOffsets(partitions);
      return ends.every(({ value, error }, index) => {
        if (error !== null) throw error;
        const position = consumer.currentPosition(partitions[index]);
        return position !== null && position >= value!.offset;
      });
    });
  }

  async #session(
    starts: readonly number[],
    isOver: (consumer: Consumer) => boolean | Promise<boolean>,
  ): Promise<void> {
    const { host, config, partitions, logger } = this.#options;
    const session = String(this.#sessionCount++);
    const consumer = createConsumer(host, {
      ...config,
      "isolation.level": "read_committed",
      "auto.offset.reset": "none",
    });
    consumer.assign(partitions);
    partitions.forEach((place, index) => consumer.seek(place, starts[index]));
    try {
      do {
        try {
          for (const chunk of await consumer.poll(POLL_MS)) {
            this.#note(chunk, session);
          }
        } catch (error) {
          if (!isPassing(error)) throw error;
          logger(`reader ${session}: ${asError(error).message}`);
          await sleep(host.clock, REST_MS);
        }
      } while (!await isOver(consumer));
    } finally {
      consumer.close();
    }
  }

  #note({ topic, partition, records }: RecordChunk, session: string): void {
    const { partitions, history } = this.#options;
    history.note({
      kind: "poll",
      topic,
      partition,
      isolation: "read_committed",
      session,
      group: null,
      offsets: records.map(({ offset }) => offset),
      values: records.map(({ value }) => decodeUtf8(value!)),
    });
    const index = partitions.findIndex((place) =>
      place.topic === topic && place.partition === partition
    );
    const next = records.at(-1)!.offset + 1;
    this.#next[index] = Math.max(this.#next[index], next);
  }
}

/** True if the error is transient, so the next call may succeed. */
function isPassing(error: unknown): boolean {
  return error instanceof HostError ||
    (error instanceof KafkaError && error.retriable);
}
