// A `_schemas` topic that another registry has written, and other spellings of its schemas.

import { deepEqual, equal, match, notEqual, rejects } from "node:assert/strict";
import { decodeUtf8Lossy, encodeUtf8 } from "../../../platform/base/bytes.ts";
import { denoHost } from "../../../platform/host/deno_host.ts";
import { HostError } from "../../../platform/host/host.ts";
import { MemoryCluster } from "../../../testing/fixtures/sql_world.ts";
import { TopicRegistry } from "../../sql/registry/topic_registry.ts";
import type { JsonMap } from "../exact_json.ts";
import { parseSchema } from "../parse_schema.ts";
import { findRoute } from "./api_routes.ts";
import { contextOfPath } from "./contexts.ts";
import { HttpRegistry } from "./http_registry.ts";
import { type SchemaJson, SCHEMAS_TOPIC } from "./registry.ts";
import { schemaById } from "./resolve.ts";
import { hasSameDefinition } from "./same_schema.ts";
import { takeoverIssues } from "./takeover.ts";
import { schemaRegistry } from "./serdes.ts";

const { clock } = denoHost();
type Entry = readonly [key: object, value: object | string | null];

const record = (name: string, type: unknown = "long", more = {}) =>
  JSON.stringify({
    type: "record",
    name,
    fields: [{ name: "a", type }],
    ...more,
  });

const version = (
  subject: string,
  version: number,
  id: number,
  schema: string,
  more = {},
): Entry => [{ keytype: "SCHEMA", subject, version, magic: 1 }, {
  subject,
  version,
  id,
  schema,
  deleted: false,
  ...more,
}];

const STAGING: Entry = [{
  keytype: "CONTEXT",
  tenant: "default",
  context: ".staging",
}, { context: ".staging" }];

async function registryOf(...entries: Entry[]) {
  const cluster = new MemoryCluster();
  await cluster.make({ name: SCHEMAS_TOPIC, configs: {} });
  for (const entry of entries) {
    const [key, value] = entry.map((json) =>
      json === null
        ? null
        : encodeUtf8(typeof json === "string" ? json : JSON.stringify(json))
    );
    await cluster.write(SCHEMAS_TOPIC, {
      key,
      value,
      timestampMs: 0,
      headers: [],
    });
  }
  const warnings: string[] = [];
  const registry = new TopicRegistry(
    cluster,
    clock,
    "BACKWARD",
    (line) => warnings.push(line),
  );
  const authorized: string[] = [];
  const call = (line: string, body: JsonMap = {}) => {
    const [method, path, search] = line.split(/[ ?]/);
    const { route, parts } = findRoute(method, path)!;
    const request = {
      registry,
      body,
      query: new URLSearchParams(search),
      context: contextOfPath(path),
      authorizeAlias: (subject: string) =>
        Promise.resolve(void authorized.push(subject)),
    };
    return registry.withState((state) =>
      route[3]({ ...request, state }, ...parts)
    ) as Promise<JsonMap>;
  };
  return { registry, call, warnings, authorized };
}

Deno.test("each context has its own ids and resolves its own references", async () => {
  const references = [{ name: "Part", subject: "part", version: 1 }];
  const { registry, call, warnings } = await registryOf(
    STAGING,
    version(":.staging:part", 1, 1, record("Part", "string")),
    version(":.staging:refunds-value", 1, 2, record("Refund", "Part"), {
      references,
    }),
    version("part", 1, 1, record("Part")),
  );
  equal((await registry.byId(1))?.schema, record("Part"));
  equal(await registry.byId(2), null);
  deepEqual([
    ...(await schemaById(registry, 2, "refunds-value"))!.references.values(),
  ], [record("Part", "string")]);
  equal(
    (await call("GET /contexts/:.staging:/schemas/ids/1")).subject,
    ":.staging:part",
  );
  deepEqual(await call("GET /contexts/.staging/subjects"), [
    ":.staging:part",
    ":.staging:refunds-value",
  ]);
  const ids = [];
  for (const subject of ["x", ":.staging:x", ":.new:x"]) {
    ids.push(await registry.register(subject, { schema: '"int"' }));
  }
  deepEqual(ids, [2, 3, 1]);
  deepEqual(await call("GET /contexts"), [".", ".new", ".staging"]);
  const serde = schemaRegistry(registry, registry.clock).serde({
    subject: ":.new:x",
    schema: '"int"',
  });
  deepEqual([...(await serde.serialize("t", 1))!], [0, 0, 0, 0, 1, 2]);
  deepEqual(warnings, []);
});

