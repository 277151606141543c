// The decisions of the server that orders requests, a leader or a standalone server:
// each request's zxid and result, which sessions are alive, and which server owns each
// session.

import type { Clock } from "../platform/host/host.ts";
import { rejectionCode, zkErrors } from "../platform/wire/zookeeper/errors.ts";
import { OpCode } from "../platform/wire/zookeeper/records.ts";
import { Decider, type ReconfigWrite } from "./tree/decide.ts";
import { type Proposal, proposalOf } from "./proposal.ts";
import type { Rules } from "./tree/rules.ts";
import { SessionTracker } from "./session_tracker.ts";
import type { ClientRequest } from "./server/replica.ts";
import type { Txn, TxnContext } from "./tree/txn.ts";
import { decodeWrite } from "./tree/write_request.ts";
import type { ZnodeTree } from "./tree/znode_tree.ts";

interface RequestOrderOptions {
  readonly clock: Clock;
  readonly tree: ZnodeTree;
  readonly tickMs: number;
  readonly selfId: number;
  /** ZooKeeper's defaults if omitted. */
  readonly rules?: Rules;
  /** Where the epoch starts, or the numbers of a server that is alone go on. */
  readonly lastZxid: bigint;
  /**
   * Gives the text of the configuration that a request asks for; left out where
   * there are no members to change.
   *
   * @throws {ZkError}
   */
  readonly reconfigure?: (request: ReconfigWrite, zxid: bigint) => string;
  readonly expire: (sessionId: bigint) => void;
  /** Left out where there is no ensemble: numbers run on then. */
  readonly epoch?: {
    /** The last number of an epoch; all 32 bits if omitted. */
    readonly lastCounter?: bigint;
    /** The epoch has no more numbers: another leader, or the same, must begin one. */
    readonly exhausted: () => void;
  };
}

const COUNTER_MAX = 0xffffffffn;
/** Changes decided and not applied that are forgotten together. */
const FORGET_STRIDE = 64;

/** Assigns zxids to requests, decides their results, and tracks sessions. */
export class RequestOrder {
  readonly #options: RequestOrderOptions;
  readonly #decider: Decider;
  readonly #sessions: SessionTracker;
  /** The server that each session's client is connected to. */
  readonly #owners = new Map<bigint, number>();
  #lastZxid: bigint;
  #appliedCount = 0;

  constructor(options: RequestOrderOptions) {
    this.#options = options;
    this.#decider = new Decider(options.tree, options.rules);
    this.#lastZxid = options.lastZxid;
    // Whoever led before, each session has all of its time now.
    this.#sessions = new SessionTracker({
      clock: options.clock,
      tickMs: options.tickMs,
      expire: options.expire,
    }, options.tree.sessions);
  }

  /** When sessions end on the monotonic clock. */
  sessionDeadlines(): Iterable<[bigint, number]> {
    return this.#sessions.deadlines();
  }

  get sessionCount(): number {
    return this.#sessions.count;
  }

  /** A session was heard of. */
  renew(sessionId: bigint, timeoutMs: number): boolean {
    return this.#sessions.renew(sessionId, timeoutMs);
  }

  /** A session's client has come to a server. @returns Whether the session lives. */
  take(sessionId: bigint, timeoutMs: number, serverId: number): boolean {
    if (!this.renew(sessionId, timeoutMs)) return false;
    this.#owners.set(sessionId, serverId);
    return true;
  }

  /**
   * Gives a request its place; a rejection has one, too.
   *
   * @param serverId Where its client is connected.
   * @returns `null` if the epoch has no more numbers.
   */
  decide(request: ClientRequest, serverId: number): Proposal | null {
    const { sessionId, cxid, opCode, body, identities } = request;
    const context = this.#next(sessionId, cxid);
    if (context === null) return null;
    let txn: Txn;
    if (opCode !== OpCode.createSession && this.#hasMoved(request, serverId)) {
      txn = { kind: "error", err: zkErrors.SESSION_MOVED.code };
    } else {
      try {
        const write = decodeWrite(opCode, body);
        const { reconfigure } = this.#options;
        txn = write.kind === "reconfig" && reconfigure !== undefined
          ? this.#decider.reconfigure(
            () => reconfigure(write, context.zxid),
            { ...context, identities },
          )
          : this.#decider.order(write, { ...context, identities });
      } catch (error) {
        txn = { kind: "error", err: rejectionCode(error) };
      }
    }
    if (txn.kind === "createSession") {
      this.#sessions.touch(sessionId, txn.timeOut);
      this.#owners.set(sessionId, serverId);
    } else if (txn.kind === "closeSession") {
      this.#sessions.remove(sessionId);
      this.#owners.delete(sessionId);
    }
    return proposalOf(context, txn);
  }

  /** Gives the removal of a znode that goes by itself its place. */
  decideRemoval(path: string): Proposal | null {
    const context = this.#next(0n, 0);
    if (context === null) return null;
    const request = { kind: "deleteContainer", path } as const;
    return proposalOf(context, this.#decider.order(request, context));
  }

  /** A change is in the tree now. */
  applied(zxid: bigint): void {
    if (++this.#appliedCount % FORGET_STRIDE === 0 || zxid === this.#lastZxid) {
      this.#decider.applied(zxid);
    }
  }

  close(): void {
    this.#sessions.close();
  }

  #next(sessionId: bigint, cxid: number): TxnContext | null {
    const { epoch } = this.#options;
    const lastCounter = epoch?.lastCounter ?? COUNTER_MAX;
    if (epoch && (this.#lastZxid & COUNTER_MAX) === lastCounter) {
      epoch.exhausted();
      return null;
    }
    const zxid = ++this.#lastZxid;
    return { sessionId, cxid, zxid, timeMs: this.#options.clock.wallMs() };
  }

  /** A client that has gone to another server asks only there. */
  #hasMoved({ sessionId, cxid }: ClientRequest, serverId: number): boolean {
    // The leader ends sessions wherever they are.
    if (cxid === 0 && serverId === this.#options.selfId) return false;
    const owner = this.#owners.get(sessionId);
    return owner !== undefined && owner !== serverId;
  }
}
