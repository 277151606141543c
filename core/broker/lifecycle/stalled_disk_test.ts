// What clients see of a disk that hangs, and of a write that fails after it was queued.

import {
  deepStrictEqual,
  match,
  ok,
  rejects,
  strictEqual,
} from "node:assert/strict";
import { clusterHealth } from "../../tools/health/cluster_health.ts";
import { createAdmin } from "../../client/admin.ts";
import { MIB } from "../../platform/base/units.ts";
import { sleep } from "../../platform/host/host.ts";
import {
  batchOf,
  PRODUCE,
  produceOne,
  TestBroker,
  until,
} from "../../testing/fixtures/broker_fixture.ts";
import { withBrokers } from "../../testing/fixtures/broker_world.ts";
import { readAll, valuesOf } from "../../testing/fixtures/log_fixture.ts";
import { type SimHost, simHost } from "../../testing/sim/host.ts";
import { ErrorCode } from "../../platform/wire/kafka/errors.ts";

const { KAFKA_STORAGE_ERROR, NONE } = ErrorCode;
const TWO_DIRECTORIES = {
  "log.dirs": "/data/one,/data/two",
  "log.retention.ms": -1,
};

async function produce(
  broker: TestBroker,
  partition: number,
  value: string,
  acks = -1,
): Promise<number> {
  const client = await broker.connect();
  const { errorCode } = await produceOne(client, "t", batchOf([value]), {
    partition,
    acks,
  });
  client.io.close();
  return errorCode;
}

function logOf({ broker }: TestBroker, partition: number) {
  return broker.logDirs.log("t", partition)!;
}

/** Runs a test on a broker with `t-0` in `/data/one` and `t-1` in `/data/two`, each with the record "first". */
function withTwoDisks(
  test: (broker: TestBroker, sim: SimHost) => Promise<void>,
): Promise<void> {
  const sim = simHost(1);
  return sim.run(async () => {
    const broker = await TestBroker.start(sim.host, {
      ...TWO_DIRECTORIES,
      "message.max.bytes": 2 * MIB,
    });
    await broker.createTopic("t", { partitionCount: 2 });
    for (const partition of [0, 1]) await produce(broker, partition, "first");
    strictEqual(logOf(broker, 0).directoryPath, "/data/one");
    await sleep(sim.host.clock, 1);
    await test(broker, sim);
  });
}

Deno.test("a record is neither acknowledged nor visible before it is written, and other disks do not wait", () =>
  withTwoDisks(async (broker, sim) => {
    sim.disk.writers!.hungPath = "/data/one";
    let code: number | null = null;
    const produced = produce(broker, 0, "late", 1).then((result) =>
      code = result
    );
    await sleep(sim.host.clock, 3000);
    strictEqual(await produce(broker, 1, "beside"), NONE);
    const { logEndOffset, writtenEndOffset, highWatermark } = logOf(broker, 0);
    deepStrictEqual([code, logEndOffset, writtenEndOffset, highWatermark], [
      null,
      2,
      1,
      1,
    ]);
    match(
      broker.lines.join("\n"),
      /Slow disk: a write to "\/data\/one\/t-0\/0+\.log"/,
    );
    sim.disk.writers!.resume();
    strictEqual(await produced, NONE);
    strictEqual(logOf(broker, 0).highWatermark, 2);
    strictEqual(await broker.stop(), true);
    strictEqual(sim.disk.writers!.threads.size, 0);
  }));

Deno.test("a stalled disk without other replicas rejects writes, serves reads, and recovers", () =>
  withTwoDisks(async (broker, sim) => {
    sim.disk.writers!.hungPath = "/data/one";
    strictEqual(await produce(broker, 0, "late"), KAFKA_STORAGE_ERROR);
    strictEqual(await produce(broker, 0, "rejected"), KAFKA_STORAGE_ERROR);
    match(broker.lines.join("\n"), /Log directory "\/data\/one" is stalled/);
    await broker.createTopic("new", { partitionCount: 2 });
    strictEqual(
      broker.broker.logDirs.log("new", 0)!.directoryPath,
      "/data/two",
    );
    await sleep(sim.host.clock, 30_000);
    ok(broker.broker.partitions.get("t", 0).isLeader);
    sim.disk.writers!.resume();
    await until(sim.host, () => logOf(broker, 0).highWatermark === 2);
    strictEqual(await produce(broker, 0, "again"), NONE);
    deepStrictEqual(valuesOf(readAll(logOf(broker, 0))), [
      "first",
      "late",
      "again",
    ]);
    strictEqual(await broker.stop(), true);
  }));

