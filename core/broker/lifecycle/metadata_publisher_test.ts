import { equal, ok } from "node:assert/strict";
import type { Host } from "../../platform/host/host.ts";
import {
  batchOf,
  produceOne,
  TestBroker,
  until,
} from "../../testing/fixtures/broker_fixture.ts";
import { withBrokers } from "../../testing/fixtures/broker_world.ts";
import { simHost } from "../../testing/sim/host.ts";
import {
  createTopicsRequest,
  createTopicsResponse,
} from "../../platform/wire/kafka/messages/create_topics.ts";
import {
  metadataRequest,
  metadataResponse,
} from "../../platform/wire/kafka/messages/metadata.ts";
import { ErrorCode } from "../../platform/wire/kafka/errors.ts";

/** Makes each new or renamed directory take 1 ms of the event loop. */
function slowDownDirectories({ clock, disk }: Host): void {
  let blockedMs = 0;
  const monotonicMs = clock.monotonicMs.bind(clock);
  const makeDirectory = disk.makeDirectory.bind(disk);
  clock.monotonicMs = () => monotonicMs() + blockedMs;
  disk.makeDirectory = (path) => {
    blockedMs++;
    makeDirectory(path);
  };
  const rename = disk.rename.bind(disk);
  disk.rename = (from, to) => {
    blockedMs++;
    rename(from, to);
  };
}

function withSlowDirectories(
  test: (broker: TestBroker, host: Host) => Promise<void>,
): Promise<void> {
  const sim = simHost(1);
  return sim.run(async () => {
    slowDownDirectories(sim.host);
    const broker = await TestBroker.start(sim.host);
    await test(broker, sim.host);
    await broker.stop();
  });
}

Deno.test("the logs of a large topic are created in turns, and CreateTopics waits for all", () =>
  withSlowDirectories(async (test) => {
    const { partitions, cluster } = test.broker;
    let firstCount = 0;
    cluster.onChange(() => firstCount ||= partitions.size);
    const client = await test.connect();
    await client.call([createTopicsRequest, createTopicsResponse], 4, {
      timeoutMs: 30_000,
      topics: [{
        name: "wide",
        numPartitions: 200,
        replicationFactor: 1,
        assignments: [],
        configs: [],
      }],
    });
    ok(firstCount < 50, `${firstCount} logs were created at once`);
    equal(partitions.size, 200);
    const { errorCode } = await produceOne(client, "wide", batchOf(["a"]), {
      partition: 199,
    });
    equal(errorCode, 0);
  }));

Deno.test("Metadata names the leader of an auto-created topic only when it accepts records", () =>
  withSlowDirectories(async (test, host) => {
    const client = await test.connect();
    const metadataError = async (name: string) =>
      (await client.call([metadataRequest, metadataResponse], 1, {
        topics: [{ name }],
      })).topics[0].errorCode;
    await test.createTopic("old");
    host.clock.afterOthers = (run) => void host.clock.after(20, run);
    await test.broker.cluster.createTopic({
      name: "wide",
      partitionCount: 200,
      replicationFactor: 1,
    });
    ok(test.broker.partitions.creation !== null);
    while (await metadataError("new") === ErrorCode.LEADER_NOT_AVAILABLE) {
      equal(await metadataError("old"), 0);
    }
    equal((await produceOne(client, "new", batchOf(["a"]))).errorCode, 0);
  }));

Deno.test("a topic that is deleted while its logs are created leaves none", () =>
  withSlowDirectories(async (test, host) => {
    const { partitions, cluster, logDirs } = test.broker;
    await test.createTopic("wide", { partitionCount: 300 });
    await cluster.deleteTopic({ name: "wide" });
    await until(host, () => partitions.creation === null);
    equal(partitions.size, 0);
    equal([...logDirs.logs()].length, 0);
  }));

