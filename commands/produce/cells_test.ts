// A cell keeps its meaning in a load: nulls, empty texts, escapes, booleans, times and the types of columns.

import { deepEqual, equal, match } from "node:assert/strict";
import { withLoader } from "../../core/testing/fixtures/file_loader.ts";

/** The input, the flags, and then the values that arrive, or the error with which nothing does. */
type Case = readonly [
  content: string,
  flags: string,
  expected: readonly string[] | RegExp,
];

type Load = Parameters<Parameters<typeof withLoader>[0]>[0]["load"];

async function check(load: Load, cases: readonly Case[]): Promise<void> {
  for (const [content, flags, expected] of cases) {
    const { exitCode, records, stderr } = await load(content, flags, {
      format: "%v",
    });
    const label = `${content.slice(0, 200)} ${flags}: ${
      records.slice(-3)
    } ${stderr}`;
    const isError = expected instanceof RegExp;
    deepEqual(
      [exitCode > 0, records],
      [isError, isError ? [] : expected],
      label,
    );
    if (isError) match(stderr, expected);
  }
}

const avro = (...fields: object[]): string =>
  JSON.stringify({ type: "record", name: "R", fields });

Deno.test("quotes mean text, unless the file quotes every cell", () =>
  withLoader(({ load }) => {
    const many = (text: string) => Array<string>(5000).fill(text);
    return check(load, [
      // psql
      ['id,a,b\n1,"",\n', "-i csv", ['{"id":1,"a":"","b":null}']],
      ['a,b\n"",""\n,\n', "-i csv", ['{"a":"","b":""}']],
      // psql with FORCE_QUOTE *
      ['id,a,b\n"1","",\n', "-i csv", ['{"id":1,"a":"","b":null}']],
      // Python's QUOTE_ALL
      ['"id","a"\n"1",""\n"",""\n', "-i csv", ['{"id":1,"a":null}']],
      // pandas with QUOTE_NONNUMERIC
      ['"n","zip","ok"\n1,"34","true"\n"","35",""\n', "-i csv", [
        '{"n":1,"zip":"34","ok":"true"}',
        '{"n":null,"zip":"35","ok":""}',
      ]],
      ['id,n\n1,"1,234.50"\n', "-i csv", ['{"id":1,"n":1234.50}']],
      ['id,n\n1,"2"\n3,4\n', "-i csv", ['{"id":1,"n":2}', '{"id":3,"n":4}']],
      [`"a","b"\n${many('"x",""\n').join("")}"y",\n`, "-i csv", [
        ...many('{"a":"x","b":""}'),
        '{"a":"y","b":null}',
      ]],
      ["id,code\n1,123e456\n", "-i csv", ['{"id":1,"code":"123e456"}']],
    ]);
  }));

Deno.test("TSV is read as psql writes it, if it has psql's null", () =>
  withLoader(({ load }) => {
    const psql =
      'id\tnote\n1\t\\N\n2\tC:\\\\dir\\nx\\t\n3\t\n4\t"a\n5\t\\\\N\n\\N\t"b"\n';
    const plain = "id\tpath\n1\tC:\\temp\n";
    const late = `id\tnote\n${"1\t\\N\n".repeat(5000)}2\tC:\\dir\n${
      "3\tx\n".repeat(200)
    }`;
    return check(load, [
      [psql, "-i tsv", [
        '{"id":1,"note":null}',
        '{"id":2,"note":"C:\\\\dir\\nx\\t"}',
        '{"id":3,"note":""}',
        '{"id":4,"note":"\\"a"}',
        '{"id":5,"note":"\\\\N"}',
        '{"id":null,"note":"\\"b\\""}',
      ]],
      ["1\t\\N\n", "-i tsv --columns id,note", ['{"id":1,"note":null}']],
      [plain, "-i tsv", /line 2 has \\t, .*--escapes psql.*--escapes none/],
      [plain, "-i tsv --escapes none", ['{"id":1,"path":"C:\\\\temp"}']],
      [plain, "-i tsv --escapes psql", ['{"id":1,"path":"C:\\temp"}']],
      ["id\tpath\n1\tC:\\temp\\docs\n", "-i tsv", [
        '{"id":1,"path":"C:\\\\temp\\\\docs"}',
      ]],
      [late, "-i tsv", /line 2 has \\N, .*--escapes/],
    ]);
  }));

