// Keeps the controller informed of the replicas that step aside because this broker's
// disk is full. Which ones do depends on the ISRs and on the other brokers' disks, so it
// is checked on every heartbeat tick while the disk is full.

import type { ClusterMembership } from "../controller/cluster.ts";
import type { Partition } from "./partition.ts";

/** By then the other brokers have requested a heartbeat response. */
const ANNOUNCE_TICKS = 3;

export interface FullDiskOptions {
  readonly cluster: Pick<
    ClusterMembership,
    "image" | "brokerEpoch" | "replicasLost"
  >;
  readonly partitions: Iterable<Partition>;
  /** Whether some log directory is at `log.dirs.min.free.bytes`. */
  readonly isFull: () => boolean;
}

export class FullDiskReporter {
  readonly #options: FullDiskOptions;
  #fullTicks = 0;
  #reported: readonly Partition[] = [];
  /** A new controller, or a new registration, knows nothing of earlier reports. */
  #reportedEpochs = "";

  constructor(options: FullDiskOptions) {
    this.#options = options;
  }

  /** Whether the disk has been full for so long that the other brokers know it. */
  get isAnnounced(): boolean {
    return this.#fullTicks >= ANNOUNCE_TICKS;
  }

  tick(): void {
    const { cluster, partitions, isFull } = this.#options;
    const wasAnnounced = this.isAnnounced;
    this.#fullTicks = isFull() ? this.#fullTicks + 1 : 0;
    const now = this.isAnnounced
      ? [...partitions].filter((each) => each.disk.isOutOfSpace)
      : [];
    const epochs = `${cluster.image.controllerEpoch} ${cluster.brokerEpoch}`;
    const isSame = now.length === this.#reported.length &&
      now.every((each, index) => each === this.#reported[index]) &&
      (now.length === 0 || epochs === this.#reportedEpochs);
    // Between two ticks, the controller may have asked about a replica that stepped aside only briefly.
    const hasSpaceAgain = wasAnnounced && !this.isAnnounced;
    if (isSame && !hasSpaceAgain) return;
    this.#reported = now;
    this.#reportedEpochs = epochs;
    cluster.replicasLost();
  }
}
