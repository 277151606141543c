// ROUND and TRUNC in bounded queries, of a DOUBLE that does not fit in a BIGINT.

import { equal, match } from "node:assert/strict";
import { runCommand } from "../../core/testing/fixtures/command_world.ts";

const TABLE = `with t as (select x, round(x) as r from unnest(
  array[19.6e0, 9e18, 1e30, cast('-Infinity' as double), cast('NaN' as double)]) x)`;

const CASES: [query: string, rows: string, stderr?: RegExp][] = [
  ["select trunc(x) from t", "19 9000000000000000000 1.0E30 -Infinity NaN"],
  ["select round(x * 100) / 100 from t", "19.6 9.0E18 1.0E30 -Infinity NaN"],
  ["select r * 1000000 from t", "20000000 9.0E24 1.0E36 -Infinity NaN"],
  ["select r - r from t", "0 0 0 NaN NaN"],
  ["select count(*) from t where r > 5 and r > 5.5", "3"],
  ["select x from t group by x having max(r) > 20 order by 1", "9.0E18 1.0E30"],
  [
    "select r from t group by r order by r",
    "-Infinity 20 9000000000000000000 1.0E30 NaN",
  ],
  [
    "select min(r), max(r), sum(r), round(sum(x)) from t",
    "-Infinity,NaN,NaN,NaN",
  ],
  [
    "select sum(r), avg(r), sum_list(array[r, 1]) from t where x > 1e20",
    "1.0E30,1.0E30,1.0E30",
  ],
  [
    "select sum(r) over (order by x) from t where x > 0 order by x",
    "20 9000000000000000020 1.000000000009E30",
  ],
  [
    "select array_contains(array[r], 20.0), array_union(array[r], array[20e0]) from t where r = 20",
    "true,[20.0]",
  ],
  ["select greatest(round(1e30), 0.5)", "1.0E30"],
  [
    "select coalesce(lag(1, r) over (), 0) from t where x <> x",
    "0",
    /failed for NaN/,
  ],
  ["select sum(round(9e18)) from t", "4.5E19"],
  [
    "select abs(-r), least(r, 5), mod(r, 2), round(r, 1), coalesce(r, 0.5) from t where x > 1e20",
    "1.0E30,5,0,1.0E30,1.0E30",
  ],
  [
    "select array[5000000000] union all select array[round(1e30)]",
    "[5000000000] [1.0E30]",
  ],
  ["select cast(round(1e30) as decimal(31, 0))", `${10n ** 30n}`],
  ...[
    "cast(r as bigint)",
    "cast(r as timestamp)",
    "from_unixtime(r)",
    "r * 0.01",
    "date '2020-01-01' + r",
  ].map((
    value,
  ): [string, string, RegExp] => [
    `select count(${value}) from t where x <> 9e18`,
    "1",
    /ROUND\(x, 0\)/,
  ]),
];

Deno.test("a rounded DOUBLE that does not fit in a BIGINT keeps its value", async () => {
  const run = (query: string, output: string) =>
    runCommand(["sql", `${TABLE} ${query}`, "-o", output]);
  for (const [query, rows, warning = /^$/] of CASES) {
    const { stdout, stderr } = await run(query, "csv");
    equal(
      stdout.trimEnd().split("\n").slice(1).join(" "),
      rows,
      `${query}: ${stderr}`,
    );
    match(stderr, warning);
  }
  equal(
    (await run("select array_agg(r) as a from t", "ndjson")).stdout,
    '{"A":[20,9000000000000000000,1.0E30,"-Infinity","NaN"]}\n',
  );
  const { exitCode, stderr } = await run("select r from t", "parquet");
  equal(exitCode, 2);
  match(stderr, /column R: Parquet cannot hold .* ROUND\(x, 0\)/);
});
