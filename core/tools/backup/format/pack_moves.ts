// Where pruning has moved the used parts of packs. A blob keeps its address for ever, so no
// manifest is rewritten, and running backups and restores need not know of a move.
//
// All used ranges of a pack move together. If several objects have them, the one with the
// greatest name counts; pruning deletes only the others, so two prunes cannot lose a pack.

import { mapConcurrently } from "../../../platform/base/concurrency.ts";
import type {
  ObjectInfo,
  ObjectStore,
} from "../../../platform/objects/object_store.ts";
import type { Blob } from "./manifest.ts";
import { countUpTo } from "./pack_ranges.ts";

export const PACKS = "data/";
export const MOVED_PACKS = "moved/";
export const MOVE_TABLES = "moves/";

const READS_AT_ONCE = 8;

/** Ranges of a pack, which lie one after another in an object below `moved/`. */
export interface PackMove {
  readonly pack: string;
  /** The key of that object. */
  readonly into: string;
  /** Where each range starts in the pack, ascending. */
  readonly from: readonly number[];
  /** Where each starts in the object, and then where the last one ends. */
  readonly to: readonly number[];
}

export interface MoveTable {
  readonly moves: readonly PackMove[];
}

export class PackMoves {
  /** By key. */
  tables: ReadonlyMap<string, MoveTable> = new Map();
  /** The objects below `moved/`. */
  objects: readonly ObjectInfo[] = [];
  #byPack = new Map<string, PackMove>();
  #loading: Promise<void> | null = null;

  constructor(
    private readonly store: ObjectStore,
    private readonly readTable: (key: string) => Promise<MoveTable | null>,
  ) {}

  /** The key of the object that has a pack's data. */
  keyOf(pack: string): string {
    return this.#byPack.get(pack)?.into ?? PACKS + pack;
  }

  /** A blob's position in that object; `null` if it was unused and is gone. */
  positionOf({ pack, position, sizeBytes }: Blob): number | null {
    const move = this.#byPack.get(pack);
    if (move === undefined) return position;
    const range = countUpTo(move.from, position) - 1;
    const moved = move.to[range] + position - move.from[range];
    return moved + sizeBytes <= move.to[range + 1] ? moved : null;
  }

  /** Reads the current moves. Until the first call, there are none. */
  load(): Promise<void> {
    return this.#loading ??= this.#load().finally(() => this.#loading = null);
  }

  async #load(): Promise<void> {
    const list = (folder: string) => Array.fromAsync(this.store.list(folder));
    const listTables = async () =>
      (await list(MOVE_TABLES)).map(({ key }) => key);
    let keys = await listTables(), objects: ObjectInfo[];
    const tables = new Map<string, MoveTable>();
    // An object is deleted only after the table that replaces it is written.
    for (let before: string[] | null = null; `${before}` !== `${keys}`;) {
      tables.clear();
      await mapConcurrently(before = keys, READS_AT_ONCE, async (key) => {
        const table = this.tables.get(key) ?? await this.readTable(key);
        if (table !== null) tables.set(key, table);
      });
      objects = await list(MOVED_PACKS);
      keys = await listTables();
    }
    const existing = new Set(objects!.map(({ key }) => key));
    [this.tables, this.objects, this.#byPack] = [tables, objects!, new Map()];
    for (const move of tables.values().flatMap(({ moves }) => moves)) {
      const isNewest = move.into > (this.#byPack.get(move.pack)?.into ?? "");
      if (isNewest && existing.has(move.into)) {
        this.#byPack.set(move.pack, move);
      }
    }
  }
}
