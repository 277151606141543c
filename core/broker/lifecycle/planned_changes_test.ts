// Restarts, elections and reassignments that an operator has planned lose no record.

import { deepEqual, equal, match, ok } from "node:assert/strict";
import { ErrorCode } from "../../platform/wire/kafka/errors.ts";
import { ReplicaFetcher } from "../../replication/replicas/follower/replica_fetcher.ts";
import { replace } from "../../testing/scenarios/safeguards.ts";
import { caseCount } from "../../testing/thoroughness.ts";
import {
  type ReplicatedTopic,
  withReplicatedTopic,
} from "../../testing/fixtures/replicated_topic.ts";
import { clusterHealth } from "../../tools/health/cluster_health.ts";

/** Writes during a change, without waiting for responses. @returns The acknowledged values. */
async function acknowledgedDuring(
  topic: ReplicatedTopic,
  acks: number,
  change: () => Promise<void>,
): Promise<string[]> {
  const { world } = topic;
  // Followers are always a few records behind.
  for (const from of world.ids) {
    for (const to of world.ids) {
      world.machine(1).net.slow(`n${from}`, `n${to}`, from === to ? 0 : 8);
    }
  }
  const acknowledged: string[] = [];
  let isDone = false;
  const writing = (async () => {
    for (let count = 0; !isDone; count++) {
      topic.write("k", `${count}`, acks).then(
        (code) => code === 0 && acknowledged.push(`${count}`),
        () => {},
      );
      await topic.wait(7);
    }
  })();
  await topic.wait(100);
  await change();
  isDone = true;
  await writing;
  await topic.wait(1000);
  ok(acknowledged.length > 10);
  return acknowledged;
}

/** The acknowledged values that the leader lacks. */
async function lostDuring(
  topic: ReplicatedTopic,
  acks: number,
  change: () => Promise<void>,
): Promise<string[]> {
  const acknowledged = await acknowledgedDuring(topic, acks, change);
  const held = new Set(topic.values(topic.state.leader));
  return acknowledged.filter((value) => !held.has(value));
}

async function expectNoLoss(
  topic: ReplicatedTopic,
  acks: number,
  change: () => Promise<void>,
): Promise<void> {
  deepEqual(await lostDuring(topic, acks, change), []);
  deepEqual(topic.strayFiles, []);
  deepEqual((await clusterHealth(topic.admin)).dataProblems, []);
}

function controllerOf({ world }: ReplicatedTopic) {
  return world.broker(world.broker(1).cluster.image.controllerId).cluster;
}

async function reassign(
  topic: ReplicatedTopic,
  replicas: number[],
): Promise<void> {
  await controllerOf(topic).moveReplicas(
    new Map([["t", [{ index: 0, replicas }]]]),
  );
}

const CHANGES: Record<string, (topic: ReplicatedTopic) => Promise<void>> = {
  "a restart of the leader": async (topic) => {
    await topic.world.stop(1);
    await topic.world.start([1]);
    await topic.untilLedBy(1);
  },
  "a preferred election": async (topic) => {
    for (const replicas of [[2, 3, 1], [3, 1, 2]]) {
      await reassign(topic, replicas);
      await controllerOf(topic).electLeader({
        topic: "t",
        index: 0,
        election: "preferred",
      });
      await topic.untilLedBy(replicas[0]);
    }
  },
  "a reassignment that removes the leader": async (topic) => {
    await reassign(topic, [2, 3]);
    await topic.untilLedBy(2);
  },
};

for (const [name, change] of Object.entries(CHANGES)) {
  Deno.test(`${name} loses no record with acks=1`, () =>
    withReplicatedTopic(
      {},
      (topic) => expectNoLoss(topic, 1, () => change(topic)),
    ));

  // A producer repeats a failed write, so a stored one would become a duplicate.
  Deno.test(`${name} stores only the acknowledged writes of a producer without idempotence`, () =>
    withReplicatedTopic({}, async (topic) => {
      const acknowledged = await acknowledgedDuring(
        topic,
        -1,
        () => change(topic),
      );
      deepEqual(
        new Set(topic.values(topic.state.leader)),
        new Set(acknowledged),
      );
    }));
}

/** Stops all nodes, up to `gapMs` apart, and starts the last one last. */
async function restartAll(
  topic: ReplicatedTopic,
  seed: number,
  gapMs: number,
): Promise<void> {
  const { world } = topic;
  const order = world.ids.map((id) => (id + seed) % 3 + 1);
  await Promise.all(order.map(async (id, place) => {
    await topic.wait(place * world.host.random() * gapMs);
    await world.stop(id);
  }));
  await world.start(order.slice(0, 2));
  await topic.wait(500);
  await world.start(order.slice(2));
  await topic.untilLedBy(1);
}

