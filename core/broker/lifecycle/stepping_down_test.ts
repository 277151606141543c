// A node that holds evidence against itself gives up its leaderships, and the others keep running.

import { deepEqual, equal, match, ok } from "node:assert/strict";
import { createAdmin } from "../../client/admin.ts";
import { OFFSETS_TOPIC } from "../../coordinators/groups/group_coordinator.ts";
import type { PartitionLog } from "../../log/partition_log.ts";
import { CONTROLLER_PORT } from "../../testing/fixtures/kraft_world.ts";
import {
  type ReplicatedTopic,
  withReplicatedTopic,
} from "../../testing/fixtures/replicated_topic.ts";
import { clusterHealth } from "../../tools/health/cluster_health.ts";
import { sleep } from "../../platform/host/host.ts";

function corruptLastRecord(
  { world }: ReplicatedTopic,
  { segments: { first } }: PartitionLog,
  brokerId = 1,
): void {
  world.machine(brokerId).disk.flipBit(first.log.path, first.sizeBytes - 2);
}

Deno.test("a leader whose large packets are dropped is replaced, and stays out until they pass", () =>
  withReplicatedTopic({}, async (topic) => {
    const { net } = topic.world.machine(1);
    const state = () => topic.world.broker(2).partitions.get("t", 0).leadership;
    net.splitProbability = 0;
    net.resetConnections();
    await topic.wait(3000);
    await topic.untilLedBy(1);
    net.limitPackets("n1", 1400);
    topic.write("k", "x".repeat(5000)).catch(() => {});
    await topic.wait(12_000);
    deepEqual(state().isr.toSorted(), [2, 3]);
    const { partitionEpoch } = state();
    await topic.wait(15_000);
    equal(state().partitionEpoch, partitionEpoch);
    net.heal();
    await topic.wait(8000);
    equal(state().isr.length, 3);
  }));

Deno.test("a replica whose compaction meets a wrong checksum is rebuilt, and health says so meanwhile", () =>
  withReplicatedTopic({
    settings: { "log.cleaner.backoff.ms": 200 },
    topic: { "cleanup.policy": "compact" },
  }, async (topic) => {
    const { net } = topic.world.machine(1);
    const value = "x".repeat(50_000);
    await topic.write("k", value);
    corruptLastRecord(topic, topic.log(1));
    net.slow("n2", "n1", 200);
    topic.log(1).roll();
    let report = "";
    for (let i = 0; i < 30 && !report.includes("being rebuilt"); i++) {
      await topic.wait(200);
      report = (await clusterHealth(topic.admin)).dataProblems.join();
    }
    match(
      report,
      /^broker 1: The replica of t-0 was damaged, and is being rebuilt/,
    );
    net.heal();
    await topic.wait(3000);
    deepEqual(topic.values(1), [value]);
    deepEqual(
      topic.world.lines.filter((line) => line.includes("Failed to read")),
      [],
    );
    deepEqual((await clusterHealth(topic.admin)).dataProblems, []);
  }));

Deno.test("a group coordinator that cannot load its partition hands it over", () =>
  withReplicatedTopic(
    { settings: { "offsets.topic.num.partitions": 1 } },
    async (topic) => {
      const { world, admin } = topic;
      await world.broker(1).cluster.createTopic({
        name: OFFSETS_TOPIC,
        assignments: new Map([[0, [1, 2, 3]]]),
      });
      await admin.alterGroupOffsets("g", [{
        topic: "t",
        partition: 0,
        offset: 7,
      }]);
      corruptLastRecord(topic, world.broker(1).logDirs.log(OFFSETS_TOPIC, 0)!);
      await world.stop(1);
      await world.start([1]);
      await topic.wait(1000);
      await admin.electLeaders("preferred", null);
      await topic.wait(2000);
      const [{ value }] = await admin.listGroupOffsets([{
        group: "g",
        partitions: null,
      }]);
      equal(value![0].offset, 7);
      ok(topic.strayFiles.length > 0);
    },
  ));

Deno.test("a leader is rebuilt if a follower fetches a wrong checksum from it", () =>
  withReplicatedTopic(
    { settings: { "min.insync.replicas": 1 } },
    async (topic) => {
      await topic.world.stop(3);
      await topic.write("k", "kept");
      corruptLastRecord(topic, topic.log(1));
      await topic.world.start([3]);
      await topic.wait(5000);
      for (const id of topic.world.ids) deepEqual(topic.values(id), ["kept"]);
    },
  ));

