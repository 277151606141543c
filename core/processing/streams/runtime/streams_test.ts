import {
  deepStrictEqual,
  match,
  ok,
  rejects,
  strictEqual,
} from "node:assert/strict";
import { createProducer } from "../../../client/producer.ts";
import { sleep } from "../../../platform/host/host.ts";
import { until } from "../../../testing/fixtures/broker_fixture.ts";
import type { Hooks } from "./streams.ts";
import {
  StreamsInstance,
  withWords,
} from "../../../testing/fixtures/streams_fixture.ts";

Deno.test("an instance counts words, and resumes with its state after a restart", () =>
  withWords(async (scene, world) => {
    const instance = new StreamsInstance(world, "app1", 1);
    await scene.feed(30);
    const first = instance.start();
    await scene.expectCounted();
    strictEqual(
      first.store<{ get(word: string): number }>("counts").get("all"),
      30,
    );
    await first.close();
    deepStrictEqual(instance.states, [
      "REBALANCING",
      "RUNNING",
      "PENDING_SHUTDOWN",
      "NOT_RUNNING",
    ]);
    await scene.feed(30);
    let restored = 0;
    const second = instance.start({}, {
      onRestore: (_store, done) => void (restored = Math.max(restored, done)),
    });
    await scene.expectCounted();
    // At most transaction markers: the state was on disk.
    ok(restored <= 2, `${restored}`);
    await second.close();
  }));

for (const seed of [1, 2]) {
  Deno.test(`instances that join, leave and are killed count each word once (seed ${seed})`, () =>
    withWords(async (scene, world) => {
      const { host } = world.zk;
      const random = host.random;
      const instances = [1, 2, 3].map((id) =>
        new StreamsInstance(world, `app${id}`, seed * 10 + id)
      );
      for (const instance of instances) instance.start();
      const feeding = scene.feed(800, 20);
      for (let step = 0; step < 5; step++) {
        await sleep(host.clock, random() * 5000);
        const instance = instances[Math.floor(random() * instances.length)];
        if (random() < 0.6) {
          instance.kill();
        } else {
          await instance.streams!.close();
          strictEqual(instance.streams!.failure, null);
        }
        await sleep(host.clock, random() * 2000);
        instance.start();
      }
      await feeding;
      await scene.expectCounted();
      await until(
        host,
        () => instances.every(({ streams }) => streams!.state === "RUNNING"),
      );
      for (const { streams } of instances) await streams!.close();
    }, seed));
}

Deno.test("a standby takes over when the instance of its task dies", () =>
  withWords(async (scene, world) => {
    const config = { "num.standby.replicas": "1" };
    const [first, second] = [1, 2].map((id) =>
      new StreamsInstance(world, `app${id}`, id)
    );
    await scene.feed(60);
    first.start(config);
    await scene.expectCounted();
    let restored = 0;
    const other = second.start(config, {
      onRestore: (_store, done) => void (restored += done),
    });
    await until(world.zk.host, () => other.state === "RUNNING");
    await scene.feed(60);
    await scene.expectCounted();
    // Standbys restore silently; only what is missing when a task starts is reported.
    await sleep(world.zk.host.clock, 5000);
    restored = 0;
    await first.streams!.close();
    await scene.feed(30);
    await scene.expectCounted();
    ok(restored <= 20, `${restored}`);
    await other.close();
  }));

Deno.test("a startup failure is reported in one line", () =>
  withWords(async (_scene, world) => {
    const instance = new StreamsInstance(world, "app1", 1);
    const admin = world.broker(1).broker.cluster;
    await admin.createTopic({
      name: "app-words-repartition",
      assignments: new Map([[0, [1]]]),
    });
    const streams = instance.create();
    await rejects(
      streams.start(),
      /app-words-repartition has 1 partitions, and needs 3.*reset the application/,
    );
    strictEqual(streams.state, "ERROR");
    const other = instance.create({}, {}, "missing");
    await rejects(
      other.start(),
      /^TopicsError: Topic missing does not exist: create it before/,
    );
  }));

Deno.test("a record that cannot be read stops the application, or is skipped", () =>
  withWords(async (scene, world) => {
    const instance = new StreamsInstance(world, "app1", 1);
    const producer = createProducer(world.zk.host, {
      "bootstrap.servers": world.bootstrap,
    });
    await producer.send({
      topic: "lines",
      partition: 0,
      value: Uint8Array.of(0xff),
    });
    await producer.close();
    const first = instance.start();
    await until(world.zk.host, () => first.state === "ERROR");
    match(first.failure!.message, /lines/);
    const steps: string[] = [];
    const second = instance.start({}, {
      onBadRecord: (step, _error, from) => {
        steps.push(`${step} ${from.topic}-${from.partition}@${from.offset}`);
        return "skip";
      },
    });
    await scene.feed(10);
    await scene.expectCounted();
    deepStrictEqual(steps, ["decode lines-0@0"]);
    await second.close();
  }));

Deno.test("one instance can stop all others", () =>
  withWords(async (scene, world) => {
    const [first, second] = [1, 2].map((id) =>
      new StreamsInstance(world, `app${id}`, id)
    );
    const hooks: Hooks = { onError: () => "stopAll" };
    const streams = [first.start({}, hooks), second.start({}, hooks)];
    const { host } = world.zk;
    await until(host, () => streams.every(({ state }) => state === "RUNNING"));
    await scene.feed(9);
    await scene.expectCounted();
    const producer = createProducer(host, {
      "bootstrap.servers": world.bootstrap,
    });
    await producer.send({
      topic: "lines",
      partition: 0,
      value: Uint8Array.of(0xff),
    });
    await producer.close();
    await until(host, () => streams.every(({ state }) => state === "ERROR"));
    const failures = streams.map(({ failure }) => failure!.message).sort();
    match(failures[0], /has asked the whole application to stop/);
    match(failures[1], /lines/);
  }));
