// What the consumers of a simulated share group saw and did, and the invariants over it.

import { type Backoff, backoffMs } from "../../../platform/base/backoff.ts";
import { AcknowledgeType } from "../../../coordinators/share/acknowledgements.ts";
import { check } from "../scenario.ts";

export interface Delivery {
  /** `topicId:partition:offset`. */
  readonly id: string;
  readonly offset: number;
  readonly deliveryCount: number;
}

interface SentAcknowledgement extends Delivery {
  readonly type: number;
  readonly sentMs: number;
}

/** `unknown`: there was no response, or an error that leaves the outcome open. */
export type Outcome = "confirmed" | "rejected" | "unknown";

export class ShareLedger {
  deliveryCount = 0;
  readonly #deliveryCountLimit: number;
  readonly #backoff: Backoff;
  /** When an accept or a reject was confirmed. */
  readonly #finishedMs = new Map<string, number>();
  /** Records whose accept may have taken effect. */
  readonly #accepted = new Set<string>();
  readonly #released = new Map<
    string,
    SentAcknowledgement & { readonly confirmedMs: number }
  >();

  constructor(deliveryCountLimit: number, backoff: Backoff) {
    this.#deliveryCountLimit = deliveryCountLimit;
    this.#backoff = backoff;
  }

  /** @param fetchSentMs A response may be slow, so the time of the request counts. */
  delivered(
    { id, deliveryCount }: Delivery,
    fetchSentMs: number,
    nowMs: number,
    isLeaderStale: boolean,
  ): void {
    this.deliveryCount++;
    check(
      deliveryCount <= this.#deliveryCountLimit,
      `${id} is delivered with count ${deliveryCount}`,
    );
    // A delivery is not stored, so nothing fences a stale leader until it stores an acknowledgement.
    if (isLeaderStale) return;
    const finishedMs = this.#finishedMs.get(id) ?? Infinity;
    check(
      fetchSentMs < finishedMs,
      `${id} is delivered again after its acknowledgement was confirmed at ${finishedMs}`,
    );
    const released = this.#released.get(id);
    if (released === undefined || fetchSentMs < released.confirmedMs) return;
    check(
      deliveryCount > released.deliveryCount,
      `${id} has lost delivery count ${released.deliveryCount}`,
    );
    const dueMs = released.sentMs +
      backoffMs(this.#backoff, released.deliveryCount);
    check(
      nowMs >= dueMs,
      `${id} is delivered before its backoff ends at ${dueMs}`,
    );
  }

  acknowledged(
    sent: SentAcknowledgement,
    outcome: Outcome,
    nowMs: number,
  ): void {
    const { id, type } = sent;
    if (type === AcknowledgeType.ACCEPT && outcome !== "rejected") {
      this.#accepted.add(id);
    }
    if (outcome !== "confirmed") return;
    if (type === AcknowledgeType.RELEASE) {
      this.#released.set(id, { ...sent, confirmedMs: nowMs });
    } else if (!this.#finishedMs.has(id)) this.#finishedMs.set(id, nowMs);
  }

  mayBeAccepted(id: string): boolean {
    return this.#accepted.has(id);
  }
}
