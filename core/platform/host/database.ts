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

/** A key, and its value or `null` to delete it. */
export type EntryChange = readonly [key: Uint8Array, value: Uint8Array | null];

/** One database. What `commit` has not confirmed is gone after a crash, and after `close`. */
export interface Database {
  /** The names of the existing tables. */
  tables(): readonly string[];
  /** Deletes a table with all that is in it. */
  drop(table: string): void;
  get(table: string, key: Uint8Array): Uint8Array | null;
  /** Entries in the order of their keys' bytes. */
  range(table: string, range: EntryRange): [Uint8Array, Uint8Array][];
  /** Changes entries of a table in order, and creates the table if it is missing. */
  write(table: string, changes: readonly EntryChange[]): void;
  commit(): void;
  /** Commits, and rewrites the files, so that they have no byte of what was deleted. */
  vacuum(): void;
  close(): void;
}

/** The databases of a machine, by the paths of their files. */
export interface Databases {
  /**
   * Opens a database exclusively for this process, and creates it if it is missing.
   *
   * @throws {HostError} `locked` if another process has it, `io` if the file is corrupt,
   * or not a database.
   */
  open(path: string): Database;
  /** Names of the databases in a directory, sorted; nothing if there is none. */
  list(directory: string): readonly string[];
  /** Whether all users of the machine can read a database below a directory. Never fails. */
  isReadByAll?(directory: string): boolean;
  /** Moves a closed database to an unused path in the same directory. */
  rename(path: string, to: string): void;
  /** Deletes a database; a missing one is fine. */
  remove(path: string): void;
}
