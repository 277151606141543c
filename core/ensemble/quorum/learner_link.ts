// The leader's connection to one learner. Packets are sent in order, and are held back
// while a snapshot is being sent on the same connection.

import type { ZnodeTree } from "../tree/znode_tree.ts";
import type { Clock } from "../../platform/host/host.ts";
import { concatBytes } from "../../platform/base/bytes.ts";
import type { Proposal } from "../proposal.ts";
import type { ZnodeStore } from "../storage/znode_store.ts";
import { type Configurations, notAdmittedText } from "./configurations.ts";
import { encodeLong, type LearnerInfo } from "./packet_data.ts";
import { type PacketStream, PacketType } from "./packet_stream.ts";
import { sendSnapshot } from "./snapshot_transfer.ts";

interface HeldPacket {
  readonly type: number;
  readonly zxid: bigint;
  readonly data: Uint8Array | null;
}

/** Sends a leader's packets to one learner, in order. */
export class LearnerLink {
  readonly id: number;
  /** A follower logs proposals; an observer only receives committed changes. */
  readonly isFollower: boolean;
  readonly stream: PacketStream;
  /** When the last packet from the learner arrived. */
  heardMs: number;
  /** It receives proposals and commits. */
  isForwarded = false;
  /** It has acknowledged the epoch's history. */
  isSynced = false;
  /** It waits for the other voters to decide between its digest and the leader's. */
  isDisputing = false;
  /** How many of the leader's digests it has found equal to its own. */
  matchCount = 0;
  /** The newest transaction that the learner is known to have logged. */
  ackedZxid = 0n;
  /** When it was last known to have every committed transaction. */
  caughtUpMs: number | null = null;
  /** The round of the last ping that the learner has responded to. */
  confirmedRound = 0;
  /** The rounds of the pings in flight. A learner responds to each, in order. */
  readonly #pingRounds: number[] = [];
  readonly #clock: Clock;
  #held: HeldPacket[] | null = null;

  constructor(
    id: number,
    isFollower: boolean,
    stream: PacketStream,
    clock: Clock,
  ) {
    this.id = id;
    this.isFollower = isFollower;
    this.stream = stream;
    this.#clock = clock;
    this.heardMs = clock.monotonicMs();
  }

  send(type: number, zxid: bigint, data: Uint8Array | null = null): void {
    if (this.#held === null) this.stream.send(type, zxid, data);
    else this.#held.push({ type, zxid, data });
  }

  /** @param digest The digest of the tree at `zxid`, for the learner to compare with its own. */
  ping(round: number, zxid: bigint, digest: bigint | null): void {
    this.#pingRounds.push(round);
    this.send(
      PacketType.ping,
      zxid,
      digest === null ? null : encodeLong(digest),
    );
  }

  pingReturned(): void {
    this.confirmedRound = this.#pingRounds.shift() ?? this.confirmedRound;
  }

  /** Sends a tree; packets that are sent meanwhile follow it. */
  async sendTree(tree: ZnodeTree): Promise<void> {
    this.#held = [];
    await sendSnapshot(this.stream, tree, this.#clock);
    const held = this.#held;
    this.#held = null;
    for (const { type, zxid, data } of held) this.stream.send(type, zxid, data);
  }

  /** Sends the committed transactions that the learner lacks, and truncates those that only it has. */
  sendHistory(
    { history, tree }: ZnodeStore,
    zxid: bigint,
    wantsTree: boolean,
  ): void {
    const missing = wantsTree ? null : history.since(zxid);
    const isEpochStart = (zxid & 0xffffffffn) === 0n;
    if (missing === null) {
      this.send(PacketType.snap, tree.lastZxid);
      this.sendTree(tree).catch(() => this.close());
      return;
    }
    // No transaction has the zxid at which an epoch starts.
    if (missing.commonZxid === zxid || isEpochStart) {
      this.send(PacketType.diff, zxid);
    } else this.send(PacketType.trunc, missing.commonZxid);
    for (const { context, bytes } of missing.proposals) {
      if (this.isFollower) {
        this.send(PacketType.proposal, context.zxid, bytes);
        this.send(PacketType.commit, context.zxid);
      } else this.send(PacketType.inform, context.zxid, bytes);
    }
  }

  /** Notifies the learner that a proposal is committed. */
  tellCommitted({ context: { zxid }, bytes }: Proposal): void {
    if (!this.isForwarded) return;
    if (this.isFollower) this.send(PacketType.commit, zxid);
    else this.send(PacketType.inform, zxid, bytes);
  }

  /** Notifies the learner that a proposed configuration is active, and of its leader. */
  tellActivated({ context: { zxid }, bytes }: Proposal, leader: number): void {
    if (!this.isForwarded) return;
    const leaderId = encodeLong(BigInt(leader));
    if (this.isFollower) {
      this.send(PacketType.commitAndActivate, zxid, leaderId);
    } else {
      const data = concatBytes([leaderId, bytes]);
      this.send(PacketType.informAndActivate, zxid, data);
    }
  }

  close(): void {
    this.stream.close();
  }
}

/** Why a server may not follow; `null` if it may. */
export function problemOf(
  { serverId, configVersion }: LearnerInfo,
  packetType: number,
  configs: Configurations,
  selfId: number,
): string | null {
  const isInfo = packetType === PacketType.followerInfo ||
    packetType === PacketType.observerInfo;
  if (!isInfo || serverId === selfId) {
    return `it calls itself server ${serverId}, but is not a follower or an observer of this server`;
  }
  if (!configs.admits(serverId)) return notAdmittedText(serverId);
  if (configs.isChangeable && configVersion > configs.active.version) {
    return `server ${serverId} knows a newer configuration, ${
      configVersion.toString(16)
    }`;
  }
  return null;
}
