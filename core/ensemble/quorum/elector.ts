// Fast leader election: servers that are looking for a leader exchange votes until a
// majority of the voters agree on one.
//
//   vote order   later epoch, then later zxid, then larger id
//   election     counted by each server; a vote from an older one is ignored, and a
//                newer one makes its receiver start over in that election
//
// A server that joins late learns from those that already have a leader: it follows
// once a majority, including the leader itself, report the same leader.
//
// A server without data is mute: it might help a stale minority to a quorum. Once it has heard
// from every voter, no better history exists, so it endorses the best vote among them.
//
// Voters pass on the best vote, so a server that too few of them can reach would win every
// election and never lead. It then abstains for a while, which is as safe as being down.
//
// Source: ZooKeeper documentation, "ZooKeeper Internals: Leader Election";
// observed between ZooKeeper 3.8 servers.

import { nextBackoffMs } from "../../platform/base/backoff.ts";
import type { Clock } from "../../platform/host/host.ts";
import type { Configurations } from "./configurations.ts";
import {
  isBetter,
  type Notification,
  type PeerState,
  type Vote,
} from "./vote.ts";

interface ElectorOptions {
  readonly clock: Clock;
  readonly selfId: number;
  readonly configs: Configurations;
  /** Whether this server, if it is a voter, knows enough to vote. */
  readonly hasSay: () => boolean;
  /** Whether it must neither vote nor endorse, so that the others elect one of their own. */
  readonly abstains: () => boolean;
  readonly send: (id: number, notification: Notification) => void;
  /** Retries the servers to which there is no working connection. */
  readonly connectAll: () => void;
}

/** How long a quorum for one vote waits for a better one. */
const FINAL_WAIT_MS = 60;
/** Votes are resent after this time, then with growing backoff. */
const RESEND_MIN_MS = 200;
const RESEND_MAX_MS = 10_000;
/** A single candidacy may fail only because the voters were slow. */
const FAILED_CANDIDACIES_MAX = 2;
const ABSTAIN_MS = 2000;

/** A vote, with the state of its sender. */
interface Received extends Vote {
  readonly electionEpoch: bigint;
  readonly state: PeerState;
}

/** An election in progress. */
interface Election {
  /** This server's vote for itself. */
  readonly own: Vote;
  proposal: Vote;
  /** Votes of this election, by sender. */
  readonly votes: Map<number, Received>;
  /** Votes from servers that already have a leader. */
  readonly settled: Map<number, Received>;
  /** The last notification of each voter that is looking for a leader too. */
  readonly heard: Map<number, Notification>;
  /** What a mute server votes for in place of `own`, once it has heard from every voter. */
  endorsed: Vote | null;
  readonly resolve: (vote: Vote) => void;
  cancelFinal: (() => void) | null;
  /** Set while this server abstains after failed candidacies. */
  cancelAbstention: (() => void) | null;
  cancelResend: () => void;
  resendMs: number;
}

/** Runs fast leader election for one server. */
export class Elector {
  readonly #options: ElectorOptions;
  #electionEpoch = 0n;
  #election: Election | null = null;
  #state: PeerState = "looking";
  #current: Vote;
  #hasEndorsed = false;
  /** Elections since it last served in which others voted for this server. */
  #candidacyCount = 0;
  /** The notifications of non-voters that got a response since `#repliedSinceMs`. */
  readonly #replied = new Set<string>();
  #repliedSinceMs = -Infinity;

  constructor(options: ElectorOptions) {
    this.#options = options;
    this.#current = { leader: options.selfId, zxid: 0n, peerEpoch: 0n };
  }

  /** The most recently elected leader. */
  get current(): Vote {
    return this.#current;
  }

  /** Whether this server, though mute, voted in the last election. */
  get hasEndorsed(): boolean {
    return this.#hasEndorsed;
  }

  get electionEpoch(): bigint {
    return this.#electionEpoch;
  }

