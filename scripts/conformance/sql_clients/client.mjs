// ksqldb-client against a server: see main.ts.

import { deepEqual, equal, ok } from "node:assert/strict";
import { createRequire } from "node:module";
import process from "node:process";

const [modules, url] = process.argv.slice(2);
const Client = createRequire(`${modules}/`)("ksqldb-client");
const { hostname, port } = new URL(url);
const client = new Client({ host: `http://${hostname}`, port });
await client.connect();

const made = await client.executeStatement(
  "CREATE STREAM of_node (n INT) WITH (kafka_topic='of_node', value_format='JSON', partitions=1);",
);
equal(made.status, 200);
const has = (list, name) => ok(list.some((each) => each.name === name));
has(await client.listStreams(), "OF_NODE");
has(await client.listTables(), "ZONES");
has(await client.listTopics(), "of_node");
equal((await client.listQueries())[0].id, "CTAS_ZONES_1");
has((await client.describeSource("zones")).fields, "TOTAL");

const pulled = await client.query("SELECT * FROM zones WHERE zone = '${z}';", {
  sessionVariables: { z: "a" },
});
deepEqual(pulled.data.rows, [{ ZONE: "a", TOTAL: 5 }]);
equal((await client.query("SELECT * FROM nothing;")).error.error_code, 40001);

const pushed = [];
const pushing = client.streamQuery(
  "SELECT n FROM of_node EMIT CHANGES;",
  ({ rows = [], metadata }) => {
    if (pushed.push(...rows) === 2) client.terminatePushQuery(metadata.queryId);
  },
);
for (const n of [1, 2]) {
  equal((await client.insertInto("of_node", { n })).error, undefined);
}
await pushing;
deepEqual(pushed, [{ N: 1 }, { N: 2 }]);
await client.disconnect();
