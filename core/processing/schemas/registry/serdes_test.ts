// Registry serdes, with the clients' calls and in a topology.

import { deepEqual, equal, match, rejects, throws } from "node:assert/strict";
import { denoHost } from "../../../platform/host/deno_host.ts";
import { sleep } from "../../../platform/host/host.ts";
import { TopicRegistry } from "../../sql/registry/topic_registry.ts";
import { serdes, streamsBuilder, testDriver } from "../../streams/mod.ts";
import { MemoryCluster } from "../../../testing/fixtures/sql_world.ts";
import { replaceableRegistry } from "../../../testing/fixtures/replaceable_registry.ts";
import { simHost } from "../../../testing/sim/host.ts";
import { FRESH_MS } from "./cached_schema.ts";
import { schemaRegistry } from "./serdes.ts";
import { warningsOf } from "../../../testing/fixtures/process_warnings.ts";

const record = (...fields: object[]) => ({ type: "record", name: "R", fields });
const ID = { name: "id", type: "long" };

function registries() {
  const stored = new TopicRegistry(
    new MemoryCluster(),
    denoHost().clock,
    "BACKWARD",
  );
  return { stored, connect: () => schemaRegistry(stored, denoHost().clock) };
}

Deno.test("another client reads what a serde wrote, with every digit", async () => {
  const { connect } = registries();
  const decimal = {
    type: "bytes",
    logicalType: "decimal",
    precision: 30,
    scale: 2,
  };
  const cases = [
    [
      {
        schema: record(ID, { name: "a", type: decimal }, {
          name: "b",
          type: decimal,
        }),
      },
      { id: 2n ** 63n - 1n, a: 1.1, b: "12345678901234567890.12" },
    ],
    [
      {
        type: "PROTOBUF",
        schema: 'syntax = "proto3"; message A {} message B { int64 id = 1; }',
        message: "B",
      },
      { id: "9223372036854775807" },
    ],
    [{ type: "JSON", schema: { properties: { id: { type: "integer" } } } }, {
      id: 2n ** 63n - 1n,
    }],
  ] as const;
  for (const [index, [options, value]] of cases.entries()) {
    const serde = connect().serde(options);
    const bytes = await serde.serialize(`t${index}`, value);
    deepEqual(await connect().serde().deserialize(bytes), value);
    await rejects(
      serde.serialize(`t${index}`, { ...value, id: "x" }),
      /\bid\b/,
    );
    equal(await serde.serialize("t", null), null);
  }
});

Deno.test("a serde resolves older Avro records to its own schema", async () => {
  const { connect } = registries();
  const old = await connect().serde({ schema: record(ID) }).serialize("t", {
    id: 1,
  });
  const schema = record(ID, { name: "note", type: "string", default: "none" });
  deepEqual(await connect().serde({ schema }).deserialize(old), {
    id: 1,
    note: "none",
  });
});

Deno.test("unknown ids, subjects and options are clear errors, and are not cached", async () => {
  const { stored, connect } = registries();
  const serde = connect().serde();
  const bytes = Uint8Array.of(0, 0, 0, 0, 1, 2);
  await rejects(serde.deserialize(bytes), /no schema 1/);
  await rejects(serde.deserialize(Uint8Array.of(1)), /schema id/);
  await rejects(serde.serialize("t", 1), /subject t-value does not exist/);
  await rejects(serde.serialize("t", undefined), TypeError);
  await stored.register("t-value", { schema: '"int"' });
  equal(await serde.deserialize(bytes), 1);
  deepEqual(await serde.serialize("t", 1), bytes);
  throws(() => connect().serde({ shema: "" } as never), /options.shema/);
  throws(() => connect().serde(record(ID) as never), /options.type/);
});

