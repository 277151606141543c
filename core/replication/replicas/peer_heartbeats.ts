// Detects brokers that have gone silent (paused, unreachable, powered off) long before
// their sessions expire. A response also carries the time on the broker's clock, the
// brokers that it cannot reach, and whether its disk is full.
//
// Only a response shows that a broker can be reached. Its own requests do not: its port
// may be blocked while its outgoing connections work.
//
// A link with a wrong MTU passes small packets, and drops large ones. So once a fetch is overdue,
// heartbeats are padded until one gets a response.
//
// A wrong guess costs a leader election and no committed record, because the successor
// comes from the ISR. Three rules keep wrong guesses rare:
//
// - Silence is counted in this broker's own timer ticks, so its own pause adds one tick.
// - A broker that reaches fewer than half of the cluster suspects no other broker.
// - A broker that came back twice within a minute gets a longer timeout.

import { INFO, type Logger, WARN } from "../../platform/base/logger.ts";
import type { ClusterMembership } from "../controller/cluster.ts";
import { exchange } from "../../platform/rpc/exchange.ts";
import {
  peerHeartbeatRequest,
  peerHeartbeatResponse,
} from "../../platform/wire/kafka/messages/peer_heartbeat.ts";
import type { PeerBrokers } from "./peer_brokers.ts";
import { CLOCK_TOLERANCE_MS, type ClusterClock } from "./cluster_clock.ts";
import { MINUTE_MS } from "../../platform/base/units.ts";
import { BROKER_ID_STEP } from "../../platform/config/broker/machine_brokers.ts";
import { nodesOf } from "../metadata/failure_domains.ts";

export const PEER_HEARTBEAT = exchange(
  peerHeartbeatRequest,
  peerHeartbeatResponse,
);

const TICKS_PER_TIMEOUT = 6;
/** A broker that has just registered may still be starting, and gets this much longer. */
const START_TICKS = 5 * TICKS_PER_TIMEOUT;
/** Larger than a jumbo frame. */
const PADDING = " ".repeat(16 * 1024);
const FALSE_ALARM_MEMORY_MS = 60_000;
/** After its own pause, a broker may take this long to learn that it was replaced. */
const CATCH_UP_MS = 1000;
/** How long the first broker of a cluster to start waits for a second clock before it trusts its own. */
const FIRST_CLOCK_WAIT_MS = 10 * MINUTE_MS;

interface PeerHeartbeatsOptions {
  readonly clock: ClusterClock;
  readonly cluster: Pick<ClusterMembership, "brokerId" | "image">;
  /** Connections that carry nothing else. */
  readonly peers: Pick<PeerBrokers, "ask">;
  /** `controller.fast.failover.timeout.ms`. */
  readonly timeoutMs: () => number;
  /** `controller.fast.failover.enable`. */
  readonly isEnabled: () => boolean;
  /** When a broker last responded to a fetch of this one. */
  readonly respondedMs: (brokerId: number) => number;
  readonly isFetchOverdue: (brokerId: number) => boolean;
  /** Called when the brokers that another one cannot reach have changed. */
  readonly onReport: () => void;
  readonly onSilent: (brokerId: number, brokerEpoch: number) => void;
  readonly onReturned: (brokerId: number) => void;
  /** Called at a broker's first response in its broker epoch. */
  readonly onReached: () => void;
  /** Called on every tick on which `isCut` holds for some broker. */
  readonly whileCut: () => void;
  /** Called on every tick on which this broker would be a better controller. */
  readonly whileControllerCut: (brokerId: number, brokerEpoch: number) => void;
  readonly onTick: () => void;
  readonly logger: Logger;
}

interface Peer {
  readonly epoch: number;
  /** Ticks since it was last heard; it begins at `-START_TICKS`. */
  missedTicks: number;
  isInFlight: boolean;
  /** Whether its heartbeats are padded. */
  isProbed: boolean;
  isSilent: boolean;
  hasResponded: boolean;
  /** Its wall clock minus this broker's monotonic clock. */
  clockOffsetMs: number | null;
  /** The brokers that it cannot reach, by its last response. */
  silentBrokers: readonly number[];
  /** Ticks since it first reported that it cannot reach this broker. */
  blockedTicks: number;
  isDiskFull: boolean;
  /** When it recently came back after being taken for silent. */
  falseAlarmsMs: number[];
}

