// Exactly-once copiers that run during broker faults. Numbers are produced at a steady
// rate, group members copy them in transactions, and at the end every number must be
// copied once, with no hanging transaction. Half of the seeds have KIP-848 consumer
// groups.

import type { Admin } from "../../../core/client/admin.ts";
import type { Host } from "../../../core/platform/host/host.ts";
import { EndWatch } from "../../../core/testing/end_watch.ts";
import type { SimRandom } from "../../../core/testing/sim/random.ts";
import { pause, pollUntil } from "../../../core/testing/wait_until.ts";
import { CopierSlot, kqCopier } from "../transactions/copier_slot.ts";
import { CopyInput } from "../transactions/copy_input.ts";
import type { CopyRun } from "../transactions/copy_verdict.ts";
import { historyFile } from "../transactions/history_files.ts";

const INPUT = "numbers";
const OUTPUT = "copies";
const GROUP = "copiers";
const INPUT_PARTITIONS = 4;
const OUTPUT_PARTITIONS = 3;
const COPIERS = 2;
const CHUNK_COUNT = 100;
const PER_SECOND = 200;
const TRANSACTION_TIMEOUT_MS = 5000;
const LAST_RECORDS_MS = 120_000;

interface ReplicaCopiesOptions {
  readonly host: Host;
  readonly config: { readonly [key: string]: string };
  /** TLS and SASL settings for the copiers. */
  readonly login?: Readonly<Record<string, string>>;
  readonly directory: string;
  readonly random: SimRandom;
  readonly hasNewerGroups: boolean;
  readonly problem: (text: string) => void;
}

/**
 * Runs exactly-once copiers during broker faults and checks that every number is copied
 * once.
 */
export class ReplicaCopies {
  static readonly topics = [
    { name: INPUT, partitionCount: INPUT_PARTITIONS },
    { name: OUTPUT, partitionCount: OUTPUT_PARTITIONS },
  ];
  static readonly outputs = Array.from(
    { length: OUTPUT_PARTITIONS },
    (_, partition) => ({ topic: OUTPUT, partition }),
  );
  readonly #options: ReplicaCopiesOptions;
  readonly #input: CopyInput;
  readonly #copiers: readonly CopierSlot[];
  readonly #ends: EndWatch;
  #recordCount = 0;
  #isOver = false;

  constructor(options: ReplicaCopiesOptions) {
    const { host, config, directory, random, problem } = options;
    this.#options = options;
    this.#input = new CopyInput({
      host,
      config,
      topic: INPUT,
      partitionCount: INPUT_PARTITIONS,
      group: GROUP,
      history: historyFile(directory, "input"),
    });
    this.#ends = new EndWatch({
      host,
      config,
      partitions: ReplicaCopies.outputs,
      history: historyFile(directory, "ends"),
      intervalMs: 200,
    });
    const isNewer = random.chance(0.5) && options.hasNewerGroups;
    this.#copiers = Array.from(
      { length: COPIERS },
      (_, index) =>
        new CopierSlot({
          index,
          kind: kqCopier,
          random,
          isHasty: false,
          orders: {
            bootstrap: config["bootstrap.servers"],
            directory,
            input: INPUT,
            output: OUTPUT,
            outputPartitionCount: OUTPUT_PARTITIONS,
            group: GROUP,
            consumer: {
              ...options.login,
              ...isNewer ? { "group.protocol": "consumer" } : {
                "session.timeout.ms": "6000",
                "heartbeat.interval.ms": "500",
              },
            },
            producer: {
              ...options.login,
              "transaction.timeout.ms": String(TRANSACTION_TIMEOUT_MS),
            },
          },
          onFailure: (name, exitCode) =>
            problem(`copier ${name} ended by itself, with ${exitCode}`),
        }),
    );
  }

  /** The parameters for checking the run; `lastSession` has read all of the output. */
  judgedBy(lastSession: string): CopyRun {
    return {
      recordCount: this.#recordCount,
      inputPartitionCount: INPUT_PARTITIONS,
      output: OUTPUT,
      outputPartitionCount: OUTPUT_PARTITIONS,
      lastSession,
      isOlderAndLate: null,
    };
  }

  /** Copies numbers until the run is over, and then the rest. */
  async run(admin: Admin, isOver: () => boolean): Promise<void> {
    for (const copier of this.#copiers) copier.start();
    const watching = this.#ends.run(() => this.#isOver);
    try {
      while (!isOver()) {
        const dueMs = performance.now() + CHUNK_COUNT / PER_SECOND * 1000;
        const end = this.#recordCount + CHUNK_COUNT;
        await this.#input.send(this.#recordCount, end);
        this.#recordCount = end;
        await pause(Math.max(0, dueMs - performance.now()));
      }
      await this.#input.close();
      await this.#untilCopied(admin);
    } finally {
      await this.end();
      this.#isOver = true;
      await watching;
    }
  }

  /** Kills one of the copiers; another takes its place. */
  async killOne(): Promise<void> {
    const victim = this.#options.random.pick(this.#copiers);
    await victim.kill();
    victim.start();
  }

  async end(): Promise<void> {
    await Promise.all(this.#copiers.map((copier) => copier.end()));
  }

  async #untilCopied(admin: Admin): Promise<void> {
    const { problem } = this.#options;
    const untilMs = performance.now() + LAST_RECORDS_MS;
    for (;;) {
      const offsets = await this.#input.committed(admin);
      const copiedCount = offsets.reduce((total, each) => total + each, 0);
      if (copiedCount === this.#recordCount) break;
      if (performance.now() > untilMs) {
        return problem(
          `only ${copiedCount} of ${this.#recordCount} numbers are copied after ${LAST_RECORDS_MS} ms: ${offsets}`,
        );
      }
      await pause(200);
    }
    // The transaction coordinator ends the transactions that a killed copier left open.
    await this.end();
    await pause(1000);
    const isSettled = await pollUntil(() => this.#ends.isSettled, {
      timeoutMs: LAST_RECORDS_MS,
    });
    if (!isSettled) problem("a transaction hangs at the end");
  }
}