Deno.test("the logs of a large deleted topic are set aside in turns", () =>
  withSlowDirectories(async (test, host) => {
    const { partitions, cluster, logDirs } = test.broker;
    await test.createTopic("wide", { partitionCount: 200 });
    await partitions.creation;
    let leftCount = 0;
    cluster.onChange(({ topics }) => {
      if (!topics.has("wide")) leftCount ||= [...logDirs.logs()].length;
    });
    await cluster.deleteTopic({ name: "wide" });
    equal(partitions.size, 0);
    ok(leftCount > 150, `only ${leftCount} logs were left for later turns`);
    await until(host, () => partitions.creation === null);
    equal(logDirs.retired().length, 200);
  }));

Deno.test("a topic that is recreated while the old logs are set aside gets new logs, and keeps them", () =>
  withSlowDirectories(async (test, host) => {
    const { partitions, cluster, logDirs } = test.broker;
    await test.createTopic("wide", { partitionCount: 200 });
    await partitions.creation;
    const client = await test.connect();
    const produceToLast = () =>
      produceOne(client, "wide", batchOf(["a"]), { partition: 199 });
    await produceToLast();
    // Slow rounds, so that the new topic arrives before the turns are over.
    host.clock.afterOthers = (run) => void host.clock.after(20, run);
    await cluster.deleteTopic({ name: "wide" });
    let retiredCount = 0;
    cluster.onChange(({ topics }) => {
      if (topics.has("wide")) retiredCount ||= logDirs.retired().length;
    });
    await test.createTopic("wide", { partitionCount: 200 });
    await until(host, () => partitions.creation === null);
    ok(retiredCount < 100, `${retiredCount} logs were set aside at once`);
    equal([...logDirs.logs()].length, 200);
    equal(logDirs.retired().length, 200);
    const { errorCode, baseOffset } = await produceToLast();
    equal(errorCode, 0);
    equal(baseOffset, 0);
  }));

Deno.test("the settings of a recreated topic do not apply to the old logs that wait to be set aside", () =>
  withSlowDirectories(async (test, host) => {
    const { partitions, cluster, logDirs } = test.broker;
    await test.createTopic("wide", { partitionCount: 200 });
    await partitions.creation;
    const logs = [...logDirs.logs()];
    const retentionMs = logs[0].config["retention.ms"];
    host.clock.afterOthers = (run) => void host.clock.after(20, run);
    await cluster.deleteTopic({ name: "wide" });
    await cluster.createTopic({
      name: "wide",
      partitionCount: 1,
      replicationFactor: 1,
    });
    await cluster.setTopicConfig("wide", new Map([["retention.ms", "1"]]));
    ok(logs.some((log) => log.isOpen));
    await until(host, () => partitions.creation === null);
    ok(logs.every(({ config }) => config["retention.ms"] === retentionMs));
    equal(logDirs.log("wide", 0)!.config["retention.ms"], 1);
  }));

Deno.test("the logs of many reassigned replicas are created and deleted in turns", () =>
  withBrokers(2, async (world) => {
    const indexes = Array.from({ length: 100 }, (_, index) => index);
    await world.createTopic("wide", indexes.map(() => 1));
    const client = await world.broker(1).connect();
    await produceOne(client, "wide", batchOf(["a"]), { partition: 99 });
    let largestStep = 0;
    for (const id of [1, 2]) {
      slowDownDirectories(world.host(id));
      const { logDirs } = world.broker(id).broker;
      let step = 0;
      const count = () => {
        largestStep = Math.max(largestStep, ++step);
        queueMicrotask(() => step = 0);
      };
      const [createLog, deleteLog] = [logDirs.createLog, logDirs.deleteLog];
      logDirs.createLog = (log) => (count(), createLog.call(logDirs, log));
      logDirs.deleteLog = (
        ...name
      ) => (count(), deleteLog.apply(logDirs, name));
    }
    const [source, target] = [1, 2].map((id) => world.broker(id).broker);
    const { cluster } = world.broker(source.cluster.image.controllerId).broker;
    await cluster.moveReplicas(
      new Map([["wide", indexes.map((index) => ({ index, replicas: [2] }))]]),
    );
    await until(world.host(1), () => [...source.logDirs.logs()].length === 0);
    equal([...target.logDirs.logs()].length, 100);
    equal(target.logDirs.log("wide", 99)!.logEndOffset, 1);
    ok(largestStep <= 10, `${largestStep} logs were handled at once`);
  }));
