// The controller's side of a planned leader change: it writes the new leader only after the
// old one has stopped acknowledging records that its followers lack (`leader_handover.ts`).
// A failover never comes here.

import type { Clock } from "../../../platform/host/host.ts";
import {
  type ClusterImage,
  partitionOf,
} from "../../metadata/cluster_image.ts";

/** How long after a leader's response the change may be written. */
export const HANDOVER_VALID_MS = 2000;

/** A partition that its leader is about to lose. */
export interface Handover {
  readonly topic: string;
  readonly index: number;
  readonly leaderEpoch: number;
}

/** A corrupt leader's request to be replaced. It stays in the ISR. */
export interface Resignation {
  readonly leaderEpoch: number;
  /** The replicas that a comparison has found to be intact. */
  readonly successors: readonly number[];
}

/** Resolves when a leader is prepared, or has not responded in time. It never rejects. */
export type PrepareHandovers = (
  leaderId: number,
  handovers: readonly Handover[],
) => Promise<void>;

interface PlannedChange {
  readonly index: number;
  readonly state: { readonly leader: number };
}

interface HandoverRequest {
  readonly handovers: Handover[];
  /** `null` once the leader has responded. */
  pending: Promise<void> | null;
}

export class Handovers {
  /** `null` until this broker has connections to the others. */
  send: PrepareHandovers | null = null;
  readonly #clock: Clock;
  readonly #image: () => ClusterImage;
  readonly #onReady: () => void;
  /** Requests that are in flight or still valid, by `keyOf`. */
  readonly #requests = new Map<string, HandoverRequest>();
  /** Requests that still collect partitions, by leader. */
  readonly #unsent = new Map<number, HandoverRequest>();
  /** The partition epoch that a resignation has led to, by `#partitionKey`. */
  readonly #resignations = new Map<string, number>();

  /** @param onReady Called when `isReady` has become true for some changes. */
  constructor(clock: Clock, image: () => ClusterImage, onReady: () => void) {
    this.#clock = clock;
    this.#image = image;
    this.#onReady = onReady;
  }

  /** Whether a change may be written now. If not, its leader is being prepared. */
  isReady(topic: string, change: PlannedChange): boolean {
    return this.#prepare(topic, change) === null;
  }

  /** Resolves when some changes may be written. */
  async untilReady(
    topic: string,
    changes: readonly PlannedChange[],
  ): Promise<void> {
    await Promise.all(changes.map((change) => this.#prepare(topic, change)));
  }

  /** Records that a resigning leader is replaced in a partition epoch. */
  resigned(topic: string, index: number, partitionEpoch: number): void {
    this.#resignations.set(this.#partitionKey(topic, index), partitionEpoch);
  }

  /** Whether a partition's last change was a resignation. A rebuild of the former leader changes the ISR. */
  hasResigned(topic: string, index: number, partitionEpoch: number): boolean {
    return this.#resignations.get(this.#partitionKey(topic, index)) ===
      partitionEpoch;
  }

  #partitionKey(topic: string, index: number): string {
    return `${index} ${this.#image().topics.get(topic)?.topicId}`;
  }

  #prepare(
    topic: string,
    { index, state }: PlannedChange,
  ): Promise<void> | null {
    const image = this.#image();
    const partition = partitionOf(image, topic, index);
    if (this.send === null || partition === null) return null;
    const { leader, leaderEpoch } = partition;
    // Only brokers that report their start know the API.
    if (leader === state.leader || !image.brokers.get(leader)?.start) {
      return null;
    }
    const handover = { topic, index, leaderEpoch };
    let request = this.#requests.get(keyOf(handover));
    if (request === undefined) {
      request = this.#unsent.get(leader) ?? this.#newRequest(leader, this.send);
      request.handovers.push(handover);
      this.#requests.set(keyOf(handover), request);
    }
    return request.pending;
  }

  #newRequest(leaderId: number, send: PrepareHandovers): HandoverRequest {
    const handovers: Handover[] = [];
    const request: HandoverRequest = {
      handovers,
      pending: Promise.resolve().then(async () => {
        this.#unsent.delete(leaderId);
        await send(leaderId, handovers);
        request.pending = null;
        this.#clock.after(HANDOVER_VALID_MS, () => {
          for (const each of handovers) this.#requests.delete(keyOf(each));
        });
        this.#onReady();
      }),
    };
    this.#unsent.set(leaderId, request);
    return request;
  }
}

function keyOf({ topic, index, leaderEpoch }: Handover): string {
  return `${leaderEpoch} ${index} ${topic}`;
}
