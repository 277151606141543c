// Verification guards for producers whose transaction has no record in a partition yet,
// while the transaction coordinator is asked whether the partition belongs to it.
//
// Between the verification and the append, the transaction may end and the next one
// begin. A result for the first must not admit a record into the second, where it would
// hang forever. So the caller gets a guard that the append must present, and any record
// or marker of the producer invalidates it. Guards do not survive a restart; the
// verification is then repeated.
//
// Source: KIP-890.

import { KafkaError } from "../../platform/wire/kafka/errors.ts";

/** The proof that an append was verified. */
export interface VerificationGuard {
  readonly producerId: number;
}

/** The batch that is to begin a transaction in a partition. */
export interface FirstBatch {
  readonly producerId: number;
  readonly producerEpoch: number;
  readonly baseSequence: number;
  /** Each of the producer's transactions has an epoch of its own, so its first batch is number 0. */
  readonly hasOwnEpoch: boolean;
}

/** One producer that is being verified. */
class Verification implements VerificationGuard {
  readonly producerId: number;
  readonly startedMs: number;
  readonly hasOwnEpoch: boolean;
  #producerEpoch: number;
  #lowestSequence: number;

  constructor(first: FirstBatch, startedMs: number) {
    this.producerId = first.producerId;
    this.startedMs = startedMs;
    this.hasOwnEpoch = first.hasOwnEpoch;
    this.#producerEpoch = first.producerEpoch;
    this.#lowestSequence = first.baseSequence;
  }

  /** Of several batches that wait for verification, the one with the lowest sequence number must come first. */
  join({ producerEpoch, baseSequence }: FirstBatch): void {
    if (producerEpoch > this.#producerEpoch) {
      this.#producerEpoch = producerEpoch;
      this.#lowestSequence = baseSequence;
    } else if (producerEpoch === this.#producerEpoch) {
      this.#lowestSequence = Math.min(this.#lowestSequence, baseSequence);
    }
  }

  get producerEpoch(): number {
    return this.#producerEpoch;
  }

  get lowestSequence(): number {
    return this.#lowestSequence;
  }
}

/** The verifications in progress in one partition, one for each producer. */
export class Verifications {
  readonly #name: string;
  readonly #byProducer = new Map<number, Verification>();

  /** @param name The partition, for messages. */
  constructor(name: string) {
    this.#name = name;
  }

  get count(): number {
    return this.#byProducer.size;
  }

  /** The guard for a batch; the same one for all requests before the first append. */
  start(first: FirstBatch, nowMs: number): VerificationGuard {
    const before = this.#byProducer.get(first.producerId);
    if (before !== undefined) {
      before.join(first);
      return before;
    }
    const verification = new Verification(first, nowMs);
    this.#byProducer.set(first.producerId, verification);
    return verification;
  }

  /** Whether a guard is still valid. */
  isCurrent(guard: VerificationGuard): boolean {
    return this.#byProducer.get(guard.producerId) === guard;
  }

  /**
   * Checks a batch that would begin a transaction.
   *
   * @param guard The guard that the append presents; `null` for none.
   * @param isKnown Whether the partition knows the producer.
   * @throws {KafkaError} INVALID_TXN_STATE if that is not the current guard from `start`;
   * OUT_OF_ORDER_SEQUENCE_NUMBER if another batch has to come first.
   */
  check(
    batch: { readonly producerId: number; readonly baseSequence: number },
    guard: VerificationGuard | null,
    isKnown: boolean,
  ): void {
    const verification = this.#byProducer.get(batch.producerId);
    if (verification === undefined || verification !== guard) {
      throw new KafkaError(
        "INVALID_TXN_STATE",
        `Producer ${batch.producerId} has no transaction open in ${this.#name}.`,
      );
    }
    const mustBeFirst = verification.hasOwnEpoch && !isKnown;
    const highest = mustBeFirst ? 0 : verification.lowestSequence;
    if (batch.baseSequence <= highest) return;
    throw new KafkaError(
      "OUT_OF_ORDER_SEQUENCE_NUMBER",
      `Producer ${batch.producerId} sent sequence number ${batch.baseSequence} to ${this.#name}, where its transaction begins with ${highest}.`,
    );
  }

  /** Invalidates a producer's guard: it has appended, or its transaction has ended. */
  end(producerId: number): void {
    if (this.#byProducer.size > 0) this.#byProducer.delete(producerId);
  }

  /**
   * Invalidates a guard that will not be presented any more. A producer that is rejected
   * for its earlier epoch leaves the guard to its successor.
   */
  cancel(guard: VerificationGuard, producerEpoch: number): void {
    const { producerId } = guard;
    const verification = this.#byProducer.get(producerId);
    if (verification !== guard) return;
    if (verification.producerEpoch > producerEpoch) return;
    this.#byProducer.delete(producerId);
  }

  /** Expires the guards that were never used. */
  expire(nowMs: number, expirationMs: number): void {
    for (const [producerId, { startedMs }] of this.#byProducer) {
      if (nowMs - startedMs >= expirationMs) {
        this.#byProducer.delete(producerId);
      }
    }
  }

  /** Takes over another instance's verifications: their guards are valid here too. */
  takeOver(other: Verifications): void {
    this.clear();
    for (const [producerId, verification] of other.#byProducer) {
      this.#byProducer.set(producerId, verification);
    }
  }

  clear(): void {
    this.#byProducer.clear();
  }
}
