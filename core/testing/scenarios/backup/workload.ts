// Transactional producers whose records show whether a transaction is whole, and the checks
// on what a backup holds of them.
//
// A record's value is `PRODUCER:TRANSACTION:SIZE:PART`. Each transaction also commits its
// number plus one as the offset of the group `PRODUCER`.

import { createProducer } from "../../../client/producer.ts";
import { type ClientHost, sleep } from "../../../platform/host/host.ts";
import type { SimRandom } from "../../sim/random.ts";
import { check } from "../scenario.ts";

export const TOPICS = ["left", "right"];
export const PARTITION_COUNT = 2;
/** The partition whose offsets the groups commit. */
export const INPUT = { topic: "input", partition: 0 };

interface WorkloadOptions {
  readonly bootstrap: string;
  /** The transactions of each producer. `INPUT` must have this many records. */
  readonly transactionCount: number;
  hostOf(producer: string): ClientHost;
}

export class Workload {
  /** `PRODUCER:TRANSACTION` of those whose commit was never requested. */
  readonly uncommitted = new Set<string>();
  #isStopped = false;
  readonly #running: Promise<void>[];

  constructor(options: WorkloadOptions, random: SimRandom) {
    this.#running = ["p0", "p1", "p2"].map((name) =>
      this.#produce(options, name, random.fork())
    );
  }

  async stop(): Promise<void> {
    this.#isStopped = true;
    await Promise.all(this.#running);
  }

  async #produce(options: WorkloadOptions, name: string, random: SimRandom) {
    const host = options.hostOf(name), { transactionCount } = options;
    for (let number = 0; !this.#isStopped && number < transactionCount;) {
      const producer = createProducer(host, {
        "bootstrap.servers": options.bootstrap,
        "transactional.id": name,
        "linger.ms": 0,
        "compression.type": random.pick(["none", "lz4", "gzip"]),
      });
      try {
        await producer.initTransactions();
        while (!this.#isStopped && number < transactionCount) {
          const id = `${name}:${number++}`, size = 2 + random.below(3);
          this.uncommitted.add(id);
          producer.beginTransaction();
          await Promise.all(
            Array.from({ length: size }, (_, part) =>
              producer.send({
                topic: random.pick(TOPICS),
                partition: random.below(PARTITION_COUNT),
                key: id,
                headers: [{ key: "part", value: String(part) }],
                value: `${id}:${size}:${part}`,
              })),
          );
          await producer.sendOffsets([{ ...INPUT, offset: number }], {
            groupId: name,
          });
          if (random.chance(0.15)) await producer.abortTransaction();
          else {
            this.uncommitted.delete(id);
            await producer.commitTransaction();
          }
          if (random.chance(0.15)) {
            await sleep(host.clock, random.between(0, 3000));
          }
        }
      } catch {
        await sleep(host.clock, 500);
      }
      await producer.close({ timeoutMs: 0 }).catch(() => {});
    }
  }

  /**
   * @param offsets By group.
   * @param isExact Whether the offsets must match the transactions, or may be behind them.
   */
  check(
    what: string,
    values: readonly string[],
    offsets: ReadonlyMap<string, number>,
    isExact: boolean,
  ): void {
    check(new Set(values).size === values.length, `${what} has a record twice`);
    const newest = new Map<string, number>();
    const parts = Map.groupBy(values, (value) => value.split(":", 2).join(":"));
    for (const [id, own] of parts) {
      const [producer, number, size] = own[0].split(":");
      check(!this.uncommitted.has(id), `${what} has aborted transaction ${id}`);
      check(own.length === Number(size), `${what} has torn transaction ${id}`);
      newest.set(
        producer,
        Math.max(newest.get(producer) ?? 0, Number(number) + 1),
      );
    }
    for (const group of new Set([...newest.keys(), ...offsets.keys()])) {
      const [offset, expected] = [
        offsets.get(group) ?? 0,
        newest.get(group) ?? 0,
      ];
      check(
        isExact ? offset === expected : offset <= expected,
        `${what} has offset ${offset} for ${group}, whose transactions end at ${expected}`,
      );
    }
  }
}
