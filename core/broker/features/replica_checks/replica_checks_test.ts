import { deepEqual, equal, match, ok } from "node:assert/strict";
import { createAdmin } from "../../../client/admin.ts";
import { sleep } from "../../../platform/host/host.ts";
import {
  CRC_POSITION,
  setBaseOffset,
  setPartitionLeaderEpoch,
} from "../../../platform/record/batch_header.ts";
import { ErrorCode } from "../../../platform/wire/kafka/errors.ts";
import {
  batchOf,
  produceOne,
} from "../../../testing/fixtures/broker_fixture.ts";
import {
  type BrokerWorld,
  withBrokers,
} from "../../../testing/fixtures/broker_world.ts";
import { runCommand } from "../../../testing/fixtures/command_world.ts";
import { loadLazyModules } from "../../../testing/lazy_modules.ts";
import { segmentValues } from "../../../testing/segment_values.ts";
import { clusterHealth } from "../../../tools/health/cluster_health.ts";
import { verifyReplicas } from "../../../tools/health/verify_replicas.ts";

await loadLazyModules();

const LOG = "/data/logs/t-0/00000000000000000000.log";
const RECORD_COUNT = 200;
const valueOf = (offset: number, prefix = "a"): string =>
  prefix + String(offset).padStart(3, "0");
const VALUES = Array.from(
  { length: RECORD_COUNT },
  (_, offset) => valueOf(offset),
);
const BATCH_BYTES = batchOf([VALUES[0]], { key: "k" }).length;

interface Scene {
  readonly world: BrokerWorld;
  readonly verify: (repairs?: boolean) => ReturnType<typeof verifyReplicas>;
  readonly dataProblems: () => Promise<string>;
}

/** Broker 1 leads t-0, which has one batch for each of `VALUES`. */
function withRecords(
  test: (scene: Scene) => Promise<void>,
  config: { readonly [key: string]: string | number } = {},
): Promise<void> {
  return withBrokers(3, async (world) => {
    await world.broker(1).broker.cluster.createTopic({
      name: "t",
      assignments: new Map([[0, [1, 2, 3]]]),
    });
    const client = await world.broker(1).connect();
    for (const value of VALUES) {
      const { errorCode } = await produceOne(
        client,
        "t",
        batchOf([value], { key: "k" }),
      );
      equal(errorCode, ErrorCode.NONE);
    }
    await sleep(world.zk.host.clock, 1000);
    const admin = createAdmin(world.zk.host, {
      "bootstrap.servers": world.bootstrap,
    });
    await test({
      world,
      verify: async (repairs = false) => {
        const [{ partitions: [partition] }] = await admin.describeTopics(["t"]);
        return await verifyReplicas(admin, partition, {
          bytesPerSecond: null,
          repairs,
        });
      },
      dataProblems: async () =>
        (await clusterHealth(admin)).dataProblems.join("\n"),
    });
    admin.close();
  }, {
    overridesOf: () => ({
      "min.insync.replicas": 2,
      "log.retention.ms": -1,
      ...config,
    }),
  });
}

/** Puts other valid batches, of the same leader epoch, into a replica's file. */
function replaceBatches(
  world: BrokerWorld,
  id: number,
  from: number,
  to: number,
): void {
  const file = world.host(id).disk.open(LOG, "write");
  for (let offset = from; offset < to; offset++) {
    const batch = batchOf([valueOf(offset, "b")], { key: "k" });
    setBaseOffset(batch, 0, offset);
    setPartitionLeaderEpoch(batch, 0, 0);
    file.writeAt(batch, offset * BATCH_BYTES);
  }
  file.close();
}

function corrupt(world: BrokerWorld, id: number, offset: number): void {
  world.machines[id - 1].disk.flipBit(LOG, (offset + 1) * BATCH_BYTES - 2, 3);
}

function strayValues(world: BrokerWorld, id: number): string[] {
  const { disk } = world.machines[id - 1];
  return disk.paths().filter((path) => /-stray\/\d+\.log$/.test(path)).flatMap((
    path,
  ) => segmentValues(disk.readFile(path)));
}

async function expectRepaired(world: BrokerWorld, id: number): Promise<void> {
  const { disk } = world.machines[id - 1];
  await world.untilAll(({ broker }) =>
    disk.paths().some((path) => path.includes("-stray/")) &&
    broker.partitions.get("t", 0).leadership.isr.length === 3
  );
  await sleep(world.zk.host.clock, 3000);
  equal(
    world.broker(id).broker.partitions.get("t", 0).leadership.isr.length,
    3,
  );
  const { leaderEpoch } =
    world.broker(id).broker.partitions.get("t", 0).leadership;
  ok(leaderEpoch <= 4, `The ISR has flapped up to leader epoch ${leaderEpoch}`);
  for (const { disk } of world.machines) {
    deepEqual(segmentValues(disk.readFile(LOG)), VALUES);
  }
}

