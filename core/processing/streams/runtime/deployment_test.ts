// Two versions of an application side by side, and an outage of its schema registry.

import { deepEqual, equal, ok, rejects } from "node:assert/strict";
import { HostError, sleep } from "../../../platform/host/host.ts";
import { replaceableRegistry } from "../../../testing/fixtures/replaceable_registry.ts";
import {
  StreamsInstance,
  withWords,
} from "../../../testing/fixtures/streams_fixture.ts";
import { HttpRegistry } from "../../schemas/registry/http_registry.ts";
import {
  type RegistrySerdeOptions,
  schemaRegistry,
} from "../../schemas/registry/serdes.ts";
import { type Serde, serdes, streamsBuilder } from "../mod.ts";
import type { Runnable } from "./streams.ts";

const TEXT = { key: serdes.string, value: serdes.string };
const LINES = [0, 1, 2].map((partition) => ({
  topic: "lines",
  partition,
  key: `k${partition}`,
  value: "x",
}));
const valuesOf = (lines: string[]): string[] =>
  lines.map((line) => line.slice(2)).sort();

/** The new version has two more stores, and gives the last subtopology another number. */
function counting(added?: Map<string, number>): Runnable {
  const builder = streamsBuilder(TEXT);
  const lines = builder.stream("lines");
  if (added) {
    lines.groupByKey().count({ store: "keys" });
    lines.groupBy(() => "all", { name: "all" }).count({ store: "total" })
      .toStream()
      .forEach((count, key) => void added.set(key, count!));
  }
  lines.groupBy((_line, key) => key, { name: "again" }).count({
    store: "counts",
    cache: false,
  })
    .toStream().mapValues(String).to("counts");
  return builder.build();
}

for (const leader of ["old", "new"]) {
  Deno.test(`a version with more stores runs beside the old one, while the ${leader} one leads`, () =>
    withWords(async (scene, world) => {
      const { clock } = world.zk.host;
      const added = new Map<string, number>();
      const [old, next] = [1, 2].map((seed) =>
        new StreamsInstance(world, `app${seed}`, seed)
      );
      for (const instance of leader === "old" ? [old, next] : [next, old]) {
        await instance.run(counting(instance === next ? added : undefined), {
          "num.standby.replicas": "1",
        });
      }
      await sleep(clock, 5000);
      await scene.send(...LINES);
      await sleep(clock, 3000);
      deepEqual([old.streams!.state, next.streams!.state], [
        "RUNNING",
        "RUNNING",
      ]);
      deepEqual(valuesOf(await scene.output(3)), ["1", "1", "1"]);
      await old.streams!.close();
      await scene.send(...LINES);
      await sleep(clock, 5000);
      deepEqual(valuesOf(await scene.output(6)), [
        "1",
        "1",
        "1",
        "2",
        "2",
        "2",
      ]);
      ok(added.get("all")! > 3);
      await next.streams!.close();
    }));
}

Deno.test("a version that would join without its table stops, and names the fix", () =>
  withWords(async (_scene, world) => {
    await world.createTopic("names", [1, 1, 1]);
    const [before, after] = [streamsBuilder(TEXT), streamsBuilder(TEXT)];
    before.stream("lines").to("counts");
    after.stream("lines").join(
      after.table("names"),
      (line, name) => line + name,
    ).to("counts");
    const old = await new StreamsInstance(world, "app1", 1).run(before.build());
    await rejects(async () => {
      const next = await new StreamsInstance(world, "app2", 2).run(
        after.build(),
      );
      await next.ended;
      throw next.failure;
    }, /lines without names.*stop all instances of the old version/);
    await old.close();
  }));

const SCHEMAS: Record<string, (names: string[]) => RegistrySerdeOptions> = {
  Avro: (names) => ({
    schema: {
      type: "record",
      name: "R",
      fields: names.map((name) => ({ name, type: "int", default: 0 })),
    },
  }),
  Protobuf: (names) => ({
    type: "PROTOBUF",
    schema: `syntax = "proto3"; message R { ${
      names.map((name, i) => `int32 ${name} = ${i + 1};`).join("")
    } }`,
  }),
  "JSON Schema": (names) => ({
    type: "JSON",
    schema: {
      type: "object",
      properties: Object.fromEntries(
        names.map((name) => [name, { type: "integer" }]),
      ),
      additionalProperties: false,
    },
  }),
};

/** Its state passes through a store, a buffer and a repartition topic. */
function summing(value: Serde<{ n: number }>, more: object): Runnable {
  const builder = streamsBuilder(TEXT);
  builder.stream("lines").groupByKey()
    .aggregate({
      from: () => ({ n: 0 }),
      add: (sum) => ({ ...sum, ...more, n: sum.n + 1 }),
      store: "sums",
      value,
    })
    .suppress({ waitMs: 0, name: "held" })
    .groupBy((sum, key) => [`${key}'`, sum], { name: "moved", value })
    .aggregate({
      from: () => "",
      add: (_last, { n }) => String(n),
      subtract: () => "",
      value: serdes.string,
    })
    .toStream().to("counts");
  return builder.build();
}

for (const [format, schemaOf] of Object.entries(SCHEMAS)) {
  Deno.test(`an old instance continues state that a new one wrote with a later schema: ${format}`, () =>
    withWords(async (scene, world) => {
      const { clock } = world.zk.host;
      const { registry } = replaceableRegistry(clock);
      const serde = (...names: string[]) =>
        schemaRegistry(registry, clock).serde(schemaOf(names));
      const old = await new StreamsInstance(world, "app1", 1).run(
        summing(serde("n"), {}),
      );
      const step = async (): Promise<void> => {
        await sleep(clock, 4000);
        await scene.send(...LINES);
        await sleep(clock, 1000);
        equal(old.failure, null);
      };
      await step();
      const next = await new StreamsInstance(world, "app2", 2).run(
        summing(serde("n", "added"), { added: 1 }),
      );
      await step();
      await next.close();
      equal(next.failure, null);
      await step();
      equal(valuesOf(await scene.output(9)).join(""), "111222333");
      await old.close();
    }));
}

Deno.test("an application waits for its registry until task.timeout.ms, and skips nothing", () =>
  withWords(async (scene, world) => {
    const { clock } = world.zk.host;
    const { registry } = replaceableRegistry(clock);
    const offline = new HttpRegistry(
      [new URL("http://127.0.0.1:1")],
      () => Promise.reject(new HostError("refused", "offline")),
      clock,
    );
    let current = registry;
    const client = schemaRegistry({
      ...registry,
      byId: (id) => current.byId(id),
    }, clock);
    const builder = streamsBuilder(TEXT);
    builder.stream("lines", { value: client.serde() }).mapValues(String).to(
      "counts",
      TEXT,
    );
    const streams = await new StreamsInstance(world, "app1", 1)
      .run(builder.build(), { "task.timeout.ms": "15000" }, {
        onBadRecord: () => "skip",
      });
    const send = async (type: string, n: number): Promise<void> => {
      const value = await schemaRegistry(registry, clock).serde({
        schema: `"${type}"`,
      }).serialize(type, n);
      await scene.send({ topic: "lines", value });
      await sleep(clock, 5000);
    };
    await send("int", 1);
    current = offline;
    await send("long", 2);
    equal(streams.failure, null);
    current = registry;
    deepEqual(valuesOf(await scene.output(2)), ["1", "2"]);
    current = offline;
    await send("double", 3);
    await streams.ended;
    equal(streams.failure!["message"], "offline");
  }));