Deno.test("a context that an earlier version of kq wrote keeps sharing the default ids", async () => {
  const { registry } = await registryOf(version(":.dev:a", 1, 1, '"int"'));
  equal((await registry.byId(1))?.schema, '"int"');
  equal(await registry.register("b", { schema: '"long"' }), 2);
  equal(await registry.register(":.dev:c", { schema: '"string"' }), 3);
});

Deno.test("CLEAR_SUBJECT frees deleted versions, and no id is issued twice", async () => {
  const { registry } = await registryOf(
    version("a", 1, 1, '"int"'),
    [{ keytype: "DELETE_SUBJECT", subject: "a" }, { subject: "a", version: 1 }],
    [{ keytype: "CLEAR_SUBJECT", subject: null }, {}],
    version("b", 1, 1, '"long"', { references: null }),
    version("b", 1, 7, '"bytes"'),
  );
  equal((await registry.byId(1))?.schema, '"long"');
  equal(await registry.register("c", { schema: '"string"' }), 8);
});

Deno.test("an alias reaches its subject, with that subject's permission", async () => {
  const { call, authorized } = await registryOf(version("a", 1, 1, '"int"'));
  await call("PUT /config/b", { alias: "a" });
  equal((await call("GET /subjects/b/versions/latest")).subject, "a");
  await call("POST /subjects/b/versions", { schema: '"long"' });
  deepEqual([await call("GET /subjects/a/versions"), authorized], [[1, 2], [
    "a",
    "a",
    "a",
  ]]);
});

Deno.test("records that cannot be interpreted are reported and change nothing else", async () => {
  const deep = `${"[".repeat(20_000)}${"]".repeat(20_000)}`;
  const [key] = version("a", 1, 1, "");
  const { registry, call, warnings } = await registryOf(
    [key, `{"version":1,"id":1,"schema":"\\"int\\"","metadata":${deep}}`],
    [{ keytype: "SCHEMA", subject: "a", version: 1 }, "not JSON"],
    [{ keytype: "ASSOC" }, {}],
    version("b", 1, 2, "{", { schemaType: "XML" }),
    [{ keytype: "CONFIG", subject: "a" }, {
      compatibilityGroup: "major",
      validateFields: false,
    }],
    [{ keytype: "MODE", subject: "b" }, { mode: "FORWARD" }],
  );
  equal((await call("GET /schemas/ids/1")).schema, '"int"');
  equal(warnings.length, 3);
  match(
    (await registry.withState(takeoverIssues)).map(({ what }) => what).join(
      "\n",
    ),
    /without its metadata.*\n.*not a JSON object\n.*ASSOC.*\n.*type XML\n.*sets compatibilityGroup\n.*FORWARD$/,
  );
  await rejects(registry.register("b", { schema: '"int"' }), { code: 42205 });
  await rejects(
    call("POST /subjects/c/versions", {
      schema: '"int"',
      ruleSet: JSON.parse(deep),
    }),
    { code: 42201 },
  );
});

