// Databases in memory: for runtimes without SQLite, and for simulated machines, whose
// crashes lose what was not committed.

import type {
  Database,
  Databases,
  EntryChange,
  EntryRange,
} from "../../../platform/host/database.ts";
import { HostError } from "../../../platform/host/host.ts";
import { decodeLatin1 } from "../../../platform/base/bytes.ts";
import { SortedMap } from "../stores/sorted_map.ts";

type Entry = [key: Uint8Array, value: Uint8Array];
type Table = SortedMap<Entry>;

interface Content {
  readonly tables: Map<string, Table>;
  /** `null` while it is not open. */
  open: MemoryDatabase | null;
}

/** Databases that are gone with the process. */
export class MemoryDatabases implements Databases {
  readonly #contents = new Map<string, Content>();

  open(path: string): Database {
    let content = this.#contents.get(path);
    if (content === undefined) {
      content = { tables: new Map(), open: null };
      this.#contents.set(path, content);
    }
    if (content.open !== null) {
      const why = "another process has this database open";
      throw new HostError("locked", `${path}: ${why}`);
    }
    return content.open = new MemoryDatabase(content);
  }

  /** Rolls back uncommitted changes, as a process exit does. */
  crash(): void {
    for (const { open } of this.#contents.values()) open?.close();
  }

  list(directory: string): readonly string[] {
    const start = `${directory}/`;
    return [...this.#contents.keys()]
      .filter((path) => path.startsWith(start))
      .map((path) => path.slice(start.length))
      .filter((name) => !name.includes("/")).sort();
  }

  rename(path: string, to: string): void {
    const content = this.#contents.get(path);
    if (content !== undefined) this.#contents.set(to, content);
    this.#contents.delete(path);
  }

  remove(path: string): void {
    this.#contents.delete(path);
  }
}

/** Changes the tables at once, and keeps an undo log. */
class MemoryDatabase implements Database {
  readonly #content: Content;
  readonly #undo: (() => void)[] = [];

  constructor(content: Content) {
    this.#content = content;
  }

  tables(): readonly string[] {
    return [...this.#content.tables.keys()];
  }

  drop(name: string): void {
    const { tables } = this.#content;
    const table = tables.get(name);
    if (table === undefined) return;
    tables.delete(name);
    this.#undo.push(() => tables.set(name, table));
  }

  get(table: string, key: Uint8Array): Uint8Array | null {
    const found = this.#content.tables.get(table)?.get(decodeLatin1(key));
    return found?.[1] ?? null;
  }

  range(table: string, range: EntryRange): Entry[] {
    const entries: Entry[] = [];
    const found = this.#content.tables.get(table)?.range({
      from: range.from && decodeLatin1(range.from),
      to: range.to && decodeLatin1(range.to),
      isDescending: range.isDescending,
    });
    for (const entry of found ?? []) {
      entries.push(entry);
      if (entries.length === range.countMax) break;
    }
    return entries;
  }

  write(name: string, changes: readonly EntryChange[]): void {
    const { tables } = this.#content;
    let table = tables.get(name);
    if (table === undefined) {
      table = new SortedMap();
      tables.set(name, table);
      this.#undo.push(() => tables.delete(name));
    }
    for (const [key, value] of changes) {
      const id = decodeLatin1(key);
      const before = table.get(id);
      set(table, id, value === null ? undefined : [key, value]);
      this.#undo.push(() => set(table, id, before));
    }
  }

  commit(): void {
    this.#undo.length = 0;
  }

  close(): void {
    if (this.#content.open !== this) return;
    while (this.#undo.length > 0) this.#undo.pop()!();
    this.#content.open = null;
  }
}

function set(table: Table, id: string, entry: Entry | undefined): void {
  if (entry === undefined) table.delete(id);
  else table.set(id, entry);
}
