// The acknowledgements of one partition that travel in one request. The broker applies
// all of them or none.

import type { TopicPartition } from "../metadata.ts";

/** The protocol's codes. A gap is an acquired offset that has no record. */
export const ACKNOWLEDGE_CODES = {
  gap: 0,
  accept: 1,
  release: 2,
  reject: 3,
  renew: 4,
  /** Sent as a release with kq's `isUnseen` flag. */
  unseen: -1,
} as const;

/**
 * `accept`: processed. `release`: deliver it again. `reject`: do not deliver it again.
 * `renew`: still in progress, restart the acquisition lock.
 */
export type AcknowledgeType = "accept" | "release" | "reject" | "renew";

export interface SharePartition extends TopicPartition {
  readonly topicId: string;
}

export function sharePartitionKey(
  { topicId, partition }: Omit<SharePartition, "topic">,
): string {
  return `${topicId}:${partition}`;
}

/** Offsets as the protocol lists them. */
export interface OffsetRun {
  readonly firstOffset: number;
  lastOffset: number;
  readonly acknowledgeTypes: [number];
  readonly isUnseen?: true;
}

interface Entry {
  readonly code: number;
  readonly lockedAtMs: number;
}

export class AcknowledgementBatch {
  /** Resolves to `null` if the broker has confirmed all, and otherwise to the error. */
  readonly outcome: Promise<Error | null>;
  /** False once it is sent, or waits for a retry. */
  isOpen = true;
  readonly #entries = new Map<number, Entry>();
  #resolve!: (outcome: Error | null | Promise<Error | null>) => void;
  /** The batches that replace it after `split`, by lock time. */
  #parts: Map<number, AcknowledgementBatch> | null = null;

  /** @param isRenewal Renewals are sent apart: a group may have disabled them. */
  constructor(readonly place: SharePartition, readonly isRenewal: boolean) {
    this.outcome = new Promise((resolve) => this.#resolve = resolve);
  }

  add(offset: number, code: number, lockedAtMs: number): void {
    this.#entries.set(offset, { code, lockedAtMs });
  }

  /** As `outcome`, for the records that were locked at one time. */
  async outcomeOf(lockedAtMs: number): Promise<Error | null> {
    const error = await this.outcome;
    return await this.#parts?.get(lockedAtMs)?.outcome ??
      (this.#parts === null ? error : null);
  }

  settle(error: Error | null): void {
    this.#resolve(error);
  }

  /** Ascending, with neighbours of the same type merged. */
  runs(): OffsetRun[] {
    const runs: OffsetRun[] = [];
    let lastCode: number | null = null;
    for (const offset of Float64Array.from(this.#entries.keys()).sort()) {
      const { code } = this.#entries.get(offset)!;
      const last = runs.at(-1);
      if (last?.lastOffset === offset - 1 && lastCode === code) {
        last.lastOffset = offset;
        continue;
      }
      lastCode = code;
      const range = { firstOffset: offset, lastOffset: offset };
      runs.push(
        code === ACKNOWLEDGE_CODES.unseen
          ? {
            ...range,
            acknowledgeTypes: [ACKNOWLEDGE_CODES.release],
            isUnseen: true,
          }
          : { ...range, acknowledgeTypes: [code] },
      );
    }
    return runs;
  }

  /**
   * One expired lock fails the whole batch. This divides it by lock time, so that the
   * other records can be retried.
   *
   * @returns No batches if all records were locked at the same time.
   */
  split(): AcknowledgementBatch[] {
    const parts = new Map<number, AcknowledgementBatch>();
    for (const [offset, { code, lockedAtMs }] of this.#entries) {
      let part = parts.get(lockedAtMs);
      if (part === undefined) {
        part = new AcknowledgementBatch(this.place, this.isRenewal);
        part.isOpen = false;
        parts.set(lockedAtMs, part);
      }
      part.add(offset, code, lockedAtMs);
    }
    if (parts.size < 2) return [];
    this.#parts = parts;
    const outcomes = Promise.all(
      [...parts.values()].map((part) => part.outcome),
    );
    this.#resolve(
      outcomes.then((errors) => errors.find((error) => error !== null) ?? null),
    );
    return [...parts.values()];
  }
}