Deno.test("an Avro schema that a strict parser rejects is read, and its subject can evolve", async () => {
  const schemaOf = (type: string) =>
    `/* generated */${
      record("Value", [type, {
        type: "enum",
        name: "1st",
        symbols: ["A"],
        default: "B",
      }], { namespace: "shop-db.public" })
    }`;
  const { registry, call } = await registryOf(
    version("a", 1, 1, schemaOf("int")),
  );
  const decode = parseSchema((await schemaById(registry, 1))!).decoder({
    style: "plain",
    isFramed: true,
  });
  equal(decode(Uint8Array.of(2, 0)), '{"a":{"shop-db.public.1st":"A"}}');
  equal(
    (await call("POST /subjects/a/versions", { schema: schemaOf("long") })).id,
    2,
  );
  await rejects(
    call("POST /subjects/new/versions", { schema: schemaOf("long") }),
    { code: 42201 },
  );
  match(
    (await registry.withState(takeoverIssues))[0].effect,
    /rejects such a schema in a new subject/,
  );
  const schema = record("Key", "long", { namespace: "shop-db.public.refunds" });
  equal((await call("POST /subjects/new/versions", { schema })).id, 3);
  await rejects(
    call("POST /subjects/other/versions", { schema: record("a-b") }),
    { code: 42201 },
  );
});

Deno.test("Redpanda's deleted subjects stay deleted, and its lost races are no problem", async () => {
  const by = (
    node: number,
    seq: number,
    [key, value]: Entry,
  ): Entry => [{ ...key, seq, node }, value];
  const { registry, call } = await registryOf(
    by(0, 0, version("a", 1, 1, '"string"')),
    by(1, 0, version("b", 1, 1, '"int"')),
    by(1, 2, version("b", 1, 2, '"int"')),
    by(0, 3, [{ keytype: "DELETE_SUBJECT", subject: "a" }, { subject: "a" }]),
    by(0, 4, [{ keytype: "DELETE_SUBJECT", subject: "b" }, null]),
  );
  deepEqual(await call("GET /subjects"), ["b"]);
  deepEqual(await registry.withState(takeoverIssues), []);
  equal((await call("POST /subjects/a/versions", { schema: '"long"' })).id, 3);
});

Deno.test("other spellings of a schema find its version and id, and other schemas do not", async () => {
  const proto = (body: string): SchemaJson => ({
    schemaType: "PROTOBUF",
    schema: `syntax = "proto3"; package p; ${body}`,
  });
  const json = (schema: string): SchemaJson => ({ schemaType: "JSON", schema });
  const messages = "message M { N n = 1; } message N {}";
  const cases: [
    stored: SchemaJson,
    same: SchemaJson,
    ...different: SchemaJson[],
  ][] = [
    [
      { schema: record("a.R", "string") },
      { schema: record("R", { type: "string" }, { namespace: "a" }) },
      { schema: record("a.R", "string", { doc: "x" }) },
    ],
    [
      proto(messages),
      proto(messages.replace("N n", ".p.N n")),
      proto(`option java_package = "x"; ${messages}`),
      proto(messages.replace("= 1", "= 1 [deprecated = true]")),
      proto(messages.replace("{}", "{ reserved 2; }")),
    ],
    [
      json('{"type":"string"}'),
      json('{ "type": "string" }'),
      json('{"type":"string","title":"x"}'),
    ],
  ];
  for (const [stored, same, ...different] of cases) {
    const { registry, call } = await registryOf();
    const id = await registry.register("a", { ...stored });
    equal((await call("POST /subjects/a", { ...same })).id, id);
    equal(await registry.register("b", same), id);
    for (const other of different) {
      notEqual(await registry.register("a", other), id);
    }
  }
});

Deno.test("a client tries each URL, and stays with the one that responds", async () => {
  const tried: string[] = [];
  const client = new HttpRegistry(
    ["http://a", "http://b"].map((url) => new URL(url)),
    ({ url }) => {
      tried.push(url.host);
      if (url.host === "a") {
        return Promise.reject(
          new HostError("other", "connection refused"),
        );
      }
      return Promise.resolve(
        {
          status: 200,
          body: ReadableStream.from([encodeUtf8('{"schema":"x"}')]),
        } as never,
      );
    },
    clock,
  );
  await client.byId(1);
  equal((await client.byId(1))?.schema, "x");
  deepEqual(tried, ["a", "b", "b"]);
});

