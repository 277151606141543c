// `consume --output-dir -o parquet` writes a table, and `produce` loads each export back.

import { deepEqual, equal, match, ok } from "node:assert/strict";
import { decodeUtf8 } from "../../core/platform/base/bytes.ts";
import { CommandCluster } from "../../core/testing/scenarios/commands/world.ts";

const EXPORT = "consume t -g lake --output-dir /lake --until-end";
const TABLE = `${EXPORT} -o parquet`;

function withTopic(
  test: (cluster: CommandCluster) => Promise<void>,
): () => Promise<void> {
  return () =>
    CommandCluster.run(async (cluster) => {
      await cluster.kq("topic create t -p 1 -c retention.ms=-1");
      await test(cluster);
    });
}

async function select(
  cluster: CommandCluster,
  columns: string,
): Promise<unknown[][]> {
  const text = await cluster.kq(
    "sql -o ndjson",
    `select ${columns} from '/lake' order by _offset`,
  );
  return text.trim().split("\n").map((line) => Object.values(JSON.parse(line)));
}

let copyCount = 0;

/** Loads a new topic, which must then have the records of `t`. */
async function checkLoad(cluster: CommandCluster, input: string) {
  const copy = `copy${copyCount++}`;
  const read = (topic: string) =>
    cluster.kq(
      `consume ${topic} --until-end -f %d|%K:%k{hex}|%V:%v{hex}|%h{%k=%V:%v{hex}%,}\\n`,
    );
  await cluster.kq(`topic create ${copy} -p 1 -c retention.ms=-1`);
  await cluster.kq(`produce ${copy} ${input}`);
  equal(await read(copy), await read("t"));
}

function produce(cluster: CommandCluster, ...records: object[]) {
  const lines = records.map((record) => JSON.stringify(record)).join("\n");
  return cluster.kq("produce t -i ndjson", lines);
}

Deno.test(
  "fields become columns that keep their types, and a record that does not fit stays whole",
  withTopic(async (cluster) => {
    await produce(
      cluster,
      { key: "a", value: '{"id": 1, "amount": 75, "offset": "x"}' },
      { key: "b", value: '{"amount":20.50,"id":9007199254740993,"_key":true}' },
      { key: "a", value: null },
    );
    equal(
      (await cluster.attempt(TABLE)).stderr,
      "wrote 3 records to 1 file in /lake\n",
    );
    const unfit = [
      '{"id":"three"}',
      '{"id":4.5}',
      '{"amount":0.12345678901234567890}',
      "text",
    ];
    await produce(
      cluster,
      { value: '{"id":2,"amount":3,"to":{"city":"Köln"},"tags":["a",null]}' },
      ...unfit.map((value) => ({ value })),
    );
    const { exitCode, stderr } = await cluster.attempt(TABLE);
    equal(exitCode, 0);
    match(stderr, /4 records do not fit .* _raw .* t:0 at offset 4\n/);
    const columns =
      "_key, _tombstone, cast(id as string), amount, `OFFSET`, _key_2, `TO`->city, tags, from_bytes(_raw, 'utf8')";
    deepEqual(await select(cluster, columns), [
      ["a", false, "1", 75, "x", null, null, null, null],
      ["b", false, "9007199254740993", 20.5, null, true, null, null, null],
      ["a", true, null, null, null, null, null, null, null],
      [null, false, "2", 3, null, null, "Köln", ["a", null], null],
      ...unfit.map((raw) => [null, false, ...Array(6).fill(null), raw]),
    ]);
    // A copy of the files alone also continues with their types.
    cluster.terminal.host.disk.removeTree("/lake/.kq");
    await produce(cluster, { value: '{"id":"five"}' });
    match((await cluster.attempt(EXPORT)).stderr, /1 record does not fit/);
    await checkLoad(cluster, "/lake -i parquet");
  }),
);

