// The registry over HTTP: the default context, listings, errors, and yielding to the event loop.

import { deepEqual, equal, rejects } from "node:assert/strict";
import { denoHost } from "../../../platform/host/deno_host.ts";
import { httpClient } from "../../../platform/http/http_client.ts";
import { TopicRegistry } from "../../sql/registry/topic_registry.ts";
import { MemoryCluster } from "../../../testing/fixtures/sql_world.ts";
import { freePorts } from "../../../testing/free_ports.ts";
import { HttpRegistry } from "./http_registry.ts";
import { serveRegistry } from "./registry_server.ts";

const { clock, net } = denoHost();
const NO_TLS = {
  identity: null,
  authorities: null,
  checksHost: true,
  versions: [],
};
const record = (name: string, doc = "") =>
  JSON.stringify({ type: "record", name, doc, fields: [] });

/** @param use Also gets the topics for which the server has required Write. */
async function withServer(
  use: (client: HttpRegistry, written: string[]) => Promise<void>,
): Promise<void> {
  const registry = new TopicRegistry(new MemoryCluster(), clock, "BACKWARD");
  const written: string[] = [];
  const server = await serveRegistry({
    address: { host: "127.0.0.1", port: freePorts() },
    tls: null,
    hostNames: () => [],
    registry: () => registry,
    authenticate: (_, serve) =>
      serve({ require: (_, topic) => void written.push(topic) }),
  });
  const url = new URL(`http://127.0.0.1:${server.address.port}`);
  try {
    await use(new HttpRegistry([url], httpClient(net, NO_TLS), clock), written);
  } finally {
    await server.close();
  }
}

Deno.test("the default context is the registry itself, also for ACLs", () =>
  withServer(async (client, written) => {
    deepEqual(await client.request("GET", ""), {});
    deepEqual(await client.request("GET", "contexts"), ["."]);
    const id = await client.register(":.:t-value", { schema: record("R") });
    deepEqual(await client.request("GET", "contexts/:.:/subjects"), [
      "t-value",
    ]);
    deepEqual(await client.ids("t-value"), [id]);
    await client.request("PUT", "config/:.:", { compatibility: "FULL" });
    deepEqual(await client.request("GET", "config"), {
      compatibilityLevel: "FULL",
    });
    deepEqual(written, ["t", "_schemas"]);
    await rejects(
      client.request("POST", "subjects/:.:/versions", { schema: '"int"' }),
      { code: 42208 },
    );
    const references = [{ name: "R", subject: ":.:t-value", version: 1 }];
    await client.register("a", { schema: '["R"]', references });
    await client.register("b", { schema: '["R"]', references });
    deepEqual(
      await client.request("GET", "subjects/t-value/versions/1/referencedby"),
      [id + 1],
    );
  }));

Deno.test("deletedOnly omits a subject that still has a version", () =>
  withServer(async (client) => {
    for (const subject of ["a", "b"]) {
      await client.register(subject, { schema: '"int"' });
      await client.remove(subject);
    }
    await client.register("a", { schema: '"long"' });
    deepEqual(await client.request("GET", "subjects?deletedOnly=true"), ["b"]);
  }));

Deno.test("an invalid or incompatible schema is a SchemaError at the client", () =>
  withServer(async (client) => {
    await client.register("s", { schema: '"int"' });
    for (const schema of ["{", '"string"']) {
      await rejects(client.register("s", { schema }), { name: "SchemaError" });
    }
  }));

Deno.test("a registration yields to the event loop before each version that it parses", async () => {
  let yieldCount = 0;
  const registry = new TopicRegistry(new MemoryCluster(), {
    monotonicMs: () => clock.monotonicMs(),
    wallMs: () => clock.wallMs(),
    after: (delayMs, run) => clock.after(delayMs, run),
    afterOthers(run) {
      yieldCount++;
      clock.afterOthers(run);
    },
  }, "FULL_TRANSITIVE");
  for (const doc of "abc") {
    await registry.register("s", { schema: record("R", doc) });
  }
  yieldCount = 0;
  await registry.register("s", { schema: record("R", "d") });
  equal(yieldCount, 6, "three to look it up and three to compare");
  yieldCount = 0;
  await registry.withState(() =>
    registry.add("s", { schema: '"int"' }, { normalizes: true })
  ).catch(() => {});
  equal(yieldCount, 8, "four to normalize and four to compare");
});
