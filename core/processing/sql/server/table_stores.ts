// The stores behind pull queries, one file for each table that has been queried. The files outlive
// a restart. Each is named by a hash of all that its rows depend on, so an outdated one is never used.

import { encodeHex, encodeUtf8 } from "../../../platform/base/bytes.ts";
import { hash } from "../../../platform/base/hash.ts";
import { VERSION } from "../../../platform/base/version.ts";
import { type Input, inputOf } from "../cluster/cluster.ts";
import type { Scope } from "../plan/scope.ts";
import type { Source } from "../plan/source.ts";
import type { Schemas } from "../registry/schemas.ts";
import type { Row } from "../../values/sql_type.ts";
import { withPlainFormats } from "./changelog_rows.ts";
import type { QueryState } from "./query_state.ts";
import { TableStore } from "./table_store.ts";
import type { ServerWorld } from "./world.ts";

/** A table as a pull query reads it. */
export interface StoredTable {
  readonly table: Source;
  readonly state: QueryState | null;
}

/** The table in the formats of its store's records. */
export function storedSource({ table, state }: StoredTable): Source {
  return state?.kind === "changelog" ? withPlainFormats(table) : table;
}

export class TableStores {
  readonly #world: ServerWorld;
  readonly #schemas: Schemas;
  readonly #directory: string;
  /** The open stores, by file name. */
  readonly #stores = new Map<string, TableStore>();
  readonly #hashes = new WeakMap<Source, string>();

  constructor(world: ServerWorld, schemas: Schemas) {
    this.#world = world;
    this.#schemas = schemas;
    this.#directory = `${world.directory}/tables`;
  }

  /** Notes the command that has created or changed a source. */
  declare(source: Source, offset: number, script: string): void {
    const text = JSON.stringify([
      VERSION,
      this.#world.functionsHash,
      offset,
      source.name,
      script,
    ]);
    this.#hashes.set(
      source,
      encodeHex(hash("SHA-256", encodeUtf8(text))).slice(0, 32),
    );
  }

  /**
   * @param keys Those that are wanted; `null` for all.
   * @param offline Gets the partitions whose latest changes could not be read.
   */
  async read(
    stored: StoredTable,
    keys: readonly Row[] | null,
    scope: Scope,
    offline: Set<string>,
  ): Promise<Input> {
    const { state } = stored;
    const retentionMs = state === null
      ? Infinity
      : await this.#world.runner.retentionMs(state);
    const store = this.#open(stored);
    for (const partition of await store.catchUp(this.#schemas, scope)) {
      offline.add(partition);
    }
    return inputOf(store.records(keys, retentionMs));
  }

  /** Empties the stores that are from before an erasure, also if no query has read them since the start. */
  async dropErased(): Promise<void> {
    const stores = [...this.#stores.values()];
    if (stores.length === 0) return;
    const erasures = await this.#world.cluster.erasures(
      stores.map(({ topic }) => topic),
    );
    await Promise.all(stores.map((store) => store.dropErased(erasures)));
  }

  /** Opens the files of these tables, and removes the stores of all other tables, and the temporary files that a crash has left. */
  async keep(tables: readonly StoredTable[]): Promise<void> {
    const { databases } = this.#world;
    const wanted = new Set(tables.map((table) => this.#fileOf(table)));
    for (const [name, store] of this.#stores) {
      if (wanted.has(name)) continue;
      await store.close();
      this.#stores.delete(name);
    }
    const open = [...this.#stores.keys()];
    for (const name of databases.list(this.#directory)) {
      if (wanted.has(name) || open.some((own) => name.startsWith(own))) {
        continue;
      }
      databases.remove(`${this.#directory}/${name}`);
    }
    const files = new Set(databases.list(this.#directory));
    for (const table of tables) {
      if (files.has(this.#fileOf(table))) this.#open(table);
    }
  }

  async close(): Promise<void> {
    for (const store of this.#stores.values()) await store.close();
    this.#stores.clear();
  }

  #open(stored: StoredTable): TableStore {
    const name = this.#fileOf(stored);
    const store = this.#stores.get(name) ??
      new TableStore(
        storedSource(stored),
        stored.state,
        this.#world,
        `${this.#directory}/${name}`,
      );
    this.#stores.set(name, store);
    return store;
  }

  /** TERMINATE deletes the state, and leaves the table with its output topic. */
  #fileOf({ table, state }: StoredTable): string {
    return `${this.#hashes.get(table)!}-${state?.kind ?? "output"}.db`;
  }
}
