// The on-disk state of one task: the tables of its stores and the changelog offset of
// each, which are committed together.
//
//   put, delete → changes in memory → (many, or a commit) database → commit
//
// Source: docs/internals/architecture.md, "Streams".

import {
  decodeLatin1,
  decodeUtf8,
  encodeUtf8,
} from "../../../platform/base/bytes.ts";
import type { Database, EntryChange } from "../../../platform/host/database.ts";
import {
  AHEAD_SUFFIX,
  type ByteTable,
  type ByteTables,
} from "../stores/byte_table.ts";

/** How stale the state on disk may be: the rest is in the cluster. */
export const STATE_COMMIT_MS = 5000;
/** How much an instance buffers in memory before it writes to its databases. */
const WAITING_MAX_BYTES = 8 << 20;
const OPEN_MAX_BYTES = 8 << 20;
const CHANGE_OVERHEAD_BYTES = 256;
/** Entries that a range reads at once, at first and at most. */
const [PAGE_FIRST, PAGE_MAX] = [16, 512];
/** The prefix of the stores' table names. */
const STORE = "store ";
/** The table of applied offsets, by changelog. */
const OFFSETS = "offsets";
/** The table of the markers that identify the file: see state_marks.ts. */
const MARKS = "marks";
/** The key of `erasureCount` among the marks. */
const ERASURES = encodeUtf8("erasures");

/** How far the stores have applied a changelog. */
export interface Progress {
  /** The offset to continue from. */
  readonly offset: number;
  /** The changelog's topic id, in case the topic has been recreated. */
  readonly topicId: string;
}

/**
 * `OFFSET TOPIC_ID`, or `0 TOPIC_ID OFFSET` while there are tables ahead of the watermark. Releases
 * up to 0.10 do not read those tables, and the 0 makes them restore from the changelogs instead.
 */
function progressOf(bytes: Uint8Array): Progress {
  const [first, topicId, offset] = decodeUtf8(bytes).split(" ");
  return { offset: Number(offset ?? first), topicId };
}

/** The states that share one limit on buffered changes. */
export class PendingWrites {
  readonly states = new Set<TaskState>();
  bytes = 0;

  add(bytes: number): void {
    this.bytes += bytes;
    if (this.bytes <= WAITING_MAX_BYTES) return;
    for (const state of this.states) state.write();
  }
}

export class TaskState implements ByteTables {
  readonly #database: Database;
  readonly #tables = new Map<string, StateTable>();
  readonly #pendingWrites: PendingWrites;
  #waitingBytes = 0;
  #openBytes = 0;

