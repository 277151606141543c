// What a server keeps of a table across restarts, and what its pull queries say about dropped rows.

import { deepEqual, equal, match } from "node:assert/strict";
import { decodeUtf8, encodeUtf8 } from "../../../platform/base/bytes.ts";
import { sleep } from "../../../platform/host/host.ts";
import {
  operations,
  patternTypes,
  permissions,
  resourceTypes,
} from "../../../platform/security/acl/rule.ts";
import {
  SimSqlServer,
  withSqlBroker,
} from "../../../testing/fixtures/sim_sql_server.ts";
import { request } from "../../../testing/fixtures/sql_world.ts";
import { SimRandom } from "../../../testing/sim/random.ts";
import { MemoryDatabases } from "../../../testing/fixtures/memory_databases.ts";
import { SortedChanges } from "./sorted_changes.ts";

const DAY_MS = 86_400_000;
const DAILY =
  `CREATE STREAM sales (shop STRING, n INT) WITH (kafka_topic='sales', value_format='JSON', partitions=1);
  CREATE TABLE daily AS SELECT shop, SUM(n) total FROM sales WINDOW TUMBLING (SIZE 1 DAY) GROUP BY shop;`;

function sale(daysAgo: number, shop = "'a'"): string {
  return `INSERT INTO sales (ROWTIME, shop, n) VALUES (UNIX_TIMESTAMP() - ${
    daysAgo * DAY_MS
  }, ${shop}, ${daysAgo});`;
}

Deno.test("sorted changes are the last of each key, however many runs they take", () => {
  for (const runBytes of [1, 5000, 500_000, Infinity]) {
    const databases = new MemoryDatabases(), random = new SimRandom(1);
    const changes = new SortedChanges(databases, "d/runs.db", runBytes);
    const model = new Map<string, string | null>();
    for (let n = 0; n < 3000; n++) {
      const table = `t${n % 2}`, key = `é${Math.floor(random.next() * 900)}`;
      const value = n % 7 === 0 ? null : String(n).repeat(n % 50);
      model.set(`${table} ${key}`, value);
      changes.add(table, [
        encodeUtf8(key),
        value === null ? null : encodeUtf8(value),
      ]);
    }
    deepEqual(
      [...changes.batches()].flatMap(([table, batch]) =>
        batch.map((
          [key, value],
        ) => [`${table} ${decodeUtf8(key)}`, value && decodeUtf8(value)])
      ),
      [...model.keys()].sort().map((key) => [key, model.get(key)]),
    );
    changes[Symbol.dispose]();
    deepEqual(databases.list("d"), []);
  }
});

Deno.test("a restarted server continues its copy of a table, unless the topic is another", () =>
  withSqlBroker(1, async (world) => {
    let server = await new SimSqlServer(world).start();
    const write = async (keys: string): Promise<void> => {
      for (const key of keys) {
        const timestampMs = Math.floor(world.zk.host.clock.wallMs());
        await server.topics.write("t", {
          key: encodeUtf8(key),
          value: encodeUtf8("1"),
          timestampMs,
          headers: [],
        });
      }
    };
    /** The keys after a restart, and the offsets from which the topic was read. */
    async function restarted(): Promise<[string, number[]]> {
      await server.close();
      server = await new SimSqlServer(world, server.databases).start();
      const starts: number[] = [],
        read = server.topics.read.bind(server.topics);
      server.topics.read = (topic, options) => {
        if (topic === "t") starts.push(Number(options.from[0] ?? 0));
        return read(topic, options);
      };
      return [(await server.pull("SELECT id FROM t;")).rows.join(""), starts];
    }
    const deleteBefore = (beforeOffset: number): Promise<unknown> =>
      server.topics.admin.deleteRecords([{
        topic: "t",
        partition: 0,
        beforeOffset,
      }]);
    await server.topics.make({ name: "t", configs: {} });
    await server.run(
      "CREATE SOURCE TABLE t (id STRING PRIMARY KEY, n INT) WITH (kafka_topic='t', value_format='DELIMITED');",
    );
    await write("abc");
    deepEqual(await restarted(), ["abc", [0]]);
    await write("d");
    deepEqual(await restarted(), ["abcd", [3]]);
    await deleteBefore(1);
    deepEqual(await restarted(), ["bcd", [4]]);
    await deleteBefore(3);
    deepEqual(await restarted(), ["d", [4, 0]]);
    await server.topics.remove("t");
    await sleep(world.zk.host.clock, 1000);
    await server.topics.make({ name: "t", configs: {} });
    await write("vwxyz");
    deepEqual(await restarted(), ["vwxyz", [0]]);
    equal(server.databases.list("state/tables").length, 1);
    await server.run("DROP TABLE t;");
    deepEqual(server.databases.list("state/tables"), []);
    await server.close();
  }));

