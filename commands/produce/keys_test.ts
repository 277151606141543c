// A load writes the keys and values that the topic's readers expect, and a dry run predicts it.

import { deepEqual, equal, match } from "node:assert/strict";
import { CommandCluster } from "../../core/testing/scenarios/commands/world.ts";

const record = (name: string, fields: Record<string, string>): string =>
  JSON.stringify({
    type: "record",
    name,
    fields: Object.entries(fields).map(([name, type]) => ({ name, type })),
  });
const VALUE = record("V", { id: "long", city: "string" });
const CSV = "id,city\n42,Oslo\n", JSON_LINE = '{"id":42,"city":"Oslo"}';

Deno.test("a key with a subject is encoded, however it is given", () =>
  CommandCluster.run(async (cluster) => {
    const cases: [
      schema: string,
      type: string,
      field: string,
      text: string,
      payload: string,
    ][] = [
      ['"long"', "AVRO", "id", "42", "54"],
      ['"string"', "AVRO", "id", "42", "043432"],
      [record("K", { key: "long" }), "AVRO", "id", '{"key":42}', "54"],
      [
        record("K", { city: "string", id: "string" }),
        "AVRO",
        "id,city",
        '{"id":"42","city":"Oslo"}',
        "084f736c6f043432",
      ],
      [
        'syntax = "proto3"; message K { int64 id = 1; }',
        "PROTOBUF",
        "id",
        '{"id":42}',
        "00082a",
      ],
    ];
    for (
      const [index, [schema, type, field, text, payload]] of cases.entries()
    ) {
      const t = `t${index}`;
      await cluster.kq(`topic create ${t} -p 1 -c cleanup.policy=compact`);
      await cluster.kq(`schema register ${t}-value - --type AVRO`, VALUE);
      const id = Number(
        await cluster.kq(`schema register ${t}-key - --type ${type}`, schema),
      );
      await cluster.kq(
        `produce ${t} -i csv --key-field ${field}`,
        `${CSV}42,Oslo\n`,
      );
      await cluster.kq(
        `produce ${t} -i jsonl --key-field ${field} --encode value`,
        JSON_LINE,
      );
      await cluster.kq(`produce ${t} -i csv --key ${text}`, CSV);
      await cluster.kq(
        `produce ${t} -k | --encode value`,
        `${text}|${JSON_LINE}`,
      );
      const dump = await cluster.kq(
        `consume ${t} -n 1 --until-end --decode value -o ndjson`,
      );
      await cluster.kq(`produce ${t} -i ndjson --encode value`, dump);
      await cluster.kq(`produce ${t} --key ${text} --tombstone`);
      await cluster.kq(
        `produce ${t} -i csv --key-field id --key-type text`,
        CSV,
      );
      const key = `00${id.toString(16).padStart(8, "0")}${payload}`;
      equal(
        await cluster.kq(`consume ${t} --until-end -f %k{hex},`),
        `${key},`.repeat(7) + "3432,",
      );
    }
    const bad = await cluster.attempt("produce t0 -i csv --key-field city", {
      stdin: CSV,
    });
    match(
      bad.stderr,
      /line 2: the key does not match schema \d+: expected long.*nothing was sent/,
    );
    const plain = await cluster.attempt("produce t0 -k |", {
      stdin: `42|${JSON_LINE}`,
    });
    match(plain.stderr, /has the schemas t0-key and t0-value: --encode both/);
    deepEqual([bad.exitCode, plain.exitCode], [1, 1]);
  }));

