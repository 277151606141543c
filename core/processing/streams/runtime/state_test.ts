// The state of running instances: files, task migration, limits, and interactive queries.

import {
  deepStrictEqual,
  match,
  ok,
  strictEqual,
  throws,
} from "node:assert/strict";
import { encodeUtf8 } from "../../../platform/base/bytes.ts";
import { sleep } from "../../../platform/host/host.ts";
import { type Admin, createAdmin } from "../../../client/admin.ts";
import { createProducer } from "../../../client/producer.ts";
import { until } from "../../../testing/fixtures/broker_fixture.ts";
import type { BrokerWorld } from "../../../testing/fixtures/broker_world.ts";
import {
  metricOf,
  StreamsInstance,
  withWords,
} from "../../../testing/fixtures/streams_fixture.ts";
import {
  type KeyValueStore,
  serdes,
  streamsBuilder,
  type WindowStore,
} from "../mod.ts";

const TEXT = { key: serdes.string, value: serdes.string };
const KEYS = [..."abcdefgh"];

Deno.test("a task with large state moves only when its warm-up replica has caught up", () =>
  withWords(async (scene, world) => {
    const instance = new StreamsInstance(world, "app1", 1);
    const config = { "acceptable.recovery.lag": "5" };
    await scene.feed(200);
    instance.start(config);
    await scene.expectCounted();
    let waitedFor = 0;
    const other = new StreamsInstance(world, "app2", 2).start(config, {
      onRestore: (_store, _done, end) => void (waitedFor += end),
    });
    const words = ["all", "a0", "a1", "a2", "b0", "b1", "b2", "b3", "b4"];
    await until(
      world.zk.host,
      () =>
        other.state === "RUNNING" &&
        words.some((word) => other.ownerOf("counts", word).here),
    );
    ok(metricOf(other, "task", "restore-total") > 20);
    ok(waitedFor <= 5, `${waitedFor}`);
    await scene.feed(20);
    await scene.expectCounted();
    await Promise.all([other.close(), instance.streams!.close()]);
  }));

Deno.test("what is committed behind a dead instance's open transaction is restored", () =>
  withWords(async (scene, world) => {
    const instance = new StreamsInstance(world, "app1", 1);
    const first = instance.create();
    await first.start();
    const dead = createProducer(world.zk.host, {
      "bootstrap.servers": world.bootstrap,
      "transactional.id": "dead",
      "transaction.timeout.ms": "15000",
    });
    await dead.initTransactions();
    dead.beginTransaction();
    await dead.send({
      topic: "app-counts-changelog",
      key: "all",
      value: "wrong",
    });
    await scene.feed(10);
    await scene.expectCounted();
    await first.close();
    const second = new StreamsInstance(world, "app2", 2).start();
    await scene.feed(10);
    await scene.expectCounted();
    await Promise.all([second.close(), dead.close()]);
  }));

Deno.test("state files of another format, application or layout are rebuilt", () =>
  withWords(async (scene, world) => {
    const instance = new StreamsInstance(world, "app1", 1);
    await scene.feed(10);
    instance.start();
    await scene.expectCounted();
    await instance.streams!.close();
    ["format", "application", "store counts"].forEach((mark, task) => {
      const file = instance.databases.open(
        `/tmp/kafka-streams/app/kq/1/1_${task}.db`,
      );
      file.write("marks", [[encodeUtf8(mark), encodeUtf8("other")]]);
      file.write("store counts", [[encodeUtf8("all"), encodeUtf8("wrong")]]);
      file.commit();
      file.close();
    });
    instance.start();
    await scene.feed(10);
    await scene.expectCounted();
    strictEqual(instance.warnings.length, 3);
    match(
      instance.warnings.sort()[1],
      /1_1.db does not fit: its application is "other", not "app"; it is recreated/,
    );
    await instance.streams!.close();
  }));

Deno.test("a changelog that is no longer compacted is reported", () =>
  withWords(async (scene, world) => {
    const instance = new StreamsInstance(world, "app1", 1);
    const admin = createAdmin(world.zk.host, {
      "bootstrap.servers": world.bootstrap,
    });
    await admin.createTopics([{
      name: "app-counts-changelog",
      partitionCount: 3,
    }]);
    admin.close();
    instance.start();
    await scene.feed(1);
    await scene.expectCounted();
    match(
      instance.warnings[0],
      /cleanup.policy=delete.*set it back to compact/,
    );
    await instance.streams!.close();
  }));

