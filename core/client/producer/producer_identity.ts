// A producer's id and epoch.
//
// A transactional producer gets them from its transaction coordinator
// (`core/client/transactions/transactions.ts`). Other producers get them as follows:
//
//   none → asking → ready ⇄ renewing (nothing is sent until nothing is in flight)
//
// A new epoch resets all sequence numbers to 0. The epoch is bumped locally; a new id
// is requested only when the epochs are exhausted or the broker rejects the id. Brokers
// older than Kafka 0.11 have no producer ids.
//
// Source: KIP-98, KIP-360.

import { exchange } from "../../platform/rpc/exchange.ts";
import { ErrorCode, KafkaError } from "../../platform/wire/kafka/errors.ts";
import {
  initProducerIdRequest,
  initProducerIdResponse,
} from "../../platform/wire/kafka/messages/init_producer_id.ts";
import {
  asError,
  errorOfCode,
  isRetriable,
  isUnsupported,
} from "../client_error.ts";
import type { Cluster } from "../cluster.ts";

const INIT_PRODUCER_ID = exchange(
  initProducerIdRequest,
  initProducerIdResponse,
);
const EPOCH_MAX = 2 ** 15 - 1;

/** The producer id and epoch for sequence numbers, and when these may be assigned. */
export interface Numbering {
  readonly id: number;
  readonly epoch: number;
  /** True if batches are marked as parts of transactions. */
  readonly isTransactional: boolean;
  /** Why no id can be obtained; `null` while one still may be. */
  readonly failure: Error | null;
  /** True if the brokers have no producer ids and none is required: records are sent without one. */
  readonly isLeftOut: boolean;
  /** True if batches may be numbered and sent. */
  readonly isReady: boolean;
  /** True if the epoch changes as soon as nothing is in flight. */
  readonly isRenewing: boolean;
  /** Requests an id, unless there is one or a request is in flight. */
  ensure(): void;
  /** Requests a new epoch, or a new id. */
  renew(what: "epoch" | "id"): void;
  /** Applies the requested change; nothing may be in flight. */
  completeRenewal(): void;
}

export interface IdentityOptions {
  /** False if the user enabled idempotence explicitly, rather than by default. */
  readonly isOptional: boolean;
  /** Called when an id has arrived, or cannot be obtained. */
  readonly onChange: () => void;
}

export class ProducerIdentity implements Numbering {
  readonly #cluster: Cluster;
  readonly #options: IdentityOptions;
  #id = -1;
  #epoch = -1;
  #isAsking = false;
  #renewal: "epoch" | "id" | null = null;
  #failure: Error | null = null;
  #isLeftOut = false;

  constructor(cluster: Cluster, options: IdentityOptions) {
    this.#cluster = cluster;
    this.#options = options;
  }

  get id(): number {
    return this.#id;
  }

  get epoch(): number {
    return this.#epoch;
  }

  get isTransactional(): boolean {
    return false;
  }

  get failure(): Error | null {
    return this.#failure;
  }

  get isLeftOut(): boolean {
    return this.#isLeftOut;
  }

  get isReady(): boolean {
    return this.#id >= 0 && this.#renewal === null;
  }

  get isRenewing(): boolean {
    return this.#renewal !== null;
  }

  ensure(): void {
    const isDecided = this.#failure !== null || this.#isLeftOut;
    if (this.#id >= 0 || this.#isAsking || isDecided) return;
    this.#isAsking = true;
    this.#ask().finally(() => {
      this.#isAsking = false;
      this.#options.onChange();
    });
  }

  renew(what: "epoch" | "id"): void {
    if (this.#renewal !== "id") this.#renewal = what;
  }

  completeRenewal(): void {
    if (this.#renewal === "epoch" && this.#epoch < EPOCH_MAX) {
      this.#epoch++;
    } else {
      this.#id = -1;
      this.#epoch = -1;
    }
    this.#renewal = null;
  }

  async #ask(): Promise<void> {
    for (let attempt = 1; !this.#cluster.isClosed; attempt++) {
      const deadlineMs = this.#cluster.deadline();
      try {
        const response = await this.#cluster.callAny(INIT_PRODUCER_ID, {
          transactionalId: null,
          transactionTimeoutMs: -1,
        }, { deadlineMs });
        const error = errorOfCode(
          response.errorCode,
          response.errorCode === 0
            ? null
            : `Cannot get a producer id: ${reasonOf(response.errorCode)}`,
        );
        if (error !== null) throw error;
        this.#id = response.producerId;
        this.#epoch = response.producerEpoch;
        return;
      } catch (error) {
        if (this.#options.isOptional && isUnsupported(error)) {
          this.#isLeftOut = true;
          return;
        }
        if (!isRetriable(error)) {
          this.#failure = asError(error);
          return;
        }
        await this.#cluster.pause(attempt, Infinity);
      }
    }
  }
}

/** Brokers deny a user who may not write to any topic with an error about the cluster. */
function reasonOf(code: number): string {
  return code === ErrorCode.CLUSTER_AUTHORIZATION_FAILED
    ? "No permission: this user needs Write on the topic, and before Kafka 2.8 also IdempotentWrite on the cluster"
    : KafkaError.ofCode(code).message;
}