Deno.test("a default fills only a missing column", () =>
  withLoader(({ load, save }) => {
    const flagsOf = (name: string, schema: string) =>
      `-i csv --schema-id 1 --schema ${save(name, schema)}`;
    const ofAvro = flagsOf(
      "s.avsc",
      avro(
        { name: "id", type: "long" },
        { name: "status", type: ["string", "null"], default: "active" },
        { name: "credit", type: ["int", "null"], default: 100 },
        { name: "amount", type: "double", default: 0 },
        { name: "tier", type: "string", default: "basic" },
      ),
    );
    const ofProto = flagsOf(
      "s.proto",
      'syntax = "proto3"; message R { int32 id = 1; int32 item_count = 2; optional int32 m = 3; }',
    );
    const ofJson = flagsOf(
      "s.json",
      '{"type":"object","properties":{"id":{"type":"integer"},"a":{"type":["string","null"]},"n":{"type":"integer","default":0}}}',
    );
    const rest = '"amount":0,"tier":"basic"}';
    return check(load, [
      ['id,status,credit\n1,,\n2,"",N/A\n', ofAvro, [
        `{"id":1,"status":null,"credit":null,${rest}`,
        `{"id":2,"status":"","credit":null,${rest}`,
      ]],
      ["id\n1\n", ofAvro, [`{"id":1,"status":"active","credit":100,${rest}`]],
      [
        "id,amount\n1,2\n2,N/A\n",
        ofAvro,
        /line 3: column amount: "N\/A" is null/,
      ],
      ["id,amount\n1,\n", ofAvro, /line 2: column amount: "" is null/],
      ["id,tier\n1,\n", ofAvro, /line 2: column tier/],
      ["id,m\n1,N/A\n", ofProto, ['{"id":1}']],
      ["id,item_count\n1,N/A\n", ofProto, /column item_count/],
      ["id,itemCount\n1,\n", ofProto, /column itemCount/],
      ["id,a\n1,\n", ofJson, ['{"id":1,"a":null}']],
      ["id,n\n1,\n", ofJson, /line 2: the value does not match/],
    ]);
  }));

Deno.test("a schema takes the booleans and timestamps of psql, pandas and Spark", () =>
  withLoader(async ({ load, save, kq }) => {
    const csv =
      "ok,at\nt,2027-01-05 11:00:00+01\nf,2027-01-05 10:00:00\nTrue,2027-01-05 15:30:00+05:30\n" +
      "0,2027-01-05T10:00:00.000Z\n1,2027-01-05\n";
    const schemas = {
      "s.avsc": avro({ name: "ok", type: "boolean" }, {
        name: "at",
        type: { type: "long", logicalType: "timestamp-millis" },
      }),
      "s.proto":
        'syntax = "proto3"; import "google/protobuf/timestamp.proto"; message R { optional bool ok = 1; google.protobuf.Timestamp at = 2; }',
      "s.json":
        '{"type":"object","properties":{"ok":{"type":"boolean"},"at":{"type":"string","format":"date-time"}}}',
    };
    const source = save("source.jsonl", '{"ok":true}');
    const parquet = source.replace(".jsonl", ".parquet");
    await kq([
      "sql",
      `select ok as \`ok\`, timestamp '2027-01-05T10:00:00' as \`at\` from '${source}'`,
      ...["-o", "parquet", "--output-to", parquet],
    ]);
    const ten = Temporal.Instant.from("2027-01-05T10:00:00Z").epochMilliseconds;
    for (const [name, text] of Object.entries(schemas)) {
      const rowsOf = async (content: string | Uint8Array, format: string) => {
        const { records, stderr } = await load(
          content,
          `-i ${format} --schema-id 1 --schema ${save(name, text)}`,
          { format: "%v" },
        );
        match(stderr, /records? sent/);
        return records.map((record) => JSON.parse(record)).map((
          { ok, at },
        ) => [ok, Temporal.Instant.from(at).epochMilliseconds - ten]);
      };
      deepEqual(await rowsOf(csv, "csv"), [[true, 0], [false, 0], [true, 0], [
        false,
        0,
      ], [true, -36e6]]);
      deepEqual(
        await rowsOf('{"ok":true,"at":"2027-01-05T10:00:00.000"}', "jsonl"),
        [[true, 0]],
      );
      deepEqual(await rowsOf(Deno.readFileSync(parquet), "parquet"), [[
        true,
        0,
      ]]);
    }
    const { records } = await load(
      "at\n3787005845000123\n3787005845000123456\n",
      "-i csv --timestamp-field at",
      {
        format: "%d",
      },
    );
    deepEqual(records, ["3787005845000", "3787005845000"]);
  }));

