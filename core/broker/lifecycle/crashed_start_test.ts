// What brokers serve and report after a power cut, or a disk that was mounted again.

import { deepEqual, equal, match, ok } from "node:assert/strict";
import { createAdmin } from "../../client/admin.ts";
import { LARGE_BYTES } from "../../log/journal/journal_rules.ts";
import { JOURNAL_FILES } from "../../log/journal/journal_names.ts";
import type { PartitionLog } from "../../log/partition_log.ts";
import { sleep } from "../../platform/host/host.ts";
import {
  txnOffsetCommitRequest,
  txnOffsetCommitResponse,
} from "../../platform/wire/kafka/messages/txn_offset_commit.ts";
import type { PartitionImage } from "../../replication/metadata/cluster_image.ts";
import {
  batchOf,
  produceOne,
  TestBroker,
  until,
} from "../../testing/fixtures/broker_fixture.ts";
import {
  type BrokerWorld,
  withBrokers,
} from "../../testing/fixtures/broker_world.ts";
import { withKraftWorld } from "../../testing/fixtures/kraft_world.ts";
import { type SimHost, simHost } from "../../testing/sim/host.ts";
import {
  NEWER_PRODUCE,
  TestProducer,
} from "../../testing/test_transactions.ts";

const DIRECTORY = "/data/logs";
const RECORD_COUNT = 5;
const T0 = { topic: "t", partition: 0 };

type Running = Pick<TestBroker, "broker">;

const logOf = ({ broker }: Running): PartitionLog =>
  broker.logDirs.log("t", 0)!;
const stateOf = ({ broker }: Running): PartitionImage =>
  broker.cluster.image.topics.get("t")!.partitions[0];
const lossesOf = ({ broker }: Running): string[] =>
  broker.metrics.replication.losses.all().map(({ message }) => message);

/** The last records are only in the journal. */
async function produce(broker: TestBroker, sim: SimHost): Promise<void> {
  const client = await broker.connect();
  for (let i = 0; i < RECORD_COUNT; i++) {
    await produceOne(client, "t", batchOf(["a"]));
    await sleep(sim.host.clock, 100);
  }
  ok(logOf(broker).recoveryPoint < RECORD_COUNT);
}

/** One broker without settings, whose topic `t` has records. */
function withSoleBroker(
  test: (sim: SimHost, broker: TestBroker) => Promise<TestBroker>,
): Promise<void> {
  const observer = simHost(1, { name: "observer" });
  const sim = simHost(2, { loop: observer.loop });
  return observer.run(async () => {
    const broker = await TestBroker.start(sim.host);
    await broker.createTopic("t");
    await produce(broker, sim);
    await (await test(sim, broker)).stop();
  });
}

for (
  const [how, isNew] of [
    ["kill", false],
    ["power", true],
    ["remount", true],
  ] as const
) {
  Deno.test(`a partition with one replica gets a new leader epoch only if it may have lost its tail: ${how}`, () =>
    withKraftWorld({ 1: "broker,controller" }, async (world) => {
      const node = (): Running => ({ broker: world.broker(1) });
      const write = async (): Promise<number> =>
        (await produceOne(await world.connect(1), "t", batchOf(["a"])))
          .errorCode;
      await world.start();
      await world.broker(1).cluster.createTopic({
        name: "t",
        partitionCount: 1,
        replicationFactor: 1,
      });
      await sleep(world.host.clock, 1000);
      for (let i = 0; i < RECORD_COUNT; i++) equal(await write(), 0);
      world.nodes.delete(1);
      world.machine(1).crash(how, "lost");
      world.machine(1).restart();
      await world.start();
      equal(await write(), 0);
      equal(logOf(node()).logEndOffset, RECORD_COUNT + 1);
      const epoch = logOf(node()).leaderEpochs.epochOf(RECORD_COUNT);
      equal(epoch, isNew ? 1 : 0);
      deepEqual(lossesOf(node()), []);
      world.kill(1);
      await world.start();
      equal(stateOf(node()).leaderEpoch, epoch);
    }));
}

Deno.test("a group never gets an offset in the tail that a power cut took", () =>
  withSoleBroker(async (sim, before) => {
    const settings = { "bootstrap.servers": "127.0.0.1:9092" };
    const earlier = createAdmin(sim.host, settings);
    await earlier.alterGroupOffsets("behind", [{ ...T0, offset: 2 }]);
    await earlier.alterGroupOffsets("ahead", [{ ...T0, offset: 2 }]);
    await produceOne(
      await before.connect(),
      "t",
      batchOf(["L".repeat(LARGE_BYTES), "c"]),
      { acks: 1 },
    );
    await earlier.alterGroupOffsets("ahead", [{
      ...T0,
      offset: RECORD_COUNT + 2,
    }]);
    sim.crash("power", "lost");
    sim.restart();
    const after = await TestBroker.start(sim.host);
    await produceOne(await after.connect(), "t", batchOf(["x", "y", "z"]));
    const admin = createAdmin(sim.host, settings);
    for (
      const [group, offset] of [["ahead", RECORD_COUNT], ["behind", 2]] as const
    ) {
      const [result] = await admin.listGroupOffsets([{
        group,
        partitions: null,
      }]);
      equal(result.error, null);
      deepEqual(result.value?.map((each) => each.offset), [offset]);
    }
    admin.close();
    await sleep(sim.host.clock, 3000);
    deepEqual(lossesOf(after), [
      `Group "ahead" had committed offset 7 of t-0, but the log ended at 5 after recovery, so its offset was moved back to 5. Only records with acks=1 or acks=0 are lost`,
    ]);
    return after;
  }));

