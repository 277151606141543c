// A PostgreSQL database, as `kq capture` uses it. `core/tools/capture/postgres/` implements it with
// connections, and `core/testing/fakes/fake_postgres.ts` in a simulation.

/** A position in the write-ahead log (WAL), in bytes. */
export type Lsn = number;

/** An error response of the server, or a failed connection. */
export class PostgresError extends Error {
  override readonly name = "PostgresError";
  /** @param code The SQLSTATE. Its class is `08` for a failed connection. */
  constructor(readonly code: string, message: string) {
    super(message);
  }
}

export interface TableName {
  readonly schema: string;
  readonly name: string;
}

export interface Column {
  readonly name: string;
  readonly typeId: number;
  /** The precision, scale or length; -1 without one. */
  readonly modifier: number;
}

export interface TableColumn extends Column {
  readonly isNotNull: boolean;
  readonly generated: "stored" | "virtual" | null;
}

/** A table that stores rows: an ordinary table, or a partition. */
export interface Leaf extends TableName {
  readonly id: number;
  /** Changes when the partition is attached. */
  readonly attachment: string;
  /** Changes with a `TRUNCATE` or a rewrite. */
  readonly file: string;
  /** `pg_class.relreplident`: default, full, index or nothing. */
  readonly identity: string;
  /** The columns of the index that identifies rows in the WAL. Empty if there is none. */
  readonly identityKey: readonly string[];
  readonly isLogged: boolean;
}

export interface Table extends TableName {
  readonly id: number;
  /** `pg_class.relkind`: `r` for an ordinary table, and `p` for a partitioned table. */
  readonly kind: string;
  /** The tables of which it is a partition. */
  readonly ancestorIds: readonly number[];
  readonly columns: readonly TableColumn[];
  /** Changes when a column is added or dropped, even if another column takes its name. */
  readonly columnNumbers: string;
  /** Changes with each `ALTER COLUMN`. */
  readonly columnsVersion: string;
  /** The primary key, or else the replica identity's index, unless new partitions would not inherit that. It may be empty. */
  readonly key: readonly string[];
  readonly isKeyDeferrable: boolean;
  readonly leaves: readonly Leaf[];
  readonly isOwner: boolean;
  readonly mayRead: boolean;
  readonly hasRowSecurity: boolean;
}

export interface PublishedTable extends TableName {
  readonly id: number;
  /** Changes when the table is added to the publication. */
  readonly membership: string;
  /** Whether a row filter or a column list hides changes. */
  readonly isFiltered: boolean;
}

export interface Publication {
  readonly id: number;
  /** Changes with the publication's options. */
  readonly version: string;
  readonly isOwner: boolean;
  /** Whether it has the options that `publicationOptions` lists. */
  readonly hasOptions: boolean;
  readonly isForAllTables: boolean;
  readonly tables: readonly PublishedTable[];
}

export interface Slot {
  /** `null` for a physical slot. */
  readonly database: string | null;
  /** `null` while the slot is being created. */
  readonly confirmedLsn: Lsn | null;
  readonly retainedBytes: number;
  readonly isInvalidated: boolean;
  /** The server process that streams from it, or copies tables for its capture. */
  readonly activePid: number | null;
}

export interface Server {
  /** Such as 180006. */
  readonly version: number;
  /** A copy of the data directory has the same id. */
  readonly systemId: string;
  readonly database: string;
  readonly user: string;
  readonly timeMs: number;
  readonly flushedLsn: Lsn;
  /** Commits with `synchronous_commit=off` may lie between `flushedLsn` and this. */
  readonly insertedLsn: Lsn;
  readonly walLevel: string;
  readonly isStandby: boolean;
  readonly synchronousStandbyNames: string;
  readonly freeSlotCount: number;
  readonly mayReplicate: boolean;
  readonly mayCreatePublication: boolean;
}

/** The catalog at one moment. */
export interface Inspection {
  readonly server: Server;
  readonly slot: Slot | null;
  readonly publication: Publication | null;
  /** One for each requested name; `null` if it does not exist. */
  readonly tables: readonly (Table | null)[];
}

/** A type, with domains replaced by their base types. */
export interface ValueType {
  readonly name: string;
  readonly isEnum: boolean;
  /** The modifier of a domain; otherwise -1. */
  readonly modifier: number;
  /** Set for an array. */
  readonly element: ValueType | null;
  /** Separates the values of this type in an array. */
  readonly delimiter: string;
}

/** Decodes a message. The bytes are valid only during the call. */
export type Decode<T> = (bytes: Uint8Array) => T;

/** Messages from the server. If they are not read, the server waits. */
export interface Messages<T> {
  /** The messages that have arrived: none after the timeout, and `null` after the last. */
  read(timeoutMs: number): Promise<T[] | null>;
}

export interface ChangeStream<T> extends Messages<T> {
  /** Sends a message to the server. */
  send(message: Uint8Array): void;
  /** Resolves when the server has read what was sent, or has had a few seconds for that. */
  close(): Promise<void>;
}

/** The database with exactly the transactions that committed before `lsn`. */
export interface Snapshot {
  readonly lsn: Lsn;
  /** The id of the first transaction that had not begun. */
  readonly nextXid: number;
  /** The table as it was then. It stays locked against schema changes until `unlock`. */
  lock(table: TableName): Promise<Table | null>;
  /** The rows, in the text format of `COPY`. */
  copy<T>(
    table: Table,
    columns: readonly Column[],
    decode: Decode<T>,
  ): Messages<T>;
  unlock(): Promise<void>;
  /** Whether another session waits for the lock. */
  isBlocking(): Promise<boolean>;
  close(): void;
}

/** Each call throws a `PostgresError` if it fails. The slot and the publication have the same name. */
export interface PostgresSource {
  inspect(slot: string, tables: readonly TableName[]): Promise<Inspection>;
  /** The type of each id; `text` for a type that was dropped. */
  types(ids: readonly number[]): Promise<ValueType[]>;
  /** Whether a table is known to have no rows. */
  isEmpty(tableId: number): Promise<boolean>;
  /** Runs a statement that changes the publication. */
  execute(sql: string): Promise<void>;
  /** Waits for the writing transactions that are in progress. A temporary slot ends with its snapshot. */
  createSlot(slot: string, kind: "permanent" | "temporary"): Promise<Snapshot>;
  /** Ends the connection that uses a slot. */
  releaseSlot(slot: string): Promise<void>;
  dropSlot(slot: string): Promise<void>;
  /** The replication messages for the transactions that commit at `lsn` or later. */
  stream<T>(
    slot: string,
    lsn: Lsn,
    decode: Decode<T>,
  ): Promise<ChangeStream<T>>;
  /** Closes all connections. */
  close(): void;
}