Deno.test("a topology reads, repartitions, stores and writes with registry serdes", async () => {
  const { stored, connect } = registries();
  const value = connect().serde<{ id: number }>({ schema: record(ID) });
  const builder = streamsBuilder({ key: serdes.string, value });
  builder.stream("in").groupBy(() => "all")
    .reduce((a, b) => ({ id: a.id + b.id }), { store: "sums" })
    .toStream().to("out");
  const driver = testDriver(builder.build());
  await driver.prepare();
  const raw = { key: serdes.string, value: serdes.bytes };
  const writer = connect().serde({ schema: record(ID) });
  for (const id of [2, 3]) {
    driver.input("in", raw).send("k", (await writer.serialize("in", { id }))!);
  }
  const last = driver.output("out", raw).read().at(-1)!;
  deepEqual(await connect().serde().deserialize(last.value), { id: 5 });
  equal((await stored.ids("out-value")).length, 1);
  deepEqual(value.encode({ id: 5 }, ""), last.value);
  throws(() => value.encode({ id: 5 }, "other"), /not prepared/);
});

Deno.test("serdes follow a replaced registry, and outlast one that is offline or hangs", () => {
  const machine = simHost(1);
  const { clock } = machine.host;
  return machine.run(async () => {
    const { registry, replace } = replaceableRegistry(clock);
    const client = schemaRegistry(registry, clock);
    const [own, latest, reader] = [
      client.serde({ schema: '"int"' }),
      client.serde(),
      client.serde(),
    ];
    const ids = async () => [
      (await own.serialize("t", 1))![4],
      (await latest.serialize("t", 1))![4],
    ];
    const first = Uint8Array.of(0, 0, 0, 0, 1, 2, 65);
    deepEqual(await ids(), [1, 1]);
    equal(await reader.deserialize(Uint8Array.of(0, 0, 0, 0, 1, 2)), 1);

    await registry.register("t-value", { schema: '"long"' });
    await sleep(clock, FRESH_MS);
    deepEqual(await ids(), [1, 1], "a new version alone changes nothing");

    await replace('"string"');
    deepEqual(await ids(), [2, 2]);
    equal(await reader.deserialize(first), "A");

    const { byId } = registry;
    registry.byId = () => Promise.reject(new Error("offline"));
    await sleep(clock, FRESH_MS);
    deepEqual(await ids(), [2, 2]);

    registry.byId = byId;
    await replace('"int"');
    deepEqual(await ids(), [1, 1], "a failed lookup is soon repeated");

    registry.byId = (id) => sleep(clock, 2000).then(() => byId(id));
    await replace('"string"');
    deepEqual(await ids(), [2, 2], "writers wait for a slow lookup");

    registry.byId = () => new Promise(() => {});
    await sleep(clock, FRESH_MS);
    deepEqual(await ids(), [2, 2]);
    equal(await reader.deserialize(first), "A");
  });
});

Deno.test("a serde writes a Map and a Set, and rejects objects whose contents it cannot read", async () => {
  class Hidden {
    get a() {
      return 1;
    }
  }
  const circular: Record<string, unknown> = {};
  circular.a = circular;
  const optional = {
    ...record({ name: "a", type: ["null", "int"] }),
    name: "Optional",
  };
  const cases = [
    {
      schema: record({ name: "m", type: { type: "map", values: "int" } }, {
        name: "s",
        type: { type: "array", items: "string" },
      }),
    },
    {
      type: "PROTOBUF",
      schema:
        'syntax = "proto3"; message A { map<string, int32> m = 1; repeated string s = 2; }',
    },
    { type: "JSON", schema: { type: "object" } },
  ] as const;
  const map = new Map([["a", 1]]);
  for (const options of cases) {
    const serde = registries().connect().serde(options);
    const bytes = await serde.serialize("t", {
      m: map,
      s: new Set(["x", new URL("file:///y")]),
    });
    deepEqual(await serde.deserialize(bytes), {
      m: { a: 1 },
      s: ["x", "file:///y"],
    });
    for (
      const m of [
        Promise.resolve({}),
        new Hidden(),
        map.keys(),
        new Map([[{}, 1]]),
        circular,
      ]
    ) {
      await rejects(
        serde.serialize("t", { m, s: [] }),
        /^SchemaMismatchError: field m/,
      );
    }
  }
  const client = registries().connect();
  await rejects(
    client.serde({ schema: optional }).serialize("a", map),
    /got a Map/,
  );
  const json = client.serde({ type: "JSON", schema: { type: "array" } });
  deepEqual(await json.deserialize(await json.serialize("b", new Array(2))), [
    null,
    null,
  ]);
});