Deno.test("interactive queries reach the windows of all tasks", () =>
  withWords(async (scene, world) => {
    const instance = new StreamsInstance(world, "app1", 1);
    const builder = streamsBuilder(TEXT);
    builder.stream("lines").groupByKey().windowedBy({ sizeMs: 10, graceMs: 0 })
      .count({ store: "seen" });
    const streams = await instance.run(builder.build());
    const seen = streams.store<WindowStore<string, number>>("seen");
    for (const timestampMs of [25, 5]) {
      await scene.send(
        ...KEYS.map((key) => ({ topic: "lines", key, value: "", timestampMs })),
      );
    }
    await until(
      world.zk.host,
      () => metricOf(streams, "thread", "process-total") === 16,
    );
    for (const key of KEYS) {
      deepStrictEqual(seen.windows(key, 0, 99), [{
        startMs: 20,
        value: 1,
        timestampMs: 25,
      }]);
    }
    deepStrictEqual([...seen.all(0, 99)].map(([key]) => key).sort(), KEYS);
    strictEqual(metricOf(streams, "task", "dropped-records-total"), 8);
    strictEqual(metricOf(streams, "topic", "bytes-consumed-total"), 16);
    throws(() => seen.put("a", 1, 0), /read-only outside of processors/);
    await streams.close();
    throws(() => seen.get("a", 20), /NOT_RUNNING/);
  }));

Deno.test("all tasks of an instance share one cache limit", () =>
  withWords(async (scene, world) => {
    const instance = new StreamsInstance(world, "app1", 1);
    const builder = streamsBuilder(TEXT);
    builder.stream("lines").groupByKey().count();
    const streams = await instance.run(builder.build(), {
      "statestore.cache.max.bytes": "3000",
    });
    await scene.send(
      ...Array.from(
        { length: 200 },
        (_, i) => ({ topic: "lines", key: `${i}`, value: "" }),
      ),
    );
    await until(
      world.zk.host,
      () => metricOf(streams, "state", "put-total") === 200,
    );
    const bytes = metricOf(streams, "task", "cache-size-bytes-total");
    ok(bytes > 2000 && bytes <= 3000, `${bytes}`);
    await streams.close();
  }));

Deno.test("a global table is read once, and a bad record in it is not skipped", () =>
  withWords(async (scene, world) => {
    const instance = new StreamsInstance(world, "app1", 1);
    const builder = streamsBuilder(TEXT);
    let readCount = 0;
    builder.globalTable("counts", {
      store: "all",
      timestamp: () => ++readCount,
    });
    builder.stream("lines").forEach(() => {});
    const topology = builder.build();
    await scene.send(
      ...KEYS.map((key) => ({ topic: "counts", key, value: key })),
    );
    await (await instance.run(topology)).close();
    const streams = await instance.run(topology);
    strictEqual(
      streams.store<KeyValueStore<string, string>>("all").get("c"),
      "c",
    );
    strictEqual(readCount, KEYS.length);
    await scene.send({
      topic: "counts",
      partition: 2,
      key: Uint8Array.of(0xff),
      value: "",
    });
    await streams.ended;
    match(streams.failure!.message, /at counts-2, offset/);
  }));

Deno.test("a topology with only global tables runs", () =>
  withWords(async (scene, world) => {
    const instance = new StreamsInstance(world, "app1", 1);
    const builder = streamsBuilder(TEXT);
    builder.globalTable("counts", { store: "all" });
    await scene.send({ topic: "counts", key: "a", value: "b" });
    const streams = await instance.run(builder.build());
    strictEqual(
      streams.store<KeyValueStore<string, string>>("all").get("a"),
      "b",
    );
    await streams.close();
    strictEqual(streams.failure, null);
  }));

function adminOf(world: BrokerWorld): Admin {
  return createAdmin(world.zk.host, { "bootstrap.servers": world.bootstrap });
}

