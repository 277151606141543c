// Which records of each source a statement reads: AS OF, --from-offset and --to-offset.

import { doesNotMatch, equal, match } from "node:assert/strict";
import { startTestBroker } from "../../core/testing/fixtures/command_world.ts";

const asOf = (second: number) => `as of '2024-01-01T00:00:0${second}Z'`;

const RECORDS = ([[1, { n: 1 }], [5, { n: 2, m: 7 }], [2, { n: 3 }]] as const)
  .map(([second, value]) =>
    JSON.stringify({
      key: "k",
      value: JSON.stringify(value),
      timestamp: Date.UTC(2024, 0, 1, 0, 0, second),
    })
  ).join("\n");

const JOIN = "select name from t left join '@names.csv' using (n) order by n";

const CASES: [query: string, lines: string, ...flags: string[]][] = [
  [`select * exclude key from t ${asOf(5)}`, "N 1 3"],
  [`select n from '@data/t-0' ${asOf(5)}`, "N 1 3"],
  [`select n from t ${asOf(9)}`, "N 1", "--to-offset=1"],
  [`select n from t except select n from t ${asOf(5)}`, "N 2", "--until-end"],
  [`select n from t ${asOf(5)} except select n from t ${asOf(2)}`, "N 3"],
  [`select max(a.m) m from t ${asOf(9)} a cross join t ${asOf(2)} b`, "M 7"],
  [
    `select n from t ${asOf(2)}; select max(m) m from t ${asOf(9)}`,
    "N 1 M 7",
  ],
  [
    `create stream old as select * from t ${asOf(5)}; select n from old`,
    "N 1 3",
    "--until-end",
  ],
  [JOIN, "NAME two three", "--from-offset=1", "--until-end"],
  [JOIN, "NAME one", "--to-offset=1"],
  ["select name from '@names.csv'", "NAME three", "--to-offset=1"],
];

const MESSAGES: [query: string, exitCode: number, stderr: RegExp][] = [
  [`select * from '@names.csv' ${asOf(2)}`, 2, /AS OF needs record timestamps/],
  [
    `with w as (select n from t) select n from w ${asOf(2)}`,
    2,
    /AS OF needs record timestamps/,
  ],
  [`select n from compacted ${asOf(2)}`, 1, /compacted is compacted/],
  ["create stream twice as select * from t", 0, /3 records to TWICE\n$/],
  ["create stream twice as select * from t", 1, /TWICE already has records/],
];

Deno.test("each source is read in its own span", async (t) => {
  const directory = await Deno.makeTempDir({ prefix: "kq-sql-" });
  const broker = await startTestBroker(`${directory}/data`);
  const run = (query: string, ...flags: string[]) =>
    broker.kq(
      ["sql", query.replaceAll("@", `${directory}/`), "-o", "csv", ...flags],
    );
  try {
    await Deno.writeTextFile(
      `${directory}/names.csv`,
      "n,name\n3,three\n2,two\n1,one\n",
    );
    const configs = {
      t: "retention.ms=-1",
      compacted: "cleanup.policy=compact",
    };
    for (const [topic, config] of Object.entries(configs)) {
      await broker.kq(["topic", "create", topic, "--config", config]);
      await broker.kq(["produce", topic, "-i", "ndjson"], { stdin: RECORDS });
    }
    for (const [query, lines, ...flags] of CASES) {
      await t.step([query, ...flags].join(" "), async () => {
        const { stdout, stderr } = await run(query, ...flags);
        equal(stdout.trimEnd().replaceAll("\n", " "), lines, stdout + stderr);
        doesNotMatch(stderr, /compacted|already/);
      });
    }
    for (const [query, expected, pattern] of MESSAGES) {
      await t.step(query, async () => {
        const { exitCode, stderr } = await run(query, "--until-end");
        match(stderr, pattern);
        equal(exitCode, expected);
      });
    }
  } finally {
    await broker.stop();
    await Deno.remove(directory, { recursive: true });
  }
});