Deno.test("a client's retries stay with one version and one context", async () => {
  const sent: string[] = [];
  const client = new HttpRegistry(
    ["http://a", "http://b"].map((url) => new URL(url)),
    ({ method, url }) => {
      sent.push(`${method} ${decodeURIComponent(url.href)}`);
      if (method === "DELETE" && url.host === "a") {
        return Promise.reject(new HostError("other", "connection reset"));
      }
      const [status, text] = url.pathname.startsWith("/schemas")
        ? [404, '{"error_code":40403}']
        : [200, '{"version":3}'];
      return Promise.resolve(
        { status, body: ReadableStream.from([encodeUtf8(text)]) } as never,
      );
    },
    clock,
  );
  await client.request("DELETE", "subjects/s/versions/latest?permanent=false");
  equal(await client.byId(1, ":.dev:s"), null);
  deepEqual(sent, [
    "GET http://a/subjects/s/versions/latest?deleted=false",
    "DELETE http://a/subjects/s/versions/3?permanent=false",
    "DELETE http://b/subjects/s/versions/3?permanent=false",
    "GET http://b/schemas/ids/1?subject=:.dev:s",
    "GET http://b/schemas/ids/1?subject=:.dev:",
  ]);
});

Deno.test("slashes in a single-quoted Protobuf string do not begin a comment", () => {
  const [a, b] = ["int32", "string"].map((type) => ({
    schemaType: "PROTOBUF" as const,
    schema:
      `syntax = "proto3"; option go_package = 'https://x'; message M { ${type} v = 1; }`,
  }));
  equal(hasSameDefinition({ version: () => null }, a, b), false);
});

Deno.test("JSON Schema compatibility covers tuples, patterns, dependencies and counts", () => {
  const [text, number] = [{ type: "string" }, { type: "number" }];
  const closed = { additionalProperties: false };
  const wider = [
    [{ multipleOf: 0.1 }, { multipleOf: 0.05 }],
    [{ not: number }, { not: { type: "integer" } }],
    [{ contains: text, minContains: 3 }, { contains: text, minContains: 2 }],
    [{ items: [text], additionalItems: false }, {
      items: [text, number],
      additionalItems: false,
    }],
    [{ prefixItems: [text, number] }, { prefixItems: [text] }],
    [{ dependentRequired: { a: ["b", "c"] } }, {
      dependentRequired: { a: ["b"] },
    }],
    [{ properties: { n_1: number }, ...closed }, {
      patternProperties: { "^n_": number },
      ...closed,
    }],
    [{ unevaluatedProperties: false }, {
      properties: { a: text },
      unevaluatedProperties: false,
    }],
  ];
  for (const pair of wider) {
    const [old, next] = pair.map((json) =>
      parseSchema({
        kind: "JSON",
        text: JSON.stringify(json),
        references: new Map(),
      })
    );
    deepEqual(
      [next.incompatibilities(old), old.incompatibilities(next).length > 0],
      [[], true],
      JSON.stringify(pair),
    );
  }
});

Deno.test("a permanent deletion also deletes the keys that another registry has written", async () => {
  const { registry, call } = await registryOf(
    [
      { subject: "s", version: 1, magic: 0, keytype: "SCHEMA" },
      version("s", 1, 1, record("R"))[1],
    ],
    [{ subject: "s", magic: 0, keytype: "CONFIG" }, {
      compatibilityLevel: "NONE",
    }],
  );
  await call("DELETE /subjects/s");
  await call("DELETE /subjects/s?permanent=true");
  const compacted = new Set<string>();
  for await (const records of registry.log.read([])) {
    for (const { key, value } of records) {
      if (value === null) compacted.delete(decodeUtf8Lossy(key!));
      else compacted.add(decodeUtf8Lossy(key!));
    }
  }
  deepEqual([...compacted], ['{"keytype":"NOOP","magic":0}']);
});
