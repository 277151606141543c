// kq sql as users type it, against a broker in this process.

import { deepEqual, equal, match } from "node:assert/strict";
import {
  runCommand,
  startTestBroker,
  type TestBroker,
} from "../../core/testing/fixtures/command_world.ts";

async function withBroker(
  use: (broker: TestBroker, directory: string) => Promise<void>,
): Promise<void> {
  const directory = await Deno.makeTempDir({ prefix: "kq-sql-" });
  const broker = await startTestBroker(`${directory}/data`);
  try {
    await use(broker, directory);
  } finally {
    await broker.stop();
    await Deno.remove(directory, { recursive: true });
  }
}

async function fill(broker: TestBroker, topic: string, lines: string[]) {
  const sent = await broker.kq(["produce", topic], { stdin: lines.join("\n") });
  equal(sent.exitCode, 0, sent.stderr);
}

/** What a query prints, by default as lines of JSON. */
async function rowsOf(
  broker: TestBroker,
  statement: string,
  ...more: string[]
) {
  const { exitCode, stdout, stderr } = await broker.kq(
    ["sql", statement, "--until-end", "-o", "ndjson", ...more],
  );
  equal(exitCode, 0, stderr);
  return { rows: stdout.trimEnd().split("\n"), stderr };
}

Deno.test("a query over an undeclared topic", () =>
  withBroker(async (broker) => {
    await fill(broker, "Trips", [
      '{"id":9007199254740993,"to":"oslo","km":12.5,"stops":["a","b"]}',
      '{"id":2,"to":"rome","km":3,"stops":[]}',
      '{"id":3,"to":null,"km":"x","stops":null}',
      "no json",
    ]);
    const guessed = await rowsOf(
      broker,
      "select id from trips",
      "--allow-partial",
    );
    equal(guessed.rows.length, 3);
    match(guessed.stderr, /1 record did not fit/);
    const declared =
      "create stream t (id bigint, to_ string, km double) with " +
      "(kafka_topic='Trips', value_format='JSON');";
    const { rows, stderr } = await rowsOf(
      broker,
      `${declared} select id, km from t`,
      "--allow-partial",
    );
    deepEqual(rows, ['{"ID":9007199254740993,"KM":12.5}', '{"ID":2,"KM":3.0}']);
    match(stderr, /2 records did not fit the columns.*Trips:0 offset 3/);
  }));

Deno.test("rows are printed as a table, CSV or JSON, and stay plain text", () =>
  withBroker(async (broker) => {
    await fill(broker, "notes", [
      JSON.stringify({ note: "=1+1", who: "'; DROP STREAM x; --" }),
      JSON.stringify({ note: "\x1b[31mred", who: 'a,"b"\nc' }),
    ]);
    const shown = async (output: string) => {
      const argv = ["sql", "select note, who from notes", "--until-end"];
      const { stdout, stderr } = await broker.kq([...argv, "-o", output]);
      match(stderr, /^CREATE STREAM NOTES \(NOTE STRING, WHO STRING\)/m);
      equal(stderr.includes("begin with an apostrophe"), output === "csv");
      return stdout;
    };
    equal(
      await shown("raw-csv"),
      'NOTE,WHO\n=1+1,\'; DROP STREAM x; --\n\x1b[31mred,"a,""b""\nc"\n',
    );
    match(await shown("csv"), /^NOTE,WHO\n'=1\+1,'; DROP/);
    deepEqual(JSON.parse(await shown("json")), [
      { NOTE: "=1+1", WHO: "'; DROP STREAM x; --" },
      { NOTE: "\x1b[31mred", WHO: 'a,"b"\nc' },
    ]);
    equal((await shown("table")).includes("\x1b"), false);
  }));

Deno.test("from and to any offset or time", () =>
  withBroker(async (broker) => {
    const lines = Array.from(
      { length: 6 },
      (_, n) => JSON.stringify({ value: `{"n":${n}}`, timestamp: n * 1000 }),
    );
    await broker.kq(["produce", "t", "-i", "ndjson", "--yes"], {
      stdin: lines.join("\n"),
    });
    const counts: [flags: string[], count: number][] = [
      [[], 6],
      [["--from-offset", "4"], 2],
      [["--from-offset", "1", "--to-offset", "3"], 2],
      [["--from-offset", "@1970-01-01T00:00:02Z"], 4],
      [["--from-offset", "latest"], 0],
    ];
    for (const [flags, count] of counts) {
      const query = "create stream t (n int) with (kafka_topic='t', " +
        "value_format='JSON'); select count(*) as c from t";
      const { rows } = await rowsOf(broker, query, ...flags);
      deepEqual(rows, [`{"C":${count}}`], flags.join(" "));
    }
  }));

