import { deepEqual } from "node:assert/strict";
import { encodeUtf8 } from "../../core/platform/base/bytes.ts";
import { TopicRegistry } from "../../core/processing/sql/registry/topic_registry.ts";
import {
  type Grant,
  type TenantWorld,
  withTenants,
} from "../../core/testing/fixtures/tenant_world.ts";
import { loadLazyModules } from "../../core/testing/lazy_modules.ts";
import { RestServer } from "../../core/tools/rest/rest_server.ts";
import { ROUTES } from "../../core/tools/rest/routes.ts";
import {
  STANDALONE_MEMORY_BYTES,
  standaloneAccess,
} from "../../core/tools/rest/standalone.ts";
import { SqlTopics } from "../../core/tools/sql_shell/topics.ts";
import { REST_ROUTE_ROWS } from "./http_rows.ts";
import { checkRow } from "./needs.ts";

/** Sends one request as alice to a new server. @returns `null` if it succeeds, or else the error. */
async function send(
  world: TenantWorld,
  method: string,
  url: string,
): Promise<string | null> {
  const host = world.cluster.host(1), logger = () => {};
  const gone = new AbortController().signal;
  const topics = new SqlTopics(
    { host, note: logger, interrupted: gone },
    new Map(Object.entries(world.settings("admin"))),
    undefined,
  );
  const registry = new TopicRegistry(topics, host.clock);
  const access = standaloneAccess({
    host,
    logger,
    topics,
    registry,
    mechanism: "PLAIN",
  });
  const server = new RestServer({
    ...access,
    host,
    logger,
    origins: [],
    memoryBytes: STANDALONE_MEMORY_BYTES,
    hostNames: () => [],
  });
  const [path, query = ""] = url.split("?");
  let status = 0, failure: string | null = null;
  await server.respond({
    method,
    path,
    query,
    gone,
    header: (name) =>
      name === "authorization" ? `Basic ${btoa("alice:alice")}` : null,
    body: ReadableStream.from([]),
    receive(take) {
      take(encodeUtf8("x"));
      return Promise.resolve(true);
    },
    begin: (code) => status = code,
    write: () => Promise.resolve(),
    end: (text) => failure = status === 200 ? null : text!,
  }, { host: "localhost", names: [], usesTls: false });
  await server.close();
  await access.close();
  await topics.close();
  return failure;
}

Deno.test("every route of the REST server needs exactly its documented permissions", async () => {
  deepEqual(
    Object.keys(REST_ROUTE_ROWS).sort(),
    [...ROUTES].flatMap(([path, methods]) =>
      Object.keys(methods).map((method) => `${method} ${path}`)
    ).sort(),
    "Add rows to REST_ROUTE_ROWS in scripts/permissions/http_rows.ts",
  );
  await loadLazyModules();
  await withTenants(1, {}, async (world) => {
    await world.must("admin", "topic create a-t");
    for (const [line, { needs, example }] of Object.entries(REST_ROUTE_ROWS)) {
      const [method, path] = line.split(" ");
      const url = (example ?? path).replace("TOPIC", "a-t").replace(
        "GROUP",
        "a-g",
      ).replace("/N", "/0");
      const attempt = async (grants: readonly Grant[]) => {
        await world.setGrants("alice", grants);
        return await send(world, method, url);
      };
      deepEqual(
        await checkRow(needs, () => Promise.resolve({ prefix: "a-", attempt })),
        [],
        line,
      );
    }
  });
});