Deno.test("a broker stops although one of its disks hangs, and closes the others cleanly", () =>
  withTwoDisks(async (broker, sim) => {
    sim.disk.writers!.hungPath = "/data/one";
    strictEqual(await broker.stop(), false);
    const markers = sim.disk.paths().filter((path) =>
      path.endsWith(".kafka_cleanshutdown")
    );
    deepStrictEqual(markers, ["/data/two/.kafka_cleanshutdown"]);
  }));

Deno.test("a producer with acks=0 is held back by its disk's backlog, and loses nothing", () =>
  withTwoDisks(async (broker, sim) => {
    sim.disk.writers!.hungPath = "/data/one";
    const client = await broker.connect();
    const records = batchOf(["x".repeat(MIB / 4)]);
    const sent = (async () => {
      for (let count = 0; count < 160; count++) {
        await client.send(PRODUCE[0], 9, {
          acks: 0,
          timeoutMs: 5000,
          topicData: [{ name: "t", partitionData: [{ index: 0, records }] }],
        });
      }
    })();
    await sleep(sim.host.clock, 5000);
    const { logEndOffset } = logOf(broker, 0);
    ok(
      logEndOffset > 60 && logEndOffset < 70,
      `${logEndOffset} were appended`,
    );
    strictEqual(await produce(broker, 1, "beside"), NONE);
    sim.disk.writers!.resume();
    await sent;
    await until(sim.host, () => logOf(broker, 0).highWatermark === 161);
    await broker.stop();
  }));

Deno.test("a queued append that finds the disk full is rolled back, and its retry is no duplicate", () =>
  withTwoDisks(async (broker, sim) => {
    const client = await broker.connect();
    const send = (value: string, baseSequence: number) =>
      produceOne(
        client,
        "t",
        batchOf([value], { producerId: 5, producerEpoch: 0, baseSequence }),
      );
    strictEqual((await send("a", 0)).errorCode, NONE);
    sim.disk.failNthCall(
      1,
      "noSpace",
      ({ action, path }) => action === "write" && path.endsWith(".log"),
    );
    strictEqual((await send("b", 1)).errorCode, KAFKA_STORAGE_ERROR);
    strictEqual(logOf(broker, 0).logEndOffset, 2);
    strictEqual((await send("b", 1)).baseOffset, 2);
    strictEqual((await send("a", 0)).baseOffset, 1);
    deepStrictEqual(valuesOf(readAll(logOf(broker, 0))), ["first", "a", "b"]);
    strictEqual(await broker.stop(), true);
  }));

for (const lateChance of [0, 1]) {
  Deno.test(`appends are rolled back if the disk becomes nearly full between them (waits time out: ${lateChance > 0})`, () =>
    withTwoDisks(async (broker, sim) => {
      const log = logOf(broker, 0);
      const append = async (value: string) =>
        await log.append(batchOf([value]), {
          leaderEpoch: 0,
          nowMs: sim.host.clock.wallMs(),
          origin: "client",
          mayDefer: true,
        }).durable;
      sim.disk.writers!.lateChance = lateChance;
      sim.disk.failRandomly(
        1,
        "noSpace",
        ({ action, path }) => action === "write" && path.endsWith(".log"),
      );
      const before = append("before");
      log.freeSpace!.noteFull();
      await Promise.all(
        [before, append("after")].map((appended) =>
          rejects(appended, { errorName: "KAFKA_STORAGE_ERROR" })
        ),
      );
      strictEqual(log.logEndOffset, 1);
      sim.disk.clearFaults();
      await append("again");
      await broker.stop();
      const restarted = await TestBroker.start(sim.host, TWO_DIRECTORIES);
      const values = valuesOf(readAll(logOf(restarted, 0)));
      deepStrictEqual(values, ["first", "again"]);
      await restarted.stop();
    }));
}

