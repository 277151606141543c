// Ends prepared transactions: writes their markers until every partition has
// acknowledged, and then stores that they are complete.
//
//   prepared, durable ─► markers ─► all acknowledged ─► complete
//                           ▲  │
//                           └──┘ unacknowledged ones are retried with backoff, forever
//
// The prepared state is in the log, so the partition's next leader continues from
// there; a marker that a partition already has is acknowledged again. If everything is
// local and nothing needs waiting for, the whole sequence is one synchronous step.

import { nextBackoffMs } from "../../platform/base/backoff.ts";
import type { Clock } from "../../platform/host/host.ts";
import { errorByCode, ErrorCode } from "../../platform/wire/kafka/errors.ts";
import type { MarkerWriter, TopicPartition } from "./marker_writer.ts";
import type { TransactionShard } from "./transaction_content.ts";
import { recordOf } from "./transaction_record.ts";
import {
  EPOCH_PER_TRANSACTION,
  listPartitions,
  PRODUCER_EPOCH_MAX,
  type TransactionState,
} from "./transaction_state.ts";
import { complete } from "./transition.ts";

/** The backoff before unacknowledged markers are retried; it grows each time. */
const RETRY_MIN_MS = 20;
const RETRY_MAX_MS = 1_000;
/** How long a response waits for the markers. */
const RESPONSE_WAIT_MS = 250;

interface EndMarkingOptions {
  readonly clock: Clock;
  readonly markers: MarkerWriter;
  /**
   * Whether the partition was deleted from the cluster, so that it needs no marker; one
   * that is only temporarily unknown here gets its marker later.
   */
  readonly isDeleted: (partition: TopicPartition) => boolean;
  readonly logger: (line: string) => void;
}

interface Ending {
  readonly shard: TransactionShard;
  readonly prepared: TransactionState;
  /** The partitions that have not acknowledged. */
  partitions: readonly TopicPartition[];
  retryMs: number;
  /** Whether the one retry without a backoff is used up. */
  hasRetriedAtOnce: boolean;
  /** Called when an attempt to complete the transaction has ended, whatever the result. */
  onAttempted: () => void;
}

export class EndMarking {
  readonly #options: EndMarkingOptions;

  constructor(options: EndMarkingOptions) {
    this.#options = options;
  }

  /**
   * Starts from a state that the shard has now; the markers wait until it is durable.
   *
   * @returns Resolves when the first attempt has ended, or has taken too long; `null` if
   *   it has ended already. A producer whose response waits for it finds its records
   *   visible, and its next transaction does not get CONCURRENT_TRANSACTIONS.
   */
  begin(
    shard: TransactionShard,
    prepared: TransactionState,
  ): Promise<void> | null {
    let wasAttempted = false;
    const ending: Ending = {
      shard,
      prepared,
      partitions: listPartitions(prepared.partitions),
      retryMs: RETRY_MIN_MS,
      hasRetriedAtOnce: false,
      onAttempted: () => wasAttempted = true,
    };
    shard.whenDurable((error) => {
      // Otherwise the shard is reloaded, and resumes from its log.
      if (error === null) this.#goOn(ending);
      else ending.onAttempted();
    });
    if (wasAttempted) return null;
    return new Promise((resolve) => {
      const cancel = this.#options.clock.after(RESPONSE_WAIT_MS, resolve);
      ending.onAttempted = () => {
        cancel();
        resolve();
      };
    });
  }