Deno.test("a wrong epoch in the newest batch starts no metadata recovery", () =>
  withReplicatedTopic({}, async (topic) => {
    const { world } = topic;
    await topic.write("k", "kept");
    const { path } = topic.log(1).segments.first.log;
    const intact = [topic.log(2), topic.log(3)];
    world.kill(1);
    world.machine(1).disk.flipBit(path, 15, 6);
    await world.start([1]);
    await topic.wait(5000);
    ok(intact.every(({ isOpen }) => isOpen));
    deepEqual(
      world.machine(1).disk.readFile(path),
      world.machine(2).disk.readFile(path),
    );
    deepEqual((await clusterHealth(topic.admin)).dataProblems, []);
  }));

Deno.test("health names only the voter that is cut off, whichever broker it asks", () =>
  withReplicatedTopic({}, async ({ world }) => {
    const { net } = world.machine(1);
    for (const other of ["n2", "n3"]) {
      net.blockPort("n1", other, CONTROLLER_PORT);
      net.blockPort(other, "n1", CONTROLLER_PORT);
    }
    await sleep(world.host.clock, 20_000);
    for (const id of [1, 1, 1, 2]) {
      const admin = createAdmin(world.host, {
        "bootstrap.servers": `n${id}:9092`,
      });
      const { voters, problems } = await clusterHealth(admin);
      deepEqual(
        voters.map(({ isOnline }) => isOnline),
        [false, true, true],
        `${problems}`,
      );
      admin.close();
    }
    net.heal();
  }));

Deno.test("a leader's wrong epoch does not mark its only follower as damaged", () =>
  withReplicatedTopic({}, async (topic) => {
    await topic.write("k", "kept");
    await topic.world.stop(3);
    const { segments, integrity } = topic.log(1);
    topic.world.machine(1).disk.flipBit(segments.first.log.path, 15, 6);
    integrity.suspectCorruption(0);
    await topic.wait(2000);
    equal(topic.log(2).integrity.corruptOffset, undefined);
    match(
      (await clusterHealth(topic.admin)).dataProblems.join(),
      /differs from another in-sync replica at offset 0/,
    );
  }));

Deno.test("a corrupt leader that the ISR needs hands over, and is rebuilt when the ISR has grown", () =>
  withReplicatedTopic({
    settings: {
      "auto.leader.rebalance.enable": "true",
      "leader.imbalance.check.interval.seconds": 2,
    },
  }, async (topic) => {
    const { world, admin } = topic;
    const state = () => world.broker(2).partitions.get("t", 0).leadership;
    await world.stop(3);
    await topic.write("k", "kept");
    const { leaderEpoch } = state();
    corruptLastRecord(topic, topic.log(1));
    topic.log(1).integrity.suspectCorruption(0);
    await topic.wait(12_000);
    deepEqual([state().leaderId, state().leaderEpoch, state().isr.toSorted()], [
      2,
      leaderEpoch + 1,
      [1, 2],
    ]);
    match(
      (await clusterHealth(admin)).dataProblems.join(),
      /min.insync.replicas \(bring another replica back/,
    );
    await world.start([3]);
    await topic.wait(12_000);
    for (const id of world.ids) deepEqual(topic.values(id), ["kept"]);
    deepEqual((await clusterHealth(admin)).dataProblems, []);
    equal(state().leaderId, 1);
  }));

Deno.test("two corrupt replicas do not take turns as leader", () =>
  withReplicatedTopic({}, async (topic) => {
    const { world } = topic;
    const state = () => world.broker(2).partitions.get("t", 0).leadership;
    await world.stop(3);
    for (const id of [1, 2]) {
      await topic.write("k", "value");
      corruptLastRecord(topic, topic.log(id), id);
    }
    const { leaderEpoch } = state();
    for (const id of [1, 2]) {
      topic.log(id).integrity.suspectCorruption(0);
      await topic.wait(6000);
    }
    equal(topic.log(2).integrity.corruptOffset, 1);
    deepEqual([state().leaderId, state().leaderEpoch], [2, leaderEpoch + 1]);
  }));

Deno.test("an acks=1 record that a stall has rejected does not count as acknowledged", () =>
  withReplicatedTopic({}, async (topic) => {
    const { world } = topic;
    await topic.write("k", "first");
    const { writers } = world.machine(1).disk;
    const partition = world.broker(1).partitions.get("t", 0);
    writers!.hungPath = "/data";
    for (const other of ["n2", "n3"]) {
      world.machine(1).net.slow(other, "n1", 500);
    }
    ok(await topic.write("k", "rejected", 1) !== 0);
    writers!.resume();
    await topic.wait(100);
    deepEqual([
      partition.isLeader,
      topic.log(1).writtenEndOffset,
      partition.acks.endOffset,
    ], [true, 2, 1]);
    world.machine(1).net.heal();
  }));
