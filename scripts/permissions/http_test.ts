import { deepEqual, equal } from "node:assert/strict";
import {
  API_ROUTES,
  findRoute,
} from "../../core/processing/schemas/registry/api_routes.ts";
import {
  DeniedError,
  type SqlCluster,
} from "../../core/processing/sql/cluster/cluster.ts";
import type { Logins } from "../../core/processing/sql/server/authentication.ts";
import { Engine } from "../../core/processing/sql/server/engine.ts";
import { Routes } from "../../core/processing/sql/server/routes.ts";
import { SqlSession } from "../../core/testing/fixtures/sql_session.ts";
import {
  MemoryCluster,
  memoryWorld,
  request,
} from "../../core/testing/fixtures/sql_world.ts";
import type { Grant } from "../../core/testing/fixtures/tenant_world.ts";
import { REGISTRY_ROWS, STATEMENT_ROWS } from "./http_rows.ts";
import { checkRow } from "./needs.ts";

const STREAMS =
  [["s", "a-t"], ["other", "_source"]].map(([name, topic]) =>
    `CREATE STREAM ${name} (a INT) WITH (kafka_topic='${topic}', value_format='JSON', partitions=1);`
  ).join("") + "INSERT INTO s VALUES (1);";

/** Only the server's own checks deny anything: the cluster behind this user allows all. */
function userWith(
  cluster: MemoryCluster,
  grants: readonly Grant[],
): SqlCluster {
  const require: SqlCluster["require"] = (operation, topic) =>
    grants.some(([granted, type, name]) =>
        type === "Topic" &&
        ["ALL", operation].includes(granted.toUpperCase()) &&
        (name.endsWith("*")
          ? topic.startsWith(name.slice(0, -1))
          : topic === name)
      )
      ? Promise.resolve()
      : Promise.reject(new DeniedError(`${operation} on ${topic}`));
  return Object.assign(Object.create(cluster), { require });
}

/** A SQL server, which also serves the registry's routes. */
async function prepare(
  before: string,
  method: string,
  path: string,
  body: object,
) {
  const cluster = new MemoryCluster();
  const engine = new Engine(
    memoryWorld(cluster),
    new SqlSession().surroundings,
  );
  const routesOf = (user: SqlCluster) => {
    const logins: Pick<Logins, "as"> = { as: (_, use) => use(user) };
    return new Routes(engine, {
      version: "1",
      clusterId: "c",
      settings: new Map(),
    }, logins as Logins);
  };
  const prepared = await request(
    routesOf(cluster),
    "/ksql",
    JSON.stringify({ ksql: STREAMS + before }),
  );
  equal(prepared.status, 200, prepared.text);
  const attempt = async (grants: readonly Grant[]) => {
    const routes = routesOf(userWith(cluster, grants));
    const withMethod = {
      respond: (exchange) => routes.respond({ ...exchange, method }),
    } as Routes;
    const { status, text } = await request(
      withMethod,
      path,
      JSON.stringify(body),
    );
    // A registry route that is authorized may still find nothing to change.
    return status === 403 || (status !== 200 && "ksql" in body) ? text : null;
  };
  return { prefix: "a-", attempt };
}

Deno.test("every SQL statement needs exactly its documented permissions", async () => {
  const problems: string[] = [];
  for (const [kind, row] of Object.entries(STATEMENT_ROWS)) {
    if (row === null) continue;
    const path = kind === "select" || kind === "print" ? "/query" : "/ksql";
    const found = await checkRow(
      row.needs,
      () => prepare(row.before ?? "", "POST", path, { ksql: row.example }),
    );
    problems.push(...found.map((problem) => `${row.title} ${problem}`));
  }
  deepEqual(problems, []);
});

Deno.test("every route of the registry needs exactly its documented permissions", async () => {
  const problems: string[] = [];
  const untested = new Set(
    API_ROUTES.filter(([method, , permission]) =>
      method !== "GET" || permission !== "read"
    ),
  );
  for (const [line, { needs }] of Object.entries(REGISTRY_ROWS)) {
    const [method, path] = line.replace("SUBJECT", "a-t-value").split(" ");
    untested.delete(findRoute(method, path)!.route);
    const found = await checkRow(needs, () => prepare("", method, path, {}));
    problems.push(...found.map((problem) => `${line} ${problem}`));
  }
  problems.push(
    ...[...untested].map(([method, path]) =>
      `Add a row for ${method} ${path} to REGISTRY_ROWS in scripts/permissions/http_rows.ts`
    ),
  );
  deepEqual(problems, []);
});