Deno.test("flags name and type the columns, and all files get the same types", () =>
  withLoader(async ({ load, save, kq }) => {
    const other = save("other.csv", "n,zip,m\n2,02134,\n"),
      empty = save("empty.csv", "");
    await check(load, [
      ["zip,n,m\n94105,,3\n", `${empty} ${other} -i csv`, [
        '{"zip":"94105","n":null,"m":3}',
        '{"n":2,"zip":"02134","m":null}',
      ]],
      ["", `${empty} -i csv`, /is empty/],
      ["zip\n1\n2\nSW1\n", "-i csv", /--column-type/],
      [
        "zip\n1\n2\nSW1\n",
        "-i csv --column-type zip=text",
        ["1", "2", "SW1"].map((zip) => `{"zip":"${zip}"}`),
      ],
      [
        "n,ok\n007,t\n",
        "-i csv --column-type n=number --column-type ok=boolean",
        ['{"n":7,"ok":true}'],
      ],
      [
        "n\n1\nx\n",
        "-i csv --column-type n=number",
        /line 3: column n: expected a number, got "x"/,
      ],
      ["zip\n1\n", "-i csv --column-type zpi=text", /no such column.*zip/],
      ["ann;london\nbob;paris\n", "-i csv --columns name,city", [
        '{"name":"ann","city":"london"}',
        '{"name":"bob","city":"paris"}',
      ]],
      ["", "-i csv --columns a", []],
      ["1,2,3\n", "-i csv --columns a,b", /line 1: 3 values for 2 columns/],
      [
        "Name,City\nann,london\n",
        "-i csv --columns name,city",
        /is a header; omit --columns/,
      ],
      [
        "ann,ann@example.com\nbob,bob@example.com\n",
        "-i csv",
        /looks like a row.*--columns/,
      ],
      ["{}", "-i jsonl --columns a", /need -i csv/],
      ["x\nNaN\n-inf\n1\n", "-i csv --column-type x=number", [
        '{"x":"NaN"}',
        '{"x":"-Infinity"}',
        '{"x":1}',
      ]],
    ]);
    match(
      (await load("ann,london\nbob,paris\n", "-i csv")).stderr,
      /names the fields \(ann, london\).*--columns/,
    );
    const parts = [];
    for (const zip of ["1", '"x"']) {
      const source = save(`${zip.length}.jsonl`, `{"zip":${zip}}`);
      parts.push(`${source}.parquet`);
      await kq([
        "sql",
        `select * from '${source}'`,
        "-o",
        "parquet",
        "--output-to",
        parts.at(-1)!,
      ]);
    }
    const mixed = await kq(["produce", "t", ...parts, "-i", "parquet"]);
    match(
      mixed.stderr,
      /3.jsonl.parquet has \w+ where the files before it have \w+, in column ZIP.*nothing was sent/,
    );
    equal(mixed.exitCode, 1);
  }));

Deno.test("the first row of a file without a header is not lost", () =>
  withLoader(({ load, save }) => {
    const asks = /looks like a row.*--columns/;
    const first = save("part-1.csv", "name,city\nann,london\n");
    return check(load, [
      ["ann,1,01234\nbob,2,94105\n", "-i csv", asks],
      ["ann,1,\nbob,2,7.5\n", "-i csv", asks],
      ["1,SW1A\n2,94105\n", "-i csv", asks],
      ["ann,true\nbob,false\n", "-i csv", asks],
      ["ann,,2027-01-05\nbob,2,2027-01-06\n", "-i csv", asks],
      ["ann\t\\N\nbob\tparis\n", "-i tsv", asks],
      ["bob,paris\neve,rome\n", `${first} -i csv`, asks],
      ["id,2026\n1,5\n", "-i csv", ['{"id":1,"2026":5}']],
      [",name\n0,ann\n", "-i csv", ['{"COLUMN_1":0,"name":"ann"}']],
      ["city,2027-01-05\nrome,5\n", "-i csv", [
        '{"city":"rome","2027-01-05":5}',
      ]],
    ]);
  }));

