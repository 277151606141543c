import { equal, throws } from "node:assert/strict";
import { DatabaseSync } from "node:sqlite";
import { type SqliteErrorKind, sqliteErrorKind } from "./sqlite_errors.ts";

function failsAs(kind: SqliteErrorKind, job: () => unknown): void {
  throws(job, (error) => {
    equal(sqliteErrorKind(error), kind, String(error));
    return true;
  });
}

Deno.test("SQLite's errors are classified, whichever call throws them", () => {
  const directory = Deno.makeTempDirSync(), path = `${directory}/test.db`;
  const db = new DatabaseSync(path), other = new DatabaseSync(path);
  const check = (kind: SqliteErrorKind, sql: string): void => {
    failsAs(kind, () => db.exec(sql));
    failsAs(kind, () => db.prepare(sql).get());
    failsAs(kind, () => db.prepare(sql).run());
  };
  try {
    db.exec(`PRAGMA page_size=4096; PRAGMA max_page_count=2;
      CREATE TABLE t(v); INSERT INTO t VALUES (1), (${2n ** 63n - 1n})`);
    check("other", "SELECT * FROM absent");
    check("overflow", "SELECT sum(v) FROM t");
    check("storage", "INSERT INTO t VALUES (zeroblob(100000))");
    other.exec("BEGIN EXCLUSIVE; INSERT INTO t VALUES (0)");
    check("locked", "SELECT * FROM t");
    other.exec("COMMIT");
    Deno.writeFileSync(path, Deno.readFileSync(path).fill(0xff, 4096));
    check("corrupt", "SELECT * FROM t");
  } finally {
    db.close();
    other.close();
    Deno.removeSync(directory, { recursive: true });
  }
});
