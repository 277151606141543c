// How a leader establishes its epoch: what a quorum must agree on before it serves.
//
//   promise     of a quorum: the epoch is one more than any of them has promised
//   ackEpoch    of a quorum: none of them has a longer history than this server
//   ackHistory  of a quorum of each required configuration: they have the history
//
// A configuration without a version gets the epoch's, and one that was proposed under
// earlier leaders takes effect. Both happen in the last of the three steps.
//
// Source: ZooKeeper documentation, "ZooKeeper Internals: Atomic Broadcast" and
// "ZooKeeper Dynamic Reconfiguration".

import type { Configurations } from "./configurations.ts";
import type { Epochs } from "./epochs.ts";
import { Gate } from "./gate.ts";
import type { QuorumConfig } from "./quorum_config.ts";
import { epochStart, RoleEnd } from "./role.ts";

interface FoundingOptions {
  readonly configs: Configurations;
  readonly epochs: Epochs;
  /** The last zxid of this server's history. */
  readonly lastLoggedZxid: () => bigint;
  /** Called when the epoch can no longer be established. */
  readonly fail: (reason: unknown) => void;
}

/** The zxid of a server that has lost its data, and does not count until it is in sync. */
const NO_HISTORY = -1n;

/** Tracks the quorum agreements that a new leader needs before it serves. */
export class Founding {
  readonly #options: FoundingOptions;
  /** The epoch that each voter has promised, this server included. */
  readonly #promised = new Map<number, bigint>();
  /** The epoch once it is decided; perhaps it is not durable here yet. */
  #epoch: bigint | null = null;
  /** Whether a later epoch is being promised, to end this one. */
  #isSkipping = false;
  readonly #ackedEpoch = new Set<number>();
  readonly #ackedHistory = new Set<number>();
  readonly #epochChosen = new Gate<bigint>();
  readonly #epochAgreed = new Gate<void>();
  readonly #established = new Gate<void>();
  /** The configurations in each of which this server needs a quorum to lead. */
  #required: readonly QuorumConfig[] = [];

  constructor(options: FoundingOptions) {
    this.#options = options;
  }

  /** Resolves with the epoch once it is promised durably here. */
  get epochChosen(): Promise<bigint> {
    return this.#epochChosen.passed;
  }

  get epochAgreed(): Promise<void> {
    return this.#epochAgreed.passed;
  }

  /** Resolves once this server leads. */
  get established(): Promise<void> {
    return this.#established.passed;
  }

  get isEstablished(): boolean {
    return this.#established.isOpen;
  }

  /** The servers that have the whole history. */
  get supporters(): ReadonlySet<number> {
    return this.#ackedHistory;
  }

  /** The epoch will not be established, or has ended. */
  reject(reason: unknown): void {
    this.#epochChosen.reject(reason);
    this.#epochAgreed.reject(reason);
    this.#established.reject(reason);
  }

  /** Records the highest epoch that a server has promised. */
  promise(id: number, epoch: bigint): void {
    const { configs: { active, lastSeen }, epochs, fail } = this.#options;
    if (this.#epoch !== null) {
      // That voter could never follow this leader; the next election has a higher epoch.
      if (epoch <= this.#epoch) return;
      const end = new RoleEnd(
        `server ${id} has promised the later epoch ${epoch}`,
      );
      if (active.isVoter(id)) fail(end);
      else if (this.isEstablished && !this.#isSkipping) {
        // A server without a vote cannot raise the next epoch itself.
        this.#isSkipping = true;
        epochs.accept(epoch).then(() => fail(end), fail);
      }
      return;
    }
    this.#promised.set(id, epoch);
    if (!active.isQuorum(this.#promised.keys())) return;
    // A configuration may come from a history that this server lacks. Its version is a
    // zxid, and the next one must be higher.
    let chosen = (lastSeen.version >> 32n) + 1n;
    for (const each of this.#promised.values()) {
      if (each >= chosen) chosen = each + 1n;
    }
    this.#epoch = chosen;
    epochs.accept(chosen).then(() => this.#epochChosen.open(chosen), fail);
  }

  /**
   * A quorum's longest history must be this server's.
   *
   * @param epoch The other server's current epoch; -1n if it has promised this one
   * before.
   * @throws {RoleEnd} If the other server's history is longer.
   */
  compare(id: number, epoch: bigint, zxid: bigint): void {
    const { configs, epochs, lastLoggedZxid, fail } = this.#options;
    const isMute = epoch === 0n && zxid === NO_HISTORY;
    if (!configs.active.isVoter(id) || epoch < 0n || isMute) return;
    const isLonger = epoch > epochs.current ||
      (epoch === epochs.current && zxid > lastLoggedZxid());
    if (isLonger && !this.#epochAgreed.isOpen) {
      const end = new RoleEnd(
        `server ${id} has a longer history (epoch ${epoch}, 0x${
          zxid.toString(16)
        })`,
      );
      fail(end);
      throw end;
    }
    this.ackEpoch(id);
  }

  /** A server has promised the epoch, and its history is not longer than this server's. */
  ackEpoch(id: number): void {
    this.#ackedEpoch.add(id);
    if (this.#options.configs.active.isQuorum(this.#ackedEpoch)) {
      this.#epochAgreed.open();
    }
  }

  /** Must come before this server's own `ackEpoch`. */
  chooseConfig(epoch: bigint): void {
    const { configs, fail } = this.#options;
    if (configs.active.version === 0n && !configs.isChanging) {
      const config = configs.active.withVersion(epochStart(epoch));
      configs.see(config).catch(fail);
    }
    this.#required = configs.required();
  }

  /** A server has all of this server's history on its disk. */
  ackHistory(id: number): void {
    this.#ackedHistory.add(id);
    const acked = this.#ackedHistory;
    const { length } = this.#required;
    if (length > 0 && this.#required.every((each) => each.isQuorum(acked))) {
      this.#established.open();
    }
  }
}