Deno.test("a position that a program keeps on a topic without records survives a power cut", () =>
  withSoleBroker(async (sim, before) => {
    const settings = { "bootstrap.servers": "127.0.0.1:9092" };
    const place = { topic: "positions", partition: 0 };
    await before.createTopic(place.topic);
    await createAdmin(sim.host, settings).alterGroupOffsets("g", [{
      ...place,
      offset: 1234,
    }]);
    await sleep(sim.host.clock, 6000);
    sim.crash("power", "lost");
    sim.restart();
    const after = await TestBroker.start(sim.host);
    const admin = createAdmin(sim.host, settings);
    const [{ value }] = await admin.listGroupOffsets([{
      group: "g",
      partitions: [place],
    }]);
    deepEqual(value?.map(({ offset }) => offset), [1234]);
    admin.close();
    return after;
  }));

Deno.test("an offset in the lost tail moves back if a transaction commits it after the power cut", () =>
  withBrokers(2, async (world) => {
    const { host } = world.zk;
    const coordinator = world.broker(1);
    for (
      const [name, id] of [["t", 2], ["__consumer_offsets", 1], [
        "__transaction_state",
        1,
      ]] as const
    ) {
      await coordinator.broker.cluster.createTopic({
        name,
        assignments: new Map([[0, [id]]]),
      });
    }
    await sleep(host.clock, 1000);
    await produce(world.broker(2), world.zk);
    const producer = await TestProducer.begin(coordinator, "x", NEWER_PRODUCE);
    const { topics } = await (await coordinator.connect()).call(
      [txnOffsetCommitRequest, txnOffsetCommitResponse],
      5,
      {
        transactionalId: "x",
        groupId: "g",
        producerId: producer.producerId,
        producerEpoch: producer.producerEpoch,
        topics: [{
          name: "t",
          partitions: [{
            partitionIndex: 0,
            committedOffset: 9,
            committedMetadata: "",
          }],
        }],
      },
    );
    equal(topics[0].partitions[0].errorCode, 0);
    world.machines[1].crash("power", "lost");
    world.machines[1].restart();
    await world.start(2);
    await sleep(host.clock, 5000);
    equal(await producer.end(true), 0);
    await sleep(host.clock, 5000);
    const admin = createAdmin(host, { "bootstrap.servers": world.bootstrap });
    const [{ value }] = await admin.listGroupOffsets([{
      group: "g",
      partitions: [T0],
    }]);
    deepEqual(value?.map(({ offset }) => offset), [RECORD_COUNT]);
    admin.close();
  }));

Deno.test("a single broker reports that its journal is missing after a crash", () =>
  withSoleBroker(async (sim, before) => {
    const { directoryPath } = logOf(before);
    sim.crash("power", "lost");
    sim.restart();
    for (const name of JOURNAL_FILES) {
      sim.host.disk.remove(`${directoryPath}/${name}`);
    }
    const after = await TestBroker.start(sim.host);
    await sleep(sim.host.clock, 1000);
    match(
      lossesOf(after).join(),
      /^t-0 may have lost .* was missing after a crash.* Records with acks=all can be among/,
    );
    return after;
  }));

/** Cuts the power of three brokers, and starts the first two. */
function withTwoOfThree(
  options: {
    readonly config?: readonly [string, string];
    readonly damage?: (machine: SimHost) => void;
  },
  test: (world: BrokerWorld) => Promise<void>,
): Promise<void> {
  return withBrokers(3, async (world) => {
    await world.broker(1).broker.cluster.createTopic({
      name: "t",
      assignments: new Map([[0, [3, 1, 2]]]),
      config: new Map(options.config && [options.config]),
    });
    await sleep(world.zk.host.clock, 1000);
    await produce(world.broker(3), world.zk);
    for (const machine of world.machines) machine.crash("power", "lost");
    for (const machine of world.machines) machine.restart();
    options.damage?.(world.machines[0]);
    await sleep(world.zk.host.clock, 30_000);
    await Promise.all([1, 2].map((id) => world.start(id)));
    await sleep(world.zk.host.clock, 2000);
    await test(world);
    await world.start(3);
    const isWhole = (): boolean =>
      [1, 2, 3].every((id) =>
        logOf(world.broker(id)).logEndOffset ===
          logOf(world.broker(3)).logEndOffset
      ) && stateOf(world.broker(1)).leader !== -1 &&
      stateOf(world.broker(1)).isr.length === 3;
    await until(world.zk.host, isWhole);
    if (options.config !== undefined) return;
    for (const id of [1, 2, 3]) {
      equal(logOf(world.broker(id)).logEndOffset, RECORD_COUNT);
      deepEqual(lossesOf(world.broker(id)), []);
    }
  });
}

Deno.test("two of three brokers with intact journals serve at once, and report no loss", () =>
  withTwoOfThree({}, (world) => {
    const { isr, isRecovering } = stateOf(world.broker(1));
    deepEqual([isr.toSorted(), isRecovering], [[1, 2], undefined]);
    const lines = [1, 2].flatMap((id) => world.broker(id).lines);
    deepEqual(lines.filter((line) => /\b(lost|lose|loss)\b/.test(line)), []);
    return Promise.resolve();
  }));

Deno.test("they wait for the third if the topic has write.caching", () =>
  withTwoOfThree({ config: ["write.caching", "true"] }, (world) => {
    equal(stateOf(world.broker(1)).leader, -1);
    return Promise.resolve();
  }));

Deno.test("they wait for the third if one has lost its journal, also after another restart", () =>
  withTwoOfThree({
    damage: ({ host }) => host.disk.remove(`${DIRECTORY}/${JOURNAL_FILES[0]}`),
  }, async (world) => {
    equal(stateOf(world.broker(1)).leader, -1);
    await world.broker(1).stop();
    await world.start(1);
    await sleep(world.zk.host.clock, 10_000);
    equal(stateOf(world.broker(1)).leader, -1);
  }));
