import { deepEqual, equal } from "node:assert/strict";
import {
  API_ROUTES,
  findRoute,
} from "../../core/processing/schemas/registry/api_routes.ts";
import {
  DeniedError,
  inputOf,
  type SqlCluster,
} from "../../core/processing/sql/cluster/cluster.ts";
import type {
  Logins,
  UserCluster,
} from "../../core/processing/sql/server/authentication.ts";
import { Engine } from "../../core/processing/sql/server/engine.ts";
import { ROUTES, Routes } from "../../core/processing/sql/server/routes.ts";
import { REGISTRY_ROUTES } from "../../core/processing/sql/server/registry_routes.ts";
import { CONSOLE_API } from "../../core/broker/features/console/console_routes.ts";
import { METRICS_PATHS } from "../../core/broker/monitor/guarded_routes.ts";
import { loadLazyModules } from "../../core/testing/lazy_modules.ts";
import { SqlSession } from "../../core/testing/fixtures/sql_session.ts";
import {
  MemoryCluster,
  memoryWorld,
  request,
} from "../../core/testing/fixtures/sql_world.ts";
import type { Grant } from "../../core/testing/fixtures/tenant_world.ts";
import {
  BROKER_ROUTE_ROWS,
  REGISTRY_ROWS,
  SQL_ROUTE_ROWS,
  STATEMENT_ROWS,
} from "./http_rows.ts";
import { withConsole } from "./console_scene.ts";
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
  line: string,
  { body = "{}", query = "" }: { body?: string; query?: string } = {},
) {
  const [method, path] = line.split(" ");
  const cluster = new MemoryCluster();
  const engine = new Engine(
    memoryWorld(cluster),
    new SqlSession().sqlContext,
  );
  let user: SqlCluster = cluster;
  const logins: Pick<Logins, "as"> = {
    as: (_, use) =>
      use(user as UserCluster, "alice", new AbortController().signal),
  };
  const routes = new Routes(engine, {
    version: "1",
    clusterId: "c",
    settings: new Map(),
  }, logins as Logins);
  const run = (ksql: string) =>
    request(routes, "/ksql", JSON.stringify({ ksql }));
  const prepared = await run(STREAMS + before);
  equal(prepared.status, 200, prepared.text);
  if (path === "/close-query") {
    // The query must not end by itself.
    cluster.read = () =>
      Promise.resolve(inputOf({ next: () => new Promise<never>(() => {}) }));
    const push = JSON.stringify({ sql: "SELECT * FROM s EMIT CHANGES;" });
    await new Promise<void>((begun) =>
      void request(routes, "/query-stream", push, {}, begun)
    );
    const [{ queries: [{ id }] }] = JSON.parse(
      (await run("SHOW QUERIES;")).text,
    );
    body = body.replace("ID", id);
  }
  const attempt = async (grants: readonly Grant[]) => {
    user = userWith(cluster, grants);
    const withMethod = {
      respond: (exchange) => routes.respond({ ...exchange, method, query }),
    } as Routes;
    const { status, text } = await request(withMethod, path, body);
    // A registry route that is authorized may still find nothing to change.
    const hasFailed = findRoute(method, path) === null
      ? status >= 400 || text.startsWith('{"error"')
      : status === 403;
    return hasFailed ? text : null;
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
      () =>
        prepare(row.before ?? "", `POST ${path}`, {
          body: JSON.stringify({ ksql: row.example }),
        }),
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
    const found = await checkRow(needs, () => prepare("", `${method} ${path}`));
    problems.push(...found.map((problem) => `${line} ${problem}`));
  }
  problems.push(
    ...[...untested].map(([method, path]) =>
      `Add a row for ${method} ${path} to REGISTRY_ROWS in scripts/permissions/http_rows.ts`
    ),
  );
  deepEqual(problems, []);
});

Deno.test("every route of a SQL server needs exactly its documented permissions", async () => {
  const problems: string[] = [];
  const untested = new Set(ROUTES).difference(new Set(REGISTRY_ROUTES));
  for (const [line, row] of Object.entries(SQL_ROUTE_ROWS)) {
    const [method, path] = line.split(" ");
    untested.delete(
      ROUTES.find((route) => route[0] === method && route[1].test(path))!,
    );
    const found = await checkRow(
      row.needs,
      () => prepare(row.before ?? "", line, row),
    );
    problems.push(...found.map((problem) => `${line} ${problem}`));
  }
  for (const [method, path] of untested) {
    problems.push(
      `Add a row for ${method} ${path} to SQL_ROUTE_ROWS in scripts/permissions/http_rows.ts`,
    );
  }
  deepEqual(problems, []);
});

Deno.test("every HTTPS route of a broker and its console needs exactly its documented permissions", async () => {
  const lines = Object.keys(BROKER_ROUTE_ROWS);
  const missing = [
    ...[...CONSOLE_API].flatMap(([path, methods]) =>
      methods.map((method) => `${method} ${path}`)
    )
      .filter((line) => !lines.includes(line)),
    ...METRICS_PATHS.filter((path) =>
      !lines.some((line) => path.test(line.split(" ")[1]))
    ),
  ];
  deepEqual(
    missing,
    [],
    "Add rows to BROKER_ROUTE_ROWS in scripts/permissions/http_rows.ts",
  );
  await loadLazyModules();
  await withConsole(async (world, https) => {
    for (const [line, row] of Object.entries(BROKER_ROUTE_ROWS)) {
      equal(
        await https(null, line, row.body) instanceof Error,
        !row.isOpen,
        line,
      );
      const attempt = async (grants: readonly Grant[]) => {
        await world.setGrants("alice", grants);
        const response = await https("alice", line, row.body);
        return response instanceof Error ? response.message : null;
      };
      deepEqual(
        await checkRow(
          row.needs,
          () => Promise.resolve({ prefix: "a-", attempt }),
        ),
        [],
        line,
      );
    }
  });
});
