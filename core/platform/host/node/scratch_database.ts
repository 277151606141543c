// A temporary SQLite database, in which bounded SQL queries sort, group and join. SQLite
// creates its files only when its cache is full, and unlinks them at once.

import { HostError } from "../host.ts";
import type { Cell, ScratchDatabase } from "../scratch_database.ts";
import { sqliteErrorKind } from "./sqlite_errors.ts";

/** The size of the page cache, and of each sorter before it spills. */
const CACHE_KIB = 32 * 1024;

export function openScratchDatabase(): ScratchDatabase {
  const { DatabaseSync } = process.getBuiltinModule("node:sqlite");
  const db = new DatabaseSync("");
  db.exec(`PRAGMA page_size=4096; PRAGMA journal_mode=OFF;
    PRAGMA synchronous=OFF; PRAGMA temp_store=FILE;
    PRAGMA cache_size=-${CACHE_KIB}; BEGIN`);
  const options = { useBigIntArguments: true, varargs: true };
  // After a callback has thrown, SQLite still asks open aggregates for their results, and
  // the runtime then loses the exception. So every later callback throws it again.
  let failure: { readonly error: unknown } | null = null;
  const guarded =
    <Args extends unknown[], Result>(callback: (...args: Args) => Result) =>
    (...args: Args): Result => {
      if (failure !== null) throw failure.error;
      try {
        return callback(...args);
      } catch (error) {
        failure = { error };
        throw error;
      }
    };
  return {
    prepare(sql) {
      const statement = translated(() => db.prepare(sql));
      statement.setReadBigInts(true);
      // The runtime has this method; its type declarations do not.
      (statement as unknown as { setReturnArrays(on: boolean): void })
        .setReturnArrays(true);
      return (cells = []) => {
        const row = translated(() => statement.get(...cells));
        if (failure !== null) throw failure.error;
        return (row as Cell[] | undefined) ?? null;
      };
    },
    defineFunction: (name, body) => db.function(name, options, guarded(body)),
    defineAggregate: (name, { start, step, inverse, result }) =>
      db.aggregate(name, {
        ...options,
        start,
        step: guarded(step),
        inverse: guarded(inverse),
        result: guarded(result),
        // deno-lint-ignore no-explicit-any -- the typings allow only cells as state
      } as any),
    close: () => db.close(),
  };
}

function translated<T>(job: () => T): T {
  try {
    return job();
  } catch (error) {
    if ((error as { code?: string }).code !== "ERR_SQLITE_ERROR") throw error;
    const { message } = error as Error;
    const kind = sqliteErrorKind(error);
    if (kind === "storage") {
      const { SQLITE_TMPDIR, TMPDIR } = process.env;
      throw new HostError(
        "noSpace",
        `the query ran out of temporary space in ${
          SQLITE_TMPDIR ?? TMPDIR ?? "/var/tmp"
        } (${message}); set TMPDIR to a directory with more free space`,
      );
    }
    throw new HostError(
      "other",
      kind === "overflow"
        ? "a SUM overflows BIGINT; cast its argument to DECIMAL(38, 0) or DOUBLE"
        : `the query failed: ${message}`,
      { cause: error },
    );
  }
}

/** The share of V8's old generation that is in use, from 0 to 1. */
export function heapShare(): number {
  const v8 = process.getBuiltinModule("node:v8");
  const usedBytes = v8.getHeapSpaceStatistics().filter(({ space_name: name }) =>
    !name.startsWith("new_")
  ).reduce((sum, space) => sum + space.space_used_size, 0);
  // An executable of `deno compile` ignores the variable.
  const isCompiled =
    (globalThis as { Deno?: { build: { standalone: boolean } } }).Deno?.build
      .standalone;
  const megabytes = isCompiled ? undefined : /--max.old.space.size=(\d+)/.exec(
    process.env.DENO_V8_FLAGS ?? "",
  )?.[1];
  return usedBytes /
    (megabytes === undefined
      ? v8.getHeapStatistics().heap_size_limit
      : Number(megabytes) * 2 ** 20);
}