Deno.test("a field that the value's schema lacks goes only into the key or the timestamp", () =>
  CommandCluster.run(async (cluster) => {
    const cases: [type: string, key: string, value: string][] = [
      ["AVRO", record("K", { id: "long" }), record("V", { city: "string" })],
      [
        "PROTOBUF",
        'syntax = "proto3"; message K { int32 id = 1; }',
        'syntax = "proto3"; message V { string city = 1; }',
      ],
      [
        "JSON",
        '{"type":"object","properties":{"id":{"type":"integer"}}}',
        '{"type":"object","properties":{"city":{"type":"string"}},"additionalProperties":false}',
      ],
    ];
    const at = "2001-01-01T00:00:00Z";
    for (const [index, [type, key, value]] of cases.entries()) {
      const t = `t${index}`, produce = `produce ${t} --key-field id`;
      await cluster.kq(`topic create ${t} -p 1 -c cleanup.policy=compact`);
      await cluster.kq(`schema register ${t}-key - --type ${type}`, key);
      await cluster.kq(`schema register ${t}-value - --type ${type}`, value);
      await cluster.kq(`${produce} -i csv`, CSV);
      await cluster.kq(`${produce} -i jsonl`, '{ "city":"Oslo" , "id": 42 }');
      await cluster.kq(
        `${produce} -i csv --timestamp-field at`,
        `id,city,at\n42,Oslo,${at}\n`,
      );
      const consume = `consume ${t} --until-end --decode both`;
      equal(
        await cluster.kq(`${consume} -f %k%v`),
        '{"id":42}{"city":"Oslo"}'.repeat(3),
      );
      equal(await cluster.kq(`${consume} -s 2 -f %d`), `${Date.parse(at)}`);
      const other = await cluster.attempt(`${produce} -i csv`, {
        stdin: "id,city,zip\n42,Oslo,1\n",
      });
      match(other.stderr, /the value does not match.*zip.*nothing was sent/);
    }
  }));

Deno.test("a tombstone with a text key asks before it misses a number key", () =>
  CommandCluster.run(async (cluster) => {
    for (const topic of ["numbers", "texts"]) {
      await cluster.kq(`topic create ${topic} -p 1 -c cleanup.policy=compact`);
    }
    await cluster.kq("produce numbers -k : --key-type long", "42:a\n");
    await cluster.kq("produce texts -k :", "42:a\n");
    const { exitCode, stderr } = await cluster.attempt(
      "produce numbers --key 42 -Z",
    );
    match(stderr, /keys of numbers are not text; pass --key-type/);
    equal(exitCode, 1);
    await cluster.kq("produce numbers --key 42 -Z --key-type long");
    await cluster.kq("produce numbers --key 42 -Z --key-type text");
    await cluster.kq("produce texts --key 42 -Z");
    equal(
      await cluster.kq("consume numbers -s 1 --until-end -f %k{hex},"),
      "000000000000002a,3432,",
    );
  }));

Deno.test("--key-type and --value-type write Java's numbers", () =>
  CommandCluster.run(async (cluster) => {
    await cluster.kq("topic create t -p 1");
    await cluster.kq("produce t -i csv --key-field id --key-type long", CSV);
    await cluster.kq("produce t --key 42 --key-type long -Z");
    await cluster.kq(
      "produce t -k : --key-type long --value-type int16",
      "42:-2\n",
    );
    equal(
      await cluster.kq("consume t --until-end -f %k{hex},"),
      "000000000000002a,".repeat(3),
    );
    equal(await cluster.kq("consume t -s 2 --until-end -f %v{hex}"), "fffe");
    const { stderr } = await cluster.attempt(
      "produce t -i csv --key-field city --key-type long",
      { stdin: CSV },
    );
    match(
      stderr,
      /line 2: the key "Oslo" is not a number of type long; nothing was sent/,
    );
  }));

Deno.test("blanks do not hide plain JSON from the check of a topic's schema", () =>
  CommandCluster.run(async (cluster) => {
    await cluster.kq("topic create t -p 1");
    await cluster.kq("schema register t-value - --type AVRO", VALUE);
    for (const start of ["\n", " ", "\t", "\r\n", "\ufeff", "[\n"]) {
      const { exitCode, stderr } = await cluster.attempt("produce t", {
        stdin: `${start}${JSON_LINE}\n`,
      });
      match(stderr, /has the schema t-value/);
      equal(exitCode, 1);
    }
    equal(await cluster.kq("consume t --count"), "0\n");
    await cluster.kq("produce t --encode value", `\n ${JSON_LINE}\n`);
    equal(
      await cluster.kq("consume t --until-end --decode value"),
      `${JSON_LINE}\n`,
    );
  }));
