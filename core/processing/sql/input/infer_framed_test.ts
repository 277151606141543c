// Topics whose schemas have changed, and values for which SQL has no type of its own.

import { deepEqual, equal, rejects } from "node:assert/strict";
import { encodeUtf8 } from "../../../platform/base/bytes.ts";
import { FramedTopic } from "../../../testing/fixtures/framed_topic.ts";
import { parseSchema } from "../../schemas/parse_schema.ts";
import { UnresolvedRecordError } from "../formats/format.ts";

const record = (type: unknown, name = "R", more = {}) =>
  JSON.stringify({
    type: "record",
    name,
    fields: [{ name: "v", type, ...more }],
  });
const logical = (logicalType: string, type = "long") => ({ type, logicalType });
const decimal = (scale: number) => ({
  ...logical("decimal", "bytes"),
  precision: 6,
  scale,
});
const proto = (text: string) => `syntax = "proto3"; ${text}`;

Deno.test("Avro values of an older version are converted, in both directions", async () => {
  const cases = [
    ["int", 10, "10.0", "double", 20.75, "20.75"],
    [
      logical("timestamp-micros"),
      "9999-12-31T23:59:59.999999Z",
      '"9999-12-31T23:59:59.999999"',
      logical("timestamp-millis"),
      1,
      '"1970-01-01T00:00:00.001"',
    ],
    [
      logical("date", "int"),
      1,
      '"1970-01-02T00:00:00.000"',
      logical("timestamp-nanos"),
      -1,
      '"1969-12-31T23:59:59.999999999"',
    ],
    [decimal(3), 1.125, "1.125", decimal(1), 2.5, "2.500"],
  ];
  for (const sides of cases.map((each) => [each.slice(0, 3), each.slice(3)])) {
    for (const versions of [sides, sides.toReversed()]) {
      const topic = new FramedTopic("AVRO");
      // The newer version gets the lower id.
      await topic.register(record(versions[1][0]), "other-value");
      for (const [type, v] of versions) await topic.write(record(type), { v });
      deepEqual(
        await topic.rows(),
        versions.map(([, , json]) => `{"V":${json}}`),
      );
    }
  }
});

Deno.test("a type that becomes a union, and bytes that become a string", async () => {
  const [union, text] = [new FramedTopic("AVRO"), new FramedTopic("AVRO")];
  await union.write(record(["null", "int"]), { v: 1 });
  await union.write(record(["null", "long", "string"]), { v: "a" });
  deepEqual(await union.rows(), [
    '{"V":{"LONG":1,"STRING":null}}',
    '{"V":{"LONG":null,"STRING":"a"}}',
  ]);
  await text.write(record("bytes"), { v: encodeUtf8("old") });
  await text.write(record("string"), { v: "new" });
  deepEqual(await text.rows(), ['{"V":"old"}', '{"V":"new"}']);
});

Deno.test("a version that the columns cannot hold is an error that names it", async () => {
  for (
    const [type, later, v] of [
      ["int", "double", 0.5],
      [logical("timestamp-millis"), logical("timestamp-micros"), 1],
      [decimal(1), decimal(2), 0.25],
      ["int", "long", 2 ** 40],
    ]
  ) {
    const topic = new FramedTopic("AVRO");
    await topic.write(record(type), { v: 1 });
    await topic.write(record(later), { v });
    await rejects(
      topic.rows(1),
      (error: Error) =>
        error instanceof UnresolvedRecordError &&
        /schema 2 .*(field v|column V)/.test(error.message),
    );
  }
});

Deno.test("event types and unframed JSON each keep their fields, and get no others' defaults", async () => {
  const topic = new FramedTopic("AVRO");
  await topic.write(record("int", "Paid"), { v: 1 });
  topic.values.push(encodeUtf8('{"v":2,"raw":true}'));
  await topic.write(record("string", "Sent", { name: "to", default: "x" }), {
    to: "a",
  });
  deepEqual(await topic.rows(), [
    '{"TO":null,"V":1,"RAW":null}',
    '{"TO":null,"V":2,"RAW":true}',
    '{"TO":"a","V":null,"RAW":null}',
  ]);
  const messages = new FramedTopic("PROTOBUF");
  const text = proto("message A { int32 a = 1; } message B { string b = 1; }");
  await messages.write(text, { a: 1 });
  messages.values.push(...Array(300).fill(messages.values[0]));
  await messages.write(text, { b: "x" }, "B");
  deepEqual((await messages.rows()).slice(-2), [
    '{"A":1,"B":null}',
    '{"A":null,"B":"x"}',
  ]);
});