Deno.test("a global table forgets its rows when its topic is recreated", () =>
  withWords(async (scene, world) => {
    const instance = new StreamsInstance(world, "app1", 1);
    const builder = streamsBuilder(TEXT);
    builder.globalTable("counts", { store: "all" });
    builder.stream("lines").forEach(() => {});
    await scene.send({ topic: "counts", key: "old", value: "1" });
    const streams = await instance.run(builder.build());
    const admin = adminOf(world);
    await admin.deleteTopics(["counts"]);
    await sleep(world.zk.host.clock, 1000);
    await admin.createTopics([{ name: "counts", partitionCount: 3 }]);
    admin.close();
    await scene.send({ topic: "counts", key: "new", value: "2" });
    await sleep(world.zk.host.clock, 15_000);
    const all = streams.store<KeyValueStore<string, string>>("all");
    deepStrictEqual([all.get("old"), all.get("new")], [null, "2"]);
    match(instance.warnings.join(), /counts of a global table was recreated/);
    await streams.close();
  }));

for (
  const [topics, changelog, isSetAside] of [
    [["app-copy-changelog"], undefined, true],
    [["lines", "app-copy-changelog"], undefined, true],
    [["lines"], false, true],
    [["lines"], undefined, false],
  ] as const
) {
  Deno.test(`deleting ${topics} ${isSetAside ? "sets aside" : "rebuilds"} the state`, () =>
    withWords(async (scene, world) => {
      const instance = new StreamsInstance(world, "app1", 1);
      const builder = streamsBuilder(TEXT);
      builder.table("lines", { store: "all" }).filter(() => true, {
        store: "copy",
        changelog,
      });
      const topology = builder.build({ optimize: true });
      await scene.send({ topic: "lines", partition: 0, key: "a", value: "b" });
      const first = await instance.run(topology);
      await until(
        world.zk.host,
        () => metricOf(first, "thread", "process-total") === 1,
      );
      await first.close();
      const admin = adminOf(world);
      await admin.deleteTopics(topics);
      await sleep(world.zk.host.clock, 1000);
      await admin.createTopics([{ name: "lines", partitionCount: 3 }]);
      admin.close();
      await (await instance.run(topology)).close();
      const path = "/tmp/kafka-streams/app/kq/1/0_0.set-aside-1.db";
      const value = instance.databases.open(path).get(
        "store copy",
        encodeUtf8("a"),
      );
      deepStrictEqual(
        value?.slice(-1),
        isSetAside ? encodeUtf8("b") : undefined,
      );
      strictEqual(instance.warnings.join().includes(path), isSetAside);
    }));
}

Deno.test("a changelog that was replaced by a copy rebuilds the state, and no reset is advised", () =>
  withWords(async (scene, world) => {
    const instance = new StreamsInstance(world, "app1", 1);
    const builder = streamsBuilder(TEXT);
    builder.table("lines", { store: "all" });
    const topology = builder.build();
    const record = { partition: 0, key: "a", value: "b" };
    await scene.send({ topic: "lines", ...record });
    const first = await instance.run(topology);
    await until(
      world.zk.host,
      () => metricOf(first, "thread", "process-total") === 1,
    );
    await first.close();
    const admin = adminOf(world), topic = "app-all-changelog";
    await admin.deleteTopics([topic]);
    await sleep(world.zk.host.clock, 1000);
    await admin.createTopics([{
      name: topic,
      partitionCount: 3,
      configs: { "cleanup.policy": "compact" },
    }]);
    admin.close();
    await scene.send({ topic, ...record });
    const second = await instance.run(topology);
    strictEqual(
      second.store<KeyValueStore<string, string>>("all").get("a"),
      "b",
    );
    await second.close();
    match(instance.warnings.join(), /expected after a failover/);
    ok(!instance.warnings.join().includes("reset it"));
  }));

Deno.test("input that was deleted before it was processed is reported", () =>
  withWords(async (scene, world) => {
    const instance = new StreamsInstance(world, "app1", 1);
    const place = { topic: "lines", partition: 0 };
    await scene.feed(9);
    const admin = adminOf(world);
    await admin.alterGroupOffsets("app", [{ ...place, offset: 1 }]);
    await admin.deleteRecords([{ ...place, beforeOffset: 3 }]);
    admin.close();
    await instance.create().start();
    await sleep(world.zk.host.clock, 2000);
    match(instance.warnings.join(), /Offset 1 of lines-0 .* skips to offset 3/);
    await instance.streams!.close();
  }));
