// The REST API of a broker's registry: its limit on schemas, and its audit events.

import { equal, match, rejects } from "node:assert/strict";
import { encodeUtf8 } from "../../../platform/base/bytes.ts";
import type { HttpExchange } from "../../../platform/host/http.ts";
import { findRoute } from "../../../processing/schemas/registry/api_routes.ts";
import { callRoute } from "../../../processing/schemas/registry/registry_server.ts";
import {
  tenantGrants,
  type TenantWorld,
  withTenants,
} from "../../../testing/fixtures/tenant_world.ts";
import { loadLazyModules } from "../../../testing/lazy_modules.ts";
import { BrokerSchemas } from "./broker_schemas.ts";
import { registryUser } from "./registry_access.ts";

await loadLazyModules();

async function registryOf({ cluster }: TenantWorld) {
  const { features } = cluster.broker(1).broker;
  return (await features.get(BrokerSchemas).registry()).registry;
}

async function call(
  world: TenantWorld,
  user: string,
  line: string,
  body: object = {},
): Promise<unknown> {
  const [method, path] = line.split(" ");
  const exchange = {
    method,
    path,
    query: "",
    body: (async function* () {
      yield encodeUtf8(JSON.stringify(body));
    })(),
  } as unknown as HttpExchange;
  return await callRoute(
    findRoute(method, path)!,
    await registryOf(world),
    exchange,
    registryUser(world.cluster.broker(1).broker, `User:${user}`, "10.0.0.1"),
  );
}

/** A schema of 7 tokens, and one for each symbol. */
function enumOf(symbolCount: number, name = "E"): { schema: string } {
  const symbols = Array.from({ length: symbolCount }, (_, i) => `S${i}`);
  return { schema: JSON.stringify({ type: "enum", name, symbols }) };
}

const LIMIT = { "schema.registry.max.schema.tokens": 50 };
const TOO_LARGE = { code: 42209, message: /max\.schema\.tokens/ };

Deno.test("the token limit applies to every route that parses, and counts references", () =>
  withTenants(1, LIMIT, async (world) => {
    const post = (path: string, body: object) =>
      call(world, "admin", `POST ${path}`, body);
    await post("/subjects/s/versions", enumOf(43));
    for (
      const path of [
        "/subjects/s/versions",
        "/subjects/s",
        "/compatibility/subjects/s/versions",
      ]
    ) await rejects(post(path, enumOf(44)), TOO_LARGE);
    for (
      const body of [
        enumOf(1, "E".repeat(50 * 64)),
        {
          schema: '"E"',
          references: [{ name: "E", subject: "s", version: 1 }],
        },
        { schemaType: "PROTOBUF", schema: "message M {}".repeat(17) },
      ]
    ) await rejects(post("/subjects/other/versions", body), TOO_LARGE);
  }));

Deno.test("a subject that exceeds the token limit keeps working, and can evolve", () =>
  withTenants(1, LIMIT, async (world) => {
    const id = await (await registryOf(world)).register("s", enumOf(100));
    const post = async (path: string, body: object) =>
      (await call(world, "admin", `POST ${path}`, body) as { id: number }).id;
    equal(await post("/subjects/s", enumOf(100)), id);
    equal(await post("/subjects/s/versions", enumOf(100)), id);
    equal(await post("/subjects/s/versions", enumOf(101)), id + 1);
  }));

Deno.test("a denied schema change is audited with its action and subject", () =>
  withTenants(1, { "schema.registry.writers": "User:alice" }, async (world) => {
    await world.setGrants("alice", tenantGrants("a-"));
    await world.setGrants("bob", tenantGrants("b-"));
    for (
      const [user, line, event, body] of [
        ["alice", "POST /subjects/b-key/versions", 'register "b-key"'],
        ["alice", "DELETE /subjects/b-key", 'delete "b-key"'],
        ["alice", "PUT /mode", 'config ""'],
        ["alice", "PUT /config/a-t-key", 'config "a-t-key"', { alias: "x" }],
        ["bob", "PUT /config/b-t-key", 'config "b-t-key"'],
      ] as const
    ) {
      await rejects(call(world, user, line, body), { code: 40301 });
      match(
        world.cluster.broker(1).auditLines.at(-1)!,
        new RegExp(`schema.${event}.*User:${user}.*TOPIC_AUTHORIZATION_FAILED`),
      );
    }
  }));