for (const [acks, gapMs] of [[1, 0], [-1, 400]]) {
  for (let seed = 6; seed < 6 + caseCount(acks === 1 ? 1 : 4, 60); seed++) {
    Deno.test(`a restart of all nodes leaves no -stray folder (acks=${acks}, seed ${seed})`, () =>
      withReplicatedTopic(
        { seed },
        (topic) =>
          expectNoLoss(topic, acks, () => restartAll(topic, seed, gapMs)),
      ));
  }
}

// The last node accepts acks=1 after the others have left the ISR, and another node may lead after the start.
for (let seed = 11; seed < 11 + caseCount(2, 60); seed++) {
  Deno.test(`if nodes stop one at a time, truncated records with acks=1 are kept and reported (seed ${seed})`, () =>
    withReplicatedTopic({ seed }, async (topic) => {
      const lost = await lostDuring(
        topic,
        1,
        () => restartAll(topic, seed, 100),
      );
      const { dataProblems } = await clusterHealth(topic.admin);
      const kept = new Set(topic.strayValues);
      deepEqual(lost.filter((value) => !kept.has(value)), []);
      equal(topic.strayFiles.length > 0, lost.length > 0);
      equal(dataProblems.length > 0, lost.length > 0);
    }));
}

Deno.test("a leader whose followers cannot catch up stops after a bound, and keeps their missing records", () =>
  withReplicatedTopic({
    settings: { "controller.fast.failover.enable": "false" },
  }, async (topic) => {
    const { world } = topic;
    const { net } = world.machine(1);
    for (const from of ["n2", "n3"]) net.blockPort(from, "n1", 9092);
    equal(await topic.write("k", "only here", 1), 0);
    await world.stop(1);
    match(
      world.lines.join("\n"),
      /The ISR of t-0 has not caught up within 5000 ms/,
    );
    net.resetConnections("n1");
    net.heal();
    await world.start([1]);
    await topic.untilLedBy(1);
    ok(topic.strayFiles.length > 0);
  }));

Deno.test("a leader accepts all writes again if the announced change does not come", () =>
  withReplicatedTopic({}, async (topic) => {
    const { leaderEpoch } = topic.state;
    await topic.world.broker(1).handover.prepare([{
      topic: "t",
      index: 0,
      leaderEpoch,
    }]);
    equal(await topic.write("k", "a", 1), ErrorCode.NOT_LEADER_OR_FOLLOWER);
    equal(await topic.write("k", "b", -1), ErrorCode.NOT_LEADER_OR_FOLLOWER);
    const idempotent = { producerId: 7, producerEpoch: 0, baseSequence: 0 };
    equal(await topic.write("k", "b", -1, idempotent), 0);
    await topic.wait(5000);
    equal(await topic.write("k", "b", -1), 0);
    equal(await topic.write("k", "c", 1), 0);
  }));

Deno.test("a restarted node neither joins the ISR nor leads before its peers reach it", () =>
  withReplicatedTopic({}, async (topic) => {
    const { world } = topic;
    const { net } = world.machine(1);
    await world.stop(1);
    for (const from of ["n2", "n3", "client"]) net.blockPort(from, "n1", 9092);
    await world.start([1]);
    for (let second = 0; second < 8; second++) {
      await topic.wait(1000);
      deepEqual(topic.state.isr.toSorted(), [2, 3]);
      equal(await topic.write("k", "a"), 0);
    }
    net.heal();
    await topic.untilLedBy(1);
  }));

Deno.test("the controller does other work while a cancellation waits for a handover", () =>
  withReplicatedTopic({}, async (topic) => {
    const controller = controllerOf(topic);
    await reassign(topic, [1]);
    await topic.untilLedBy(1);
    // Broker 3 does not catch up, so the reassignment stays in progress.
    const restore = replace(
      ReplicaFetcher,
      "follow",
      (follow) =>
        function (this: ReplicaFetcher, partition) {
          if (
            partition !== topic.world.broker(3).partitions.find("t", 0)
          ) follow.call(this, partition);
        },
    );
    try {
      await reassign(topic, [2, 3]);
      await topic.wait(1000);
      await controller.electLeader({
        topic: "t",
        index: 0,
        election: "preferred",
      });
      let isPrepared = false;
      controller.prepareHandoversWith(async () => {
        await topic.wait(5000);
        isPrepared = true;
      });
      const canceling = reassign(topic, [1]);
      await topic.wait(100);
      await controller.throttleMoves(null);
      equal(isPrepared, false);
      await canceling;
      equal(isPrepared, true);
      await topic.untilLedBy(1);
    } finally {
      restore();
    }
  }));
