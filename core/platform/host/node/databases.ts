// Databases in SQLite, through the module that Deno and Node have built in.
//
// A commit ends in the page cache: it survives the process, and after a power cut the
// database is that of an earlier commit, never half of one.
//
// Source: SQLite documentation, "Write-Ahead Logging", "PRAGMA Statements".

import type { DatabaseSync, StatementSync } from "node:sqlite";
import type {
  Database,
  Databases,
  EntryChange,
  EntryRange,
} from "../database.ts";
import { HostError } from "../host.ts";
import { sqliteErrorKind } from "./sqlite_errors.ts";
import { hasReadableFiles } from "./readable_files.ts";
import { PRIVATE_DIRECTORY } from "../private_directory.ts";

/** Rows per write statement: at 64, a row takes a third of the time of a single write. */
const ROWS_AT_ONCE = 64;
/** The size of a database's SQLite page cache. */
const PAGE_CACHE_KIB = 2048;
/** The prefix of table names, so that none collides with SQLite's own. */
const PREFIX = "t:";
const EMPTY_BLOB = new Uint8Array(1).subarray(0, 0);
const FILES_OF_DATABASE = ["", "-wal", "-shm", "-journal"];

/** The databases of this machine. */
export function nodeDatabases(): Databases {
  const sqlite = process.getBuiltinModule("node:sqlite");
  const files = process.getBuiltinModule("node:fs");
  const { dirname } = process.getBuiltinModule("node:path");
  return {
    open(path) {
      return guarded(path, () => {
        files.mkdirSync(dirname(path), PRIVATE_DIRECTORY);
        return new SqliteDatabase(path, new sqlite.DatabaseSync(path));
      });
    },
    list(directory) {
      if (!files.existsSync(directory)) return [];
      return files.readdirSync(directory)
        .filter((name) => /\.db$/.test(name)).sort();
    },
    isReadByAll(directory) {
      try {
        return hasReadableFiles(directory, ".db");
      } catch {
        // A sandbox may hide the folders above it.
        return false;
      }
    },
    rename(path, to) {
      guarded(path, () => {
        for (const end of FILES_OF_DATABASE) {
          if (files.existsSync(path + end)) {
            files.renameSync(path + end, to + end);
          }
        }
      });
    },
    remove(path) {
      guarded(path, () => {
        for (const end of FILES_OF_DATABASE) {
          files.rmSync(path + end, { force: true });
        }
      });
    },
  };
}

/** Node treats an empty array without backing memory as NULL. */
function blob(bytes: Uint8Array): Uint8Array {
  return bytes.length === 0 ? EMPTY_BLOB : bytes;
}

function guarded<T>(path: string, job: () => T): T {
  try {
    return job();
  } catch (error) {
    const { message } = error as Error;
    const kind = sqliteErrorKind(error);
    const isLocked = kind === "locked";
    const advice = kind === "corrupt"
      ? "; delete this file to have it recreated"
      : "";
    throw new HostError(
      isLocked ? "locked" : "io",
      isLocked
        ? `${path}: another process has this database open`
        : `${path}: ${message}${advice}`,
      { cause: error },
    );
  }
}

/** An entry of a table. */
interface Row {
  readonly k: Uint8Array;
  readonly v: Uint8Array;
}

/** The statements of one table. */
interface Statements {
  readonly get: StatementSync;
  readonly put: StatementSync;
  readonly putMany: StatementSync;
  readonly delete: StatementSync;
  /** By their conditions and order. */
  readonly ranges: Map<string, StatementSync>;
}

class SqliteDatabase implements Database {
  readonly #path: string;
  readonly #db: DatabaseSync;
  readonly #statements = new Map<string, Statements>();
  #isChanging = false;

