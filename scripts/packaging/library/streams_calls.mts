// Calls every function and method of the streams library and of the schema registry client.
// check_api.cjs verifies that none is missing.

import { deepEqual, equal, match, ok } from "node:assert/strict";
import { setTimeout as sleep } from "node:timers/promises";
import * as kq from "kq";
import { startBroker } from "kq/testing";

type Builder = kq.StreamsBuilder<string, string>;

/** A stream or a table, whatever its types. */
type Result = { forEach(use: (value: unknown) => void): void } | {
  toStream(): { forEach(use: (value: unknown) => void): void };
};

const { serdes } = kq;
const text = { key: serdes.string, value: serdes.string };
const joined = (left: unknown, right: unknown) => `${left}${right}`;
const isSet = (value: string) => value !== "";
const from = () => "";
const [window, session] = [{ sizeMs: 10, graceMs: 0 }, {
  gapMs: 10,
  graceMs: 0,
}];

/** Sends `k: y` to the topic `right`, and then `k: x` to `left`; returns the last result. */
async function lastOf(
  define: (
    builder: Builder,
  ) => Result,
): Promise<unknown> {
  const builder = kq.streamsBuilder(text);
  const result = define(builder);
  let last: unknown;
  ("toStream" in result ? result.toStream() : result).forEach((value) =>
    last = value
  );
  const built = builder.build();
  const driver = kq.testDriver(built);
  await driver.prepare();
  if (built.describe().includes("right")) {
    driver.input("right", text).send("k", "y", 1);
  }
  driver.input("left", text).send("k", "x", 2);
  await driver.settle();
  driver.advance(1000);
  driver.finish();
  driver.close();
  return last;
}

async function operators(): Promise<void> {
  const left = (builder: Builder) => builder.stream("left");
  const table = (builder: Builder) => builder.table("left");
  const grouped = (builder: Builder) => left(builder).groupByKey();
  const regrouped = (builder: Builder) =>
    table(builder).groupBy((value, key) => [key, value]);
  const cogrouped = (builder: Builder) =>
    grouped(builder).cogroup<string>(joined).cogroup(
      builder.stream("right").groupByKey(),
      joined,
    );
  const near = { beforeMs: 10, afterMs: 10, graceMs: 0 };
  const forward = (): kq.Processor<string, string> => {
    let context: kq.Context<string, string>;
    return {
      init: (given) => context = given,
      process: (record) => context.forward(record),
    };
  };
  const cases: [unknown, Parameters<typeof lastOf>[0]][] = [
    [
      "x",
      (b) =>
        left(b).filter(isSet).filterNot(() => false).peek(() => {}).selectKey((
          value,
        ) => value).repartition(),
    ],
    [
      "xk",
      (b) =>
        left(b).map((value, key) => [key, value]).mapValues(joined)
          .mapValuesAsync((value) => value),
    ],
    [
      "x",
      (b) =>
        left(b).flatMap((value, key) => [[key, value]]).flatMapValues((
          value,
        ) => [value]),
    ],
    [
      "x",
      (b) =>
        left(b).merge(b.stream("right")).split({ all: "rest" }).all.toTable(),
    ],
    ["x", (b) => left(b).process(forward).processValues(forward)],
    ["xy", (b) => left(b).join(b.stream("right"), joined, near)],
    [
      "xy",
      (b) =>
        left(b).leftJoin(b.globalTable("right"), joined, {
          on: (_, key) => key,
        }),
    ],
    ["xy", (b) => left(b).outerJoin(b.stream("right"), joined, near)],
    [
      "xk",
      (b) => table(b).filter(isSet).filterNot(() => false).mapValues(joined),
    ],
    ["xy", (b) => table(b).join(b.table("right"), joined)],
    ["xy", (b) => table(b).leftJoin(b.table("right"), joined)],
    ["xy", (b) => table(b).outerJoin(b.table("right"), joined)],
    [1, (b) => regrouped(b).count()],
    ["x", (b) => regrouped(b).reduce(joined, from)],
    ["x", (b) => regrouped(b).aggregate({ from, add: joined, subtract: from })],
    [1, (b) => left(b).groupBy((value) => value).count()],
    ["x", (b) => grouped(b).reduce(joined)],
    [
      "x",
      (b) =>
        grouped(b).windowedBy(window).aggregate({ from, add: joined }).suppress(
          { until: "close" },
        ),
    ],
    [
      "x",
      (b) =>
        grouped(b).windowedBy(session).aggregate({
          from,
          add: joined,
          merge: joined,
        }),
    ],
    ["yx", (b) => cogrouped(b).aggregate({ from })],
    ["yx", (b) => cogrouped(b).windowedBy(window).aggregate({ from })],
    [
      "yx",
      (b) =>
        cogrouped(b).windowedBy(session).aggregate({ from, merge: joined }),
    ],
  ];
  for (const [expected, define] of cases) {
    equal(await lastOf(define), expected, `${define}`);
  }
}

