// Parquet through the commands: folders, wildcards, filters on statistics, S3, and `kq consume`.

import { deepEqual, equal, match } from "node:assert/strict";
import {
  runCommand,
  startTestBroker,
} from "../../core/testing/fixtures/command_world.ts";
import { freePorts } from "../../core/testing/free_ports.ts";

const env = {
  AWS_ACCESS_KEY_ID: "id",
  AWS_SECRET_ACCESS_KEY: "secret",
  AWS_EC2_METADATA_DISABLED: "true",
};

async function kq(...words: string[]): Promise<string> {
  const { exitCode, stdout, stderr } = await runCommand(words, { env });
  equal(exitCode, 0, stderr);
  return stdout.split("\n").slice(1, -1).join(" ");
}

const rows = (query: string) => kq("sql", query, "-o", "raw-csv");
const write = (query: string, to: string) =>
  kq("sql", query, "-o", "parquet", "--output-to", to);

async function inFolder(use: (folder: string) => Promise<void>): Promise<void> {
  const folder = await Deno.makeTempDir();
  await use(folder).finally(() => Deno.remove(folder, { recursive: true }));
}

Deno.test("folders and wildcards combine files by name, and filters skip no matching row", () =>
  inFolder(async (folder) => {
    await write(
      "select * from (values (1, 'a'), (2, 'b')) t(n, s)",
      `${folder}/day=1`,
    );
    await write(
      "select 'c' as s, 2.5e0 as n, true as late",
      `${folder}/day=2/x.parquet`,
    );
    Deno.mkdirSync(`${folder}/_temporary`);
    Deno.writeTextFileSync(`${folder}/_temporary/x.parquet`, "unfinished");
    equal(
      await rows(`select * from '${folder}'`),
      "1.0,a,,1 2.0,b,,1 2.5,c,true,2",
    );
    equal(await rows(`select s from '${folder}/*/x.parquet'`), "c");
    const filters = {
      "n >= 2": "b c",
      "2 > n": "a",
      "n = 2 or s = 'c'": "b c",
      "s between 'b' and 'bb'": "b",
      "n in (1, 2.5)": "a c",
      "day = 2": "c",
      "n <> 1": "b c",
      "late is null and n <= 1": "a",
    };
    for (const [filter, expected] of Object.entries(filters)) {
      equal(
        await rows(`select s from '${folder}/**/*.parquet' where ${filter}`),
        expected,
        filter,
      );
    }
    // Only the footer of the first file stays intact.
    const [{ name }] = Deno.readDirSync(`${folder}/day=1`);
    const path = `${folder}/day=1/${name}`;
    Deno.writeFileSync(path, Deno.readFileSync(path).fill(0xff, 4, 60));
    equal(await rows(`select s from '${folder}' where n > 2`), "c");
    const failed = await runCommand([
      "sql",
      `select * from '${folder}'`,
      "-o",
      "parquet",
      "--output-to",
      `${folder}/out`,
    ]);
    match(failed.stderr, /day=1.* cannot be read as Parquet/);
    deepEqual([failed.exitCode, [...Deno.readDirSync(`${folder}/out`)]], [
      1,
      [],
    ]);
  }));

