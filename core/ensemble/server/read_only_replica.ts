// Read-only mode for a server that has lost its quorum, for clients that prefer stale
// reads to none. Writes are not accepted, and sessions are local to this server.
//
// A session that began in the ensemble is not resumed: its client must find the other
// servers or start a read-only session. Read-only sessions end when read-only mode
// ends.
//
// Source: ZooKeeper documentation, "Experimental Options: readonlymode.enabled".

import type { Clock } from "../../platform/host/host.ts";
import { zkErrors } from "../../platform/wire/zookeeper/errors.ts";
import { OpCode } from "../../platform/wire/zookeeper/records.ts";
import { SessionTracker } from "../session_tracker.ts";
import type { ZnodeTree } from "../tree/znode_tree.ts";
import type { ClientRequest, Outcome, Replica } from "./replica.ts";

interface ReadOnlyOptions {
  readonly clock: Clock;
  readonly tree: ZnodeTree;
  readonly serverId: number;
  readonly tickMs: number;
  /** Called when a session expires. */
  readonly expired: (sessionId: bigint) => void;
}

/** Serves reads from the local tree while the server has no quorum. */
export class ReadOnlyReplica implements Replica {
  readonly role = "readOnly";
  readonly serverId: number;
  readonly tree: ZnodeTree;
  readonly #sessions: SessionTracker;

  constructor(options: ReadOnlyOptions) {
    this.serverId = options.serverId;
    this.tree = options.tree;
    this.#sessions = new SessionTracker({
      clock: options.clock,
      tickMs: options.tickMs,
      expire: options.expired,
    }, new Map());
  }

  submit(request: ClientRequest, done: (outcome: Outcome) => void): void {
    const { sessionId, opCode, body } = request;
    switch (opCode) {
      case OpCode.createSession: {
        const timeoutMs = new DataView(body.buffer, body.byteOffset)
          .getInt32(0);
        this.#sessions.touch(sessionId, timeoutMs);
        return done(this.#outcome(zkErrors.OK.code));
      }
      case OpCode.closeSession:
        this.#sessions.remove(sessionId);
        return done(this.#outcome(zkErrors.OK.code));
      default:
        return done(this.#outcome(zkErrors.NOT_READ_ONLY.code));
    }
  }

  sync(_request: ClientRequest, done: (outcome: Outcome) => void): void {
    done(this.#outcome(zkErrors.NOT_READ_ONLY.code));
  }

  touch(sessionId: bigint, timeoutMs: number): void {
    this.#sessions.renew(sessionId, timeoutMs);
  }

  revalidate(sessionId: bigint, timeoutMs: number): Promise<boolean> {
    if (this.#sessions.renew(sessionId, timeoutMs)) {
      return Promise.resolve(true);
    }
    // An unknown session is not expired: the ensemble may still have it.
    return Promise.reject(new Error("the session is not this server's"));
  }

  stop(): void {
    this.#sessions.close();
  }

  #outcome(errorCode: number): Outcome {
    return { zxid: this.tree.lastZxid, errorCode, txn: null, applied: null };
  }
}
