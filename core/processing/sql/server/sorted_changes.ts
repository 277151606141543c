// Sorts any number of changes by table and key before they reach a database. In the order of their
// arrival, each change would rewrite a page of its own.

import { decodeLatin1 } from "../../../platform/base/bytes.ts";
import { newBytes } from "../../../platform/base/new_bytes.ts";
import type {
  Database,
  Databases,
  EntryChange,
} from "../../../platform/host/database.ts";
import { Reader } from "../../../platform/wire/reader.ts";
import { Writer } from "../../../platform/wire/writer.ts";
import { JavaPriorityQueue } from "../../streams/java/priority_queue.ts";

/** The memory for changes; when it is full, they go to disk as a sorted run. */
const RUN_BYTES = 16 << 20;
const CHANGE_OVERHEAD_BYTES = 192;
/** A merge holds one block of each run in memory. */
const BLOCK_BYTES = 32 << 10;
const BLOCKS = "blocks";
const BATCH_COUNT = 1024;

/** A key as latin1, and its value. */
type Change = readonly [id: string, value: Uint8Array | null];

interface TableChanges {
  readonly latest: Map<string, Uint8Array | null>;
  /** The oldest first. */
  readonly runs: Iterator<Change>[];
}

export class SortedChanges {
  readonly #tables = new Map<string, TableChanges>();
  #sizeBytes = 0;
  #blocks: Database | null = null;
  #blockCount = 0;

  /** @param path Of the temporary database for runs. */
  constructor(
    private readonly databases: Databases,
    private readonly path: string,
    private readonly runBytes = RUN_BYTES,
  ) {}

  add(table: string, [key, value]: EntryChange): void {
    let own = this.#tables.get(table);
    if (own === undefined) {
      this.#tables.set(table, own = { latest: new Map(), runs: [] });
    }
    const count = own.latest.size;
    own.latest.set(decodeLatin1(key), value);
    // A replaced value stays in memory, as a slice of a shared buffer.
    this.#sizeBytes += (value?.length ?? 0) +
      (own.latest.size - count) * (key.length + CHANGE_OVERHEAD_BYTES);
    if (this.#sizeBytes < this.runBytes) return;
    for (const { latest, runs } of this.#tables.values()) {
      runs.push(this.#writeRun(sorted(latest)));
      latest.clear();
    }
    this.#sizeBytes = 0;
  }

  /** The last change of each key, in batches. It can be read once. */
  *batches(): Generator<[table: string, changes: EntryChange[]]> {
    for (const [table, { latest, runs }] of this.#tables) {
      const batch: EntryChange[] = [];
      for (const [id, value] of merged([...runs, sorted(latest)])) {
        if (batch.push([keyOf(id), value]) === BATCH_COUNT) {
          yield [table, batch.splice(0)];
        }
      }
      yield [table, batch];
    }
  }

  [Symbol.dispose](): void {
    if (this.#blocks === null) return;
    this.#blocks.close();
    this.databases.remove(this.path);
  }

  #writeRun(changes: Iterable<Change>): Iterator<Change> {
    // It is never committed, which would write each page a second time.
    const blocks = this.#blocks ??= this.databases.open(this.path);
    const first = this.#blockCount;
    let writer = new Writer();
    const endBlock = (): void => {
      blocks.write(BLOCKS, [[blockKey(this.#blockCount++), writer.written()]]);
      writer = new Writer();
    };
    for (const [id, value] of changes) {
      writer.int32(id.length);
      writer.raw(keyOf(id));
      writer.int32(value?.length ?? -1);
      if (value !== null) writer.raw(value);
      if (writer.position >= BLOCK_BYTES) endBlock();
    }
    if (writer.position > 0) endBlock();
    return readRun(blocks, first, this.#blockCount);
  }
}

/** As `encodeLatin1`, without a buffer for each key. */
function keyOf(id: string): Uint8Array {
  const key = newBytes(id.length);
  for (let i = 0; i < id.length; i++) key[i] = id.charCodeAt(i);
  return key;
}

function blockKey(index: number): Uint8Array {
  return keyOf(String(index).padStart(10, "0"));
}

function* readRun(
  blocks: Database,
  first: number,
  end: number,
): Generator<Change> {
  for (let index = first; index < end; index++) {
    const reader = new Reader(blocks.get(BLOCKS, blockKey(index))!);
    while (reader.remaining > 0) {
      const id = decodeLatin1(reader.view(reader.int32()));
      const size = reader.int32();
      yield [id, size < 0 ? null : reader.view(size)];
    }
  }
}

function* sorted(changes: TableChanges["latest"]): Generator<Change> {
  for (const id of [...changes.keys()].sort()) yield [id, changes.get(id)!];
}

/** Of the changes of one key, that of the last run wins. */
function* merged(runs: readonly Iterator<Change>[]): Generator<Change> {
  const heads = new JavaPriorityQueue<{ change: Change; run: number }>((a, b) =>
    a.change[0] < b.change[0]
      ? -1
      : a.change[0] > b.change[0]
      ? 1
      : b.run - a.run
  );
  const readOn = (run: number): void => {
    const { done, value: change } = runs[run].next();
    if (!done) heads.add({ change, run });
  };
  for (const run of runs.keys()) readOn(run);
  for (let lastId: string | null = null; heads.size > 0;) {
    const { change, run } = heads.poll()!;
    if (change[0] !== lastId) yield change;
    lastId = change[0];
    readOn(run);
  }
}
