// Schema validation of produced records, on simulated brokers.

import { deepEqual, equal, match } from "node:assert/strict";
import { encodeUtf8 } from "../../../platform/base/bytes.ts";
import { sleep } from "../../../platform/host/host.ts";
import { encodeBatch } from "../../../platform/record/record_batch.ts";
import { framed } from "../../../processing/schemas/framing.ts";
import { LogRegistry } from "../../../processing/schemas/registry/log_registry.ts";
import type { Registry } from "../../../processing/schemas/registry/registry.ts";
import {
  produceOne,
  TestBroker,
} from "../../../testing/fixtures/broker_fixture.ts";
import { simHost } from "../../../testing/sim/host.ts";
import { ErrorCode } from "../../../platform/wire/kafka/errors.ts";
import { BrokerSchemas } from "./broker_schemas.ts";

const AVRO = JSON.stringify({
  type: "record",
  name: "shop.Order",
  fields: [{ name: "id", type: "long" }, { name: "note", type: "string" }],
});
const VALUES = { "confluent.value.schema.validation": "true" };

interface Scene {
  readonly broker: TestBroker;
  readonly registry: Registry;
  /** Produces one batch to `t`, and returns "ok" or the error's code and message. */
  produce(...values: (Uint8Array | null)[]): Promise<string>;
}

async function withTopic(
  config: Record<string, string>,
  test: (scene: Scene) => Promise<void>,
  overrides = {},
): Promise<void> {
  const sim = simHost(31);
  await sim.run(async () => {
    const broker = await TestBroker.start(sim.host, overrides);
    await broker.createTopic("t", { config });
    const client = await broker.connect();
    const produce = async (...values: (Uint8Array | null)[]) => {
      const records = encodeBatch({
        compression: "lz4",
        records: values.map((value) => ({
          timestampMs: 1,
          key: encodeUtf8("k"),
          value,
        })),
      });
      const result = await produceOne(client, "t", records);
      return result.errorCode === ErrorCode.NONE
        ? "ok"
        : `${result.errorCode} ${result.errorMessage}`;
    };
    const { registry } = await broker.broker.features.get(BrokerSchemas)
      .registry();
    await test({ broker, registry, produce });
    await broker.stop();
  });
}

const bytes = (id: number, ...payload: number[]) =>
  framed(id, Uint8Array.from(payload));
const invalid = (text: string) =>
  new RegExp(`^${ErrorCode.INVALID_RECORD} .*${text}`);

Deno.test("a stored JSON Schema that is too wide to compile rejects records with the reason", () =>
  withTopic(VALUES, async ({ registry, produce }) => {
    const schema = JSON.stringify({ oneOf: Array(6000).fill({}) });
    await registry.register("t-value", { schemaType: "JSON", schema });
    match(await produce(bytes(1, 49)), invalid("too many properties or alt"));
  }));

Deno.test("stored schemas above the limits are served, and validation rejects their records with the reason", () =>
  withTopic(VALUES, async ({ broker, registry, produce }) => {
    await registry.register("first", { schema: '"int"' });
    const client = await broker.connect();
    let id = 1;
    const store = async (json: object) => {
      const key = { keytype: "SCHEMA", subject: "t-value", version: ++id };
      const schema = JSON.stringify(json);
      const value = { ...key, id, schemaType: "JSON", schema };
      const records = encodeBatch({
        compression: "gzip",
        records: [{
          timestampMs: 1,
          key: encodeUtf8(JSON.stringify(key)),
          value: encodeUtf8(JSON.stringify(value)),
        }],
      });
      equal((await produceOne(client, "_schemas", records)).errorCode, 0);
      equal((await registry.byId(id))?.schema, schema);
      return await produce(bytes(id, 49));
    };
    const anyOf = (count: number, each: (index: number) => object) => ({
      anyOf: Array.from({ length: count }, (_, index) => each(index)),
    });
    match(
      await store({ title: "x".repeat(2_000_000) }),
      invalid("cannot be used for validation: .*longer than 2000000"),
    );
    match(
      await store({
        properties: { ["n".repeat(20_000)]: anyOf(600, () => ({})) },
      }),
      invalid("cannot be used for validation: the paths"),
    );
    const pattern = "a{1000}".repeat(9);
    match(
      await store(anyOf(60, (index) => ({ pattern: pattern + index }))),
      invalid("cannot be used for validation: its patterns"),
    );
    equal(await store(anyOf(60, () => ({ pattern }))), "ok");
  }));

