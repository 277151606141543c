// The position of a capture in the stream of changes: a pure state machine.
//
// A stream starts at the slot's confirmed position, which can be older than the position in Kafka.
// The cursor skips what is already written. It also checks that the stream repeats what was written,
// which a database that was restored to an earlier state does not.

import { assert } from "../../platform/base/assert.ts";
import type { Lsn } from "../../platform/host/postgres.ts";
import type { Begin } from "./messages.ts";

export interface Position {
  /** All transactions that committed before it are written. */
  readonly lsn: Lsn;
  /** The newest transaction with a written change. It is incomplete if its commit is not before `lsn`. */
  readonly last: {
    readonly commitLsn: Lsn;
    readonly xid: number;
    readonly timeUs: number;
    readonly changeCount: number;
  } | null;
}

/** The database has another history than the one that was captured. */
export class DivergedError extends Error {
  override readonly name = "DivergedError";
}

export class Cursor {
  /** The stream has delivered all transactions that committed before it. */
  #readLsn: Lsn;
  #writtenLsn: Lsn;
  #last: Omit<Begin, "kind"> | null;
  #lastChangeCount: number;
  /** Whether the stream has yet to repeat `#last`. */
  #expectsLast: boolean;
  #open: Begin | null = null;
  #openChangeCount = 0;

  constructor({ lsn, last }: Position, startLsn: Lsn) {
    assert(startLsn <= lsn, "a stream starts after the written position");
    this.#readLsn = startLsn;
    this.#writtenLsn = lsn;
    this.#last = last;
    this.#lastChangeCount = last?.changeCount ?? 0;
    this.#expectsLast = last !== null && last.commitLsn >= startLsn;
  }

  get position(): Position {
    const last = this.#last;
    return {
      lsn: this.#writtenLsn,
      last: last &&
        {
          commitLsn: last.commitLsn,
          xid: last.xid,
          timeUs: last.timeUs,
          changeCount: this.#lastChangeCount,
        },
    };
  }

  get readLsn(): Lsn {
    return this.#readLsn;
  }

  /** The transaction whose changes are arriving. */
  get transaction(): Begin | null {
    return this.#open;
  }

  /** Between transactions: all that committed before `lsn` has arrived. @throws {DivergedError} */
  advance(lsn: Lsn): void {
    if (this.#open !== null || lsn <= this.#readLsn) return;
    if (this.#expectsLast && lsn > this.#last!.commitLsn) {
      throw new DivergedError();
    }
    this.#readLsn = lsn;
    this.#writtenLsn = Math.max(this.#writtenLsn, lsn);
  }

  begin(begin: Begin): void {
    assert(this.#open === null, "a transaction begins inside another");
    this.#open = begin;
    this.#openChangeCount = 0;
  }

  /** Whether the next change is not written yet. @throws {DivergedError} */
  isNew(): boolean {
    const open = this.#open, last = this.#last;
    assert(open !== null, "a change is outside a transaction");
    if (open === last) return true;
    if (last !== null && open.commitLsn < last.commitLsn) return false;
    if (open.commitLsn === last?.commitLsn) {
      if (open.xid !== last.xid || open.timeUs !== last.timeUs) {
        throw new DivergedError();
      }
      this.#expectsLast = false;
      return this.#openChangeCount >= this.#lastChangeCount;
    }
    if (this.#expectsLast || open.commitLsn < this.#writtenLsn) {
      throw new DivergedError();
    }
    return true;
  }

  /** Moves past the next change, after all its records are in the Kafka transaction. */
  pass(isNew: boolean): void {
    this.#openChangeCount++;
    if (!isNew) return;
    this.#last = this.#open;
    this.#lastChangeCount = this.#openChangeCount;
  }

  commit(endLsn: Lsn): void {
    assert(this.#open !== null, "a commit is outside a transaction");
    this.#open = null;
    this.advance(endLsn);
  }
}