Deno.test("Avro takes the infinities and dates of pandas", () =>
  withLoader(({ load, save }) => {
    const schema = avro({ name: "x", type: "double" }, {
      name: "day",
      type: { type: "int", logicalType: "date" },
    });
    const flags = `--schema-id 1 --schema ${save("s.avsc", schema)}`;
    const line = (day: string) => `{"x":1.5,"day":"${day}"}`;
    return check(load, [
      [
        "x,day\ninf,1990-01-02\n-inf,1990-01-02 00:00:00+00:00\n",
        `-i csv ${flags}`,
        [
          '{"x":"Infinity","day":"1990-01-02"}',
          '{"x":"-Infinity","day":"1990-01-02"}',
        ],
      ],
      [line("1990-01-02T00:00:00.000"), `-i jsonl ${flags}`, [
        line("1990-01-02"),
      ]],
      [line("1990-01-02T00:00:01"), `-i jsonl ${flags}`, /expected a date/],
      [line("1990-01-02T00:00:00+01"), `-i jsonl ${flags}`, /expected a date/],
    ]);
  }));

Deno.test("a row may have 4 MiB, or max.request.size", () =>
  withLoader(async ({ kq, save }) => {
    await kq(["config", "set", "topic", "t", "max.message.bytes=20000000"]);
    const cases: [extraBytes: number, flags: string[], message: RegExp][] = [
      [0, [], /would send 2 records/],
      [1, [], /line 3: .*limit of 4 MiB.*-X max.request.size=N/],
      [1, ["-X", "max.request.size=5000000"], /would send 2 records/],
    ];
    for (const [extraBytes, flags, message] of cases) {
      const path = save("in", `a\nx\n${"x".repeat(2 ** 22 + extraBytes)}\r\n`);
      match(
        (await kq(["produce", "t", path, "-i", "csv", "--dry-run", ...flags]))
          .stderr,
        message,
      );
    }
  }));

Deno.test("part files keep the fields of their folders, however they are named", () =>
  withLoader(async ({ save, kq }) => {
    const source = save("in.jsonl", '{"id":1}\n');
    const lake = source.replace("in.jsonl", "lake");
    const [eu, us] = ["region=e%2Fu/zip=7", "region=us/zip=07"].map((name) =>
      `${lake}/${name}`
    );
    for (const folder of [eu, us]) {
      Deno.mkdirSync(folder, { recursive: true });
      await kq([
        ...["sql", `select id as \`id\` from '${source}'`],
        ...["-o", "parquet", "--output-to", `${folder}/p.parquet`],
      ]);
    }
    let count = 0;
    const valuesOf = async (paths: string[], input: string, schema = "") => {
      const topic = `t${count++}`;
      const flags = schema ? ["--schema", save("r.avsc", schema)] : [];
      await kq(["topic", "create", topic, "-p", "1"]);
      const { stderr } = await kq([
        ...["produce", topic, ...paths, "-i", input],
        ...flags,
      ]);
      const { stdout } = await kq(["consume", topic, "--until-end", ...flags]);
      return stdout ? stdout.trim().split("\n") : stderr;
    };
    const parts = [`${eu}/p.parquet`, `${us}/p.parquet`];
    for (const paths of [[lake], parts, [eu, us], [`${eu}/*`, `${us}/*`]]) {
      deepEqual(await valuesOf(paths, "parquet"), [
        '{"id":1,"region":"e/u","zip":"7"}',
        '{"id":1,"region":"us","zip":"07"}',
      ]);
    }
    const id = { name: "id", type: "long" };
    const schema = avro(id, { name: "region", type: "string", default: "-" });
    const filled = ['{"id":1,"region":"e/u"}', '{"id":1,"region":"us"}'];
    deepEqual(await valuesOf(parts, "parquet", schema), filled);
    const textParts = (text: string) =>
      [eu, us].map((folder) => {
        Deno.writeTextFileSync(`${folder}/p.txt`, text);
        return `${folder}/p.txt`;
      });
    deepEqual(await valuesOf(textParts("id\n1\n"), "csv", schema), filled);
    deepEqual(
      await valuesOf(textParts('{"id":1} \n'), "jsonl", schema),
      filled,
    );
    const [first] = textParts('{"id":1,"region":"own"}\n');
    deepEqual(await valuesOf([first], "jsonl"), ['{"id":1,"region":"own"}']);
    deepEqual(
      await valuesOf([first], "jsonl", schema),
      ['{"id":1,"region":"own"}'],
    );
    deepEqual(
      await valuesOf(
        [first],
        "jsonl",
        avro(id, { name: "region", type: "string" }, {
          name: "zip",
          type: "int",
          default: 0,
        }),
      ),
      ['{"id":1,"region":"own","zip":7}'],
    );
  }));
