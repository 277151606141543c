// A server's time as follower or observer: it connects to the leader, synchronizes with
// its history, then logs and acknowledges proposals and applies commits.
//
//   discovery         FOLLOWERINFO → LEADERINFO → ACKEPOCH
//   synchronization   DIFF | TRUNC | SNAP, PROPOSAL, COMMIT … → NEWLEADER → ACK
//   synchronized      PROPOSAL, COMMIT … → UPTODATE
//   broadcast         PROPOSAL, COMMIT, PING …, and clients are served
//
// Before NEWLEADER is acknowledged, the leader's whole history is made durable here, and
// then the epoch: log, then epoch, then ACK. Nothing is applied before it is durable
// here, whatever the leader has committed.
//
// Source: ZooKeeper documentation, "ZooKeeper Internals: Atomic Broadcast";
// observed between ZooKeeper 3.8 servers.

import { assert } from "../../platform/base/assert.ts";
import {
  type ClientRequest,
  nothingApplied,
  type Outcome,
  outcomeOf,
  type Replica,
} from "../server/replica.ts";
import { decodeProposal, type Proposal } from "../proposal.ts";
import type { ZnodeTree } from "../tree/znode_tree.ts";
import { putConfigZnode } from "../tree/config_znode.ts";
import type { Lineage } from "./lineage.ts";
import { OwnRequests } from "./own_requests.ts";
import {
  decodeLeaderInfo,
  decodeLong,
  decodeRevalidated,
  encodeAckEpoch,
  encodeLearnerInfo,
  encodeRequest,
  encodeSessions,
  PROTOCOL_VERSION,
  unexpected,
} from "./packet_data.ts";
import {
  PacketStream,
  PacketType,
  type QuorumPacket,
} from "./packet_stream.ts";
import { type Pending, PendingProposals } from "./pending_proposals.ts";
import { reachLeader } from "./reach_leader.ts";
import { type Member, QuorumConfig } from "./quorum_config.ts";
import { receiveSnapshot } from "./snapshot_transfer.ts";
import {
  connectLimitMs,
  epochStart,
  Handover,
  initLimitMs,
  RoleEnd,
  type RoleOptions,
  syncLimitMs,
} from "./role.ts";
import { rejoinAdvice } from "../storage/corrupt_store_error.ts";

const NO_ZXID = -1n;

/** In their order. The role can end in any phase, and then stays in it. */
const PHASES = [
  "discovery",
  "synchronization",
  "synchronized",
  "broadcast",
] as const;
type Phase = typeof PHASES[number];

