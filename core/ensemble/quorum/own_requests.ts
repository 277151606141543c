// Tracks the requests of this server's clients that another server orders. Results are
// matched by session and request number, in the order in which the requests were sent.

import { OpCode } from "../../platform/wire/zookeeper/records.ts";
import type { ClientRequest, Outcome } from "../server/replica.ts";
import type { Txn, TxnContext } from "../tree/txn.ts";

interface OwnRequest {
  readonly cxid: number;
  readonly opCode: number;
  readonly done: (outcome: Outcome) => void;
}

export class OwnRequests {
  readonly #bySession = new Map<bigint, OwnRequest[]>();

  add(
    { sessionId, cxid, opCode }: ClientRequest,
    done: (outcome: Outcome) => void,
  ): void {
    const waiting = this.#bySession.get(sessionId);
    const request = { cxid, opCode, done };
    if (waiting === undefined) this.#bySession.set(sessionId, [request]);
    else waiting.push(request);
  }

  /** Removes and returns the request that a transaction completes; `null` if it came from another server. */
  take(
    { sessionId, cxid }: TxnContext,
    txn: Txn,
  ): ((outcome: Outcome) => void) | null {
    const waiting = this.#bySession.get(sessionId);
    if (waiting === undefined) return null;
    const [first] = waiting;
    if (first.cxid !== cxid || !isResultOf(txn, first.opCode)) return null;
    waiting.shift();
    if (waiting.length === 0) this.#bySession.delete(sessionId);
    return first.done;
  }
}

/** A session may expire, with request number 0, while its client has a request in flight. */
function isResultOf({ kind }: Txn, opCode: number): boolean {
  if (kind === "error") return true;
  return (kind === "createSession") === (opCode === OpCode.createSession) &&
    (kind === "closeSession") === (opCode === OpCode.closeSession);
}