Deno.test("what a statement writes is visible to later statements", () =>
  withBroker(async (broker) => {
    const { rows, stderr } = await rowsOf(
      broker,
      `CREATE TABLE users (id STRING PRIMARY KEY, tier STRING)
         WITH (kafka_topic='users', value_format='JSON', partitions=2);
       INSERT INTO users (ROWTIME, id, tier) VALUES (1, 'ann', 'free');
       INSERT INTO users (ROWTIME, id, tier) VALUES (2, 'ann', 'gold');
       INSERT INTO users (ROWTIME, id, tier) VALUES (1, 'ben', 'free');
       CREATE STREAM clicks (id STRING KEY, page STRING)
         WITH (kafka_topic='clicks', value_format='JSON', partitions=2);
       INSERT INTO clicks (ROWTIME, id, page) VALUES (5, 'ann', '/');
       INSERT INTO clicks (ROWTIME, id, page) VALUES (6, 'ben', '/buy');
       CREATE STREAM rich AS SELECT c.id AS id, page, tier
         FROM clicks c JOIN users u ON c.id = u.id;
       SELECT tier, COUNT(*) AS n FROM users GROUP BY tier ORDER BY tier;
       SELECT id, tier FROM rich ORDER BY id;`,
    );
    deepEqual(rows, [
      '{"TIER":"free","N":1}',
      '{"TIER":"gold","N":1}',
      '{"ID":"ann","TIER":"gold"}',
      '{"ID":"ben","TIER":"free"}',
    ]);
    match(stderr, /CSAS_RICH_0 wrote 2 records to RICH/);
    const early = await rowsOf(
      broker,
      `CREATE TABLE users (id STRING PRIMARY KEY, tier STRING) WITH (kafka_topic='users', value_format='JSON');
       CREATE STREAM old (id STRING KEY, page STRING) WITH (kafka_topic='old', value_format='JSON', partitions=2);
       INSERT INTO old (ROWTIME, id, page) VALUES (0, 'ann', '/');
       CREATE STREAM nothing AS SELECT * FROM old c JOIN users u ON c.id = u.id;
       SELECT tier FROM old c JOIN users u ON c.id = u.id;
       SELECT tier FROM old c JOIN (SELECT * FROM users) u ON c.id = u.id;`,
    );
    deepEqual(early.rows, ['{"TIER":"gold"}']);
    match(
      early.stderr,
      /1 record met no row of USERS[^]*older than every row of USERS.*JOIN \(SELECT \* FROM USERS\)\n$/,
    );
  }));

Deno.test("files are streams: CSV, lines of JSON, a stopped broker's log", async () => {
  const directory = await Deno.makeTempDir({ prefix: "kq-sql-files-" });
  const broker = await startTestBroker(`${directory}/data`);
  await fill(broker, "t", ['{"n":1}', '{"n":2}']);
  await broker.stop();
  await Deno.writeTextFile(
    `${directory}/t.csv`,
    'n;Full name\n1;"a;b"\n2;"two\nlines"\n',
  );
  await Deno.writeTextFile(`${directory}/t.ndjson`, '{"n":1}\n\n{"n":2}');
  for (
    const [file, columns] of [
      ["t.csv", "n, `Full name`"],
      ["t.ndjson", "n"],
      ["data/t-0", "n"],
    ]
  ) {
    const { stdout, stderr } = await runCommand([
      "sql",
      `select ${columns} from '${directory}/${file}' order by n desc`,
      "-o",
      "csv",
    ]);
    equal(
      stdout,
      file === "t.csv" ? 'N,Full name\n2,"two\nlines"\n1,a;b\n' : "N\n2\n1\n",
      stderr,
    );
  }
  await Deno.remove(directory, { recursive: true });
});

Deno.test("a failure is one line with its position and cause", () =>
  withBroker(async (broker, directory) => {
    await fill(broker, "orders", ['{"id":1,"region":"eu"}']);
    const cases: [statement: string, exitCode: number, stderr: RegExp][] = [
      ["selct * from orders", 2, /line 1:1: expected .*"selct"/],
      [
        "select * from orders where",
        2,
        /line 1:\d+: .*the end of the statement/,
      ],
      ["select\n  regoin from orders", 2, /line 2:3: .*REGOIN.*REGION/],
      [
        "select * from oders",
        4,
        /there is no topic ODERS, did you mean orders/,
      ],
      [`select * from '${directory}/x.csv'`, 2, /there is no file/],
      ["select id + 'x' from orders", 2, /line 1:/],
      ["drop stream nothing", 2, /there is no stream NOTHING/],
      ["", 2, /STATEMENTS is empty/],
    ];
    for (const [statement, exitCode, stderr] of cases) {
      const result = await broker.kq(["sql", statement, "--until-end"]);
      equal(result.exitCode, exitCode, `${statement}: ${result.stderr}`);
      match(result.stderr, stderr);
      equal(/\n\s+at /.test(result.stderr), false, result.stderr);
    }
  }));