Deno.test("a row stays deleted if its tombstone is removed between two pull queries", () =>
  withSqlBroker(1, async (world) => {
    const { clock } = world.zk.host;
    const server = await new SimSqlServer(world).start();
    await server.topics.make({
      name: "t",
      configs: { "delete.retention.ms": "1000" },
    });
    await server.run(
      "CREATE SOURCE TABLE t (id STRING PRIMARY KEY, n INT) WITH (kafka_topic='t', value_format='DELIMITED');",
    );
    const write = (
      key: string,
      value: Uint8Array | null = encodeUtf8("1"),
    ): Promise<number> =>
      server.topics.write("t", {
        key: encodeUtf8(key),
        value,
        timestampMs: Math.floor(clock.wallMs()),
        headers: [],
      });
    const keys = async (): Promise<string> =>
      (await server.pull("SELECT id FROM t;")).rows.join("");
    // This leaves the same gap in the offsets as compaction does.
    const purge = async (key: string): Promise<void> => {
      await server.topics.admin.deleteRecords([{
        topic: "t",
        partition: 0,
        beforeOffset: await write(key, null) + 1,
      }]);
      await sleep(clock, 2000);
    };
    await write("a");
    equal(await keys(), "a");
    await purge("a");
    await write("b");
    equal(await keys(), "b");
    await purge("b");
    equal(await keys(), "");
    await server.close();
  }));

Deno.test("windows stay as long as in the output topic, also without DescribeConfigs and Delete", async () => {
  for (const isDenied of [false, true]) {
    await withSqlBroker(1, async (world) => {
      const { clock } = world.zk.host;
      let server = await new SimSqlServer(world).start();
      const acl = {
        resourceType: resourceTypes.Topic,
        resourceName: "*",
        resourcePatternType: patternTypes.Literal,
        principal: "User:*",
        host: "*",
        permissionType: permissions.Allow,
      } as const;
      await server.topics.make({
        name: "sales",
        configs: { "retention.ms": "-1" },
      });
      await server.topics.make({ name: "DAILY", configs: {} });
      await server.run(DAILY + sale(28));
      await sleep(clock, 3000);
      await server.run(sale(15) + sale(1));
      await sleep(clock, 3000);
      if (isDenied) {
        // As retention does, once the segment has rolled.
        await server.topics.admin.deleteRecords([{
          topic: "DAILY",
          partition: 0,
          beforeOffset: 1,
        }]);
        await server.topics.admin.createAcls(
          [operations.Create, operations.Read, operations.Write].map((
            operation,
          ) => ({
            ...acl,
            operation,
          })),
        );
      }
      await server.close();
      server = await new SimSqlServer(world).start();
      await sleep(clock, 3000);
      deepEqual((await server.pull("SELECT total FROM daily;")).rows, [
        "1",
        "15",
      ]);
      match(
        server.notes.join(),
        isDenied ? /results are unaffected/ : /^[^,]*shorter retention.*=-1$/,
      );
      await server.close();
    }, {
      "log.retention.ms": String(20 * DAY_MS),
      "authorizer.class.name": "kafka.security.authorizer.AclAuthorizer",
      "allow.everyone.if.no.acl.found": "true",
    });
  }
});

Deno.test("dropped rows show in the log, the metrics and pull queries, and late rows after a restart too", () =>
  withSqlBroker(1, async (world) => {
    let server = await new SimSqlServer(world).start();
    await server.run(
      `SET 'producer.transaction.timeout.ms'='60000';${DAILY}${sale(1)}${
        sale(5)
      }${sale(1, "NULL")}`,
    );
    await sleep(world.zk.host.clock, 3000);
    await server.catchUp();
    match(
      server.notes.join(),
      /Dropped 1 record.*late.*1 row was dropped: NULL in a GROUP BY key/,
    );
    match(
      (await request(server.routes, "/metrics")).text,
      /kq_sql_dropped_rows_total\{.*reason="late"\} 1/,
    );
    match(
      (await server.pull("SELECT total FROM daily;")).dropped!,
      /NULL in a GROUP BY key/,
    );
    await server.close();
    server = await new SimSqlServer(world).start();
    deepEqual(await server.pull("SELECT total FROM daily;"), {
      rows: ["1"],
      warning: "",
      dropped:
        "CTAS_DAILY_1: 1 row was dropped: late, after the grace period of a window",
    });
    await server.close();
  }));