/** Follows or observes one leader for one epoch. */
export class LearnerRole implements Replica {
  readonly role: "follower" | "observer";
  readonly serverId: number;
  readonly #options: RoleOptions;
  readonly #leader: Member;
  readonly #patienceMs: number;
  readonly #own = new OwnRequests();
  readonly #syncs: ((outcome: Outcome) => void)[] = [];
  readonly #afterApplied: {
    readonly zxid: bigint;
    readonly run: () => void;
  }[] = [];
  readonly #touched = new Map<bigint, number>();
  readonly #revalidating = new Map<bigint, ((isAlive: boolean) => void)[]>();
  #stream: PacketStream | null = null;
  #phase: Phase = "discovery";
  #pending: PendingProposals;
  /** Whether this leader's tree has replaced a diverged history, and was not yet found equal. */
  #wasReplaced = false;
  #heardMs = 0;
  #isEnded = false;
  #failure: unknown = null;
  #cancelWatch: () => void = () => {};

  /** @param patienceMs How long to wait for the leader to start listening. */
  constructor(options: RoleOptions, leader: Member, patienceMs: number) {
    this.#options = options;
    this.#leader = leader;
    this.#patienceMs = patienceMs;
    this.serverId = options.selfId;
    this.role = options.configs.isObserver ? "observer" : "follower";
    this.#pending = this.#noProposals();
  }

  /** The leader's id. */
  get leaderId(): number {
    return this.#leader.id;
  }

  get tree(): ZnodeTree {
    return this.#options.store.tree;
  }

  /**
   * Follows until the role ends.
   *
   * @throws {RoleEnd} If the leader, or this server, cannot continue.
   * @throws {HostError} If the leader is out of reach, or the own disk has failed.
   * @throws {DecodeError} If the leader sends invalid data.
   */
  async run(): Promise<void> {
    try {
      const stream = await this.#connect();
      const { epoch, lineage } = await this.#discover(stream);
      this.#enter("synchronization");
      await this.#takeHistory(stream, lineage);
      await this.#synchronize(stream, epoch);
      this.#enter("broadcast");
      this.#serve(epoch);
      for (;;) {
        this.#handle(this.#heard(stream.takeNow() ?? await stream.receive()));
      }
    } catch (error) {
      throw this.#failure ?? error;
    } finally {
      this.#isEnded = true;
      this.#cancelWatch();
      this.#stream?.close();
    }
  }

  /** Ends the role. */
  stop(reason: unknown = new RoleEnd("the server is stopping")): void {
    this.#failure ??= reason;
    this.#isEnded = true;
    this.#stream?.close();
  }

  /**
   * Applies what is durable, committed or not: it is the history that this server
   * brings to the next leader.
   */
  async settle(): Promise<void> {
    await this.#options.store.settled();
    for (const proposal of this.#pending.takeAll()) {
      this.#options.store.apply(proposal);
    }
  }

  submit(request: ClientRequest, done: (outcome: Outcome) => void): void {
    this.#own.add(request, done);
    this.#forward(request);
  }

  sync(request: ClientRequest, done: (outcome: Outcome) => void): void {
    this.#syncs.push(done);
    this.#forward(request);
  }

  touch(sessionId: bigint, timeoutMs: number): void {
    this.#touched.set(sessionId, timeoutMs);
  }

  revalidate(sessionId: bigint, timeoutMs: number): Promise<boolean> {
    const { promise, resolve } = Promise.withResolvers<boolean>();
    const waiting = this.#revalidating.get(sessionId);
    if (waiting === undefined) this.#revalidating.set(sessionId, [resolve]);
    else waiting.push(resolve);
    this.#stream?.send(
      PacketType.revalidate,
      NO_ZXID,
      encodeSessions([[sessionId, timeoutMs]]),
    );
    return promise;
  }

  #enter(phase: Phase): void {
    assert(
      PHASES.indexOf(phase) === PHASES.indexOf(this.#phase) + 1,
      `A learner cannot go from ${this.#phase} to ${phase}`,
    );
    this.#phase = phase;
  }

  /** The leader relies on what is durable on a follower once that has acknowledged NEWLEADER. */
  get #acknowledges(): boolean {
    return this.role === "follower" &&
      (this.#phase === "synchronized" || this.#phase === "broadcast");
  }

  #noProposals(): PendingProposals {
    const { tree, lastLoggedZxid } = this.#options.store;
    return new PendingProposals(tree.lastZxid, lastLoggedZxid);
  }

  async #connect(): Promise<PacketStream> {
    const { host, logins, timing, metrics } = this.#options;
    const startMs = this.#heardMs = host.clock.monotonicMs();
    this.#watchLeader(initLimitMs(timing));
    const io = await reachLeader({
      host,
      logins,
      leader: this.#leader,
      deadlineMs: startMs + this.#patienceMs,
      attemptDeadlineMs: startMs +
        connectLimitMs(this.#options, this.#patienceMs),
      isOver: () => this.#isEnded,
    });
    this.#stream = new PacketStream(io, metrics.packets);
    if (this.#isEnded) throw new RoleEnd("the server is stopping");
    return this.#stream;
  }

  /** @returns The leader's epoch, promised durably, and its lineage if it sends one. */
  async #discover(
    stream: PacketStream,
  ): Promise<{ epoch: bigint; lineage: Lineage | null }> {
    const { epochs, guard, selfId, store, configs } = this.#options;
    stream.send(
      this.role === "follower"
        ? PacketType.followerInfo
        : PacketType.observerInfo,
      epochStart(epochs.accepted),
      encodeLearnerInfo({
        serverId: selfId,
        protocolVersion: PROTOCOL_VERSION,
        configVersion: configs.active.version,
      }),
    );
    const info = await this.#receive(stream);
    if (info.type !== PacketType.leaderInfo) {
      throw unexpected(info, "LEADERINFO");
    }
    const epoch = info.zxid >> 32n;
    if (epoch < epochs.accepted) {
      throw new RoleEnd(
        `server ${this.#leader.id} leads in epoch ${epoch}, but epoch ${epochs.accepted} is promised to another; ` +
          `if this repeats, ${rejoinAdvice([store.files, store.logs])}`,
      );
    }
    // A server that was in this epoch before does not count as new to it.
    const current = epoch > epochs.accepted ? Number(epochs.current) : -1;
    if (epoch > epochs.accepted) await epochs.accept(epoch);
    const lineage = decodeLeaderInfo(info.data);
    const wantsTree = lineage !== null &&
      guard.compareLineage(this.#leader.id, lineage);
    // A zxid that no server has makes any leader send its whole tree.
    const zxid = store.needsTree || this.#options.isMute() ||
        (lineage === null && guard.isDiverged)
      ? NO_ZXID
      : store.lastLoggedZxid;
    stream.send(
      PacketType.ackEpoch,
      zxid,
      encodeAckEpoch({
        currentEpoch: current,
        wantsTree,
        isDisputing: guard.takeDispute(this.#leader.id),
      }),
    );
    return { epoch, lineage };
  }

  /** Brings the store to the point from which the leader's proposals continue. */
  async #takeHistory(
    stream: PacketStream,
    lineage: Lineage | null,
  ): Promise<void> {
    const { store, guard } = this.#options;
    const first = await this.#receive(stream);
    this.#logSynchronization(first);
    switch (first.type) {
      case PacketType.diff:
        break;
      case PacketType.trunc:
        await store.truncateTo(first.zxid);
        break;
      case PacketType.snap:
        await this.#takeTree(await receiveSnapshot(stream, first.zxid));
        break;
      default:
        throw unexpected(first, "DIFF, TRUNC or SNAP");
    }
    if (lineage !== null) await guard.enter(lineage);
    this.#pending = this.#noProposals();
    this.#putConfig();
  }

  /** Handles the leader's packets up to UPTODATE. */
  async #synchronize(stream: PacketStream, epoch: bigint): Promise<void> {
    let agreed: QuorumConfig | null = null;
    let packet = await this.#receive(stream);
    while (packet.type !== PacketType.upToDate) {
      if (packet.type === PacketType.newLeader) {
        agreed = await this.#acceptLeader(stream, packet, epoch);
      } else this.#handle(packet);
      packet = await this.#receive(stream);
    }
    if (this.#phase !== "synchronized") throw unexpected(packet, "NEWLEADER");
    if (agreed !== null) this.#adopt(agreed);
    stream.send(PacketType.ack, epochStart(epoch));
    // A tree that was sent during changes already has some of them: no client may see
    // it before all of them are applied.
    this.#expectDigest(packet);
    await this.#options.store.durable();
    if (this.#isEnded) throw this.#failure;
  }

  /**
   * Makes the history and then the epoch durable, and acknowledges NEWLEADER.
   *
   * @returns The configuration that the leader has sent with it.
   */
  async #acceptLeader(
    stream: PacketStream,
    newLeader: QuorumPacket,
    epoch: bigint,
  ): Promise<QuorumConfig | null> {
    const { store, epochs, configs } = this.#options;
    const agreed = QuorumConfig.read(newLeader.data);
    if (agreed !== null) await configs.see(agreed);
    await store.settled();
    await epochs.enter(epoch);
    stream.send(PacketType.ack, newLeader.zxid);
    // A leader may send NEWLEADER twice.
    if (this.#phase !== "synchronized") this.#enter("synchronized");
    for (const { proposal, isDurable } of this.#pending.all) {
      if (isDurable && this.#acknowledges) {
        stream.send(PacketType.ack, proposal.context.zxid);
      }
    }
    return agreed;
  }

  async #takeTree(tree: ZnodeTree): Promise<void> {
    const { store, epochs, guard } = this.#options;
    if (!guard.isDiverged) return await store.replaceTree(tree);
    await guard.setAside(tree);
    await epochs.restart(tree.lastZxid);
    this.#wasReplaced = true;
  }

  /** A packet's digest is that of the tree after all commits that came before the packet. */
  #expectDigest({ data }: QuorumPacket): void {
    if (!data?.length) return;
    const digest = decodeLong(data).value;
    const { lastCommitted } = this.#pending;
    if (lastCommitted === undefined) this.#compareDigest(digest);
    else lastCommitted.leaderDigest = digest;
  }

  #compareDigest(digest: bigint): void {
    const { guard } = this.#options;
    const reason = guard.compareDigest(
      this.#leader.id,
      digest,
      this.#wasReplaced,
    );
    if (reason !== null) return this.stop(new RoleEnd(reason));
    if (guard.isDifferent) return;
    this.#wasReplaced = false;
    if (this.#phase === "broadcast") {
      this.#stream?.send(PacketType.digestMatch, NO_ZXID);
    }
  }

  #logSynchronization({ type, zxid }: QuorumPacket): void {
    const { logger, store } = this.#options;
    const name = Object.entries(PacketType).find(([, each]) => each === type);
    logger(
      `Synchronizing with server ${this.#leader.id}: ` +
        `${name?.[0].toUpperCase()} at 0x${zxid.toString(16)}, having ` +
        `0x${store.lastLoggedZxid.toString(16)}`,
    );
  }

  #serve(epoch: bigint): void {
    const { store, timing, serving } = this.#options;
    this.#cancelWatch();
    this.#watchLeader(syncLimitMs(timing));
    // Clients may have seen the new epoch at another server.
    if (
      store.tree.lastZxid < epochStart(epoch) && this.#pending.all.length === 0
    ) {
      store.tree.restoreZxid(epochStart(epoch));
    }
    serving(this, epoch);
  }

  #handle(packet: QuorumPacket): void {
    switch (packet.type) {
      case PacketType.proposal:
        return this.#propose(decodeProposal(packet.data!));
      case PacketType.commit:
        return this.#commit(packet.zxid);
      case PacketType.inform: {
        const proposal = decodeProposal(packet.data!);
        this.#propose(proposal);
        return this.#commit(proposal.context.zxid);
      }
      case PacketType.commitAndActivate:
        return this.#activate(packet.zxid, decodeLong(packet.data).value);
      case PacketType.informAndActivate: {
        const { value, rest } = decodeLong(packet.data);
        const proposal = decodeProposal(rest);
        this.#propose(proposal);
        return this.#activate(proposal.context.zxid, value);
      }
      case PacketType.ping:
        this.#expectDigest(packet);
        return this.#replyToPing(packet);
      case PacketType.sync:
        return this.#synced();
      case PacketType.revalidate: {
        const { sessionId, isAlive } = decodeRevalidated(packet.data);
        const waiting = this.#revalidating.get(sessionId) ?? [];
        waiting.shift()?.(isAlive);
        if (waiting.length === 0) this.#revalidating.delete(sessionId);
        return;
      }
      default:
        throw unexpected(packet, "PROPOSAL, COMMIT, INFORM, PING or SYNC");
    }
  }

  #propose(proposal: Proposal): void {
    const { zxid } = proposal.context;
    const pending = this.#pending.add(proposal);
    const config = proposal.txn.kind === "reconfig"
      ? QuorumConfig.read(proposal.txn.data)
      : null;
    const seen = config === null ? null : this.#options.configs.see(config);
    const durable = () => {
      pending.isDurable = true;
      if (this.#isEnded) return;
      if (this.#acknowledges) this.#stream?.send(PacketType.ack, zxid);
      this.#applyReady();
    };
    const logged = seen === null
      ? durable
      : () => void seen.then(durable).catch((error) => this.stop(error));
    this.#options.metrics.received.count++;
    this.#options.store.log(proposal, logged, (error) => this.stop(error));
  }

  #commit(zxid: bigint): void {
    this.#pending.commit(zxid);
    this.#applyReady();
  }

  /** Commits a reconfiguration, and activates it. */
  #activate(zxid: bigint, leaderId: bigint): void {
    const { configs } = this.#options;
    const { txn } = this.#pending.commit(zxid);
    this.#applyReady();
    const config = txn.kind === "reconfig" ? QuorumConfig.read(txn.data) : null;
    if (config === null || !configs.activate(config)) return;
    const leader = Number(leaderId);
    if (leader === this.#leader.id && !this.#hasOtherRole()) return;
    throw new Handover(
      leader,
      leader === this.#leader.id
        ? "the role of this server in the ensemble has changed"
        : `server ${leader} leads now`,
    );
  }

  /** Adopts the configuration that a quorum has agreed on with this epoch. */
  #adopt(config: QuorumConfig): void {
    const { configs } = this.#options;
    const before = configs.active.members.get(this.#leader.id)?.quorum;
    const isChanged = configs.activate(config);
    this.#putConfig();
    if (!isChanged) return;
    const after = configs.active.members.get(this.#leader.id);
    const stays = after?.type === "participant" &&
      before?.host === after.quorum.host && before.port === after.quorum.port;
    if (stays && !this.#hasOtherRole()) return;
    throw new RoleEnd("the ensemble's membership has changed");
  }

  #hasOtherRole(): boolean {
    return (this.role === "observer") !== this.#options.configs.isObserver;
  }

  #putConfig(): void {
    const { store, configs, host } = this.#options;
    putConfigZnode(store.tree, configs.active, host.clock.wallMs());
  }

  #applyReady(): void {
    this.#pending.applyReady((pending) => this.#apply(pending));
    while (
      this.#afterApplied.length > 0 &&
      this.#afterApplied[0].zxid <= this.tree.lastZxid
    ) this.#afterApplied.shift()!.run();
  }

  #apply({ proposal, leaderDigest }: Pending): void {
    const { context, txn } = proposal;
    const applied = this.#options.store.apply(proposal);
    if (this.#phase === "broadcast") {
      this.#options.events.applied(context, txn, applied);
      this.#own.take(context, txn)?.(outcomeOf(context, txn, applied));
    }
    if (leaderDigest !== undefined) this.#compareDigest(leaderDigest);
  }

  /** Everything committed before the leader's response must be applied here first. */
  #synced(): void {
    const done = this.#syncs.shift();
    if (done === undefined) return;
    const zxid = this.#pending.committedZxid;
    const run = () => done(nothingApplied(this.tree.lastZxid));
    if (zxid <= this.tree.lastZxid) run();
    else this.#afterApplied.push({ zxid, run });
  }

  #replyToPing({ zxid }: QuorumPacket): void {
    this.#stream?.send(PacketType.ping, zxid, encodeSessions(this.#touched));
    this.#touched.clear();
  }

  #forward(request: ClientRequest): void {
    this.#stream?.send(
      PacketType.request,
      NO_ZXID,
      encodeRequest(request),
      request.identities,
    );
  }

  async #receive(stream: PacketStream): Promise<QuorumPacket> {
    return this.#heard(await stream.receive());
  }

  #heard(packet: QuorumPacket): QuorumPacket {
    this.#heardMs = this.#options.host.clock.monotonicMs();
    if (this.#isEnded) throw this.#failure;
    return packet;
  }

  /** Ends the role when the leader has been silent for too long. */
  #watchLeader(limitMs: number): void {
    const { clock } = this.#options.host;
    const look = () => {
      const silentMs = clock.monotonicMs() - this.#heardMs;
      if (silentMs >= limitMs) {
        return this.stop(
          new RoleEnd(
            `server ${this.#leader.id}, the leader, has been silent for ${
              Math.round(silentMs)
            } ms`,
          ),
        );
      }
      this.#cancelWatch = clock.after(Math.max(1, limitMs - silentMs), () => {
        // Packets that have arrived but are not processed yet count too.
        clock.afterOthers(() => {
          if (!this.#isEnded) look();
        });
      });
    };
    look();
  }
}