for (const isReplicated of [true, false]) {
  Deno.test(`a rolled-back append does not move the last stable offset (markers replicated: ${isReplicated})`, () =>
    withTwoDisks(async (broker, sim) => {
      const log = logOf(broker, 0);
      const options = { leaderEpoch: 0, nowMs: sim.host.clock.wallMs() };
      const producer = { producerId: 5, producerEpoch: 0 };
      const append = (baseSequence: number) =>
        log.append(
          batchOf(["a"], { ...producer, baseSequence, isTransactional: true }),
          { ...options, origin: "client", mayDefer: true },
        ).durable;
      const commit = () =>
        log.appendMarker(
          { ...producer, isCommit: true, coordinatorEpoch: 0 },
          options,
        );
      // One transaction ends before the producer snapshot of the roll, and one after it.
      await append(0);
      commit();
      log.roll();
      await append(1);
      commit();
      await log.flush();
      log.advanceHighWatermark(isReplicated ? 5 : 2);
      const expected = isReplicated ? 5 : 1;
      strictEqual(log.lastStableOffset, expected);
      sim.disk.failNthCall(
        1,
        "noSpace",
        ({ action, path }) => action === "write" && path.endsWith(".log"),
      );
      await rejects(append(2)!, { errorName: "KAFKA_STORAGE_ERROR" });
      deepStrictEqual([log.logEndOffset, log.lastStableOffset], [5, expected]);
      await broker.stop();
    }));
}

Deno.test("a writer that dies takes its directory offline only if calls were queued", () =>
  withTwoDisks(async (broker, sim) => {
    const [one, two] = sim.disk.writers!.threads;
    sim.disk.writers!.hungPath = "/data/one";
    const produced = produce(broker, 0, "lost");
    await sleep(sim.host.clock, 100);
    one.die();
    two.die();
    strictEqual(await produced, KAFKA_STORAGE_ERROR);
    strictEqual(await produce(broker, 1, "direct"), NONE);
    match(
      broker.lines.join("\n"),
      /"\/data\/one" has failed: The writer thread of/,
    );
    await broker.stop();
    const again = await TestBroker.start(sim.host, TWO_DIRECTORIES);
    deepStrictEqual(valuesOf(readAll(logOf(again, 0))), ["first"]);
    deepStrictEqual(valuesOf(readAll(logOf(again, 1))), ["first", "direct"]);
    await again.stop();
  }));

for (const role of ["the controller", "another broker"]) {
  Deno.test(`a disk of ${role} that hangs for 30 s gives up its leaderships and rejoins; its other disk is unaffected`, () =>
    withBrokers(3, async (world) => {
      const { controllerId } = world.broker(1).broker.cluster.image;
      const id = role === "the controller"
        ? controllerId
        : controllerId % 3 + 1;
      const [next, last] = [id % 3 + 1, (id + 1) % 3 + 1];
      const [led, followed] = [[id, next, last], [next, last, id]];
      const slow = world.broker(id);
      await slow.broker.cluster.createTopic({
        name: "t",
        assignments: new Map([led, led, followed, followed].entries()),
      });
      await world.untilAll(({ broker }) =>
        broker.logDirs.log("t", 3) !== undefined
      );
      const produceToAll = (value: string) =>
        Promise.all(
          [slow, slow, world.broker(next), world.broker(next)].map((
            leader,
            partition,
          ) => produce(leader, partition, value)),
        );
      await produceToAll("first");
      deepStrictEqual(
        [0, 1, 2, 3].map((partition) => logOf(slow, partition).directoryPath),
        ["/data/one", "/data/two", "/data/one", "/data/two"],
      );
      const { brokerEpoch } = slow.broker.cluster;
      const states = () =>
        world.broker(last).broker.cluster.image.topics.get("t")!.partitions
          .map(({ leader, isr }) => [leader, isr.length]);
      const writers = world.machines[id - 1].disk.writers!;
      writers.hungPath = "/data/one";
      const codes = await produceToAll("during");
      deepStrictEqual([codes[0], codes[1], codes[3]], [
        KAFKA_STORAGE_ERROR,
        NONE,
        NONE,
      ]);
      await sleep(world.zk.host.clock, 1000);
      const steppedAside = [[next, 2], [id, 3], [next, 2], [next, 3]];
      deepStrictEqual(states(), steppedAside);
      strictEqual(await produce(world.broker(next), 0, "elsewhere"), NONE);
      for (let second = 0; second < 20; second++) {
        strictEqual(await produce(slow, 1, "beside"), NONE);
        strictEqual(await produce(world.broker(next), 3, "beside"), NONE);
        await sleep(world.zk.host.clock, 1000);
        deepStrictEqual(states(), steppedAside);
      }
      writers.resume();
      await until(
        world.zk.host,
        () => states().every(([, count]) => count === 3),
      );
      await sleep(world.zk.host.clock, 5000);
      ok(states().every(([, count]) => count === 3));
      deepStrictEqual(valuesOf(readAll(logOf(slow, 0))), [
        "first",
        "elsewhere",
      ]);
      strictEqual(slow.broker.cluster.brokerEpoch, brokerEpoch);
    }, { overridesOf: () => TWO_DIRECTORIES }));
}

