import { deepStrictEqual, equal, ok, throws } from "node:assert/strict";
import { SqlSession } from "../../../testing/fixtures/sql_session.ts";
import { SqlError } from "../sql_error.ts";
import { parseStatements } from "./statements.ts";

function rejection(text: string): SqlError {
  try {
    parseStatements(text);
  } catch (error) {
    if (error instanceof SqlError) return error;
    throw error;
  }
  throw new Error(`taken: ${text.slice(0, 80)}`);
}

Deno.test("statements are split, each with its own text", () => {
  const parsed = parseStatements(
    "-- first\nSET 'a' = 'b; c';; SELECT * FROM x /* ; */ LIMIT 1",
  );
  deepStrictEqual(parsed.map(({ text }) => text), [
    "SET 'a' = 'b; c'",
    "SELECT * FROM x /* ; */ LIMIT 1",
  ]);
});

Deno.test("unquoted names become upper case, quoted ones stay as they are", () => {
  const [{ statement }] = parseStatements(
    'SELECT a, `b`, "c""d", s.e->f AS `x y` FROM my_topic s;',
  );
  ok(statement.kind === "select");
  const { items, from } = statement.query;
  const names = items.map((item) =>
    item.kind === "expression" && "name" in item.expression
      ? item.expression.name
      : null
  );
  deepStrictEqual(names, ["A", "b", 'c"d', "F"]);
  equal(items[3].kind === "expression" && items[3].alias, "x y");
  equal(from.name, "MY_TOPIC");
});

Deno.test("errors say what was expected, and where", () => {
  const text = "SELECT a\nFROM x WERE a = 1";
  equal(
    rejection(text).placedIn(text),
    'line 2:13: expected the end of the statement, or ;, got "a"',
  );
  const others: readonly (readonly [string, RegExp])[] = [
    ["SELECT FROM x", /got the keyword FROM.*quote it: `FROM`/],
    ["SELECT 'it FROM x", /a ' begins here/],
    ["SELECT a /* FROM x", /a comment begins here/],
    ["SELECT a # b FROM x", /unexpected character "#"/],
    ["SELEC a FROM x", /expected a statement, which begins with one of SELECT/],
    ["CREATE CONNECTOR x", /Kafka Connect/],
    ["SELECT a FROM x WINDOW TUMBLING (SIZE 1 WEEK)", /MILLISECONDS, SECONDS/],
  ];
  for (const [statement, message] of others) {
    throws(() => parseStatements(statement), { message }, statement);
  }
});

Deno.test("a statement truncated anywhere is rejected cleanly", () => {
  const whole = "CREATE TABLE t WITH (VALUE_FORMAT='JSON', PARTITIONS=1) AS " +
    "SELECT a, COUNT(*) AS n, MAP('x' := b[1]->c), (p, q) => p FROM s JOIN r " +
    "WITHIN (1 HOUR, 2 DAYS) GRACE PERIOD 1 MINUTE ON s.a = r.a WINDOW HOPPING " +
    "(SIZE 1 HOUR, ADVANCE BY 1 MINUTE) WHERE a LIKE 'x' GROUP BY a HAVING n > 1 " +
    "EMIT CHANGES;";
  parseStatements(whole);
  for (let length = 0; length < whole.length; length++) {
    try {
      parseStatements(whole.slice(0, length));
    } catch (error) {
      ok(error instanceof SqlError, whole.slice(0, length));
    }
  }
});

Deno.test("deep nesting and long input do not crash the parser", () => {
  const deep = 10_000;
  const nested = [
    `SELECT ${"(".repeat(deep)}1${")".repeat(deep)} FROM x`,
    `SELECT ${"f(".repeat(deep)}1${")".repeat(deep)} FROM x`,
    `SELECT ${"NOT ".repeat(deep)}a FROM x`,
    `SELECT ${"- ".repeat(deep)}a FROM x`,
    `SELECT ${"a => ".repeat(deep)}a FROM x`,
    `SELECT ${"a + ".repeat(deep)}a FROM x`,
    `SELECT a${"[1]".repeat(deep)} FROM x`,
    `CREATE STREAM x (a ${"ARRAY<".repeat(deep)}INT${">".repeat(deep)})`,
  ];
  for (const text of nested) {
    ok(
      /nested more than \d+ deep/.test(rejection(text).message),
      text.slice(0, 30),
    );
  }
  const chain = new SqlSession().evaluate(`1${" + 1".repeat(900)}`);
  equal(chain, "901");
  const items = Array.from({ length: 100_000 }, (_, index) => `c${index}`);
  const [{ statement }] = parseStatements(`SELECT ${items.join(", ")} FROM x`);
  ok(statement.kind === "select");
  equal(statement.query.items.length, items.length);
});