Deno.test("an integer that a number would round is a bigint, even if it prints the same", async () => {
  const id = 1700000000123000000n;
  const d = Number(id);
  const cases = [
    [{ schema: record(ID, { name: "d", type: "double" }) }, { id, d }],
    [{ type: "JSON", schema: { type: "object" } }, { id: -id, exact: 1e18 }],
    [{
      type: "PROTOBUF",
      schema: 'syntax = "proto3"; message A { double d = 1; }',
    }, { d }],
  ] as const;
  for (const [options, value] of cases) {
    const serde = registries().connect().serde(options);
    deepEqual(
      await serde.deserialize(await serde.serialize("t", value)),
      value,
    );
  }
});

Deno.test("a Protobuf serde reads another version by field number, and writes the value back", async () => {
  const { connect } = registries();
  const serde = (fields: string, item: string, kinds: string) =>
    connect().serde({
      type: "PROTOBUF",
      schema:
        `syntax = "proto3"; message P { ${fields} repeated I items = 3; map<string, K> kinds = 4; }
      message I { ${item} } enum K { NONE = 0; ${kinds} }`,
    });
  const old = serde("int32 cents = 1;", "int32 n = 1;", "CASH = 1;");
  const next = serde(
    "int64 amount_cents = 1; string note = 2;",
    "int32 count = 1; bool gift = 2;",
    "COINS = 1; CARD = 2;",
  );
  const first = await old.serialize("t", { cents: 5 });
  deepEqual(await next.deserialize(first), { amountCents: "5" });
  const kinds = { a: "COINS", b: "CARD" };
  const read = await old.deserialize(
    await next.serialize("t", {
      amountCents: 7,
      note: "x",
      items: [{ count: 2, gift: true }],
      kinds,
    }),
  );
  deepEqual(read, {
    cents: 7,
    note: "x",
    items: [{ n: 2, gift: true }],
    kinds: { a: "CASH", b: "CARD" },
  });
  await old.prepare("out", "value");
  match(
    warningsOf(() => old.encode(read, "out")).join(),
    /P.note.*I.gift|I.gift.*P.note/,
  );
  deepEqual(await next.deserialize(old.encode(read, "out")), {
    amountCents: "7",
    items: [{ count: 2 }],
    kinds,
  });
  throws(() => old.encode({ cnets: 1 }, "out"), /cnets/);
  deepEqual(
    await old.deserialize(
      await next.serialize("t", { amountCents: 2 ** 32 + 1 }),
    ),
    { cents: "4294967297" },
  );
});

Deno.test("the test driver prepares the serdes of its inputs", async () => {
  const client = registries().connect();
  const typed = {
    key: serdes.string,
    value: client.serde({ schema: record(ID) }),
  };
  const builder = streamsBuilder(typed);
  builder.stream("in").to("out");
  for (const topic of ["latest", "unused"]) {
    builder.stream(topic, { value: client.serde() }).to("out", typed);
  }
  const driver = testDriver(builder.build());
  const latest = driver.input("latest", typed);
  await driver.prepare();
  driver.input("in", typed).send("k", { id: 1 });
  latest.send("k", { id: 2 });
  deepEqual(driver.output("out", typed).read().map(({ value }) => value.id), [
    1,
    2,
  ]);
});
