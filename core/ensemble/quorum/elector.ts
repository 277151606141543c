// Fast leader election: servers that are looking for a leader exchange votes until a
// majority of the voters agree on one.
//
//   vote order   later epoch, then later zxid, then larger id
//   election     counted by each server; a vote of an older one does not count, a
//                newer one makes its receiver start over in it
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
  /** Whether this server, where it is one that votes, knows enough to. */
  readonly hasSay: () => boolean;
  /** Whether it must neither vote nor endorse, so that the others elect one of their own. */
  readonly abstains: () => boolean;
  readonly send: (id: number, notification: Notification) => void;
  /** Tries those again to whom no connection stands. */
  readonly connectAll: () => void;
}

/** How long a quorum for one vote waits for a better one. */
const FINAL_WAIT_MS = 60;
/** Votes are sent again after this, then ever later. */
const RESEND_MIN_MS = 200;
const RESEND_MAX_MS = 10_000;
/** A single candidacy may fail only because the voters were slow. */
const FAILED_CANDIDACIES_MAX = 2;
const ABSTAIN_MS = 2000;

/** A vote, with what the one who has it says of itself. */
interface Received extends Vote {
  readonly electionEpoch: bigint;
  readonly state: PeerState;
}

/** An election in progress. */
interface Election {
  /** What this server has to offer. */
  readonly own: Vote;
  proposal: Vote;
  /** Votes of this election, by who sent them. */
  readonly votes: Map<number, Received>;
  /** What those say who have a leader. */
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

  /** The leader that was found last. */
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

  /** States what became of the vote: servers that still look are informed of it. */
  settle(state: PeerState, peerEpoch?: bigint): void {
    this.#state = state;
    if (peerEpoch !== undefined) {
      this.#current = { ...this.#current, peerEpoch };
      this.#candidacyCount = 0;
    }
  }

  /**
   * Looks for a leader; one election at a time.
   *
   * @param own What this server would offer as leader.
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

  /** The servers that vote are others now: what was said before does not count. */
  restart(): void {
    if (this.#election !== null) this.#begin(this.#election);
  }

  /** Takes a leader that was agreed on without an election. */
  assume(vote: Vote): void {
    this.#current = pick(vote);
    this.#hasEndorsed = false;
    this.#state = this.#roleUnder(vote.leader);
  }

  /** Sends the current leader and configuration to a server that has not asked. */
  announce(id: number): void {
    this.#tell(id);
  }

  /** Gives up an election that is in progress; its promise never resolves. */
  stop(): void {
    if (this.#election !== null) this.#end(this.#election);
  }

  /** Takes in what another server says. */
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

  /** Whether a quorum follows this leader, and the leader says that it leads. */
  #isSettled(votes: ReadonlyMap<number, Received>, vote: Received): boolean {
    const { selfId, configs } = this.#options;
    const supporters = [...votes].filter(([, each]) =>
      each.leader === vote.leader &&
      (each.state === "looking"
        ? each.zxid === vote.zxid && each.electionEpoch === vote.electionEpoch
        : each.peerEpoch === vote.peerEpoch)
    ).map(([id]) => id);
    // A leader of either configuration may be followed: whom it needs is its affair.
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

  /** One that neither votes nor observes follows, and has no voice. */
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
    // One that does not vote proposes nobody.
    election.proposal = isVoter
      ? election.endorsed ?? own
      : { leader: own.leader, zxid: -1n, peerEpoch: -1n };
    if (isVoter) this.#vote(election);
    this.#tellAll(election);
    // Who votes alone hears from nobody.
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

  /** Starts over in a later election. What was heard before may be of a server's lost disk. */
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

  /** Answers one who asks with what this server thinks now. */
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