  constructor(path: string, db: DatabaseSync) {
    this.#path = path;
    this.#db = db;
    try {
      db.exec(`PRAGMA locking_mode=EXCLUSIVE;
        PRAGMA journal_mode=WAL;
        PRAGMA synchronous=NORMAL;
        PRAGMA temp_store=MEMORY;
        PRAGMA cache_size=-${PAGE_CACHE_KIB};`);
      // A reader that changes nothing would not take the lock.
      db.exec("BEGIN IMMEDIATE; COMMIT");
      for (const name of this.#names()) this.#prepare(name);
    } catch (error) {
      db.close();
      throw error;
    }
  }

  tables(): readonly string[] {
    return [...this.#statements.keys()];
  }

  drop(table: string): void {
    if (!this.#statements.delete(table)) return;
    this.#change(() => this.#db.exec(`DROP TABLE ${quoted(table)}`));
  }

  get(table: string, key: Uint8Array): Uint8Array | null {
    const statements = this.#statements.get(table);
    if (statements === undefined) return null;
    const row = guarded(
      this.#path,
      () => statements.get.get(blob(key)),
    ) as unknown as Row | undefined;
    return row?.v ?? null;
  }

  range(table: string, range: EntryRange): [Uint8Array, Uint8Array][] {
    const statements = this.#statements.get(table);
    if (statements === undefined) return [];
    const { from, to, isDescending, countMax } = range;
    const conditions = [from && "k >= ?", to && "k <= ?"].filter(Boolean);
    const sql =
      (conditions.length === 0 ? "" : `WHERE ${conditions.join(" AND ")} `) +
      `ORDER BY k ${isDescending ? "DESC" : "ASC"} LIMIT ?`;
    let statement = statements.ranges.get(sql);
    if (statement === undefined) {
      statement = this.#db.prepare(`SELECT k, v FROM ${quoted(table)} ${sql}`);
      statements.ranges.set(sql, statement);
    }
    const limits = [from, to].filter((limit) => limit !== null).map(blob);
    const rows = guarded(
      this.#path,
      () => statement.all(...limits, countMax),
    ) as unknown as Row[];
    return rows.map(({ k, v }) => [k, v]);
  }

  write(table: string, changes: readonly EntryChange[]): void {
    this.#change(() => {
      const statements = this.#statements.get(table) ?? this.#create(table);
      let waiting: Uint8Array[] = [];
      const putWaiting = (): void => {
        for (let i = 0; i < waiting.length; i += 2) {
          statements.put.run(waiting[i], waiting[i + 1]);
        }
        waiting = [];
      };
      for (const [key, value] of changes) {
        if (value === null) {
          // One of them may be an earlier value of this key.
          putWaiting();
          statements.delete.run(blob(key));
          continue;
        }
        waiting.push(blob(key), blob(value));
        if (waiting.length < 2 * ROWS_AT_ONCE) continue;
        statements.putMany.run(...waiting);
        waiting = [];
      }
      putWaiting();
    });
  }

  commit(): void {
    if (!this.#isChanging) return;
    guarded(this.#path, () => this.#db.exec("COMMIT"));
    this.#isChanging = false;
  }

  vacuum(): void {
    this.commit();
    guarded(
      this.#path,
      () => this.#db.exec("VACUUM; PRAGMA wal_checkpoint(TRUNCATE)"),
    );
  }

  close(): void {
    this.#db.close();
  }

  #change(job: () => void): void {
    guarded(this.#path, () => {
      if (!this.#isChanging) this.#db.exec("BEGIN IMMEDIATE");
      this.#isChanging = true;
      job();
    });
  }

  #names(): string[] {
    const rows = this.#db.prepare(
      "SELECT name FROM sqlite_master WHERE type = 'table'",
    ).all() as { name: string }[];
    return rows.map(({ name }) => name)
      .filter((name) => name.startsWith(PREFIX))
      .map((name) => name.slice(PREFIX.length));
  }

  #create(table: string): Statements {
    this.#db.exec(
      `CREATE TABLE ${quoted(table)} ` +
        "(k BLOB PRIMARY KEY NOT NULL, v BLOB NOT NULL) WITHOUT ROWID",
    );
    return this.#prepare(table);
  }

  #prepare(table: string): Statements {
    const name = quoted(table);
    const put = (rows: number) =>
      this.#db.prepare(
        `INSERT OR REPLACE INTO ${name} (k, v) VALUES ` +
          Array(rows).fill("(?, ?)").join(", "),
      );
    const statements = {
      get: this.#db.prepare(`SELECT v FROM ${name} WHERE k = ?`),
      put: put(1),
      putMany: put(ROWS_AT_ONCE),
      delete: this.#db.prepare(`DELETE FROM ${name} WHERE k = ?`),
      ranges: new Map(),
    };
    this.#statements.set(table, statements);
    return statements;
  }
}

function quoted(table: string): string {
  return `"${(PREFIX + table).replaceAll('"', '""')}"`;
}