Deno.test("a broker with one log directory starts its writer with the first append", async () => {
  const sim = simHost(1);
  await sim.run(async () => {
    const broker = await TestBroker.start(sim.host);
    await broker.createTopic("t");
    await sleep(sim.host.clock, 60_000);
    strictEqual(sim.disk.writers!.threads.size, 0);
    await produce(broker, 0, "first");
    strictEqual(sim.disk.writers!.threads.size, 1);
    await broker.stop();
  });
});

Deno.test("a disk that is slow and fills up while segments roll stays online", () =>
  withTwoDisks(async (broker, sim) => {
    sim.disk.writers!.hungPath = "/data/one";
    const before = produce(broker, 0, "before");
    await sleep(sim.host.clock, 100);
    logOf(broker, 0).roll();
    const after = produce(broker, 0, "after");
    sim.disk.failRandomly(
      1,
      "noSpace",
      ({ action, path }) => action === "write" && path.startsWith("/data/one"),
    );
    sim.disk.writers!.resume();
    deepStrictEqual(await Promise.all([before, after]), [
      KAFKA_STORAGE_ERROR,
      KAFKA_STORAGE_ERROR,
    ]);
    match(broker.lines.join("\n"), /is stalled: .*no space left on device/);
    const admin = createAdmin(sim.host, {
      "bootstrap.servers": "127.0.0.1:9092",
    });
    match(
      (await clusterHealth(admin)).problems.join(),
      /broker 1: the disk of "\/data\/one" does not take writes/,
    );
    admin.close();
    sim.disk.clearFaults();
    await until(sim.host, () => logOf(broker, 0).highWatermark === 3);
    strictEqual(await produce(broker, 0, "again"), NONE);
    deepStrictEqual(valuesOf(readAll(logOf(broker, 0))), [
      "first",
      "before",
      "after",
      "again",
    ]);
    strictEqual(await broker.stop(), true);
  }));

for (const [callMs, code] of [[50, NONE], [4000, KAFKA_STORAGE_ERROR]]) {
  Deno.test(`a long queue of calls that take ${callMs} ms each ${code === NONE ? "does not stall" : "stalls"} its directory`, () =>
    withTwoDisks(async (broker, sim) => {
      const writers = sim.disk.writers!;
      Object.assign(writers, {
        delayMs: [callMs, callMs],
        lateChance: 1,
        capacity: 1,
      });
      await broker.createTopic("many", { partitionCount: 100 });
      const beganMs = sim.loop.nowMs;
      strictEqual(await produce(broker, 0, "late"), code);
      ok(sim.loop.nowMs - beganMs > 9000);
      Object.assign(writers, { delayMs: [0, 0], lateChance: 0 });
      await until(sim.host, () => logOf(broker, 0).highWatermark === 2);
      await broker.stop();
    }));
}