/** Sends heartbeats to all other kq brokers. */
export class PeerHeartbeats {
  readonly #options: PeerHeartbeatsOptions;
  readonly #peers = new Map<number, Peer>();
  /** The peers of each other node. The brokers of `brokers.per.machine` share one clock. */
  #otherNodes: readonly (readonly Peer[])[] = [];
  #tickedMs: number;
  #pausedUntilMs = -Infinity;
  /** Ticks for which the controller has failed to reach a broker that this one reaches. */
  #controllerCutTicks = 0;
  #cancel: (() => void) | null = null;
  #isClosed = false;
  #wasClockSkewed = false;
  #skewedTicks = 0;

  constructor(options: PeerHeartbeatsOptions) {
    this.#options = options;
    this.#tickedMs = options.clock.monotonicMs();
    const { image, brokerId } = options.cluster;
    const hasOfflinePeer = image.topics.values().some(({ partitions }) =>
      partitions.some(({ replicas }) =>
        replicas.some((id) =>
          id % BROKER_ID_STEP !== brokerId % BROKER_ID_STEP &&
          !image.brokers.has(id)
        )
      )
    );
    if (hasOfflinePeer) options.clock.awaitPeers(FIRST_CLOCK_WAIT_MS);
    this.brokersChanged();
  }

