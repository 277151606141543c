// A SQL server's state directory, and the broker that holds its command topic, the
// topics of its persistent queries, and its schemas in Avro, Protobuf and JSON Schema.

import { deepStrictEqual, equal } from "node:assert/strict";
import { runCommand } from "../../../core/testing/fixtures/command_world.ts";
import { fieldsOf, valuesOf } from "../outcomes.ts";
import {
  DEADLINE_MS,
  freeAddress,
  startBroker,
  startService,
} from "../servers.ts";
import { eventually, type Scenario, type ScenarioRun } from "./scenario.ts";

const FORMATS = ["AVRO", "PROTOBUF", "JSON_SR"];

const PULL_QUERY = "SELECT * FROM totals_avro WHERE region = 'eu';";
const SCHEMA = { schema: '"string"' };

type HttpRequest = [route: string, body?: unknown];

/** Requests whose responses are stored data, and are recorded with their values. */
const STORED: readonly HttpRequest[] = [
  ["GET /subjects"],
  ["GET /schemas/types"],
  ["GET /schemas/ids/1"],
  ...FORMATS.flatMap((format): HttpRequest[] => [
    [`GET /subjects/sales_${format}-value/versions`],
    [`GET /subjects/sales_${format}-value/versions/latest`],
    [`GET /subjects/TOTALS_${format}-value/versions/1`],
  ]),
];

/** A request for each other HTTP route, recorded with its status and JSON fields. */
const ROUTES: readonly HttpRequest[] = [
  ["GET /"],
  ["GET /info"],
  ["GET /healthcheck"],
  ["GET /status"],
  ["GET /status/stream/SALES_AVRO/create"],
  ["GET /clusterStatus"],
  ["GET /v1/metadata"],
  ["GET /v1/metadata/id"],
  ["GET /is_valid_property/auto.offset.reset"],
  ["POST /ksql", { ksql: "SHOW STREAMS; SHOW TABLES; SHOW QUERIES;" }],
  ["POST /query", { ksql: PULL_QUERY }],
  ["POST /query-stream", { sql: PULL_QUERY }],
  ["POST /inserts-stream", { target: "sales_avro" }],
  ["POST /close-query", { queryId: "unknown" }],
  ["GET /schemas/ids/1/versions"],
  ["POST /subjects/extra/versions", SCHEMA],
  ["POST /subjects/extra", SCHEMA],
  ["POST /subjects/other/versions", SCHEMA],
  ["DELETE /subjects/extra/versions/1"],
  ["DELETE /subjects/other"],
  ["GET /config"],
  ["GET /config/extra?defaultToGlobal=true"],
  ["PUT /config", { compatibility: "NONE" }],
  ["POST /ksql/terminate", {}],
];

export const sql: Scenario = {
  name: "sql",
  title:
    "a SQL server continues its persistent queries, and keeps its schemas and routes",

  async write(run) {
    const url = await startSqlServer(run);
    for (const format of FORMATS) {
      await execute(
        url,
        `CREATE STREAM sales_${format} (region STRING KEY, amount INT)
           WITH (kafka_topic='sales_${format}', partitions=1, value_format='${format}');
         CREATE TABLE totals_${format} AS
           SELECT region, COUNT(*) AS orders, SUM(amount) AS total
           FROM sales_${format} GROUP BY region;
         INSERT INTO sales_${format} VALUES ('eu', 1);
         INSERT INTO sales_${format} VALUES ('eu', 2);
         INSERT INTO sales_${format} VALUES ('us', 5);`,
      );
    }
    await awaitTotals(url, ["eu,2,3", "us,1,5"]);
  },

  async verify(run) {
    const url = await startSqlServer(run);
    await recordResponses(run, url, STORED, valuesOf);
    await awaitTotals(url, ["eu,2,3", "us,1,5"]);
    for (const format of FORMATS) {
      await execute(url, `INSERT INTO sales_${format} VALUES ('eu', 10);`);
    }
    await awaitTotals(url, ["eu,3,13", "us,1,5"]);
    for (const format of FORMATS) {
      deepStrictEqual(await rows(url, `sales_${format}`), [
        "eu,1",
        "eu,10",
        "eu,2",
        "us,5",
      ]);
    }
    run.offers["WebSocket /ws/query"] = await queryOverWebSocket(url);
    await recordResponses(run, url, ROUTES, fieldsOf);
  },
};

/** Starts a broker and a SQL server, and returns the server's URL. */
async function startSqlServer(run: ScenarioRun): Promise<string> {
  const broker = await run.own(startBroker(`${run.folder}/broker`));
  const address = freeAddress();
  await run.own(startService([
    ...["sql", "server", "--listen", address, "-b", broker.address],
    ...["--state-dir", `${run.folder}/state`, "--timeout", `${DEADLINE_MS}ms`],
    ...[
      "--set",
      "auto.offset.reset=earliest",
      "--set",
      "commit.interval.ms=100",
    ],
  ]));
  return `http://${address}`;
}

/** Runs statements with `kq sql`, and returns its output as CSV. */
async function execute(url: string, statements: string): Promise<string> {
  const { exitCode, stdout, stderr } = await runCommand([
    ...["sql", statements, url, "-o", "csv", "--timeout", `${DEADLINE_MS}ms`],
  ]);
  equal(exitCode, 0, `${statements}: ${stderr}`);
  return stdout;
}

/** The sorted rows of a stream or table, without the header. */
async function rows(url: string, source: string): Promise<string[]> {
  const csv = await execute(url, `SELECT * FROM ${source};`);
  return csv.trim().split(/\r?\n/).slice(1).sort();
}

async function awaitTotals(url: string, expected: string[]): Promise<void> {
  for (const format of FORMATS) {
    await eventually(() => rows(url, `totals_${format}`), expected);
  }
}

async function recordResponses(
  run: ScenarioRun,
  url: string,
  requests: readonly HttpRequest[],
  factsOf: (json: unknown) => string[],
): Promise<void> {
  for (const [route, body] of requests) {
    const [method, path] = route.split(" ");
    const response = await fetch(url + path, {
      method,
      body: body === undefined ? null : `${JSON.stringify(body)}\n`,
      headers: { accept: "application/json" },
      redirect: "manual",
      signal: AbortSignal.timeout(DEADLINE_MS),
    });
    const text = await response.text();
    const facts = text === "" ? [] : factsOf(JSON.parse(text));
    // Some responses have the server's address as a field name.
    const portable = facts.map((fact) =>
      fact.replaceAll(new URL(url).host, "{server}")
    );
    run.offers[route] = [`status ${response.status}`, ...new Set(portable)];
  }
}

/** Runs a pull query over a WebSocket, and returns the JSON fields of its messages. */
async function queryOverWebSocket(url: string): Promise<string[]> {
  const request = encodeURIComponent(JSON.stringify({ ksql: PULL_QUERY }));
  const socket = new WebSocket(
    `${url.replace("http", "ws")}/ws/query?request=${request}`,
  );
  const messages: unknown[] = [];
  socket.onmessage = ({ data }) => messages.push(JSON.parse(data));
  const timer = setTimeout(() => socket.close(), DEADLINE_MS);
  await new Promise((done) => socket.onclose = done);
  clearTimeout(timer);
  return [...new Set(fieldsOf(messages))];
}