Deno.test("Protobuf: uint64, nanoseconds, recursion and names that differ in case arrive whole", async () => {
  const topic = new FramedTopic("PROTOBUF");
  await topic.write(
    proto(
      `import "google/protobuf/timestamp.proto"; message M { uint64 id = 1; int32 ID = 2; google.protobuf.Timestamp at = 3; N n = 4; } message N { N next = 1; int32 x = 2; }`,
    ),
    {
      id: "18446744073709551615",
      ID: 2,
      at: "2024-05-01T00:00:00.000000001Z",
      n: { next: { x: 3 } },
    },
  );
  deepEqual(await topic.rows(), [
    String
      .raw`{"id":18446744073709551615,"ID":2,"AT":"2024-05-01T00:00:00.000000001","N":{"NEXT":"{\"next\":null,\"x\":3}","X":0}}`,
  ]);
});

Deno.test("Protobuf: an Any of a type that the schema does not import is kept", () => {
  const text = proto(
    'import "google/protobuf/any.proto"; message M { repeated google.protobuf.Any all = 1; }',
  );
  const schema = parseSchema({ kind: "PROTOBUF", text, references: new Map() });
  const options = { style: "plain", isFramed: true } as const;
  const value = {
    all: [{ "@type": "x/google.protobuf.Duration", value: "3s" }, {
      "@type": "x/shop.Order",
      value: "CAc=",
    }],
  };
  equal(
    schema.decoder(options)(schema.encoder(options)(value)),
    JSON.stringify(value),
  );
});

Deno.test("JSON Schema: untyped, mixed, free-form, recursive and undeclared properties arrive whole", async () => {
  const topic = new FramedTopic("JSON");
  const properties = {
    e: { enum: ["a"] },
    any: {},
    u: { type: ["integer", "string"] },
    o: { type: "object" },
    self: { $ref: "#" },
    all: { allOf: [{ type: "integer" }, { minimum: 1 }] },
  };
  await topic.write(JSON.stringify({ type: "object", properties }), {
    e: "a",
    any: [1],
    u: "x",
    o: { k: 1 },
    self: { u: 2 },
    all: 5,
    extra: 1.5,
  });
  deepEqual(await topic.rows(), [
    String
      .raw`{"E":"a","ANY":"[1]","U":"x","O":"{\"k\":1}","SELF":"{\"u\":2}","ALL":5,"EXTRA":1.5}`,
  ]);
});

Deno.test("the next query uses the new schema of an id that a restored registry has changed", async () => {
  const [topic, restored] = [new FramedTopic("AVRO"), new FramedTopic("AVRO")];
  await topic.write(record("int"), { v: 1 });
  deepEqual(await topic.rows(), ['{"V":1}']);
  equal(await restored.register(record("int", "R", { name: "w" })), 1);
  topic.registry = restored.registry;
  deepEqual(await topic.rows(), ['{"W":1}']);
});

Deno.test("an integer is not rounded because another event type has a fraction", async () => {
  const avro = new FramedTopic("AVRO"), protobuf = new FramedTopic("PROTOBUF");
  const messages = proto(
    "message A { int64 v = 1; } message B { double v = 1; }",
  );
  const writes = [
    [avro, record("long", "A"), record("double", "B")],
    [protobuf, messages, messages],
  ] as const;
  for (const [topic, whole, fraction] of writes) {
    await topic.write(fraction, { v: 1.5 }, "B");
    await topic.write(whole, { v: 7 }, "A");
    deepEqual(await topic.rows(), ['{"V":1.5}', '{"V":7.0}']);
    await topic.write(whole, { v: 2n ** 53n + 1n }, "A");
    await rejects(topic.rows(), /9007199254740993 cannot be read as DOUBLE/);
  }
});