function useStores(context: kq.Context<string, string>): void {
  const values = context.store<kq.KeyValueStore<string, string>>("values");
  values.put("a", "1");
  deepEqual([
    values.putIfAbsent("a", "2"),
    values.get("a"),
    values.entry("a")!.value,
  ], ["1", "1", "1"]);
  deepEqual([...values.range()], [["a", "1"]]);
  const windows = context.store<kq.WindowStore<string, string>>("windows");
  windows.put("a", "1", 0);
  deepEqual([
    windows.get("a", 0),
    windows.windows("a", 0, 9).length,
    [...windows.all(0, 9)].length,
  ], ["1", 1, 1]);
  const sessions = context.store<kq.SessionStore<string, string>>("sessions");
  const span = { key: "a", startMs: 0, endMs: 1 };
  sessions.put(span, "1");
  deepEqual([
    sessions.get(span),
    sessions.sessions("a", 0, 9).length,
    [...sessions.ended(0, 9)].length,
  ], ["1", 1, 1]);
  context.every(1000, "wall", () => {})();
  context.commit();
}

function stores(): void {
  const builder = kq.streamsBuilder(text)
    .store({ store: "values", of: "keyValue" })
    .store({ store: "windows", of: "window", sizeMs: 10, retentionMs: 100 })
    .store({ store: "sessions", of: "session", retentionMs: 100 });
  builder.table("right", {
    store: "versions",
    kind: "versioned",
    retentionMs: 100,
  });
  builder.stream("left").process<string, string>(() => {
    let context: kq.Context<string, string>;
    return {
      init: (given) => context = given,
      process: (record) => {
        useStores(context);
        context.forward(record);
      },
    };
  }, { stores: ["values", "windows", "sessions"] }).to("out");
  let seen: string | null = null;
  builder.table("more").toStream().forEach((value) => seen = value);
  const driver = kq.testDriver(builder.build());
  driver.input("more", text).send("k", "z", 1);
  equal(seen, "z");
  driver.input("right", text).send("k", "y", 1);
  driver.input("left", text).send("k", "x", 2);
  equal(driver.output("out", text).read()[0].value, "x");
  equal(
    driver.store<kq.VersionedStore<string, string>>("versions").get("k", 1),
    "y",
  );
}

function topology(): void {
  const idle = () => ({ process: () => {} });
  const built = new kq.Topology()
    .addSource("in", "left", text)
    .addProcessor("step", idle, ["in"])
    .addSink("out", "moved", ["step"], text)
    .addRepartition({ topic: "moved", partitions: null, config: {} })
    .addSource("again", "moved", text)
    .addStore({ name: "state", of: "keyValue", ...text })
    .connect("step", ["state"])
    .addGlobalStore(
      { name: "global", of: "keyValue", changelog: false, ...text },
      { name: "all", topic: "right", ...text },
      "fill",
      idle,
    )
    .copartition(["in"])
    .replaceCopartitioned("in", "again")
    .onDrop(() => {});
  equal(built.store("state")!.name, "state");
  match(built.describe(), /step/);
}

function roundTrips(): void {
  const roundTrip = <T,>(serde: kq.Serde<T>, value: T) =>
    deepEqual(serde.decode(serde.encode(value, "t"), "t"), value);
  const span = { key: "a", startMs: 0, endMs: 10 };
  roundTrip(serdes.nullable(serdes.json<number[]>()), [1]);
  roundTrip(serdes.timeWindowed(serdes.string, 10), span);
  roundTrip(serdes.sessionWindowed(serdes.string), span);
}

async function onBroker(): Promise<void> {
  const broker = await startBroker({ topics: ["left"], registry: true });
  const serde = kq.createSchemaRegistry(broker.registryUrl!).serde<string>({
    schema: { type: "string" },
  });
  const bytes = (await serde.serialize("left", "x"))!;
  equal(await serde.deserialize(bytes), "x");
  await serde.prepare("left", "value");
  await serde.refresh();
  await serde.prepareDecode([bytes]);
  equal(serde.decode(serde.encode("y", "left")), "y");
  const producer = kq.createProducer(broker.clientConfig);
  await producer.send({ topic: "left", key: "k", value: bytes });
  await producer.close();

  const builder = kq.streamsBuilder(text);
  builder.stream("left", { value: serde }).groupByKey().count({
    store: "counts",
  });
  const streams = kq.createStreams(builder.build(), {
    ...broker.clientConfig,
    "application.id": "calls",
    "state.dir": `${broker.directory}/state`,
  }, { onWarning: () => {} });
  await streams.start();
  for (
    let attempt = 0;
    streams.store<kq.KeyValueStore<string, number>>("counts").get("k") !== 1;
    attempt++
  ) {
    ok(attempt < 600, "the record is not counted");
    await sleep(100);
  }
  ok(streams.ownerOf("counts", "k"));
  ok(streams.metrics().length > 0);
  await streams.close();
  await broker.stop();
}

for (const step of [operators, stores, topology, roundTrips, onBroker]) {
  await step();
}
