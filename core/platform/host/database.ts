// Sorted key-value tables in a local file, with atomic commits.
// `core/platform/host/node/databases.ts` implements them with SQLite, core/processing/streams/state/ in
// memory.

/** Which entries to read; both ends are included, `null` is no limit. */
export interface EntryRange {
  readonly from: Uint8Array | null;
  readonly to: Uint8Array | null;
  readonly isDescending: boolean;
  readonly countMax: number;
}

/** A key, and its value or `null` where it is to be deleted. */
export type EntryChange = readonly [key: Uint8Array, value: Uint8Array | null];

/** One database. What `commit` has not confirmed is gone after a crash, and after `close`. */
export interface Database {
  /** Names of the tables that are there. */
  tables(): readonly string[];
  /** Deletes a table with all that is in it. */
  drop(table: string): void;
  get(table: string, key: Uint8Array): Uint8Array | null;
  /** Entries in the order of their keys' bytes. */
  range(table: string, range: EntryRange): [Uint8Array, Uint8Array][];
  /** Changes entries of a table, which is made where it is missing. */
  write(table: string, changes: readonly EntryChange[]): void;
  commit(): void;
  close(): void;
}

/** The databases of a machine, by the paths of their files. */
export interface Databases {
  /**
   * Opens a database, made where it is missing, for this process alone.
   *
   * @throws {HostError} `locked` where another process has it, `io` where the file is
   *   corrupt, or no database.
   */
  open(path: string): Database;
  /** Names of the databases in a directory, sorted; nothing if there is none. */
  list(directory: string): readonly string[];
  /** Deletes a database; nothing there is fine. */
  remove(path: string): void;
}