  #goOn(ending: Ending): void {
    const attempt = this.#attempt(ending);
    if (attempt === undefined) ending.onAttempted();
    else void attempt.then(() => ending.onAttempted());
  }

  #attempt(ending: Ending): void | Promise<void> {
    if (!isCurrent(ending)) return;
    if (ending.partitions.length === 0) return this.#complete(ending);
    const { shard, prepared, partitions } = ending;
    const { producerId, producerEpoch, status, clientVersion } = prepared;
    let codes: readonly number[] | Promise<readonly number[]>;
    try {
      codes = this.#options.markers.write({
        producerId,
        producerEpoch,
        isCommit: status === "PrepareCommit",
        coordinatorEpoch: shard.leaderEpoch,
        // Only a fencing operation has the last epoch, perhaps for the second time.
        isEpochRaised: clientVersion >= EPOCH_PER_TRANSACTION &&
          producerEpoch < PRODUCER_EPOCH_MAX,
      }, partitions);
    } catch (error) {
      return this.#failed(ending, error);
    }
    if (!(codes instanceof Promise)) return this.#acknowledge(ending, codes);
    return codes.then(
      (late) => this.#acknowledge(ending, late),
      (error) => this.#failed(ending, error),
    );
  }

  #acknowledge(ending: Ending, codes: readonly number[]): void | Promise<void> {
    if (!isCurrent(ending)) return;
    const { partitions } = ending;
    const fencedIndex = codes.findIndex(isFenced);
    ending.partitions = partitions.filter((partition, i) =>
      !this.#isSettled(codes[i], partition)
    );
    if (ending.partitions.length === 0) return this.#complete(ending);
    if (fencedIndex >= 0) {
      return this.#report(
        ending,
        partitions[fencedIndex],
        codes[fencedIndex],
        "another coordinator takes over",
      );
    }
    // A new leader rejects the first marker, to learn that this connection is in use.
    if (
      !ending.hasRetriedAtOnce &&
      codes.includes(ErrorCode.NOT_LEADER_OR_FOLLOWER)
    ) {
      ending.hasRetriedAtOnce = true;
      return this.#attempt(ending);
    }
    if (ending.retryMs === RETRY_MIN_MS) {
      const index = codes.findIndex((code, i) =>
        !this.#isSettled(code, partitions[i])
      );
      this.#report(
        ending,
        partitions[index],
        codes[index],
        "the write is retried until it succeeds",
      );
    }
    this.#retry(ending);
  }

  #isSettled(code: number, partition: TopicPartition): boolean {
    switch (code) {
      case ErrorCode.NONE:
      // The partition's log cannot hold markers, and so no transaction either.
      case ErrorCode.UNSUPPORTED_FOR_MESSAGE_FORMAT:
        return true;
      case ErrorCode.UNKNOWN_TOPIC_OR_PARTITION:
        return this.#options.isDeleted(partition);
      default:
        return false;
    }
  }

  #complete(ending: Ending): void {
    const { shard, prepared } = ending;
    const done = complete(prepared, shard.now().wallMs);
    try {
      // Without this record, the next leader only repeats the markers.
      shard.append([recordOf(done)], null, true);
    } catch (error) {
      this.#failed(ending, error);
    }
  }

  /** The markers could not be sent, or the result could not be stored. */
  #failed(ending: Ending, error: unknown): void {
    if (!isCurrent(ending)) return;
    const reason = error instanceof Error ? error.message : String(error);
    if (ending.retryMs === RETRY_MIN_MS) {
      this.#options.logger(
        "Retrying the completion of the transaction of " +
          `"${ending.prepared.transactionalId}": ${reason}`,
      );
    }
    this.#retry(ending);
  }

  #retry(ending: Ending): void {
    const { shard, prepared, retryMs } = ending;
    const atMs = this.#options.clock.monotonicMs() + retryMs;
    ending.retryMs = nextBackoffMs(retryMs, RETRY_MAX_MS);
    shard.timers.ensure(
      prepared.transactionalId,
      atMs,
      () => this.#goOn(ending),
    );
  }

  #report(
    { prepared }: Ending,
    { topic, partition }: TopicPartition,
    code: number,
    consequence: string,
  ): void {
    this.#options.logger(
      `The marker of the transaction of "${prepared.transactionalId}" got ${
        errorByCode(code).name
      } from ${topic}-${partition}; ${consequence}`,
    );
  }
}

/** Whether the shard is still waiting for this transaction to complete. */
function isCurrent({ shard, prepared }: Ending): boolean {
  return shard.isActive &&
    shard.state.get(prepared.transactionalId) === prepared;
}

/** The partition has seen a later coordinator epoch or producer epoch. */
function isFenced(code: number): boolean {
  return code === ErrorCode.TRANSACTION_COORDINATOR_FENCED ||
    code === ErrorCode.INVALID_PRODUCER_EPOCH;
}
