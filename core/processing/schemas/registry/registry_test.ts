// The built-in registry, and schemas that other software has written.

import { deepEqual, equal, ok, throws } from "node:assert/strict";
import { bytesEqual, encodeUtf8 } from "../../../platform/base/bytes.ts";
import { denoHost } from "../../../platform/host/deno_host.ts";
import { MemoryCluster } from "../../../testing/fixtures/sql_world.ts";
import { avro } from "../columns/avro_columns.ts";
import { PLAIN_SCHEMA } from "../columns/language.ts";
import { jsonSchema } from "../columns/json_schema_columns.ts";
import { protobuf } from "../columns/protobuf_columns.ts";
import { NO_REFERENCES } from "../store.ts";
import { DOUBLE } from "../../values/sql_type.ts";
import {
  SCHEMAS_TOPIC,
  TopicRegistry,
} from "../../sql/registry/topic_registry.ts";

const { clock } = denoHost();

Deno.test("concurrent writers never share an id, even after compaction", async () => {
  const cluster = new MemoryCluster();
  const wanted = ["int", "long", "string", "bytes"].map((type, index) => ({
    subject: `s${index % 2}`,
    schema: `"${type}"`,
  }));
  const ids = await Promise.all(
    wanted.map(({ subject, schema }) =>
      new TopicRegistry(cluster, clock).register(subject, { schema })
    ),
  );
  equal(new Set(ids).size, wanted.length);
  const records = cluster.live.read(SCHEMAS_TOPIC);
  ok(records.length > wanted.length, "some have lost");
  const stored = await new TopicRegistry(cluster, clock).withState((state) =>
    state.versions(null, true).map(({ subject, version }) =>
      `${subject}:${version}`
    )
  );
  deepEqual(stored, ["s0:1", "s0:2", "s1:1", "s1:2"], "no version is skipped");
  const compacted = new MemoryCluster();
  await compacted.make({ name: SCHEMAS_TOPIC, configs: {} });
  for (const record of records) {
    if (
      record === records.findLast(({ key }) => bytesEqual(key!, record.key!))
    ) await compacted.write(SCHEMAS_TOPIC, record);
  }
  for (
    const later of [cluster, compacted].map((own) =>
      new TopicRegistry(own, clock)
    )
  ) {
    for (const [index, { subject, schema }] of wanted.entries()) {
      equal((await later.byId(ids[index]))?.schema, schema);
      ok((await later.ids(subject)).includes(ids[index]));
    }
  }
});

Deno.test("Avro: references, unions, recursive records, and a write after a failed one", () => {
  const record = (name: string, fields: object) =>
    JSON.stringify({
      type: "record",
      name,
      fields: Object.entries(fields).map(([name, type]) => ({ name, type })),
    });
  const codec = avro.codecOf({
    text: record("Stop", {
      at: "Place",
      mark: ["null", "int", "string"],
      next: ["null", "Stop"],
    }),
    references: new Map([["Place", record("Place", { x: "int" })]]),
  }, PLAIN_SCHEMA);
  throws(
    () => codec.fromJson(encodeUtf8('{"at":{"x":9},"next":{}}')),
    /field next.at: is NULL/,
  );
  const text =
    '{"at":{"x":1},"mark":{"string":"a"},"next":{"at":{"x":2},"mark":null,"next":null}}';
  const bytes = codec.fromJson(encodeUtf8(text));
  deepEqual([...bytes], [2, 4, 2, 97, 2, 4, 0, 0]);
  equal(codec.toJson(bytes), text);
});

Deno.test("Protocol Buffers: a nested message is identified by its path", () => {
  const text =
    "message A {} message B { option deprecated = true; message C { oneof o { int32 n = 1; string s = 2; } } }";
  const codec = protobuf.codecOf({ text, references: NO_REFERENCES }, {
    ...PLAIN_SCHEMA,
    isFramed: true,
    fullName: "B.C",
  });
  const bytes = codec.fromJson(encodeUtf8('{"n":0}'));
  deepEqual([...bytes], [4, 2, 0, 8, 0]);
  equal(codec.toJson(bytes), '{"n":0,"s":null}');
});

Deno.test("JSON Schema: $ref into the same file and into another", () => {
  const text =
    '{"type":"object","properties":{"a":{"$ref":"#/$defs/n"}},"$defs":{"n":{"$ref":"n.json"}}}';
  const references = new Map([["n.json", '{"type":"number"}']]);
  deepEqual(jsonSchema.columnsOf({ text, references }, PLAIN_SCHEMA), [{
    name: "a",
    type: DOUBLE,
  }]);
});
