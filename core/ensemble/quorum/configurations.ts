// The ensemble configurations that one server knows: the current one, and a proposed
// one that may take effect at any time.
//
//   see(config)        proposed; from now on everything needs a quorum of both
//   activate(config)   committed, or learned from a server that knows it is committed
//
// While both exist, an election, an epoch's history and each change need a majority of
// the voters in each of them.
//
// Source: ZooKeeper documentation, "ZooKeeper Dynamic Reconfiguration".

import type { Member } from "./quorum_config.ts";
import { QuorumConfig, QuorumConfigError } from "./quorum_config.ts";

/** Stores configurations so that they survive a restart. */
export interface ConfigKeeper {
  /** Stores a proposed configuration. @returns Resolves when it is durable. */
  keepSeen(config: QuorumConfig): Promise<void>;
  /** Stores the active configuration. @returns Resolves when it is durable. */
  keepActive(config: QuorumConfig): Promise<void>;
}

export interface ConfigurationsOptions {
  readonly selfId: number;
  readonly active: QuorumConfig;
  /** The last proposed configuration that this server knows. */
  readonly lastSeen?: QuorumConfig | null;
  /** Whether reconfiguration is allowed: `reconfigEnabled`. */
  readonly isChangeable?: boolean;
  /** Whether the operator has listed a server as a member since this one started. */
  readonly isListed?: (id: number) => boolean;
  readonly keeper?: ConfigKeeper;
  /** This server, while it is not a member of `active`. */
  readonly joiner?: Member;
}

/** Why a server that `Configurations.admits` rejects was disconnected, for the log. */
export function notAdmittedText(id: number): string {
  return `it calls itself server ${id}, which is not in the configuration; if it is a new member, add server.${id} to this server's zoo.cfg`;
}

/**
 * Holds the current and the proposed ensemble configuration, and checks quorums against
 * both.
 */
export class Configurations {
  /** Whether reconfiguration is allowed. */
  readonly isChangeable: boolean;
  readonly #isListed: (id: number) => boolean;
  readonly #selfId: number;
  readonly #keeper: ConfigKeeper | null;
  #active: QuorumConfig;
  #lastSeen: QuorumConfig;
  #self: Member | null;
  #required: readonly QuorumConfig[];
  #kept: Promise<void> = Promise.resolve();
  #changed: () => void = () => {};

  constructor(options: ConfigurationsOptions) {
    const { active, selfId } = options;
    this.#selfId = selfId;
    this.isChangeable = options.isChangeable ?? false;
    this.#isListed = options.isListed ?? (() => false);
    this.#keeper = options.keeper ?? null;
    this.#active = active;
    const { lastSeen } = options;
    this.#lastSeen = lastSeen != null && lastSeen.version > active.version
      ? lastSeen
      : active;
    this.#self = active.members.get(selfId) ?? options.joiner ?? null;
    this.#required = this.#requiredNow();
  }

  /** Called after each change of the active configuration. */
  tell(changed: () => void): void {
    this.#changed = changed;
  }

  get active(): QuorumConfig {
    return this.#active;
  }

  get lastSeen(): QuorumConfig {
    return this.#lastSeen;
  }

  /** Whether a proposed configuration is not active yet. */
  get isChanging(): boolean {
    return this.#lastSeen.version > this.#active.version;
  }

  /** The configurations that must each agree to a new proposal. */
  required(): readonly QuorumConfig[] {
    return this.#required;
  }

  /** Whether these servers are a quorum of every `required` configuration. */
  isQuorum(ids: Iterable<number>): boolean {
    const set = new Set(ids);
    return this.required().every((config) => config.isQuorum(set));
  }

  /** Whether a server votes in any `required` configuration. */
  isVoter(id: number): boolean {
    return this.#active.isVoter(id) ||
      (this.isChanging && this.#lastSeen.isVoter(id));
  }

  /** The ids of the voters of all `required` configurations. */
  voters(): Set<number> {
    const ids = new Set<number>();
    for (const { members } of this.required()) {
      for (const { id, type } of members.values()) {
        if (type === "participant") ids.add(id);
      }
    }
    return ids;
  }

  /** `null` for a server that is in no configuration. */
  member(id: number): Member | null {
    return this.#active.members.get(id) ?? this.#lastSeen.members.get(id) ??
      null;
  }

  /** Whether a server may follow and receive the tree. One that is about to join does so without a vote. */
  admits(id: number): boolean {
    return this.isChangeable || this.member(id) !== null || this.#isListed(id);
  }

  /** This server as it was configured last, though it may have been removed. */
  get self(): Member {
    const self = this.#self ?? this.#lastSeen.members.get(this.#selfId);
    if (self === undefined || self === null) {
      throw new QuorumConfigError(
        `server ${this.#selfId} is in no configuration`,
      );
    }
    return self;
  }

  /** Whether this server is an observer. */
  get isObserver(): boolean {
    return this.#active.members.get(this.#selfId)?.type === "observer";
  }

  /**
   * Records a proposed configuration; the leader's proposal applies even if it is not
   * newer.
   *
   * @returns Resolves when it is durable: only then may it be acknowledged.
   */
  see(config: QuorumConfig): Promise<void> {
    if (!this.isChangeable || config.version === this.#lastSeen.version) {
      return this.#kept;
    }
    this.#lastSeen = config;
    this.#required = this.#requiredNow();
    this.#kept = this.#keeper?.keepSeen(config) ?? this.#kept;
    return this.#kept;
  }

  /** @returns Whether it is newer than the active one and has other members. */
  activate(config: QuorumConfig): boolean {
    if (!this.isChangeable || config.version <= this.#active.version) {
      return false;
    }
    const before = this.#active;
    this.#active = config;
    if (config.version > this.#lastSeen.version) this.#lastSeen = config;
    this.#self = config.members.get(this.#selfId) ?? this.#self;
    this.#required = this.#requiredNow();
    this.#keeper?.keepActive(config).catch(() => {});
    this.#changed();
    return !config.hasSameMembers(before);
  }

  #requiredNow(): readonly QuorumConfig[] {
    return this.isChanging ? [this.#active, this.#lastSeen] : [this.#active];
  }
}