Deno.test("a variable is one value, whatever it looks like", () =>
  withBroker(async (broker) => {
    await fill(broker, "t", ['{"s":"a"}', `{"s":"x' or 'a'='a"}`]);
    const { rows } = await rowsOf(
      broker,
      "select s from t where s = '${s}'",
      "-d",
      "s=x' or 'a'='a",
    );
    deepEqual(rows, [`{"S":"x' or 'a'='a"}`]);
  }));

Deno.test("schemas are stored where a registry stores them, and found again", () =>
  withBroker(async (broker) => {
    for (const format of ["AVRO", "PROTOBUF", "JSON_SR"]) {
      const topic = `t-${format.toLowerCase()}`;
      await rowsOf(
        broker,
        `CREATE STREAM t (k STRING KEY, n BIGINT, x DECIMAL(4,2))
           WITH (kafka_topic='${topic}', value_format='${format}', partitions=1);
         INSERT INTO t VALUES ('a', 7, 1.5);`,
      );
      // Another run knows the columns by the schema alone.
      const { rows, stderr } = await rowsOf(
        broker,
        `SELECT * FROM \`${topic}\``,
      );
      deepEqual(rows, ['{"KEY":"a","N":7,"X":1.50}']);
      match(stderr, new RegExp(`VALUE_FORMAT='${format}'`));
    }
    const { stdout } = await broker.kq(
      ["consume", "_schemas", "--until-end", "-f", "%k\n"],
    );
    deepEqual(
      stdout.trimEnd().split("\n").map((key) => JSON.parse(key).subject),
      ["t-avro-value", "t-protobuf-value", "t-json_sr-value"],
    );
  }));

Deno.test("windows that are open at the end are written, too", () =>
  withBroker(async (broker) => {
    const { rows } = await rowsOf(
      broker,
      `CREATE STREAM s (k STRING KEY, n INT)
         WITH (kafka_topic='s', value_format='JSON', partitions=1);
       INSERT INTO s (ROWTIME, k, n) VALUES (1000, 'a', 1);
       INSERT INTO s (ROWTIME, k, n) VALUES (2000, 'a', 2);
       INSERT INTO s (ROWTIME, k, n) VALUES (70000, 'a', 4);
       CREATE TABLE sums AS SELECT k, SUM(n) AS sum FROM s
         WINDOW TUMBLING (SIZE 1 MINUTE) GROUP BY k EMIT FINAL;
       SELECT WINDOWSTART AS at, sum FROM sums;`,
    );
    deepEqual(rows, ['{"AT":0,"SUM":3}', '{"AT":60000,"SUM":4}']);
  }));

Deno.test("Parquet, subqueries, several equalities, and a part of a file", async () => {
  const file = `'${import.meta.dirname}/../../testdata/sql/rides.parquet'`;
  const printed = async (...words: string[]) => {
    const { stdout, stderr } = await runCommand([
      "sql",
      "-o",
      "ndjson",
      ...words,
    ]);
    return (stdout + stderr).trimEnd();
  };
  equal(
    await printed(
      `select * from ${file}`,
      "--from-offset",
      "1",
      "--to-offset",
      "2",
    ),
    '{"ID":1,"ZONE":"z1","FARE":1.10,"DAY":"2024-05-02","SEEN":"2024-05-01T09:30:00.000","STOPS":[1,null],"CAR":{"seats":4},"TIPS":{"a":1}}',
  );
  equal(
    await printed(
      `select max(n) as m from (select zone, count(*) as n from ${file} group by 1)`,
    ),
    '{"M":2}',
  );
  equal(
    await printed(
      `select count(*) as n from ${file} a join (select zone, 2 as id from ${file}) b on a.zone = b.zone and a.id = b.id`,
    ),
    '{"N":2}',
  );
  const { reads, keeps } = JSON.parse(
    await printed(`explain select zone, count(*) from ${file} group by zone`),
  );
  match(reads[0], /: \d+ bytes$/);
  equal(keeps[0], "in memory: a row for each group");
});