Deno.test("a batch that expands to more than 4 MiB cannot be written to _schemas", () =>
  withTopic({}, async ({ broker, registry }) => {
    await registry.register("first", { schema: '"int"' });
    const records = encodeBatch({
      compression: "lz4",
      records: [{
        timestampMs: 1,
        key: encodeUtf8("k"),
        value: new Uint8Array(4_200_000),
      }],
    });
    const { errorCode } = await produceOne(
      await broker.connect(),
      "_schemas",
      records,
    );
    equal(errorCode, ErrorCode.MESSAGE_TOO_LARGE);
  }));

Deno.test("values and batches that are too large for the main thread get the same verdicts", () =>
  withTopic(VALUES, async ({ registry, produce }) => {
    const schema = '{"items": {"type": "string"}}';
    await registry.register("t-value", { schemaType: "JSON", schema });
    const value = (length: number, last: unknown) =>
      framed(1, encodeUtf8(JSON.stringify(["x".repeat(length), last])));
    equal(await produce(value(9000, "")), "ok");
    match(await produce(null, value(9000, 1)), invalid("record 1 .*field 1"));
    const many = Array(200).fill(value(6000, ""));
    equal(await produce(...many), "ok");
    match(await produce(...many, value(1, 1)), invalid("record 200 .*field 1"));
  }));

Deno.test("a batch with an invalid Avro value is rejected with the field's name", () =>
  withTopic(VALUES, async ({ broker, registry, produce }) => {
    const order = bytes(1, 2, 2, 97);
    match(await produce(order), invalid("no schema 1"));
    await registry.register("other-value", { schema: AVRO });
    match(await produce(order), invalid("not a version of subject t-value"));
    await registry.register("t-value", { schema: AVRO });
    equal(await produce(order, null), "ok");
    match(
      await produce(order, bytes(1, 2, 40, 97)),
      invalid("value of record 1 .*field note"),
    );
    match(await produce(encodeUtf8("{}")), invalid("schema id"));
    equal(broker.broker.partitions.get("t", 0).log!.logEndOffset, 2);

    await registry.remove("t-value");
    await sleep(broker.broker.host.clock, 31_000);
    await produce(order);
    await sleep(broker.broker.host.clock, 1000);
    match(await produce(order), invalid("not a version"));
  }));

Deno.test("Protobuf values are checked by wire type, at any depth", () =>
  withTopic(VALUES, async ({ registry, produce }) => {
    const id = await registry.register("t-value", {
      schemaType: "PROTOBUF",
      schema: `syntax = "proto3";
        message M { int32 n = 1; M next = 2; map<string, int32> m = 3; repeated fixed32 f = 4; }`,
    });
    const valid = [
      8,
      1,
      18,
      2,
      8,
      2,
      26,
      5,
      10,
      1,
      97,
      16,
      1,
      34,
      4,
      1,
      0,
      0,
      0,
    ];
    equal(await produce(bytes(id, 0, ...valid), bytes(id, 0, 72, 1)), "ok");
    const cases: [number[], string][] = [
      [[0, 18, 3, 10, 1, 97], "field next.n: expected int32"],
      [[0, 18, 9, 8], "field next: the data is truncated"],
      [[0, 26, 3, 10, 1, 255], "field m: .*UTF-8"],
      [[0, 34, 3, 1, 0, 0], "field f: "],
      [[2, 6], "no message at index 3"],
      [[], "indexes"],
    ];
    for (const [payload, text] of cases) {
      match(await produce(bytes(id, ...payload)), invalid(text));
    }
  }));

