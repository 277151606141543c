// The global history of an ensemble: every transaction that any server has logged, which
// of them are committed, and the tree after each.
//
//   entries    zxid → its content and its predecessor: the same on all servers
//   committed  a single append-only chain of entries
//   reference  the committed entries applied to a tree, one by one
//
// Each committed entry is checked against its request: given the order, its result must
// match that of a standalone server.

import type { Proposal } from "../../../ensemble/proposal.ts";
import type { TxnContext } from "../../../ensemble/tree/txn.ts";
import { ZnodeTree } from "../../../ensemble/tree/znode_tree.ts";
import { bytesEqual, decodeUtf8Lossy } from "../../../platform/base/bytes.ts";
import { check } from "../scenario.ts";
import { checkDecision, type EnsembleRequest } from "./rules.ts";

interface Entry {
  readonly before: bigint;
  readonly proposal: Proposal;
}

/** A znode's state after a committed entry. */
interface ZnodeState {
  readonly zxid: bigint;
  /** `null` if the znode does not exist. */
  readonly text: string | null;
  readonly version: number;
  readonly pzxid: bigint;
  readonly childCount: number;
}

/** The kind of znode change that triggers a watch. */
export type WatchedPart = "data" | "child";

const LOW_32_BITS = 0xffffffffn;

export const hex = (zxid: bigint) => `0x${zxid.toString(16)}`;

/**
 * Records every transaction that an ensemble has logged or committed, and checks each
 * result against a reference tree.
 */