  /** Starts or stops watching brokers. A single broker runs no timer. */
  brokersChanged(): void {
    const { image, brokerId } = this.#options.cluster;
    for (const [id, { epoch }] of this.#peers) {
      if (image.brokers.get(id)?.epoch !== epoch) this.#peers.delete(id);
    }
    for (const { id, epoch, start } of image.brokers.values()) {
      // Only brokers that report their start know this API.
      if (id === brokerId || !start || this.#peers.has(id)) continue;
      const peer: Peer = {
        epoch,
        missedTicks: -START_TICKS,
        isInFlight: false,
        isProbed: false,
        isSilent: false,
        hasResponded: false,
        clockOffsetMs: null,
        silentBrokers: [],
        blockedTicks: 0,
        isDiskFull: false,
        falseAlarmsMs: [],
      };
      this.#peers.set(id, peer);
      void this.#send(id, peer);
    }
    this.#otherNodes = nodesOf([...image.brokers.values()])
      .filter((node) => node.every(({ id }) => id !== brokerId))
      .map((node) => node.flatMap(({ id }) => this.#peers.get(id) ?? []))
      .filter((peers) => peers.length > 0);
    this.#updateClock();
    if (this.#cancel === null) this.#scheduleTick();
  }

  /** Whether a broker has not responded since it registered. Its name may still have an old address. */
  isUnreached(brokerId: number): boolean {
    return this.#peers.get(brokerId)?.hasResponded === false &&
      this.#options.isEnabled();
  }

  /** See `ClusterClock.skewMs`. */
  get clockSkewMs(): number {
    return this.#options.clock.skewMs;
  }

  #updateClock(): void {
    this.#options.clock.update(
      this.#otherNodes.map((peers) =>
        peers.find((peer) => peer.clockOffsetMs !== null)?.clockOffsetMs ?? null
      ),
    );
  }

  #logClockSkew(): void {
    const { clock, logger } = this.#options;
    const { skewMs } = clock;
    // If all clocks jump, as on a laptop that wakes up, the next responses end the skew.
    this.#skewedTicks = skewMs === 0 ? 0 : this.#skewedTicks + 1;
    const isSkewed = this.#skewedTicks > TICKS_PER_TIMEOUT;
    if (this.#wasClockSkewed === isSkewed) return;
    this.#wasClockSkewed = isSkewed;
    if (!isSkewed) {
      return logger(
        "No clock skew to other brokers is measured any more",
        INFO,
      );
    }
    logger(
      `This machine's clock is ${Math.round(Math.abs(skewMs) / 1000)} s ${
        skewMs > 0 ? "ahead of" : "behind"
      } other brokers' clocks; ${
        clock.isConfirmed
          ? "the broker uses the majority's time"
          : "data expires by the earliest clock"
      }. Check the time synchronization`,
      WARN,
    );
  }

  /** Whether a broker has yet to respond to a padded heartbeat. */
  isProbing(brokerId: number): boolean {
    return this.#peers.get(brokerId)?.isProbed === true;
  }

  isSilent(brokerId: number): boolean {
    return this.#peers.get(brokerId)?.isSilent === true;
  }

  /**
   * The brokers that do not respond, also if this one hears too few to accuse them. If only
   * its outgoing connections fail, this report is how the leaders learn that it cannot fetch.
   */
  get silentBrokers(): number[] {
    const isEnabled = this.#options.isEnabled();
    return [...this.#peers].filter(([, peer]) =>
      peer.isSilent ||
      (isEnabled &&
        peer.missedTicks >= TICKS_PER_TIMEOUT * timeoutFactor(peer))
    ).map(([id]) => id);
  }

  /**
   * Whether a broker is silent, or cannot reach this one. The second counts one timeout
   * later, so that the controller can first replace a leader that no broker reaches.
   */
  isCut(brokerId: number): boolean {
    const peer = this.#peers.get(brokerId);
    return peer !== undefined &&
      (peer.isSilent || peer.blockedTicks > TICKS_PER_TIMEOUT);
  }

  /**
   * Whether either of two brokers has reported that it cannot reach the other. The leader's
   * report counts only while the follower responds to this broker: it may just have died.
   */
  isLinkCut(followerId: number, leaderId: number): boolean {
    if (this.#cannotReach(followerId, leaderId)) return true;
    const follower = this.#peers.get(followerId);
    return this.#cannotReach(leaderId, followerId) &&
      (follower === undefined || isResponding(follower));
  }

  #cannotReach(fromId: number, toId: number): boolean {
    if (fromId === this.#options.cluster.brokerId) return this.isSilent(toId);
    const peer = this.#peers.get(fromId);
    return peer !== undefined && !peer.isSilent &&
      peer.silentBrokers.includes(toId);
  }

  isDiskFull(brokerId: number): boolean {
    return this.#peers.get(brokerId)?.isDiskFull === true;
  }

  /** Whether this broker was just paused for so long that others may have replaced it. */
  get wasPaused(): boolean {
    if (this.#cancel === null) return false;
    const nowMs = this.#options.clock.monotonicMs();
    return nowMs < this.#pausedUntilMs || this.#isLate(nowMs);
  }

  /** The time on another broker's wall clock, or the majority's if that clock is wrong; `null` if it is not known. */
  wallMsOf(brokerId: number): number | null {
    const offsetMs = this.#peers.get(brokerId)?.clockOffsetMs ?? null;
    if (offsetMs === null) return null;
    const { clock } = this.#options;
    const timeMs = Math.floor(clock.monotonicMs() + offsetMs);
    const isWrong = Math.abs(timeMs - clock.wallMs()) > CLOCK_TOLERANCE_MS &&
      clock.isConfirmed;
    return isWrong ? clock.wallMs() : timeMs;
  }

  close(): void {
    this.#isClosed = true;
    this.#cancel?.();
    this.#cancel = null;
  }

  #isLate(nowMs: number): boolean {
    const { timeoutMs, isEnabled } = this.#options;
    return nowMs - this.#tickedMs > timeoutMs() * 2 / 3 && isEnabled();
  }

  #scheduleTick(): void {
    const { clock, timeoutMs } = this.#options;
    this.#tickedMs = clock.monotonicMs();
    this.#cancel = this.#peers.size === 0 || this.#isClosed
      ? null
      : clock.after(timeoutMs() / TICKS_PER_TIMEOUT, () => this.#tick());
  }

  #tick(): void {
    const { clock, cluster, respondedMs, isEnabled, whileCut, onTick } =
      this.#options;
    const nowMs = clock.monotonicMs();
    if (this.#isLate(nowMs)) this.#pausedUntilMs = nowMs + CATCH_UP_MS;
    let heardCount = cluster.image.brokers.size;
    for (const [id, peer] of this.#peers) {
      if (!peer.isInFlight) void this.#send(id, peer);
      if (respondedMs(id) > this.#tickedMs) this.#heard(id, peer);
      if (peer.silentBrokers.includes(cluster.brokerId)) peer.blockedTicks++;
      if (++peer.missedTicks > TICKS_PER_TIMEOUT / 2) heardCount--;
    }
    if (isEnabled() && 2 * heardCount >= cluster.image.brokers.size) {
      for (const [id, peer] of this.#peers) this.#judge(id, peer, nowMs);
    }
    this.#scheduleTick();
    if (this.#peers.keys().some((id) => this.isCut(id))) whileCut();
    this.#judgeController();
    this.#logClockSkew();
    onTick();
  }

  /**
   * A leader that cannot reach the controller cannot change its ISR, and a controller that
   * cannot reach brokers fences them. Only a broker without any cut takes over, so the role
   * does not go back and forth.
   */
  #judgeController(): void {
    const { cluster: { brokerId, image }, whileControllerCut } = this.#options;
    const controller = this.#peers.get(image.controllerId);
    if (controller === undefined) return;
    const peers = [...this.#peers.values()];
    // A broker that reaches none of several others is itself at fault.
    const witnesses = peers.filter(({ silentBrokers }) =>
      silentBrokers.length < Math.max(2, peers.length)
    );
    const isReported = (id: number) =>
      witnesses.some(({ silentBrokers }) => silentBrokers.includes(id));
    const hasNoCut = !isReported(brokerId) && peers.every(isResponding);
    this.#controllerCutTicks = hasNoCut && controller.silentBrokers.length > 0
      ? this.#controllerCutTicks + 1
      : 0;
    // The controller's report is briefly out of date when a broker returns.
    const isCut = isReported(image.controllerId) ||
      this.#controllerCutTicks > TICKS_PER_TIMEOUT;
    if (hasNoCut && isCut) {
      whileControllerCut(image.controllerId, controller.epoch);
    }
  }

  #judge(brokerId: number, peer: Peer, nowMs: number): void {
    if (peer.isSilent || peer.missedTicks < TICKS_PER_TIMEOUT) return;
    const { timeoutMs, onSilent, logger } = this.#options;
    peer.falseAlarmsMs = peer.falseAlarmsMs.filter((atMs) =>
      nowMs - atMs < FALSE_ALARM_MEMORY_MS
    );
    const factor = timeoutFactor(peer);
    if (peer.missedTicks < TICKS_PER_TIMEOUT * factor) return;
    peer.isSilent = true;
    logger(
      `Broker ${brokerId} has not responded for ${
        timeoutMs() * factor
      } ms (controller.fast.failover.timeout.ms); it loses its leaderships and leaves the ISRs`,
      WARN,
    );
    onSilent(brokerId, peer.epoch);
  }

  async #send(brokerId: number, peer: Peer): Promise<void> {
    const { clock, cluster, peers, onReport, onReturned } = this.#options;
    peer.isInFlight = true;
    peer.isProbed ||= this.#options.isFetchOverdue(brokerId);
    const sentMs = clock.monotonicMs();
    const response = await peers.ask(brokerId, PEER_HEARTBEAT, {
      padding: peer.isProbed ? PADDING : "",
    })
      .catch(() => null);
    peer.isInFlight = false;
    if (response === null || this.#isClosed) return;
    if (this.#peers.get(brokerId) !== peer) return;
    peer.isProbed = false;
    // A late response makes the other clock seem behind.
    const nowMs = clock.monotonicMs();
    if (response.timeMs >= 0 && nowMs - sentMs < CLOCK_TOLERANCE_MS / 2) {
      peer.clockOffsetMs = response.timeMs - nowMs;
      this.#updateClock();
    }
    const wasCut = this.isCut(brokerId);
    const isChanged =
      response.silentBrokers.join() !== peer.silentBrokers.join();
    peer.silentBrokers = response.silentBrokers;
    peer.isDiskFull = response.isDiskFull;
    if (!peer.silentBrokers.includes(cluster.brokerId)) peer.blockedTicks = 0;
    if (wasCut && !this.isCut(brokerId)) onReturned(brokerId);
    this.#heard(brokerId, peer);
    if (isChanged) onReport();
    if (peer.hasResponded) return;
    peer.hasResponded = true;
    this.#options.onReached();
  }

  #heard(brokerId: number, peer: Peer): void {
    peer.missedTicks = 0;
    if (!peer.isSilent) return;
    const { clock, onReturned, logger } = this.#options;
    peer.isSilent = false;
    peer.falseAlarmsMs.push(clock.monotonicMs());
    logger(`Broker ${brokerId} responds again`, INFO);
    onReturned(brokerId);
  }
}

function isResponding({ missedTicks }: Peer): boolean {
  return missedTicks >= 0 && missedTicks <= TICKS_PER_TIMEOUT / 2;
}

function timeoutFactor({ falseAlarmsMs }: Peer): number {
  return 2 ** Math.max(0, falseAlarmsMs.length - 1);
}