  get state(): PeerState {
    return this.#state;
  }

  /** Sets the state after an election; servers that are still looking are informed of it. */
  settle(state: PeerState, peerEpoch?: bigint): void {
    this.#state = state;
    if (peerEpoch !== undefined) {
      this.#current = { ...this.#current, peerEpoch };
      this.#candidacyCount = 0;
    }
  }

  /**
   * Runs a leader election; one at a time.
   *
   * @param own This server's vote for itself.
   */
  lookForLeader(own: Vote): Promise<Vote> {
    this.#state = "looking";
    this.#electionEpoch++;
    const { promise, resolve } = Promise.withResolvers<Vote>();
    this.#election = {
      own,
      proposal: own,
      votes: new Map(),
      settled: new Map(),
      heard: new Map(),
      endorsed: null,
      resolve,
      cancelFinal: null,
      cancelAbstention: null,
      cancelResend: () => {},
      resendMs: RESEND_MIN_MS,
    };
    this.#scheduleResend(this.#election);
    this.#maybeAbstain(this.#election);
    this.#begin(this.#election);
    return promise;
  }

  /** Lets the other voters decide the next election, if they can do so soon. */
  abstainOnce(): void {
    this.#candidacyCount = FAILED_CANDIDACIES_MAX;
  }

  /** The voters have changed: earlier votes no longer count. */
  restart(): void {
    if (this.#election !== null) this.#begin(this.#election);
  }

  /** Accepts a leader that was designated without an election. */
  assume(vote: Vote): void {
    this.#current = pick(vote);
    this.#hasEndorsed = false;
    this.#state = this.#roleUnder(vote.leader);
  }

  /** Sends the current leader and configuration to a server that has not asked. */
  announce(id: number): void {
    this.#tell(id);
  }

  /** Abandons an election that is in progress; its promise never resolves. */
  stop(): void {
    if (this.#election !== null) this.#end(this.#election);
  }

  /** Handles a notification from another server. */
  receive(id: number, notification: Notification): void {
    const { configs } = this.#options;
    const election = this.#election;
    const isLooking = notification.state === "looking";
    if (!configs.isVoter(id)) return this.#tellNonVoter(id, notification);
    if (election === null) return isLooking ? this.#tell(id) : undefined;
    if (isLooking) {
      this.#receiveLooking(election, id, notification);
      return this.#maybeEndorse(election);
    }
    election.heard.delete(id);
    if (!configs.isVoter(notification.leader)) return;
    if (notification.state !== "observing") {
      this.#receiveSettled(election, id, notification);
    }
  }

  #receiveLooking(election: Election, id: number, vote: Notification): void {
    const { selfId, configs } = this.#options;
    const before = election.heard.get(id);
    const isNews = before?.electionEpoch !== vote.electionEpoch ||
      before.zxid !== vote.zxid;
    const isMute = vote.zxid < 0n;
    if (isMute || vote.electionEpoch < this.#electionEpoch) {
      election.heard.set(id, vote);
      // It has restarted without its disk, and its earlier vote no longer counts.
      if (isMute && election.votes.delete(id)) this.#count(election);
      // Two servers that do not vote would respond to each other forever.
      if (isNews || (!isMute && this.#isVoter())) this.#tell(id);
      return;
    }
    if (!configs.isVoter(vote.leader)) return;
    if (vote.leader === selfId && isBetter(vote, election.own)) {
      // A vote for a history that this server no longer has.
      return this.#advance(election, vote.electionEpoch + 1n);
    }
    if (vote.electionEpoch > this.#electionEpoch) {
      this.#advance(election, vote.electionEpoch);
    }
    election.heard.set(id, vote);
    if (this.#isVoter() && isBetter(vote, election.proposal)) {
      election.proposal = pick(vote);
      this.#vote(election);
      this.#tellAll(election);
    }
    election.votes.set(id, vote);
    this.#count(election);
  }

  #receiveSettled(election: Election, id: number, vote: Notification): void {
    if (vote.electionEpoch === this.#electionEpoch) {
      election.votes.set(id, vote);
      if (this.#isSettled(election.votes, vote)) {
        return this.#found(election, pick(vote));
      }
    }
    election.settled.set(id, vote);
    if (this.#isSettled(election.settled, vote)) {
      this.#electionEpoch = vote.electionEpoch;
      this.#found(election, pick(vote));
    }
  }

  /** Whether a quorum follows this leader, and the leader itself reports that it leads. */
  #isSettled(votes: ReadonlyMap<number, Received>, vote: Received): boolean {
    const { selfId, configs } = this.#options;
    const supporters = [...votes].filter(([, each]) =>
      each.leader === vote.leader &&
      (each.state === "looking"
        ? each.zxid === vote.zxid && each.electionEpoch === vote.electionEpoch
        : each.peerEpoch === vote.peerEpoch)
    ).map(([id]) => id);
    // A leader of either configuration may be followed: it checks its own quorum.
    const isSupported = configs.required().some((config) =>
      config.isQuorum(supporters)
    );
    if (!isSupported) return false;
    if (vote.leader === selfId) {
      return this.#electionEpoch === vote.electionEpoch &&
        !isBetter(vote, this.#election!.own);
    }
    return votes.get(vote.leader)?.state === "leading";
  }

  #vote(election: Election): void {
    election.votes.set(this.#options.selfId, {
      ...election.proposal,
      electionEpoch: this.#electionEpoch,
      state: "looking",
    });
  }

  #count(election: Election): void {
    election.cancelFinal?.();
    election.cancelFinal = null;
    const { leader, zxid, peerEpoch } = election.proposal;
    const supporters = [...election.votes].filter(([, vote]) =>
      vote.leader === leader && vote.zxid === zxid &&
      vote.peerEpoch === peerEpoch && vote.electionEpoch === this.#electionEpoch
    ).map(([id]) => id);
    const { configs, clock } = this.#options;
    if (!configs.isQuorum(supporters)) return;
    if (supporters.length >= configs.voters().size) {
      return this.#found(election, election.proposal);
    }
    election.cancelFinal = clock.after(
      FINAL_WAIT_MS,
      () => this.#found(election, election.proposal),
    );
  }

  #found(election: Election, vote: Vote): void {
    if (this.#election !== election) return;
    this.#hasEndorsed = election.endorsed !== null &&
      election.proposal.leader === vote.leader;
    this.#countCandidacy(election);
    this.#end(election);
    this.#current = pick(vote);
    this.#state = this.#roleUnder(vote.leader);
    election.resolve(this.#current);
  }

  /** A server that is neither voter nor observer follows without a vote. */
  #roleUnder(leader: number): PeerState {
    const { selfId, configs } = this.#options;
    if (leader === selfId) return "leading";
    return configs.isObserver ? "observing" : "following";
  }

  #isVoter(): boolean {
    const { selfId, configs, hasSay } = this.#options;
    return configs.isVoter(selfId) && !this.#isAbstaining() &&
      (hasSay() || this.#election?.endorsed != null);
  }

  #begin(election: Election): void {
    const { own } = election;
    election.endorsed = this.#endorsement(election);
    const isVoter = this.#isVoter();
    election.cancelFinal?.();
    election.cancelFinal = null;
    election.votes.clear();
    election.settled.clear();
    // A non-voter proposes no leader.
    election.proposal = isVoter
      ? election.endorsed ?? own
      : { leader: own.leader, zxid: -1n, peerEpoch: -1n };
    if (isVoter) this.#vote(election);
    this.#tellAll(election);
    // A sole voter receives no other votes.
    if (isVoter) this.#count(election);
  }

  /** The best vote of all voters; `null` unless this server is mute and has heard from each. */
  #endorsement({ own, heard }: Election): Vote | null {
    const { selfId, configs, hasSay } = this.#options;
    if (hasSay() || !configs.isVoter(selfId)) return null;
    if (this.#isAbstaining()) return null;
    let best = own;
    for (const id of configs.voters()) {
      if (id === selfId) continue;
      const vote = heard.get(id);
      if (vote === undefined) return null;
      // A vote for this server may be for the history that it has lost.
      const isForOther = vote.leader !== selfId && configs.isVoter(vote.leader);
      if (isForOther && isBetter(vote, best)) best = vote;
    }
    return pick(best);
  }

  #maybeEndorse(election: Election): void {
    if (this.#election !== election || election.endorsed !== null) return;
    if (this.#endorsement(election) === null) return;
    this.#begin(election);
    for (const [id, vote] of election.heard) {
      const isCurrent = vote.electionEpoch === this.#electionEpoch;
      if (isCurrent && vote.zxid >= 0n) election.votes.set(id, vote);
    }
    if (this.#election === election) this.#count(election);
  }

  /** Starts over in a later election. Earlier notifications may describe a disk that a server has since lost. */
  #advance(election: Election, electionEpoch: bigint): void {
    this.#electionEpoch = electionEpoch;
    election.heard.clear();
    this.#countCandidacy(election);
    this.#maybeAbstain(election);
    this.#begin(election);
  }

  #countCandidacy({ votes }: Election): void {
    const { selfId } = this.#options;
    const hasVotes = votes.entries().some(([id, { leader }]) =>
      id !== selfId && leader === selfId
    );
    if (hasVotes) this.#candidacyCount++;
  }

  #maybeAbstain(election: Election): void {
    if (this.#candidacyCount < FAILED_CANDIDACIES_MAX) return;
    this.#candidacyCount = 0;
    election.cancelAbstention ??= this.#options.clock.after(ABSTAIN_MS, () => {
      election.cancelAbstention = null;
      this.#begin(election);
    });
  }

  #isAbstaining(): boolean {
    return this.#options.abstains() || this.#election?.cancelAbstention != null;
  }

  #end(election: Election): void {
    election.cancelFinal?.();
    election.cancelAbstention?.();
    election.cancelResend();
    this.#election = null;
  }

  #scheduleResend(election: Election): void {
    election.cancelResend = this.#options.clock.after(
      election.resendMs,
      () => {
        election.resendMs = nextBackoffMs(election.resendMs, RESEND_MAX_MS);
        this.#tellAll(election);
        this.#options.connectAll();
        this.#scheduleResend(election);
      },
    );
  }

  #tellAll(election: Election): void {
    const { configs, selfId } = this.#options;
    for (const id of configs.voters()) {
      if (id !== selfId) this.#send(id, election.proposal);
    }
  }

  /** The other server may respond to the response, so a prompt repetition gets none. */
  #tellNonVoter(id: number, notification: Notification): void {
    const nowMs = this.#options.clock.monotonicMs();
    if (nowMs - this.#repliedSinceMs > RESEND_MIN_MS / 2) {
      this.#replied.clear();
      this.#repliedSinceMs = nowMs;
    }
    const { state, electionEpoch, config } = notification;
    const key = `${id} ${state} ${electionEpoch} ${config}`;
    if (this.#replied.has(key)) return;
    this.#replied.add(key);
    this.#tell(id);
  }

  /** Sends this server's current vote to another server. */
  #tell(id: number): void {
    this.#send(id, this.#election?.proposal ?? this.#current);
  }

  #send(id: number, vote: Vote): void {
    const { send, configs } = this.#options;
    send(id, {
      ...pick(vote),
      state: this.#state,
      electionEpoch: this.#electionEpoch,
      config: configs.active.toText(),
    });
  }
}

function pick({ leader, zxid, peerEpoch }: Vote): Vote {
  return { leader, zxid, peerEpoch };
}
