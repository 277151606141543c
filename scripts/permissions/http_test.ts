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
import type { Logins } from "../../core/processing/sql/server/authentication.ts";
import { Engine } from "../../core/processing/sql/server/engine.ts";
import { ROUTES, Routes } from "../../core/processing/sql/server/routes.ts";
import { REGISTRY_ROUTES } from "../../core/processing/sql/server/registry_routes.ts";
import type { Served } from "../../core/broker/api/feature.ts";
import { GuardedRoutes } from "../../core/broker/monitor/guarded_routes.ts";
import { sleep } from "../../core/platform/host/host.ts";
import { HttpStatusError } from "../../core/platform/http/http_reply.ts";
import { TestBroker } from "../../core/testing/fixtures/broker_fixture.ts";
import { requestFor } from "../../core/testing/fixtures/monitor_fixture.ts";
import { loadLazyModules } from "../../core/testing/lazy_modules.ts";
import { simHost } from "../../core/testing/sim/host.ts";
import { SqlSession } from "../../core/testing/fixtures/sql_session.ts";
import {
  MemoryCluster,
  memoryWorld,
  request,
} from "../../core/testing/fixtures/sql_world.ts";
import {
  type Grant,
  replaceGrants,
} from "../../core/testing/fixtures/tenant_world.ts";
import {
  BROKER_ROUTE_ROWS,
  REGISTRY_ROWS,
  SQL_ROUTE_ROWS,
  STATEMENT_ROWS,
} from "./http_rows.ts";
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
    new SqlSession().surroundings,
  );
  let user: SqlCluster = cluster;
  const logins: Pick<Logins, "as"> = { as: (_, use) => use(user) };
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

Deno.test("a broker's HTTPS routes need exactly their documented permissions", async () => {
  await loadLazyModules();
  const sim = simHost(1);
  await sim.run(async () => {
    let routes: GuardedRoutes;
    const start = (served: Served) => {
      routes = new GuardedRoutes(served);
      return {};
    };
    const node = await TestBroker.start(
      sim.host,
      {
        "listeners":
          "PLAINTEXT://127.0.0.1:9092,SASL_PLAINTEXT://127.0.0.1:9093",
        "sasl.enabled.mechanisms": "PLAIN",
        "listener.name.sasl_plaintext.plain.sasl.jaas.config":
          'org.apache.kafka.common.security.plain.PlainLoginModule required user_alice="a";',
        "authorizer.class.name": "kafka.security.authorizer.AclAuthorizer",
      },
      undefined,
      { features: [{ start }] },
    );
    const headers = new Map([["host", "127.0.0.1"], [
      "authorization",
      `Basic ${btoa("alice:a")}`,
    ]]);
    for (const [line, { needs }] of Object.entries(BROKER_ROUTE_ROWS)) {
      const attempt = async (grants: readonly Grant[]) => {
        await replaceGrants(node.broker.access!.store, {
          principal: "User:alice",
          host: "*",
        }, grants);
        await sleep(sim.host.clock, 100);
        try {
          await routes.respond({ ...requestFor(line.split(" ")[1]), headers }, {
            kind: "https",
            host: "127.0.0.1",
            port: 1,
          });
          return null;
        } catch (error) {
          if (error instanceof HttpStatusError) return error.message;
          throw error;
        }
      };
      deepEqual(
        await checkRow(needs, () => Promise.resolve({ prefix: "a-", attempt })),
        [],
        line,
      );
    }
    await node.stop();
  });
});
