// A transactional producer that keeps running through any fault, and records all its
// operations in a history. Its transactions span several partitions, and some are aborted
// on purpose. After a fatal error it creates a new producer.

import { asError } from "../client/client_error.ts";
import { createProducer, type Producer } from "../client/producer.ts";
import {
  AbortableTransactionError,
  FatalTransactionError,
} from "../client/transactions/transaction_errors.ts";
import { type Host, HostError, sleep } from "../platform/host/host.ts";
import { KafkaError } from "../platform/wire/kafka/errors.ts";
import type { HistoryWriter } from "./history/history.ts";
import type { SimRandom } from "./sim/random.ts";

interface TransactionWriterOptions {
  readonly host: Host;
  /** Its name in the history. */
  readonly name: string;
  readonly transactionalId: string;
  readonly history: HistoryWriter;
  readonly random: SimRandom;
  readonly config: { readonly [key: string]: string };
  readonly topic: string;
  readonly partitionCount: number;
  readonly isOver: () => boolean;
  readonly logger: (line: string) => void;
}

const RECORDS_MAX = 5;
const ABORT_CHANCE = 0.25;
/** Between two transactions, and between the parts of one. */
const PAUSE_MAX_MS = 200;
/** The delay before a new producer is created. */
const REST_MS = 100;

export class TransactionWriter {
  readonly #options: TransactionWriterOptions;
  /** Transactions that are known to have ended as intended. */
  endedCount = 0;
  /** Producers replaced after a fatal error. */
  replacedCount = 0;
  #nextNumber = 0;

  constructor(options: TransactionWriterOptions) {
    this.#options = options;
  }

  /** Writes until it is stopped. @throws Any error that no injected fault explains. */
  async run(): Promise<void> {
    const { host, name, transactionalId, config, isOver, logger } = this
      .#options;
    while (!isOver()) {
      const producer = createProducer(host, {
        ...config,
        "transactional.id": transactionalId,
      });
      try {
        await producer.initTransactions();
        while (!isOver()) {
          await this.#transact(producer);
          await this.#pause();
        }
      } catch (error) {
        if (!isExpected(error)) throw error;
        this.replacedCount++;
        logger(`${name}: ${describe(error)}`);
        await sleep(host.clock, REST_MS);
      } finally {
        await producer.close({ timeoutMs: 0 });
      }
    }
  }

  async #transact(producer: Producer): Promise<void> {
    const { name, history, random, logger } = this.#options;
    const transaction = `${name}/${this.#nextNumber++}`;
    producer.beginTransaction();
    const count = 1 + random.below(3);
    for (let i = 0; i < count; i++) {
      this.#send(producer, transaction, i);
      await this.#pause();
    }
    const isCommit = !random.chance(ABORT_CHANCE);
    const id = history.begin({ kind: "end", transaction, isCommit });
    try {
      if (isCommit) await producer.commitTransaction();
      else await producer.abortTransaction();
      history.end(id, "ok");
      this.endedCount++;
    } catch (error) {
      if (!(error instanceof AbortableTransactionError)) throw error;
      logger(`${transaction}: ${describe(error)}`);
      await producer.abortTransaction();
      history.end(id, "fail");
    }
  }

  #send(producer: Producer, transaction: string, part: number): void {
    const { history, random, topic, partitionCount } = this.#options;
    const partition = random.below(partitionCount);
    const values = Array.from(
      { length: 1 + random.below(RECORDS_MAX) },
      (_, i) => `${transaction}.${part}.${i}`,
    );
    const id = history.begin({
      kind: "send",
      topic,
      partition,
      transaction,
      values,
      offsets: [],
    });
    const sending = values.map((value) =>
      producer.send({ topic, partition, value })
    );
    Promise.all(sending).then(
      (places) =>
        history.end(id, "ok", { offsets: places.map(({ offset }) => offset) }),
      // The record may be in the log, or may still arrive; the transaction's outcome
      // decides.
      () => history.end(id, "info"),
    );
  }

  #pause(): Promise<void> {
    const { host, random } = this.#options;
    const delayMs = random.chance(0.5) ? 0 : random.between(0, PAUSE_MAX_MS);
    return sleep(host.clock, delayMs);
  }
}

/** True if a correct producer may fail with this error. */
function isExpected(error: unknown): boolean {
  return error instanceof KafkaError || error instanceof HostError ||
    error instanceof FatalTransactionError;
}

function describe(error: unknown): string {
  const { name, message } = asError(error);
  return `${name}: ${message}`;
}