Deno.test("a topic goes to S3 as Parquet, and precise timestamps stay whole", () =>
  inFolder(async (folder) => {
    const objects = new Map<string, Uint8Array<ArrayBuffer>>();
    const port = freePorts();
    await using _server = Deno.serve({
      hostname: "127.0.0.1",
      port,
      onListen() {},
    }, async (request) => {
      const { pathname, searchParams } = new URL(request.url);
      const key = decodeURIComponent(pathname).slice("/lake/".length);
      if (request.method === "PUT") objects.set(key, await request.bytes());
      if (!searchParams.has("list-type")) {
        return new Response(request.method === "PUT" ? null : objects.get(key));
      }
      const listed = [...objects].filter(([key]) =>
        key.startsWith(searchParams.get("prefix") ?? "")
      )
        .map(([key, { length }]) =>
          `<Contents><Key>${key}</Key><Size>${length}</Size></Contents>`
        );
      return new Response(
        `<ListBucketResult><IsTruncated>false</IsTruncated>${
          listed.join("")
        }</ListBucketResult>`,
      );
    });
    const url = (key: string) =>
      `s3://lake/${key}?endpoint=http://127.0.0.1:${port}&region=local`;
    const broker = await startTestBroker(`${folder}/data`);
    try {
      const to = [
        "-b",
        broker.address,
        "--until-end",
        "-o",
        "parquet",
        "--output-to",
      ];
      const fields = [{
        name: "at",
        type: { type: "long", logicalType: "timestamp-micros" },
      }];
      Deno.writeTextFileSync(
        `${folder}/a.avsc`,
        JSON.stringify({ type: "record", name: "R", fields }),
      );
      Deno.writeTextFileSync(`${folder}/in`, '{"at":900}\n{"at":100}\n');
      await kq(
        "produce",
        "t",
        `${folder}/in`,
        "--schema",
        `${folder}/a.avsc`,
        "-b",
        broker.address,
      );
      await kq("sql", "select * from t", ...to, url("t/city=New York%3A1/"));
      await kq("consume", "t", "--decode", "value", ...to, url("raw.parquet"));
      const grouped = await runCommand([
        "consume",
        "t",
        "-g",
        "g",
        ...to,
        folder,
      ]);
      match(grouped.stderr, /cannot use a group/);
    } finally {
      await broker.stop();
    }
    equal(
      await rows(
        `select at + interval '1 month 2 seconds' - interval 1 day, timestampsub(seconds, 1, at) from '${
          url("t")
        }' where at + interval 0 day = at order by 1`,
      ),
      "1970-01-31T00:00:02.000100,1969-12-31T23:59:59.000100 1970-01-31T00:00:02.000900,1969-12-31T23:59:59.000900",
    );
    equal(
      await rows(
        `select min(at), max(year(at)), max(at::time), max(city) from '${
          url("t")
        }'`,
      ),
      "1970-01-01T00:00:00.000100,1970,00:00,New York:1",
    );
    equal(
      await rows(
        `select count(*) from '${
          url("t/*/*")
        }' where at > '1970-01-01 00:00:00.0001' and at > timestamp '1970-01-01 00:00:00'`,
      ),
      "1",
    );
    for (
      const filter of [
        "at in ('1970-01-01 01:00:00.0001+01:00', '1970-01-02')",
        "at in (timestamp '1970-01-01 00:00:00.0009')",
        "at >= timestamp '1970-01-01 00:00:00.0005'",
      ]
    ) {
      equal(
        await rows(`select count(*) from '${url("t")}' where ${filter}`),
        "1",
        filter,
      );
    }
    equal(
      await rows(
        `select topic, "OFFSET", value->>'at' from '${
          url("raw.parquet")
        }' limit 1`,
      ),
      "t,0,1970-01-01T00:00:00.000900Z",
    );
  }));

Deno.test("a folder reports the files that it leaves out, and a table format's metadata", () =>
  inFolder(async (folder) => {
    await write("select 1 as n", `${folder}/_day=1/event-type=a`);
    await write("select 2 as n", `${folder}/x.parquet`);
    Deno.renameSync(`${folder}/x.parquet`, `${folder}/000000_0`);
    const read = () =>
      runCommand(["sql", `select * from '${folder}'`, "-o", "ndjson"]);
    const { stdout, stderr } = await read();
    equal(stdout, '{"N":1,"_DAY":1,"event-type":"a"}\n');
    match(stderr, /are not read \(first: .*000000_0\)/);
    equal(await rows(`select sum(n) from '${folder}/**'`), "3");
    Deno.mkdirSync(`${folder}/_delta_log`);
    Deno.writeTextFileSync(`${folder}/_delta_log/0.json`, "{}");
    match((await read()).stderr, /Delta Lake.*including deleted/);
  }));

Deno.test("a script with two queries is rejected before a file is written", () =>
  inFolder(async (folder) => {
    Deno.writeTextFileSync(`${folder}/more.sql`, "select 2;");
    for (
      const second of [
        "select 2",
        `define f = 'more'; run script '${folder}/\${f}.sql'`,
      ]
    ) {
      const { exitCode, stderr } = await runCommand(
        [
          "sql",
          `select 1; ${second}`,
          "-o",
          "parquet",
          "--output-to",
          `${folder}/out.parquet`,
        ],
      );
      match(stderr, /takes the rows of one query/);
      deepEqual([exitCode, [...Deno.readDirSync(folder)].length], [2, 1]);
    }
  }));

Deno.test("a number is not rounded because another file has fractions", () =>
  inFolder(async (folder) => {
    const query = (n: string) => `select ${n} as n, struct(n := ${n}) as s`;
    await write(query("1.5e0"), `${folder}/a.parquet`);
    await write(query("9007199254740992"), `${folder}/b.parquet`);
    equal(await rows(`select n from '${folder}'`), "1.5 9.007199254740992E15");
    await write(query("9007199254740993"), `${folder}/c.parquet`);
    for (const column of ["n", "s"]) {
      const { exitCode, stderr } = await runCommand([
        "sql",
        `select ${column} from '${folder}'`,
      ]);
      match(stderr, /c\.parquet.* would round .*9007199254740993/);
      equal(exitCode, 1);
    }
  }));