  constructor(database: Database, pendingWrites = new PendingWrites()) {
    this.#database = database;
    this.#pendingWrites = pendingWrites;
    pendingWrites.states.add(this);
    // An earlier release has committed since, and left these tables outdated.
    for (const name of this.#aheadTables()) {
      if (
        this.#offsets().every(([, value]) =>
          decodeUtf8(value).split(" ").length === 2
        ) && this.offsetSum() > 0
      ) this.drop(name);
    }
  }

  #aheadTables(): string[] {
    return this.names("").filter((name) => name.endsWith(AHEAD_SUFFIX));
  }

  /**
   * Marks the file, from its next commit on.
   *
   * @returns A description of how its own marks differ; `null` if they match.
   */
  mark(marks: ReadonlyMap<string, string>): string | null {
    for (const [what, wanted] of marks) {
      const key = encodeUtf8(what);
      const known = this.#database.get(MARKS, key);
      if (known === null) {
        this.#database.write(MARKS, [[key, encodeUtf8(wanted)]]);
      } else if (decodeUtf8(known) !== wanted) {
        return `its ${what} is "${decodeUtf8(known)}", not "${wanted}"`;
      }
    }
    return null;
  }

  /** How many erasures had finished in its topics before its stores were restored. */
  get erasureCount(): number {
    const bytes = this.#database.get(MARKS, ERASURES);
    return bytes === null ? 0 : Number(decodeUtf8(bytes));
  }

  /**
   * Empties its stores, so that they are restored again, and leaves no byte of them in the file.
   *
   * @param keptStores The names of the stores that cannot be restored.
   * @returns Those among them that have tables.
   */
  dropErased(erasureCount: number, keptStores: readonly string[]): string[] {
    const kept = new Set<string>();
    for (const table of this.names("")) {
      const store = keptStores.find((name) =>
        table === name || table === name + AHEAD_SUFFIX ||
        table.startsWith(`${name}:`)
      );
      if (store === undefined) this.drop(table);
      else kept.add(store);
    }
    this.#database.drop(OFFSETS);
    this.#database.vacuum();
    // Last, so that a crash repeats the vacuum.
    this.#database.write(MARKS, [[ERASURES, encodeUtf8(`${erasureCount}`)]]);
    this.#database.commit();
    return [...kept];
  }

  open(name: string): ByteTable {
    let table = this.#tables.get(name);
    if (table === undefined) {
      table = new StateTable(this.#database, STORE + name, (bytes) => {
        this.#waitingBytes += bytes;
        this.#openBytes += bytes;
        this.#pendingWrites.add(bytes);
      });
      this.#tables.set(name, table);
    }
    return table;
  }

  drop(name: string): void {
    this.#tables.get(name)?.forget();
    this.#tables.delete(name);
    this.#database.drop(STORE + name);
  }

  names(prefix: string): readonly string[] {
    const stored = this.#database.tables()
      .filter((name) => name.startsWith(STORE))
      .map((name) => name.slice(STORE.length));
    return [...new Set([...stored, ...this.#tables.keys()])]
      .filter((name) => name.startsWith(prefix));
  }

  /** How far the stores have applied a changelog; `null` if not at all. */
  progress(changelog: string): Progress | null {
    const bytes = this.#database.get(OFFSETS, encodeUtf8(changelog));
    return bytes === null ? null : progressOf(bytes);
  }

  /** The sum of the offsets of all changelogs. */
  offsetSum(): number {
    return this.#offsets().reduce(
      (sum, [, value]) => sum + progressOf(value).offset,
      0,
    );
  }

  #offsets(): [Uint8Array, Uint8Array][] {
    return this.#database.range(OFFSETS, {
      from: null,
      to: null,
      isDescending: false,
      countMax: Number.MAX_SAFE_INTEGER,
    });
  }

  /** Whether more has changed since the last commit than can be quickly restored. */
  get hasMuchOpen(): boolean {
    return this.#openBytes > OPEN_MAX_BYTES;
  }

  /** Writes the buffered changes to the database. */
  write(): void {
    for (const table of this.#tables.values()) table.write();
    this.#pendingWrites.bytes -= this.#waitingBytes;
    this.#waitingBytes = 0;
  }

  /**
   * Persists all changes atomically.
   *
   * @param changelogs The progress of each; other changelogs are unchanged.
   */
  commit(changelogs: ReadonlyMap<string, Progress>): void {
    this.write();
    if (changelogs.size > 0) {
      const isAhead = this.#aheadTables().length > 0;
      this.#database.write(
        OFFSETS,
        [...changelogs].map(([changelog, { offset, topicId }]) => [
          encodeUtf8(changelog),
          encodeUtf8(
            isAhead ? `0 ${topicId} ${offset}` : `${offset} ${topicId}`,
          ),
        ]),
      );
    }
    this.#database.commit();
    this.#openBytes = 0;
  }

  /** Closes it, and discards uncommitted changes. */
  close(): void {
    if (this.#pendingWrites.states.delete(this)) {
      this.#pendingWrites.bytes -= this.#waitingBytes;
    }
    this.#database.close();
  }
}

class StateTable implements ByteTable {
  readonly #database: Database;
  readonly #name: string;
  readonly #onBytes: (bytes: number) => void;
  /** By keys as latin1. */
  #waiting = new Map<string, [...EntryChange]>();

  constructor(
    database: Database,
    name: string,
    onBytes: (bytes: number) => void,
  ) {
    this.#database = database;
    this.#name = name;
    this.#onBytes = onBytes;
  }

  get(key: Uint8Array): Uint8Array | null {
    if (this.#waiting.size > 0) {
      const change = this.#waiting.get(decodeLatin1(key));
      if (change !== undefined) return change[1];
    }
    return this.#database.get(this.#name, key);
  }

  put(key: Uint8Array, value: Uint8Array): void {
    this.#change(key, value);
  }

  delete(key: Uint8Array): void {
    this.#change(key, null);
  }

  *range(
    from: Uint8Array | null,
    to: Uint8Array | null,
    order: "ascending" | "descending" = "ascending",
  ): IterableIterator<[Uint8Array, Uint8Array]> {
    const isDescending = order === "descending";
    let last: Uint8Array | null = null;
    for (let countMax = PAGE_FIRST;; countMax = PAGE_MAX) {
      this.write();
      const entries = this.#database.range(this.#name, {
        from: isDescending ? from : last ?? from,
        to: isDescending ? last ?? to : to,
        isDescending,
        countMax,
      });
      const isRepeated = last !== null && entries.length > 0 &&
        decodeLatin1(entries[0][0]) === decodeLatin1(last);
      yield* isRepeated ? entries.slice(1) : entries;
      if (entries.length < countMax) return;
      last = entries.at(-1)![0];
    }
  }

  write(): void {
    if (this.#waiting.size === 0) return;
    // In key order, neighboring keys find their page in memory.
    const changes = [...this.#waiting.keys()].sort().map((id) =>
      this.#waiting.get(id)!
    );
    this.#waiting = new Map();
    this.#database.write(this.#name, changes);
  }

  forget(): void {
    this.#waiting.clear();
  }

  #change(key: Uint8Array, value: Uint8Array | null): void {
    const id = decodeLatin1(key);
    const before = this.#waiting.get(id);
    const more = before === undefined
      ? key.length + CHANGE_OVERHEAD_BYTES
      : -(before[1]?.length ?? 0);
    if (before === undefined) this.#waiting.set(id, [key, value]);
    else before[1] = value;
    this.#onBytes((value?.length ?? 0) + more);
  }
}
