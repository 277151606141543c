// The storage of a task's state: byte tables, sorted by key bytes.
//
// All stores are built on these: a store on the disk and one in memory differ in
// nothing else.

/** A sorted table. What goes in and comes out is not copied, and never changed. */
export interface ByteTable {
  get(key: Uint8Array): Uint8Array | null;
  put(key: Uint8Array, value: Uint8Array): void;
  delete(key: Uint8Array): void;
  /**
   * Entries between two keys, both included; `null` is no limit.
   *
   * The table may change while they are read: an entry that is put or deleted then may
   * show or not, all others do.
   */
  range(
    from: Uint8Array | null,
    to: Uint8Array | null,
    order?: "ascending" | "descending",
  ): IterableIterator<[Uint8Array, Uint8Array]>;
}

/** The tables of one task. */
export interface ByteTables {
  /** The table of a name; made where it is missing. */
  open(name: string): ByteTable;
  /** Deletes a table at once, with all that is in it. */
  drop(name: string): void;
  /** Names of the tables that exist, those of former runs too, and begin with this. */
  names(prefix: string): readonly string[];
}

/**
 * Gives the tables of a task's stores: those on the disk for a store that outlives the
 * process, those in memory for the others.
 */
export interface StoreFactory {
  tables(isPersistent: boolean): ByteTables;
}
