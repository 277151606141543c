// Tables of bytes in memory: for the test driver, and for stores that are read from
// their changelogs at every start.

import { decodeLatin1 } from "../../../platform/base/bytes.ts";
import type { ByteTable, ByteTables, StoreFactory } from "./byte_table.ts";
import { SortedMap } from "./sorted_map.ts";

class MemoryTable implements ByteTable {
  readonly #entries = new SortedMap<[Uint8Array, Uint8Array]>();

  get(key: Uint8Array): Uint8Array | null {
    return this.#entries.get(decodeLatin1(key))?.[1] ?? null;
  }

  put(key: Uint8Array, value: Uint8Array): void {
    this.#entries.set(decodeLatin1(key), [key, value]);
  }

  delete(key: Uint8Array): void {
    this.#entries.delete(decodeLatin1(key));
  }

  range(
    from: Uint8Array | null,
    to: Uint8Array | null,
    order: "ascending" | "descending" = "ascending",
  ): IterableIterator<[Uint8Array, Uint8Array]> {
    return this.#entries.range({
      from: from === null ? null : decodeLatin1(from),
      to: to === null ? null : decodeLatin1(to),
      isDescending: order === "descending",
    });
  }
}

/** Tables that are gone with the process. */
export class MemoryTables implements ByteTables {
  readonly #tables = new Map<string, MemoryTable>();

  open(name: string): ByteTable {
    let table = this.#tables.get(name);
    if (table === undefined) {
      table = new MemoryTable();
      this.#tables.set(name, table);
    }
    return table;
  }

  drop(name: string): void {
    this.#tables.delete(name);
  }

  names(prefix: string): readonly string[] {
    return [...this.#tables.keys()].filter((name) => name.startsWith(prefix));
  }
}

/** Keeps all stores in memory. */
export function memoryStores(): StoreFactory {
  const tables = new MemoryTables();
  return { tables: () => tables };
}
