// Copies partitions with Apache Kafka's own transactional copier, one run after another,
// each from the previous run's committed offset: exactly once, whatever happens to the
// brokers meanwhile.

import { partitionOfKey } from "../../../core/coordinators/shards/key_hash.ts";
import { pause } from "../../../core/testing/wait_until.ts";
import type { JavaPrograms } from "../../harness/java/java_programs.ts";

const COPIER = "org.apache.kafka.tools.TransactionalMessageCopier";
const CONSOLE = "org.apache.kafka.tools.consumer.ConsoleConsumer";
const PER_TRANSACTION = 500;
const SILENCE_MS = 15_000;
const BETWEEN_MS = 500;

/** A name with this prefix that maps to a given partition of an internal topic. */
export function nameIn(
  partition: number,
  partitionCount: number,
  start: string,
): string {
  for (let number = 0;; number++) {
    const name = `${start}-${number}`;
    if (partitionOfKey(name, partitionCount) === partition) return name;
  }
}

interface CopiesOptions {
  readonly programs: JavaPrograms;
  readonly bootstrap: string;
  readonly from: string;
  readonly to: string;
  /** How many partitions are copied, from 0 on. */
  readonly partitionCount: number;
  /** The partition count of the group and transaction topics; each copy maps to a different partition. */
  readonly internalPartitionCount: number;
}

/**
 * Copies partitions one after another with Apache Kafka's transactional copier, exactly
 * once.
 */
export class TransactionalCopies {
  readonly #options: CopiesOptions;
  #isStopping = false;
  /** Copiers that gave up, as some do when their coordinator is killed; the next ones continue. */
  failedCount = 0;
  runCount = 0;
  readonly #done: Promise<void>;

  constructor(options: CopiesOptions) {
    this.#options = options;
    this.#done = this.#copyAll();
  }

  /** Copies the rest once the source has ended, and stops. @throws {Error} If that fails. */
  async finish(): Promise<void> {
    this.#isStopping = true;
    await this.#done;
    for (let index = 0; index < this.#options.partitionCount; index++) {
      await this.#copy(index);
    }
  }

  /** The committed values of a partition of the copy, in order. */
  async read(partition: number): Promise<string[]> {
    const { programs, bootstrap, to } = this.#options;
    const text = await programs.run(CONSOLE, [
      ...["--bootstrap-server", bootstrap, "--topic", to],
      ...["--partition", `${partition}`, "--offset", "earliest"],
      ...["--isolation-level", "read_committed"],
      ...["--timeout-ms", `${SILENCE_MS}`],
    ]);
    return text.split("\n").filter((line) => /^\d+$/.test(line));
  }

  async #copyAll(): Promise<void> {
    for (let turn = 0; !this.#isStopping; turn++) {
      try {
        await this.#copy(turn % this.#options.partitionCount);
      } catch {
        this.failedCount += 1;
      }
      await pause(BETWEEN_MS);
    }
  }

  /** Copies a partition up to its current end offset. */
  async #copy(partition: number): Promise<void> {
    const { programs, bootstrap, from, to, internalPartitionCount } =
      this.#options;
    const name = (start: string) =>
      nameIn(partition % internalPartitionCount, internalPartitionCount, start);
    this.runCount += 1;
    await programs.run(COPIER, [
      ...["--broker-list", bootstrap, "--input-topic", from],
      ...["--input-partition", `${partition}`, "--output-topic", to],
      ...["--consumer-group", name("copies")],
      ...["--transactional-id", name("copier"), "--use-group-metadata"],
      ...["--transaction-size", `${PER_TRANSACTION}`],
      "--enable-random-aborts",
    ]);
  }
}