export class EnsembleHistory {
  readonly reference = ZnodeTree.initial();
  readonly #entries = new Map<bigint, Entry>();
  readonly #committed = new Set<bigint>();
  readonly #digests = new Map<bigint, bigint>([[0n, this.reference.digest]]);
  readonly #requests = new Map<string, EnsembleRequest>();
  readonly #responded = new Set<string>();
  readonly #states = new Map<string, ZnodeState[]>();
  readonly #changes = {
    data: new Map<string, bigint[]>(),
    child: new Map<string, bigint[]>(),
  };
  /** The initial tail and the leader of each epoch. */
  readonly #epochs = new Map<bigint, { tail: bigint; leader: number }>();
  #tail = 0n;

  /** The last committed zxid. */
  get tail(): bigint {
    return this.#tail;
  }

  get committedCount(): number {
    return this.#committed.size;
  }

  get epochCount(): number {
    return this.#epochs.size;
  }

  /** Records that a server appended a transaction to its log. */
  logged(server: number, before: bigint, proposal: Proposal): void {
    const { zxid } = proposal.context;
    const isNext = zxid === before + 1n ||
      (zxid >> 32n > before >> 32n && (zxid & LOW_32_BITS) === 1n);
    check(isNext, `Server ${server} logs ${hex(zxid)} behind ${hex(before)}`);
    const known = this.#entries.get(zxid);
    if (known === undefined) {
      this.#entries.set(zxid, { before, proposal });
      return;
    }
    check(
      known.before === before,
      `Server ${server} logs ${hex(zxid)} behind ${
        hex(before)
      }, others behind ${hex(known.before)}`,
    );
    check(
      bytesEqual(known.proposal.bytes, proposal.bytes),
      `Server ${server} logs something else as ${hex(zxid)} than others`,
    );
  }

  /** The predecessor of an entry. */
  before(zxid: bigint): bigint {
    return this.#entries.get(zxid)!.before;
  }

  /** The last entry up to a zxid; no entry has an epoch's starting zxid. */
  entryOf(zxid: bigint): bigint {
    if (zxid === 0n || this.#entries.has(zxid)) return zxid;
    const epoch = this.#epochs.get(zxid >> 32n);
    const isStart = (zxid & LOW_32_BITS) === 0n;
    check(isStart && epoch !== undefined, `Nobody has logged ${hex(zxid)}`);
    return epoch.tail;
  }

  /** The last entry up to a zxid, in the chain that ends with `tail`. */
  ancestor(tail: bigint, zxid: bigint): bigint {
    let at = tail;
    while (at > zxid) at = this.before(at);
    return at;
  }

  /** Records that a server became leader; the epoch starts with its history. */
  led(server: number, epoch: bigint, tail: bigint): void {
    const known = this.#epochs.get(epoch);
    check(
      known === undefined,
      `Servers ${known?.leader} and ${server} have both led in epoch ${epoch}`,
    );
    this.#epochs.set(epoch, { tail, leader: server });
  }

  /** Records that a server exposed an entry to clients, so it and all earlier entries are committed. */
  committed(server: number, zxid: bigint): void {
    if (zxid === 0n || this.#committed.has(zxid)) return;
    const line: bigint[] = [];
    for (let at = zxid; at > this.#tail; at = this.before(at)) line.push(at);
    const last = line.at(-1);
    check(
      last !== undefined && this.before(last) === this.#tail,
      `Server ${server} shows ${hex(zxid)}, which does not go on from ${
        hex(this.#tail)
      }, the last that was committed`,
    );
    for (const at of line.reverse()) this.#append(at);
  }

  /** The digest of the tree after a committed entry. */
  digestAt(zxid: bigint): bigint {
    return this.#digests.get(zxid)!;
  }

  /** Records a client's write request. */
  asked(request: EnsembleRequest): void {
    this.#requests.set(keyOf(request.sessionId, request.cxid), request);
  }

  /** The committed result of a client's request, by its zxid. */
  respond(sessionId: bigint, cxid: number, zxid: bigint): Proposal {
    const entry = this.#entries.get(zxid);
    const { context } = entry?.proposal ?? {};
    check(
      this.#committed.has(zxid) && entry !== undefined &&
        context?.sessionId === sessionId && context.cxid === cxid,
      `Request ${cxid} of session ${hex(sessionId)} is answered by ${
        hex(zxid)
      }, which is ${this.#committed.has(zxid) ? "another's" : "not committed"}`,
    );
    return entry.proposal;
  }

  /** A znode's state as of a zxid; `null` if it never existed. */
  stateAt(path: string, zxid: bigint): ZnodeState | null {
    const states = this.#states.get(path) ?? [];
    return states[states.findLastIndex((state) => state.zxid <= zxid)] ?? null;
  }

  /** The first change of a znode after a zxid; `null` if there is none yet. */
  changeAfter(part: WatchedPart, path: string, zxid: bigint): bigint | null {
    const changes = this.#changes[part].get(path) ?? [];
    return changes.find((each) => each > zxid) ?? null;
  }

  #append(zxid: bigint): void {
    const { context, txn } = this.#entries.get(zxid)!.proposal;
    this.#judge(context, zxid);
    const { events } = this.reference.apply(context, txn);
    for (const { type, path } of events) {
      if (type !== "childrenChanged") push(this.#changes.data, path, zxid);
      if (type === "deleted" || type === "childrenChanged") {
        push(this.#changes.child, path, zxid);
      }
      this.#keepState(path, zxid);
    }
    this.#committed.add(zxid);
    this.#digests.set(zxid, this.reference.digest);
    this.#tail = zxid;
  }

  #keepState(path: string, zxid: bigint): void {
    const node = this.reference.get(path);
    push(this.#states, path, {
      zxid,
      text: node === null ? null : decodeUtf8Lossy(node.data ?? EMPTY),
      version: node?.version ?? 0,
      pzxid: node?.pzxid ?? 0n,
      childCount: node?.children?.size ?? 0,
    });
  }

  #judge(context: TxnContext, zxid: bigint): void {
    const { txn } = this.#entries.get(zxid)!.proposal;
    const key = keyOf(context.sessionId, context.cxid);
    const request = this.#requests.get(key) ?? null;
    if (request !== null) {
      check(!this.#responded.has(key), `Request ${key} is carried out twice`);
      this.#responded.add(key);
    }
    checkDecision(this.reference, { context, txn }, request);
  }
}

const EMPTY = new Uint8Array(0);

function keyOf(sessionId: bigint, cxid: number): string {
  return `${sessionId.toString(16)}:${cxid}`;
}

function push<T>(lists: Map<string, T[]>, key: string, value: T): void {
  const list = lists.get(key);
  if (list === undefined) lists.set(key, [value]);
  else list.push(value);
}
