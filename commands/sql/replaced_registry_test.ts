// Running queries and stream applications while `_schemas` is recreated with other ids.

import { deepEqual } from "node:assert/strict";
import { encodeUtf8 } from "../../core/platform/base/bytes.ts";
import { scopeOf } from "../../core/processing/sql/engine/apply.ts";
import { fileRecord } from "../../core/processing/sql/input/file_records.ts";
import { QuerySchemas } from "../../core/processing/sql/registry/query_schemas.ts";
import { Schemas } from "../../core/processing/sql/registry/schemas.ts";
import { persistentQuery } from "../../core/processing/sql/topology/persistent_query.ts";
import { SqlSession } from "../../core/testing/fixtures/sql_session.ts";
import { replaceableRegistry } from "../../core/testing/fixtures/replaceable_registry.ts";
import { simHost } from "../../core/testing/sim/host.ts";
import { schemaRegistry } from "../../core/processing/schemas/registry/serdes.ts";
import { serdes, streamsBuilder } from "../../core/processing/streams/mod.ts";
import { createStreams } from "../../core/processing/streams/runtime/streams.ts";
import { withTerminal } from "../../core/testing/fixtures/sim_terminal.ts";
import { MemoryDatabases } from "../../core/testing/fixtures/memory_databases.ts";

Deno.test("a persistent query registers its schemas again, and keeps its state", () => {
  const machine = simHost(1);
  return machine.run(async () => {
    const { clock } = machine.host;
    const { registry, replace } = replaceableRegistry(clock);
    const { catalog, sqlContext } = new SqlSession().run(
      `CREATE STREAM s (k STRING) WITH (kafka_topic='in', value_format='JSON');
       CREATE TABLE counts WITH (format='AVRO') AS SELECT k, COUNT(*) AS n FROM s GROUP BY k;`,
    );
    const [query] = catalog.queries.values();
    const schemas = new QuerySchemas(
      new Schemas(catalog.schemas, () => Promise.resolve(registry), clock),
      query,
    );
    const run = persistentQuery(
      await schemas.prepare(),
      scopeOf(catalog, sqlContext),
    );
    const count = async () => {
      const record = fileRecord(encodeUtf8('{"k":"a"}'), 0);
      await schemas.beforeRecords("in", [record]);
      const [{ key, value }] = run.push("in", record);
      const serde = schemaRegistry(registry, clock).serde();
      return [await serde.deserialize(key), await serde.deserialize(value)];
    };
    deepEqual(await count(), ["a", { N: 1 }]);
    await replace('"int"');
    deepEqual(await count(), ["a", { N: 2 }]);
  });
});

Deno.test("a stream application writes with the new id of its schema", () =>
  withTerminal(async (kq, { zk: { host }, bootstrap }) => {
    await kq("topic create in out -p 1");
    const { registry, replace } = replaceableRegistry(host.clock);
    const value = schemaRegistry(registry, host.clock).serde<string>({
      schema: '"string"',
    });
    const builder = streamsBuilder({
      key: serdes.string,
      value: serdes.string,
    });
    builder.stream("in").to("out", { value });
    const streams = createStreams(
      { ...host, databases: new MemoryDatabases() },
      builder.build(),
      new Map([["bootstrap.servers", bootstrap], ["application.id", "copy"]]),
    );
    await streams.start();
    const copy = async (offset: number) => {
      await kq("produce in", "a\n");
      return await kq(`consume out -s ${offset} -n 1 -f %v{hex}`);
    };
    const before = await copy(0);
    await replace('"int"');
    deepEqual([before, await copy(1)], ["00000000010261", "00000000020261"]);
    await streams.close();
  }));