Deno.test("JSON Schema validation names the field, and its work is bounded", () =>
  withTopic(VALUES, async ({ registry, produce }) => {
    const verdict = async (schema: object, value: unknown) => {
      await registry.remove("t-value");
      const id = await registry.register("t-value", {
        schemaType: "JSON",
        schema: JSON.stringify(schema),
      });
      return await produce(framed(id, encodeUtf8(JSON.stringify(value))));
    };
    const named = {
      properties: { a: { pattern: "^(a+)+$" }, b: { pattern: "b" } },
    };
    equal(await verdict(named, { a: "aa", b: "a\nbc" }), "ok");
    match(
      await verdict(named, { a: `${"a".repeat(99)}!` }),
      invalid("field a"),
    );
    match(await verdict({ required: ["id"] }, {}), invalid("field id"));
    const upper = { pattern: String.raw`^[\u0041-\u005a]+\\u0041$` };
    equal(await verdict(upper, String.raw`AZ\u0041`), "ok");
    match(await verdict(upper, String.raw`az\u0041`), invalid("pattern"));
    match(await verdict({ pattern: "(?=a)" }, "a"), invalid("RE2"));
    match(await verdict({ $ref: "#" }, 1), invalid("loop"));
    match(await verdict({ $async: true, type: "null" }, 1), invalid("null"));
    const unique = { uniqueItems: true };
    equal(await verdict(unique, [1, "1", [1]]), "ok");
    match(
      await verdict(unique, [{ a: 1, b: 2 }, { b: 2, a: 1 }]),
      invalid("duplicate"),
    );
    const wide = {
      items: {
        anyOf: Array.from({ length: 200 }, (_, n) => ({ const: 199 - n })),
      },
    };
    match(await verdict(wide, Array(5000).fill(0)), invalid("too many steps"));
    const doubling = Array.from({ length: 60 }, (_, index) => {
      const next = { $ref: `#/$defs/${index + 1}` };
      return { allOf: [next, next] };
    });
    const $defs = { ...[...doubling, { type: "number" }] };
    match(
      await verdict({ $defs, $ref: "#/$defs/0" }, 1),
      invalid("too many steps"),
    );
  }));

Deno.test("keys and subject name strategies have their own settings", async () => {
  await withTopic(
    { "confluent.key.schema.validation": "true" },
    async ({ produce }) => match(await produce(null), invalid("the key of")),
  );
  await withTopic({
    ...VALUES,
    "confluent.value.subject.name.strategy":
      "io.confluent.kafka.serializers.subject.TopicRecordNameStrategy",
  }, async ({ registry, produce }) => {
    const id = await registry.register("t-value", { schema: AVRO });
    match(await produce(bytes(id, 2, 0)), invalid("subject t-shop.Order"));
    await registry.register("t-shop.Order", { schema: AVRO });
    equal(await produce(bytes(id, 2, 0)), "ok");
  });
});

Deno.test("records are rejected with a retriable error while the registry is down", () =>
  withTopic(VALUES, async ({ broker, produce }) => {
    match(
      await produce(bytes(1, 2, 0)),
      new RegExp(`^${ErrorCode.NOT_ENOUGH_REPLICAS} .*registry is unavailable`),
    );
    deepEqual(broker.broker.partitions.get("t", 0).log!.logEndOffset, 0);
  }, { "confluent.schema.registry.url": "http://127.0.0.1:8081" }));

Deno.test("a topic without the settings accepts any bytes", () =>
  withTopic({}, async ({ produce }) => equal(await produce(bytes(9)), "ok")));

Deno.test("an unexpected exception in validation is logged, and is not retriable", () =>
  withTopic(VALUES, async ({ broker, produce }) => {
    const { prototype } = LogRegistry;
    const { subjects } = prototype;
    prototype.subjects = () => Promise.reject(new TypeError("planted bug"));
    const result = await produce(Uint8Array.of(0, 0, 0, 0, 1, 2))
      .finally(() => prototype.subjects = subjects);
    equal(parseInt(result), ErrorCode.UNKNOWN_SERVER_ERROR);
    match(broker.lines.join("\n"), /planted bug/);
  }));
