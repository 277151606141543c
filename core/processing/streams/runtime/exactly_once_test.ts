// The default guarantee: what it gives, what it needs, and when it commits.

import {
  deepStrictEqual,
  equal,
  ok,
  rejects,
  throws,
} from "node:assert/strict";
import { createProducer } from "../../../client/producer.ts";
import { sleep } from "../../../platform/host/host.ts";
import { FakeCluster } from "../../../testing/fakes/fake_broker.ts";
import { limitToRelease } from "../../../testing/fakes/old_broker.ts";
import {
  StreamsInstance,
  withWords,
  wordCount,
} from "../../../testing/fixtures/streams_fixture.ts";
import { withTenants } from "../../../testing/fixtures/tenant_world.ts";
import { simHost } from "../../../testing/sim/host.ts";
import { serdes, streamsBuilder } from "../mod.ts";
import { MemoryDatabases } from "../../../testing/fixtures/memory_databases.ts";
import { CommitTimes } from "./commit_times.ts";
import { readStreamsSettings, type StreamsSettings } from "./settings.ts";
import { createStreams, type Runnable } from "./streams.ts";

function copying(): Runnable {
  const builder = streamsBuilder({ key: serdes.string, value: serdes.string });
  builder.stream("lines").to("counts", { partition: () => 0 });
  return builder.build();
}

function settingsOf(
  config: Record<string, string>,
  { plan }: Runnable = wordCount("lines"),
): StreamsSettings {
  const needed = { "application.id": "app", "bootstrap.servers": "a:1" };
  return readStreamsSettings({ ...needed, ...config }, plan);
}

Deno.test("only an application with a store defaults to exactly_once_v2, and a setting wins", () => {
  const guarantee = (name: string) => ({ "processing.guarantee": name });
  equal(settingsOf({}).isExactlyOnce, true);
  equal(settingsOf({}, copying()).isExactlyOnce, false);
  equal(settingsOf(guarantee("at_least_once")).isExactlyOnce, false);
  equal(
    settingsOf(guarantee("exactly_once_v2"), copying()).isExactlyOnce,
    true,
  );
});

Deno.test("a setting that rules out transactions is named, with the other guarantee", () => {
  for (
    const [key, value, need] of [
      ["acks", "1", "acks=all"],
      ["producer.enable.idempotence", "false", "enable.idempotence=true"],
      ["isolation.level", "read_uncommitted", "isolation.level=read_committed"],
    ]
  ) {
    throws(
      () => settingsOf({ [key]: value }),
      new RegExp(`needs ${need}: .*processing.guarantee=at_least_once`),
    );
    settingsOf({ [key]: value, "processing.guarantee": "at_least_once" });
  }
});

Deno.test("transactions last longer during a backlog, unless the interval is set", () => {
  const intervalsMs = (config: Record<string, string>): number[] => {
    const times = new CommitTimes(settingsOf(config));
    for (let i = 0; i < 20; i++) times.committed();
    times.changed(0);
    return [false, true, false].map((hasBacklog) => {
      times.hasBacklog = hasBacklog;
      return times.leftMs(0);
    });
  };
  deepStrictEqual(intervalsMs({}), [50, 2000, 50]);
  deepStrictEqual(intervalsMs({ "commit.interval.ms": "70" }), [70, 70, 70]);
});

Deno.test("a commit interval beyond 10 s does not time out its transactions", () =>
  withWords(async (scene, world) => {
    const instance = new StreamsInstance(world, "app1", 1);
    const streams = instance.start({ "commit.interval.ms": "30000" });
    await scene.feed(5);
    await scene.expectCounted();
    deepStrictEqual(instance.warnings, []);
    await streams.close();
    await rejects(
      instance.run(wordCount("lines"), { "commit.interval.ms": "3600000" }),
      /transaction.max.timeout.ms .*lower commit.interval.ms/,
    );
  }));

Deno.test("a result that is repartitioned can be read within 250 ms", () =>
  withWords(async (scene, world) => {
    const { clock } = world.zk.host;
    const instance = new StreamsInstance(world, "app1", 1);
    const streams = await instance.run(wordCount("lines"));
    await scene.feed(30, 100);
    await scene.expectCounted();
    const startMs = clock.monotonicMs();
    await scene.feed(1);
    await scene.output(93);
    const delayMs = clock.monotonicMs() - startMs;
    ok(delayMs < 250, `${delayMs} ms`);
    await streams.close();
  }));

Deno.test("an application without transactions skips aborted input", () =>
  withWords(async (scene, world) => {
    const { host } = world.zk;
    const producer = createProducer(host, {
      "bootstrap.servers": world.bootstrap,
      "transactional.id": "x",
    });
    await producer.initTransactions();
    producer.beginTransaction();
    await producer.send({ topic: "lines", partition: 0, value: "aborted" });
    await producer.abortTransaction();
    await producer.close();
    await scene.send({ topic: "lines", partition: 0, value: "a" });
    const streams = await new StreamsInstance(world, "app1", 1).run(copying());
    await sleep(host.clock, 2000);
    deepStrictEqual(await scene.output(1), ["0 a"]);
    await streams.close();
  }));

Deno.test("a missing permission stops the start, and the printed grant is enough", () =>
  withTenants(1, {}, async (world) => {
    await world.must("admin", "topic create lines counts");
    await world.must("admin", "acl add alice all --topic * --group app");
    const run = () =>
      new StreamsInstance(world.cluster, "app1", 1)
        .run(wordCount("lines"), world.settings("alice"));
    const grant = "acl add USER write --transactional-id app- --prefix";
    await rejects(
      run(),
      new RegExp(`kq ${grant}, or set processing.guarantee=at_least_once`),
    );
    await world.must("admin", grant.replace("USER", "alice"));
    await (await run()).close();
  }));

Deno.test("an old Kafka stops the start, and the error names the setting", async () => {
  const sim = simHost(1), fake = new FakeCluster(sim, 1);
  limitToRelease(fake.broker(1), "2.4");
  await sim.run(async () => {
    await fake.start();
    for (const topic of ["lines", "counts"]) fake.state.createTopic(topic);
    const streams = createStreams(
      { ...sim.host, databases: new MemoryDatabases() },
      wordCount("lines"),
      { "application.id": "app", "bootstrap.servers": fake.bootstrap },
    );
    await rejects(
      streams.start(),
      /2\.5.*upgrade the brokers, or set processing.guarantee=at_least_once/,
    );
    await streams.close();
  });
});