for (const from of [0, 37, RECORD_COUNT - 1]) {
  Deno.test(`a follower that joins with other records from offset ${from} on, under the same epoch, sets them aside`, () =>
    withRecords(async ({ world, dataProblems }) => {
      await world.broker(3).stop();
      replaceBatches(world, 3, from, RECORD_COUNT);
      await world.start(3);
      await expectRepaired(world, 3);
      deepEqual(
        strayValues(world, 3),
        VALUES.slice(from).map((value) => value.replace("a", "b")),
      );
      match(
        await dataProblems(),
        new RegExp(
          `broker 3: Truncated t-0 from offset 200 to ${from}: .* same leader epoch`,
        ),
      );
    }));
}

for (const id of [1, 2]) {
  const role = id === 1 ? "leader" : "follower";

  Deno.test(`the background check rebuilds a corrupt ${role}`, () =>
    withRecords(async ({ world, dataProblems }) => {
      corrupt(world, id, 50);
      await expectRepaired(world, id);
      ok(
        world.broker(id).lines.some((line) =>
          line.includes("t-0 is corrupt at offset 50")
        ),
      );
      equal(await dataProblems(), "");
    }, { "replica.check.interval.ms": 5000 }));

  Deno.test(`a ${role} that differs from the majority is found on demand, and rebuilt only on request`, () =>
    withRecords(async ({ world, verify, dataProblems }) => {
      deepEqual(await verify(), {
        state: "equal",
        readBytes: 3 * RECORD_COUNT * BATCH_BYTES,
        findings: [],
      });
      replaceBatches(world, id, 20, 22);
      const { state, findings } = await verify();
      equal(state, "bad");
      match(
        findings.join(),
        new RegExp(
          `^the replica on broker ${id} differs .* at offset 20 [^,]*$`,
        ),
      );
      deepEqual(strayValues(world, id), []);
      match(
        await dataProblems(),
        /not rebuilt: run kq cluster verify --repair/,
      );
      equal((await verify(true)).state, "rebuilding");
      await expectRepaired(world, id);
      ok(strayValues(world, id).includes("b020"));
      match(await dataProblems(), /differs .* at offset 20/);
    }));
}

Deno.test("without a good replica nothing is set aside, and health names the corrupt ones", () =>
  withRecords(async ({ world, dataProblems }) => {
    for (const id of [1, 2, 3]) corrupt(world, id, 10 * id);
    await sleep(world.zk.host.clock, 12_000);
    const lines = (await dataProblems()).split("\n");
    deepEqual(
      lines.map((line) =>
        /corrupt at offset (\d+); it is not rebuilt/.exec(line)?.[1]
      ),
      ["10", "20", "30"],
    );
    for (const id of [1, 2, 3]) deepEqual(strayValues(world, id), []);
  }, { "replica.check.interval.ms": 5000 }));

Deno.test("without a majority, only an explicit repair rebuilds a replica", () =>
  withRecords(async ({ world, verify, dataProblems }) => {
    await world.broker(3).stop();
    replaceBatches(world, 1, 20, 21);
    await sleep(world.zk.host.clock, 12_000);
    match(await dataProblems(), /differs .* not rebuilt: no majority/);
    for (const id of [1, 2]) deepEqual(strayValues(world, id), []);
    equal((await verify(true)).state, "rebuilding");
  }, { "replica.check.interval.ms": 5000, "min.insync.replicas": 1 }));

Deno.test("a follower that joins keeps its records if the leader's batch header is corrupt", () =>
  withRecords(async ({ world }) => {
    await world.broker(3).stop();
    const position = (RECORD_COUNT - 3) * BATCH_BYTES + CRC_POSITION;
    world.machines[0].disk.flipBit(LOG, position, 3);
    await world.start(3);
    await sleep(world.zk.host.clock, 3000);
    deepEqual(segmentValues(world.machines[2].disk.readFile(LOG)), VALUES);
    equal(
      world.broker(1).broker.partitions.get("t", 0).leadership.isr.length,
      3,
    );
  }));

Deno.test("a segment file that was deleted under a running broker is rebuilt", () =>
  withRecords(async ({ world, verify }) => {
    world.host(2).disk.remove(LOG);
    equal((await verify(true)).state, "rebuilding");
    await expectRepaired(world, 2);
  }));

for (const [role, id] of [["leader", 1], ["follower", 2]] as const) {
  Deno.test(`a running ${role} notices a deleted segment file, and is rebuilt`, () =>
    withRecords(async ({ world, dataProblems }) => {
      world.host(id).disk.remove(LOG);
      await sleep(world.zk.host.clock, 11_000);
      await expectRepaired(world, id);
      equal(await dataProblems(), "");
    }));
}

