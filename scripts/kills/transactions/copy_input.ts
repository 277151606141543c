// The copiers' input: consecutive numbers, each in the partition given by its remainder;
// and their group's progress through it.

import type { Admin } from "../../../core/client/admin.ts";
import {
  createProducer,
  type Producer,
} from "../../../core/client/producer.ts";
import type { Host } from "../../../core/platform/host/host.ts";
import type { HistoryWriter } from "../../../core/testing/history/history.ts";

interface CopyInputOptions {
  readonly host: Host;
  readonly config: { readonly [key: string]: string };
  readonly topic: string;
  readonly partitionCount: number;
  readonly group: string;
  readonly history: HistoryWriter;
}

/** The numbered input of the copiers, and their group's progress through it. */
export class CopyInput {
  readonly #options: CopyInputOptions;
  readonly #producer: Producer;

  constructor(options: CopyInputOptions) {
    this.#options = options;
    this.#producer = createProducer(options.host, {
      ...options.config,
      "acks": "all",
      "enable.idempotence": "true",
      "linger.ms": "5",
      "delivery.timeout.ms": "600000",
      "max.block.ms": "600000",
    });
  }

  /** Sends the numbers from `first` to `end` (exclusive), and waits until all are acknowledged. */
  async send(first: number, end: number): Promise<void> {
    const { topic, partitionCount, history } = this.#options;
    const sending = Array.from({ length: partitionCount }, async (_, index) => {
      const place = { topic, partition: index };
      const values: string[] = [];
      for (let number = first; number < end; number++) {
        if (number % partitionCount === index) values.push(String(number));
      }
      const id = history.begin({
        kind: "send",
        ...place,
        transaction: null,
        values,
        offsets: [],
      });
      const sent = await Promise.all(
        values.map((value) => this.#producer.send({ ...place, value })),
      );
      history.end(id, "ok", { offsets: sent.map(({ offset }) => offset) });
    });
    await Promise.all(sending);
  }

  /** See `askCommitted`. */
  committed(admin: Admin): Promise<number[]> {
    return askCommitted(admin, this.#options);
  }

  close(): Promise<void> {
    return this.#producer.close();
  }
}

/** A group's offsets by partition, with no transaction in progress; the request is recorded in the history. */
export async function askCommitted(
  admin: Admin,
  { topic, partitionCount, group, history }: Pick<
    CopyInputOptions,
    "topic" | "partitionCount" | "group" | "history"
  >,
): Promise<number[]> {
  const askedMs = Date.now();
  const [{ value, error }] = await admin.listGroupOffsets([{
    group,
    partitions: null,
  }], { timeoutMs: 60_000, requireStable: true });
  if (error !== null) throw error;
  const offsets = new Array<number>(partitionCount).fill(0);
  for (const { partition, offset } of value ?? []) {
    offsets[partition] = Math.max(0, offset);
    history.note({
      kind: "committed",
      topic,
      partition,
      group,
      offset,
      atMs: askedMs,
    });
  }
  return offsets;
}