Deno.test(
  "a schema gives the columns, also of fields that are null, and later versions add to them",
  withTopic(async (cluster) => {
    const fields: object[] = [
      { name: "n", type: "int" },
      { name: "note", type: ["null", "string"], default: null },
      { name: "day", type: { type: "int", logicalType: "date" } },
      {
        name: "price",
        type: {
          type: "bytes",
          logicalType: "decimal",
          precision: 30,
          scale: 2,
        },
      },
      { name: "parts", type: { type: "map", values: "double" } },
    ];
    const row = { day: "2026-12-17", price: "-20.50", parts: { a: 0.1 } };
    for (
      const more of [{ n: 1 }, {
        n: 2 ** 40,
        at: "2026-12-17T03:00:00.000001Z",
      }]
    ) {
      cluster.writeFile(
        "/order.avsc",
        JSON.stringify({ type: "record", name: "Order", fields }),
      );
      await cluster.kq(
        "produce t -i jsonl --schema /order.avsc",
        JSON.stringify({ ...row, ...more }),
      );
      match((await cluster.attempt(TABLE)).stderr, /^wrote 1 record[^\n]*\n$/);
      fields[0] = { name: "n", type: "long" };
      fields.push({
        name: "at",
        type: { type: "long", logicalType: "timestamp-micros" },
        default: 0,
      });
    }
    const same = [null, "2026-12-17", "-20.50", 0.1];
    deepEqual(
      await select(
        cluster,
        "n, note, cast(`DAY` as string), cast(price as string), parts['a'], substring(`AT`, 1, 26)",
      ),
      [[1, ...same, null], [2 ** 40, ...same, "2026-12-17T03:00:00.000001"]],
    );
    await checkLoad(cluster, "/lake -i parquet");
  }),
);

Deno.test(
  "the zeros of Protobuf are values, and a key is decoded too",
  withTopic(async (cluster) => {
    cluster.writeFile(
      "/a.proto",
      'syntax = "proto3"; message A { int64 big_id = 1; string name = 2; repeated bytes data = 3; }',
    );
    await cluster.kq(
      "produce t --schema /a.proto -k | --key-type long",
      '42|{"name":"a"}\n7|{"big_id":"5","data":["AQ=="]}\n',
    );
    await cluster.kq(`${TABLE} --key-type long`);
    deepEqual(await select(cluster, "_key, big_id, name, data"), [
      ["42", 0, "a", []],
      ["7", 5, "", ["AQ=="]],
    ]);
    await checkLoad(cluster, "/lake -i parquet");
  }),
);

Deno.test(
  "text has the column value, and a folder with one column for the value keeps it",
  withTopic(async (cluster) => {
    await cluster.kq("produce t", "a line\n{ another\n");
    await cluster.kq(TABLE);
    deepEqual(await select(cluster, "`VALUE`"), [["a line"], ["{ another"]]);
    await checkLoad(cluster, "/lake -i parquet");
    const old = "consume t -g old --output-dir /old --until-end -o parquet";
    await cluster.kq(`${old} --decode none`);
    for (const hasState of [true, false]) {
      if (!hasState) cluster.terminal.host.disk.removeTree("/old/.kq");
      await cluster.kq("produce t", '{"id":1}\n');
      await cluster.kq(old);
    }
    match(
      await cluster.kq("sql -o csv", "select * from '/old'"),
      /^TOPIC,PARTITION,OFFSET,TIMESTAMP,KEY,VALUE,HEADERS\n(.*\n){4}$/,
    );
    await checkLoad(cluster, "/old -i parquet");
  }),
);

Deno.test("members that meet a new field at the same time agree on its type", () =>
  CommandCluster.run(async (cluster) => {
    await cluster.kq("topic create t -p 2");
    const line =
      "consume t -g lake --output-dir /lake -o parquet --file-age 1s";
    const stops = [line, line].map((each) => cluster.startInBackground(each));
    await cluster.sleep(20_000);
    for (let field = 0; field < 5; field++) {
      await produce(
        cluster,
        { partition: 0, value: { [`f${field}`]: 1 } },
        { partition: 1, value: { [`f${field}`]: "one" } },
      );
      await cluster.sleep(15_000);
    }
    for (const stop of stops) match((await stop()).stderr, /wrote 5 records/);
    equal(
      await cluster.kq(
        "sql -o csv",
        "select count(*) as n, count(_raw) as unfit from '/lake'",
      ),
      "N,UNFIT\n10,5\n",
    );
  }));

/** Writes one Avro record to `t`. */
async function produceAvro(cluster: CommandCluster): Promise<void> {
  cluster.writeFile(
    "/r.avsc",
    '{"type":"record","name":"R","fields":[{"name":"id","type":"long"}]}',
  );
  await cluster.kq("produce t --schema /r.avsc", '{"id":7}\n');
}