Deno.test("health names a deleted segment file if replicas are not compared", () =>
  withRecords(async ({ world, dataProblems }) => {
    world.host(1).disk.remove(LOG);
    await sleep(world.zk.host.clock, 11_000);
    match(await dataProblems(), /t-0 lost the file .*0\.log"; restart/);
  }, { "replica.check.interval.ms": 0 }));

Deno.test("a replica that missed an unclean election is kept if it was reassigned meanwhile", () =>
  withRecords(async ({ world }) => {
    await world.broker(2).stop();
    await world.broker(3).stop();
    const client = await world.broker(1).connect();
    await produceOne(client, "t", batchOf(["last"], { key: "k" }));
    await world.broker(1).stop();
    await world.start(2);
    const { cluster, partitions } = world.broker(2).broker;
    await sleep(world.zk.host.clock, 10_000);
    ok(partitions.get("t", 0).isLeader);
    await cluster.moveReplicas(
      new Map([["t", [{ index: 0, replicas: [2] }]]]),
      1e9,
    );
    await sleep(world.zk.host.clock, 1000);
    await world.start(1);
    deepEqual(strayValues(world, 1), [...VALUES, "last"]);
  }, { "min.insync.replicas": 1, "unclean.leader.election.enable": "true" }));

Deno.test("a rebuild never takes the ISR below min.insync.replicas", () =>
  withRecords(async ({ world, verify }) => {
    corrupt(world, 2, 5);
    match(
      (await verify(true)).findings.join(),
      /would fall below min.insync.replicas/,
    );
  }, { "min.insync.replicas": 3 }));

Deno.test("restart-order fails while a bad replica could become the leader", () =>
  withRecords(async ({ world, verify }) => {
    const restartOrder = () =>
      runCommand(["cluster", "restart-order", "-b", "b1:9092"], {
        host: world.zk.host,
      });
    equal((await restartOrder()).exitCode, 0);
    corrupt(world, 2, 5);
    await verify();
    const { exitCode, stdout, stderr } = await restartOrder();
    equal(exitCode, 3);
    match(stdout, /b1:9092 .* a bad replica may lead t:0/);
    match(stderr, /broker 2: The replica of t-0 is corrupt at offset 5/);
    await verify(true);
    await expectRepaired(world, 2);
    equal((await restartOrder()).exitCode, 0);
  }));

Deno.test("replicas that have compacted to different degrees are equal", () =>
  withRecords(async ({ world, verify }) => {
    await world.broker(1).broker.cluster.setTopicConfig(
      "t",
      new Map([["cleanup.policy", "compact"]]),
    );
    const client = await world.broker(1).connect();
    await produceOne(client, "t", batchOf(["x", "y", "z"], { key: "k" }));
    await sleep(world.zk.host.clock, 1000);
    const log = world.broker(2).broker.partitions.get("t", 0).log!;
    log.roll();
    await world.untilAll(() => log.sizeBytes < 2 * BATCH_BYTES);
    equal(
      world.broker(1).broker.partitions.get("t", 0).log!.cleanedOffset,
      null,
    );
    equal((await verify()).state, "equal");
  }, { "log.cleaner.backoff.ms": 500 }));

Deno.test("health reports a corrupt replica after a restart, until it is repaired", () =>
  withRecords(async ({ world, verify, dataProblems }) => {
    const problemsAfterStart = async () => {
      await world.start(2);
      await world.untilAll(({ broker }) =>
        broker.partitions.get("t", 0).leadership.isr.length === 3
      );
      return await dataProblems();
    };
    corrupt(world, 2, 5);
    await verify();
    await world.broker(2).stop();
    match(
      await problemsAfterStart(),
      /^broker 2: The replica of t-0 is corrupt at offset 5;/,
    );
    await world.broker(2).stop();
    // Flipping the bit again restores the batch.
    corrupt(world, 2, 5);
    equal(await problemsAfterStart(), "");
  }, { "min.insync.replicas": 3 }));

Deno.test("a follower does not truncate to a restarted leader that no controller has confirmed", () =>
  withBrokers(3, async (world) => {
    const { cluster } = world.broker(1).broker;
    for (const id of [2, 3]) await world.broker(id).stop();
    await sleep(world.zk.host.clock, 1000);
    for (const id of [2, 3]) await world.start(id);
    equal(cluster.image.controllerId, 1);
    await cluster.createTopic({
      name: "t",
      assignments: new Map([[0, [2, 3]]]),
    });
    await sleep(world.zk.host.clock, 1000);
    const client = await world.broker(2).connect();
    const { errorCode } = await produceOne(client, "t", batchOf(["kept"]));
    equal(errorCode, ErrorCode.NONE);
    // The controller's session outlasts the restart of the other two.
    for (const machine of world.machines.slice(0, 2)) {
      machine.crash("power", "lost");
    }
    world.machines[1].restart();
    world.kill(3);
    await Promise.all([world.start(2), world.start(3)]);
    await sleep(world.zk.host.clock, 40_000);
    for (const { disk } of world.machines.slice(1)) {
      deepEqual(segmentValues(disk.readFile(LOG)), ["kept"]);
    }
    world.machines[0].restart();
    await world.start(1);
  }, {
    overridesOf: (id) => ({
      "zookeeper.session.timeout.ms": id === 1 ? 20_000 : 4000,
      "log.retention.ms": -1,
    }),
  }));
