// Files into SQL, and results out of it.

import { doesNotMatch, equal, match } from "node:assert/strict";
import { gzipSync } from "node:zlib";
import { encodeLatin1, encodeUtf8 } from "../../core/platform/base/bytes.ts";
import { startTestBroker } from "../../core/testing/fixtures/command_world.ts";

const FILES = {
  "doubt.csv": "Name;Price, EUR\nAnn;1,50\n",
  "tabs.tsv": "Name, first\tCity\nLee, Ann\tParis\n",
  "commas.tsv": "id,name\n1,Bo\n",
  "comment.json":
    '// exported\n[\n  {\n    "a": 1\n  },\n  {\n    "a": 2\n  }\n]\n',
  "merged.csv": 'id,name\n1,"Bo\n2,"Cy"\n',
  "latin.csv": encodeLatin1("Größe;n\n1;2\n"),
  "latin.jsonl": encodeLatin1('{"a":1}\n{"a":"ö"}\n'),
  "cells.csv.gz": gzipSync("phone,note\n+15550100123,=1+1\n"),
  "nested.jsonl": '{"items":[{"sku":"A1"}]}\n{"items":[{"unitPrice":2}]}\n',
};

Deno.test("sql reads a file right or names the cause, and exports data unchanged", async () => {
  const directory = await Deno.makeTempDir({ prefix: "kq-sql-" });
  const broker = await startTestBroker(`${directory}/data`);
  const sql = (text: string, ...flags: string[]) =>
    broker.kq([
      "sql",
      text.replaceAll("@", `${directory}/`),
      "-o",
      "csv",
      ...flags,
    ]);
  const all = (name: string, ...flags: string[]) =>
    sql(`select * from '@${name}'`, ...flags);
  try {
    for (const [name, content] of Object.entries(FILES)) {
      Deno.writeFileSync(
        `${directory}/${name}`,
        typeof content === "string" ? encodeUtf8(content) : content,
      );
    }
    match((await all("doubt.csv")).stderr, /by ',' or by ';'.*--delimiter/);
    equal(
      (await all("doubt.csv", "--delimiter", ";")).stdout,
      'NAME,"Price, EUR"\nAnn,1.5\n',
    );
    match((await all("tabs.tsv")).stdout, /\n"Lee, Ann",Paris\n/);
    match((await all("commas.tsv")).stderr, /no tab.*--delimiter ','/);
    const commented = await all("comment.json");
    equal(commented.exitCode, 1);
    match(commented.stderr, /comment.json line 1: .*expected an object/);
    match((await all("merged.csv")).stderr, /line 2: a quote in a cell/);
    match((await all("latin.csv")).stderr, /latin.csv line 1: expected UTF-8/);
    match(
      (await all("latin.jsonl")).stderr,
      /latin.jsonl line 2: expected UTF-8/,
    );

    const cells = await all("cells.csv.gz");
    equal(cells.stdout, "PHONE,NOTE\n+15550100123,'=1+1\n");
    match(cells.stderr, /apostrophe; -o raw-csv/);
    match(
      (await all("nested.jsonl")).stdout,
      /""sku"":""A1"",""unitPrice"":null/,
    );

    const loaded = await sql(
      "create stream made as select * from '@tabs.tsv'",
      "--until-end",
    );
    equal(loaded.exitCode, 0);
    doesNotMatch(loaded.stderr, /DescribeConfigs/);
    await broker.kq(["topic", "create", "empty"]);
    match(
      (await sql("insert into empty select * from '@tabs.tsv'")).stderr,
      /topic empty is empty.*kq produce empty FILE -i csv/,
    );
  } finally {
    await broker.stop();
    await Deno.remove(directory, { recursive: true });
  }
});