Deno.test(
  "a user who may not read the schemas gets an error, and no table of undecoded bytes",
  withTopic(async (cluster) => {
    await produceAvro(cluster);
    await cluster.kq("acl add tenant read --topic t --group lake");
    const run = () => cluster.attempt(TABLE, { user: "tenant" });
    const { exitCode, stderr } = await run();
    equal(exitCode, 1);
    match(stderr, /schemas of the values of t: .*may not read _schemas/);
    await cluster.kq("acl add tenant read --topic _schemas");
    equal((await run()).exitCode, 0);
    deepEqual(await select(cluster, "id, _raw"), [[7, null]]);
  }),
);

Deno.test(
  "an export of decoded values loads back only with a flag that says how to encode them",
  withTopic(async (cluster) => {
    await produceAvro(cluster);
    await cluster.kq(`${EXPORT} --decode auto`);
    await cluster.kq(
      "consume t --until-end --decode value -o parquet --output-to /t.parquet",
    );
    await cluster.kq("topic create plain -p 1");
    for (
      const input of [
        "/lake -i ndjson",
        "/lake/t-0-000000000000-000000000000.ndjson -i ndjson",
        "/t.parquet -i parquet",
      ]
    ) {
      const { exitCode, stderr } = await cluster.attempt(
        `produce plain ${input}`,
      );
      equal(exitCode, 1);
      match(stderr, /has the decoded value.*--encode value/);
      await checkLoad(cluster, `${input} --schema /r.avsc`);
      await cluster.kq(`produce plain ${input} --encode none`);
    }
    equal(
      await cluster.kq("consume plain --until-end"),
      '{"id":7}\n'.repeat(3),
    );
  }),
);

Deno.test(
  "each export loads back in the order of its offsets, or the error names the flag",
  withTopic(async (cluster) => {
    const headers = [{ key: "h", value: null }, { key: "h", value: "é" }];
    await produce(
      cluster,
      { key: "a", value: '{"n":1}', timestamp: 2e11, headers },
      { key: { base64: "/w==" }, value: "two\nlines", timestamp: 1e11 },
      { key: "a", value: null, timestamp: 2e11 },
      { key: "", value: { base64: "gA==" }, timestamp: 0 },
    );
    const { host } = cluster.terminal;
    const rejection = async (input: string, stdin?: string) => {
      const { exitCode, stderr } = await cluster.attempt(`produce t ${input}`, {
        stdin,
      });
      ok(exitCode !== 0, input);
      return stderr;
    };
    for (const format of ["ndjson", "json", "parquet", "csv", "yaml"]) {
      const to = (folder: string) =>
        `consume t -g ${folder} --output-dir /${folder} --until-end -o ${format}`;
      await cluster.kq(to(format));
      const file = `/${format}/t-0-000000000000-000000000003.${format}`;
      const right = /csv|yaml/.test(format) ? null : `-i ${format}`;
      if (right !== null) await checkLoad(cluster, `${file} ${right}`);
      for (
        const input of [
          file,
          `${file} -i jsonl`,
          `${file} -i csv`,
          `/${format}`,
        ]
      ) {
        match(await rejection(input), new RegExp(right ?? "-o ndjson"));
      }
      for (
        const flags
          of { ndjson: ["", " -i jsonl"], csv: ["", " -i csv"] }[format] ?? []
      ) {
        const text = decodeUtf8(host.readFile(file));
        match(await rejection(`-${flags}`, text), /with -i ndjson/);
      }
      if (right === null) continue;
      await cluster.kq(`${to(`days-${format}`)} --folder-by day`);
      await checkLoad(cluster, `/days-${format} ${right}`);
      const files = ["1970-01-01", "1973-03-03"].map((day) =>
        file.replace(`/${format}`, `/days-${format}/dt=${day}`)
      );
      match(
        await rejection(`${files.join(" ")} ${right}`),
        /name the export's folder/,
      );
    }
    match(
      await rejection("/parquet -i parquet --key-field n"),
      /omit --key-field/,
    );
    equal(await cluster.kq("consume t --count"), "4\n");
  }),
);
