// Queries whose keys have a schema, when that schema gets another id.

import { deepEqual, equal, match } from "node:assert/strict";
import { encodeUtf8 } from "../../core/platform/base/bytes.ts";
import { sleep } from "../../core/platform/host/host.ts";
import { schemaRegistry } from "../../core/processing/schemas/registry/serdes.ts";
import { TopicRegistry } from "../../core/processing/sql/registry/topic_registry.ts";
import { Applications } from "../../core/processing/sql/server/applications.ts";
import { Engine } from "../../core/processing/sql/server/engine.ts";
import { Routes } from "../../core/processing/sql/server/routes.ts";
import { MemoryDatabases } from "../../core/testing/fixtures/memory_databases.ts";
import { withTerminal } from "../../core/testing/fixtures/sim_terminal.ts";
import { SqlSession } from "../../core/testing/fixtures/sql_session.ts";
import { request } from "../../core/testing/fixtures/sql_world.ts";
import { SqlTopics } from "../../core/tools/sql_shell/topics.ts";

const SETTLE_MS = 10_000;

interface Scene {
  kq(line: string, stdin?: string): Promise<string>;
  /** What the server has logged. */
  readonly notes: string[];
  /** Runs statements on the server, and waits for their effects. */
  run(statements: string): Promise<void>;
  /** The sorted rows of a pull query. */
  pull(query: string): Promise<string[]>;
  settle(): Promise<void>;
  restart(): Promise<void>;
  /** Recreates `_schemas`, with other schemas under the first ids. */
  replaceRegistry(): Promise<void>;
  /** Writes to the topic `in`, with a key in Avro. */
  write(schema: unknown, key: string, value: object | null): Promise<void>;
}

function test(name: string, use: (scene: Scene) => Promise<void>): void {
  Deno.test(
    name,
    () =>
      withTerminal(async (kq, { zk: { host }, bootstrap }) => {
        const { clock } = host, notes: string[] = [];
        const note = (line: string) => void notes.push(line);
        const config = new Map([["bootstrap.servers", bootstrap]]);
        const cluster = new SqlTopics(
          { host, note, interrupted: new AbortController().signal },
          config,
          undefined,
        );
        const registry = new TopicRegistry(cluster, clock);
        const databases = new MemoryDatabases();
        let serverCount = 0;
        const start = async () => {
          const common = {
            serviceId: "s",
            directory: `/${serverCount++}`,
            note,
          };
          const engine = new Engine({
            ...common,
            cluster,
            registry,
            clock,
            databases,
            runner: new Applications({
              ...common,
              host: { ...host, databases },
              admin: cluster.admin,
              cluster,
              config,
            }),
            keepScript() {},
          }, new SqlSession().sqlContext);
          await engine.start();
          const settings = new Map([["auto.offset.reset", "earliest"]]);
          return {
            engine,
            routes: new Routes(engine, {
              version: "1",
              clusterId: "c",
              settings,
            }),
          };
        };
        let server = await start();
        const post = async (path: string, body: object) => {
          const { status, text } = await request(
            server.routes,
            path,
            JSON.stringify(body),
          );
          equal(status, 200, text);
          return text;
        };
        await kq("topic create in -p 2");
        await use({
          kq,
          notes,
          async run(ksql) {
            await post("/ksql", { ksql });
            await sleep(clock, SETTLE_MS);
          },
          pull: async (sql) =>
            (await post("/query-stream", { sql })).split("\n").slice(1, -1)
              .sort(),
          settle: () => sleep(clock, SETTLE_MS),
          async restart() {
            await server.engine.queries.close();
            server = await start();
            await sleep(clock, SETTLE_MS);
          },
          async replaceRegistry() {
            await cluster.remove("_schemas");
            await sleep(clock, 1000);
            for (let size = 1; size <= 9; size++) {
              const schema = JSON.stringify({
                type: "fixed",
                name: "F",
                size: 100 + size,
              });
              await registry.register("other", { schema });
            }
            await sleep(clock, SETTLE_MS);
          },
          async write(schema, key, value) {
            const serde = schemaRegistry(registry, clock).serde<string>({
              schema: JSON.stringify(schema),
            });
            await serde.prepare("in", "key");
            await cluster.write("in", {
              key: serde.encode(key, "in"),
              value: value && encodeUtf8(JSON.stringify(value)),
              timestampMs: clock.wallMs(),
              headers: [],
            });
            await sleep(clock, 6000);
          },
        });
        await server.engine.queries.close();
        await cluster.close();
      }),
  );
}

const KEYS = ["a", "b", "c", "d"];

