// The registry over HTTP: the default context, listings and errors.

import { deepEqual, rejects } from "node:assert/strict";
import { denoHost } from "../../../platform/host/deno_host.ts";
import { httpClient } from "../../../platform/http/http_client.ts";
import { TopicRegistry } from "../../sql/registry/topic_registry.ts";
import { MemoryCluster } from "../../../testing/fixtures/sql_world.ts";
import { freePorts } from "../../../testing/free_ports.ts";
import { HttpRegistry } from "./http_registry.ts";
import { respondFrom, serveRegistry } from "./registry_server.ts";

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
  use: (client: HttpRegistry, written: string[], url: URL) => Promise<void>,
): Promise<void> {
  const registry = new TopicRegistry(new MemoryCluster(), clock, "BACKWARD");
  const written: string[] = [];
  const server = await serveRegistry({
    address: { host: "127.0.0.1", port: freePorts() },
    tls: null,
    hostNames: () => [],
    respond: (exchange, user) => respondFrom(registry, exchange, user),
    authenticate: (_, serve) =>
      serve({ require: (_, topic) => void written.push(topic) }),
  });
  const url = new URL(`http://127.0.0.1:${server.address.port}`);
  try {
    await use(
      new HttpRegistry([url], httpClient(net, NO_TLS), clock),
      written,
      url,
    );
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

// Source: Confluent's documentation, "Schema Registry API Reference", and its REST resources.
Deno.test("errors have the codes of Confluent's registry", () =>
  withServer(async (client, _written, url) => {
    const [int, text, bad] = ['"int"', '"string"', "{"].map((schema) => ({
      schema,
    }));
    await client.register("a", int);
    await client.register("r", { schema: record("R") });
    await client.register("u", {
      schema: '["R"]',
      references: [{ name: "R", subject: "r", version: 1 }],
    });
    const steps: [request: string, code: number, body?: unknown][] = [
      ["GET nothing", 404],
      ["PUT subjects", 405, {}],
      ["POST subjects/a", 400, "text"],
      ["GET schemas/ids/x", 404],
      ["GET schemas/ids/9", 40403],
      ["GET schemas/ids/9/versions", 40403],
      ["GET subjects/x/versions", 40401],
      ["GET subjects/x/versions/1", 40401],
      ["GET subjects/a/versions/2", 40402],
      ["GET subjects/a/versions/LATEST", 200],
      ["GET subjects/a/versions/0", 42202],
      ["GET subjects/a/versions/2147483648", 42202],
      ["POST subjects/x", 40401, int],
      ["POST subjects/a", 40403, text],
      ["POST subjects/a", 42201, bad],
      ["POST subjects/a/versions", 40901, text],
      ["POST subjects/a/versions", 42201, bad],
      ["POST subjects/b/versions", 42205, { ...int, id: 7 }],
      ["POST subjects/b/versions", 42201, { ...int, version: 2 }],
      ["POST subjects/b/versions", 200, { ...int, version: 1 }],
      ["POST subjects/a%0Ab/versions", 42208, int],
      ["POST subjects/__GLOBAL/versions", 42208, int],
      ["POST subjects/:.__GLOBAL:a/versions", 42208, int],
      ["POST compatibility/subjects/x/versions/1", 40402, int],
      ["POST compatibility/subjects/x/versions/latest", 200, int],
      ["POST compatibility/subjects/a/versions/x", 42202, int],
      ["POST compatibility/subjects/a/versions", 42201, bad],
      ["POST compatibility/subjects/a/versions?verbose=true", 200, bad],
      ["GET config/unknown", 40408],
      ["DELETE config/unknown", 40401],
      ["PUT config/a", 42203, { compatibility: "x" }],
      ["PUT config/__EMPTY", 42208, { compatibility: "FULL" }],
      ["GET mode/a", 40409],
      ["DELETE mode/a", 40401],
      ["PUT mode/a", 42204, { mode: "x" }],
      ["PUT mode", 42205, { mode: "IMPORT" }],
      ["DELETE subjects/r", 42206],
      ["PUT mode/r", 200, { mode: "READONLY" }],
      ["DELETE subjects/r", 42205],
      ["DELETE subjects/x", 40401],
      ["DELETE subjects/a?permanent=true", 40405],
      ["DELETE subjects/a/versions/1?permanent=true", 40407],
      ["DELETE subjects/a/versions/1", 200],
      ["DELETE subjects/a/versions/1", 40406],
      ["DELETE subjects/a", 40404],
    ];
    for (const [request, code, body] of steps) {
      const [method, path] = request.split(" ");
      const response = await fetch(new URL(path, url), {
        method,
        headers: { "content-type": "application/json" },
        body: JSON.stringify(body),
      });
      const { error_code: found = 200 } = await response.json();
      deepEqual([response.status, found], [
        Number(String(code).slice(0, 3)),
        code,
      ], request);
    }
  }));
