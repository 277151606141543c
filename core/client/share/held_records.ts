// The records that a share consumer has acquired and not acknowledged, and their locks.

import type { ClientHost, Clock } from "../../platform/host/host.ts";
import { KafkaError } from "../../platform/wire/kafka/errors.ts";
import { partitionKey } from "../metadata.ts";
import {
  ACKNOWLEDGE_CODES,
  type AcknowledgementBatch,
  type AcknowledgeType,
} from "./acknowledgements.ts";
import type { ShareRecord } from "./acquired_records.ts";
import { deliveryText } from "./record_fates.ts";
import type { Lease } from "./share_session.ts";

type Outcome = Promise<Error | null>;

export class HeldRecords {
  readonly #host: ClientHost;
  readonly #clock: Clock;
  readonly #renewForMs: number;
  readonly #onQueued: () => void;
  readonly #leases = new Map<ShareRecord, Lease>();
  /** Acknowledgements that are not settled yet, without automatic renewals. */
  readonly #pending = new Set<AcknowledgementBatch>();
  /** Leases that are no longer renewed, and were reported. */
  readonly #overdue = new WeakSet<Lease>();
  readonly #kept = new WeakSet<ShareRecord>();
  #firstFailure: Error | null = null;
  /** Neighbouring records share their outcome. */
  #last:
    | { batch: AcknowledgementBatch; lease: Lease; outcome: Outcome }
    | null = null;
  #cancelTimer: (() => void) | null = null;
  #isClosed = false;

  /** @param onQueued Called when a session has acknowledgements to send. */
  constructor(host: ClientHost, renewForMs: number, onQueued: () => void) {
    this.#host = host;
    this.#clock = host.clock;
    this.#renewForMs = renewForMs;
    this.#onQueued = onQueued;
  }

  add(records: readonly ShareRecord[], lease: Lease): void {
    for (const record of records) this.#leases.set(record, lease);
    if (!this.#isClosed) this.#watchLocks(lease.durationMs);
  }

  has(record: ShareRecord): boolean {
    return this.#leases.has(record);
  }

  /** The held record that `record` is, or is a copy of; otherwise `record` itself. */
  originalOf(record: ShareRecord): ShareRecord {
    if (this.#leases.has(record)) return record;
    const { topic, partition, offset, deliveryCount } = record;
    for (const held of this.#leases.keys()) {
      if (
        held.offset === offset && held.partition === partition &&
        held.topic === topic && held.deliveryCount === deliveryCount
      ) return held;
    }
    return record;
  }

  /** False if the broker has released the record by now. */
  isLocked(record: ShareRecord, nowMs: number): boolean {
    const lease = this.#leases.get(record);
    return lease !== undefined &&
      lease.generation === lease.session.generation &&
      nowMs < lease.lockedAtMs + lease.durationMs;
  }

  acknowledge(record: ShareRecord, type: AcknowledgeType): Outcome {
    const lease = this.#leases.get(record);
    if (lease === undefined) {
      const error = new KafkaError(
        "INVALID_RECORD_STATE",
        `Offset ${record.offset} of ${
          partitionKey(record)
        } is not held by this consumer: ` +
          "it was already acknowledged, or its lock has expired",
      );
      this.#firstFailure ??= error;
      return Promise.resolve(error);
    }
    if (type !== "renew") this.#leases.delete(record);
    const batch = type === "renew"
      ? this.#renew([record], lease)
      : lease.session.acknowledge(
        lease,
        record.offset,
        ACKNOWLEDGE_CODES[type],
      );
    if (this.#last?.batch === batch && this.#last.lease === lease) {
      return this.#last.outcome;
    }
    batch.outcome.then((error) => this.#firstFailure ??= error);
    this.#track(batch);
    this.#last = { batch, lease, outcome: batch.outcomeOf(lease.lockedAtMs) };
    return this.#last.outcome;
  }

  /** Renews the lock of a record that no handler works on, past `max.poll.interval.ms`. */
  keep(record: ShareRecord): void {
    if (this.#renewForMs > 0) this.#kept.add(record);
  }

  /** Whether `releaseUnseen` would refund the record's attempt. */
  isRefundable(record: ShareRecord): boolean {
    return this.#leases.get(record)?.refundsUnseen === true;
  }

  /**
   * Releases a record that the application has not seen, if the broker refunds its attempt.
   *
   * @returns False if the record is still held.
   */
  releaseUnseen(record: ShareRecord): boolean {
    const lease = this.#leases.get(record);
    if (lease === undefined) return true;
    if (!lease.refundsUnseen) return false;
    this.#leases.delete(record);
    this.#track(
      lease.session.acknowledge(lease, record.offset, ACKNOWLEDGE_CODES.unseen),
    );
    return true;
  }

  /** Waits for the acknowledgements so far. */
  async settled(): Promise<void> {
    await Promise.all([...this.#pending].map(({ outcome }) => outcome));
  }

  /** The first acknowledgement of the application that failed since the last call. */
  takeFailure(): Error | null {
    const failure = this.#firstFailure;
    this.#firstFailure = null;
    return failure;
  }

  close(): void {
    this.#isClosed = true;
    this.#cancelTimer?.();
    this.#leases.clear();
  }

  #track(batch: AcknowledgementBatch): void {
    if (!this.#pending.has(batch)) {
      this.#pending.add(batch);
      batch.outcome.then(() => this.#pending.delete(batch));
    }
    this.#onQueued();
  }

  #renew(records: readonly ShareRecord[], lease: Lease): AcknowledgementBatch {
    const renewed = { ...lease, lockedAtMs: this.#clock.monotonicMs() };
    const [batch] = records.map(({ offset }) =>
      lease.session.acknowledge(lease, offset, ACKNOWLEDGE_CODES.renew)
    );
    batch.outcomeOf(lease.lockedAtMs).then((error) => {
      for (const record of error === null ? records : []) {
        if (this.#leases.has(record)) this.#leases.set(record, renewed);
      }
    });
    return batch;
  }

  #reportOverdue(record: ShareRecord, lease: Lease): void {
    if (this.#renewForMs === 0 || this.#overdue.has(lease)) return;
    this.#overdue.add(lease);
    this.#host.warn?.(
      `${
        deliveryText(record)
      }: not finished within max.poll.interval.ms=${this.#renewForMs}, ` +
        "so its lock expires and the attempt fails. Raise that setting, or give the handler a timeout",
    );
  }

  /** Renews locks after a quarter to a half of their duration, and forgets expired ones. */
  #watchLocks(durationMs: number): void {
    this.#cancelTimer ??= this.#clock.after(durationMs / 4, () => {
      this.#cancelTimer = null;
      const nowMs = this.#clock.monotonicMs();
      const due = new Map<Lease, ShareRecord[]>();
      let shortestMs = Infinity;
      for (const [record, lease] of this.#leases) {
        const ageMs = nowMs - lease.lockedAtMs;
        if (ageMs > 2 * lease.durationMs) {
          this.#leases.delete(record);
          continue;
        }
        shortestMs = Math.min(shortestMs, lease.durationMs);
        if (ageMs < lease.durationMs / 5) continue;
        if (
          nowMs - lease.acquiredAtMs >= this.#renewForMs &&
          !this.#kept.has(record)
        ) {
          this.#reportOverdue(record, lease);
          continue;
        }
        if (due.has(lease)) due.get(lease)!.push(record);
        else due.set(lease, [record]);
      }
      for (const [lease, records] of due) this.#renew(records, lease);
      if (due.size > 0) this.#onQueued();
      if (shortestMs < Infinity) this.#watchLocks(shortestMs);
    });
  }
}