test("groups and windows continue after the registry is recreated, also across restarts", async (scene) => {
  const insert = async () => {
    await scene.kq("produce in", KEYS.map((k) => `{"k":"${k}"}\n`).join(""));
    await scene.settle();
  };
  const windows = {
    plain: "",
    tumbling: "WINDOW TUMBLING (SIZE 1 DAY)",
    sessions: "WINDOW SESSION (1 DAY)",
  };
  const expect = async (count: number) => {
    for (const name of Object.keys(windows)) {
      const rows = await scene.pull(
        `SELECT k, n FROM ${name} WHERE n = ${count};`,
      );
      deepEqual(rows, KEYS.map((k) => `["${k}",${count}]`), `${name}: ${rows}`);
    }
    equal((await scene.pull("SELECT k FROM plain;")).length, KEYS.length);
  };
  await scene.run(
    "CREATE STREAM s (k STRING) WITH (kafka_topic='in', value_format='JSON');" +
      Object.entries(windows).map(([name, window]) =>
        `CREATE TABLE ${name} WITH (key_format='AVRO') AS SELECT k, COUNT(*) AS n FROM s ${window} GROUP BY k;`
      ).join(""),
  );
  await insert();
  await expect(1);
  await scene.replaceRegistry();
  await insert();
  await expect(2);
  await scene.restart();
  await insert();
  await expect(3);
  await scene.replaceRegistry();
  await scene.restart();
  await insert();
  await expect(4);
});

test("a query without state changes to the new id, as a restarted one would", async (scene) => {
  await scene.run(
    `CREATE STREAM s (k STRING) WITH (kafka_topic='in', value_format='JSON');
     CREATE TABLE counts WITH (key_format='AVRO') AS SELECT k, COUNT(*) AS n FROM s GROUP BY k;`,
  );
  await scene.replaceRegistry();
  await scene.run("INSERT INTO s (k) VALUES ('a');");
  match(scene.notes.join(), /restarts in .*COUNTS-key now has id/);
  await scene.restart();
  await scene.run("INSERT INTO s (k) VALUES ('a');");
  deepEqual(await scene.pull("SELECT * FROM counts;"), ['["a",2]']);
});

const NULLABLE = ["null", "string"];
const source = (what: string, key: string) =>
  `CREATE ${what} s (k STRING ${key}, v INT) WITH (kafka_topic='in', key_format='AVRO', value_format='JSON');`;

for (const [what, key] of [["STREAM", "KEY"], ["TABLE", "PRIMARY KEY"]]) {
  test(`state under the keys of a ${what} stops at a key with another schema id`, async (scene) => {
    const counts = (name: string, from: string) =>
      `CREATE TABLE ${name} AS SELECT k, SUM(v) AS total FROM ${from} GROUP BY k;`;
    const total = (
      ...values: number[]
    ) => [
      `["a",${
        what === "TABLE" ? values.at(-1) : values.reduce((a, b) => a + b)
      }]`,
    ];
    await scene.write("string", "a", { v: 1 });
    await scene.run(source(what, key) + counts("sums", "s"));
    await scene.restart();
    await scene.write("string", "a", { v: 2 });
    deepEqual(await scene.pull("SELECT * FROM sums;"), total(1, 2));
    await scene.restart();
    await scene.write(NULLABLE, "a", { v: 4 });
    match(
      scene.notes.at(-1)!,
      /a key of S has schema id \d+, but the query's state has keys with id 1,/,
    );
    deepEqual(await scene.pull("SELECT * FROM sums;"), total(1, 2));
    if (what === "TABLE") return;
    await scene.run(
      `CREATE ${what} copy WITH (KEY_FORMAT='JSON') AS SELECT * FROM s; ${
        counts("again", "copy")
      }`,
    );
    deepEqual(await scene.pull("SELECT * FROM again;"), total(1, 2, 4));
  });
}

test("a table has one row per key, whichever schemas wrote it", async (scene) => {
  for (const key of KEYS) await scene.write("string", key, { v: 1 });
  for (const key of KEYS) {
    await scene.write(NULLABLE, key, key === "d" ? null : { v: 2 });
  }
  const table = source("TABLE", "PRIMARY KEY");
  await scene.run(table.replace("TABLE", "SOURCE TABLE"));
  deepEqual(await scene.pull("SELECT * FROM s;"), [
    '["a",2]',
    '["b",2]',
    '["c",2]',
  ]);
  const sql = (query: string, flags = "") =>
    scene.kq(
      `sql -o csv${flags}`,
      `SET 'auto.offset.reset'='earliest'; ${
        table.replace(" s ", " t ")
      } ${query};`,
    );
  match(
    await sql("SELECT * FROM t ORDER BY k", " --until-end"),
    /K,V\na,2\nb,2\nc,2\n$/,
  );
  match(
    await sql(
      "SELECT v, COUNT(*) AS n FROM t GROUP BY v HAVING COUNT(*) = 0 EMIT CHANGES LIMIT 1",
    ),
    /V,N\n1,0\n$/,
  );
});
