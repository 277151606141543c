// A replica of a compacted topic is offline or slow while the others remove tombstones and markers.

import { deepEqual, equal, match, ok } from "node:assert/strict";
import { DAY_MS } from "../../platform/base/units.ts";
import { MissedTombstones } from "../../replication/replicas/follower/missed_tombstones.ts";
import { batchOf } from "../../testing/fixtures/broker_fixture.ts";
import { replace } from "../../testing/scenarios/safeguards.ts";
import {
  type Verification,
  verifyReplicas,
} from "../../tools/health/verify_replicas.ts";
import {
  type ReplicatedTopic,
  withReplicatedTopic,
} from "../../testing/fixtures/replicated_topic.ts";
import { clusterHealth } from "../../tools/health/cluster_health.ts";

const OPTIONS = {
  settings: { "log.cleaner.backoff.ms": 200 },
  topic: {
    "cleanup.policy": "compact",
    "delete.retention.ms": "300",
    "segment.ms": "100",
    "min.cleanable.dirty.ratio": "0.01",
  },
};
const PRODUCER = { producerId: 7, producerEpoch: 0 };

/** Writes one key often enough for the cleaners to drop all that they may. */
async function churn(topic: ReplicatedTopic): Promise<void> {
  for (let round = 0; round < 8; round++) {
    equal(await topic.write("tick", "tick"), 0);
    await topic.wait(500);
  }
}

function leaderOf({ world, state }: ReplicatedTopic) {
  return world.broker(state.leader).partitions.get("t", 0);
}

async function beginTransaction(
  topic: ReplicatedTopic,
  value: string,
  baseSequence = 0,
): Promise<void> {
  const nowMs = topic.world.host.clock.wallMs();
  const batch = batchOf([value], {
    ...PRODUCER,
    key: value,
    baseSequence,
    isTransactional: true,
    timestampMs: nowMs,
  });
  leaderOf(topic).append(batch, { nowMs, needsAll: true });
  await topic.wait(100);
}

function endTransaction(topic: ReplicatedTopic, isCommit: boolean): void {
  leaderOf(topic).appendMarker(
    { ...PRODUCER, isCommit, coordinatorEpoch: 0 },
    topic.world.host.clock.wallMs(),
  );
}

async function verify(
  { admin }: ReplicatedTopic,
  repairs = false,
): Promise<Verification> {
  const [{ partitions }] = await admin.describeTopics(["t"]);
  return await verifyReplicas(admin, partitions[0], {
    bytesPerSecond: null,
    repairs,
  });
}

async function holdsTombstone(
  topic: ReplicatedTopic,
  id: number,
): Promise<boolean> {
  const { batches } = await topic.log(id).lookups.checksums({
    startOffset: 1,
    endOffset: 2,
    verifiesRecords: false,
  });
  return batches.length > 0;
}

/** Each leaves node 1 stopped, with a record "gone" that the others have removed without a trace. */
const OUTAGES: Record<string, (topic: ReplicatedTopic) => Promise<void>> = {
  "a tombstone": async (topic) => {
    await topic.write("ada", "gone");
    await topic.world.stop(1);
    await topic.write("ada", null);
    await churn(topic);
    equal(await holdsTombstone(topic, 2), false, "a dead node delays nothing");
  },
  ...Object.fromEntries(
    Object.entries({
      "delete.retention.ms was raised": {
        ...OPTIONS.topic,
        "delete.retention.ms": `${DAY_MS}`,
      },
      "compaction was turned off": { "retention.ms": "-1" },
    }).map((
      [change, config],
    ) => [`a tombstone before ${change}`, async (topic: ReplicatedTopic) => {
      await OUTAGES["a tombstone"](topic);
      await topic.world.broker(2).cluster.setTopicConfig(
        "t",
        new Map(Object.entries(config)),
      );
    }]),
  ),
  "a tombstone, in an old snapshot": async (topic) => {
    await topic.write("ada", "gone");
    const volume = topic.world.snapshot(1);
    await topic.write("ada", null);
    await churn(topic);
    await topic.world.stop(1);
    topic.world.restore(1, volume);
  },
  "the last marker of a producer": async (topic) => {
    await beginTransaction(topic, "gone");
    await topic.world.stop(1);
    endTransaction(topic, false);
    await churn(topic);
  },
  "an abort marker before a commit": async (topic) => {
    await beginTransaction(topic, "gone");
    await topic.world.stop(1);
    endTransaction(topic, false);
    await beginTransaction(topic, "kept", 1);
    endTransaction(topic, true);
    await churn(topic);
  },
};

for (const [name, outage] of Object.entries(OUTAGES)) {
  Deno.test(`a replica that has missed ${name} serves what the others do`, () =>
    withReplicatedTopic(OPTIONS, async (topic) => {
      await outage(topic);
      await topic.world.start([1]);
      await topic.untilLedBy(1);
      ok(!topic.values(1).includes("gone"));
      equal(topic.log(1).lastStableOffset, topic.log(2).logEndOffset);
      equal((await verify(topic)).state, "equal");
      deepEqual(topic.strayFiles, []);
      deepEqual((await clusterHealth(topic.admin)).dataProblems, []);
    }));
}

for (const name of ["a tombstone", "an abort marker before a commit"]) {
  Deno.test(`verification repairs a replica that has missed ${name} under an older release`, async () => {
    const restore = replace(
      MissedTombstones,
      "decide",
      () => () => "append",
    );
    await withReplicatedTopic(OPTIONS, async (topic) => {
      await OUTAGES[name](topic);
      await topic.world.start([1]);
      await topic.untilLedBy(1);
      ok(topic.values(1).includes("gone"));
      match(
        (await verify(topic, true)).findings.join("\n"),
        /^the replica on broker 1 differs .* offset 0 \(it is being rebuilt\)$/,
      );
      await topic.wait(3000);
      ok(!topic.values(1).includes("gone"));
      equal((await verify(topic)).state, "equal");
    }).finally(restore);
  });
}

Deno.test("a short outage causes no rebuild", () =>
  withReplicatedTopic({
    ...OPTIONS,
    topic: { ...OPTIONS.topic, "delete.retention.ms": `${DAY_MS}` },
  }, async (topic) => {
    await topic.write("tick", "first");
    await topic.world.stop(1);
    await churn(topic);
    await topic.world.start([1]);
    await topic.untilLedBy(1);
    deepEqual(
      topic.world.lines.filter((line) => line.includes("Rebuilding")),
      [],
    );
    equal((await verify(topic)).state, "equal");
  }));

Deno.test("tombstones wait for a registered replica outside the ISR, for at most a week", () =>
  withReplicatedTopic(OPTIONS, async (topic) => {
    const { world } = topic;
    await topic.write("ada", "gone");
    world.machine(1).net.blockPort("n3", "n1", 9092);
    await topic.wait(9000);
    deepEqual(topic.state.isr.toSorted(), [1, 2]);
    await topic.write("ada", null);
    await churn(topic);
    ok(!topic.values(1).includes("gone"));
    equal(await holdsTombstone(topic, 1), true);
    for (const id of world.ids) world.machine(id).clock.jumpWall(7 * DAY_MS);
    await churn(topic);
    equal(await holdsTombstone(topic, 1), false);
    world.machine(1).net.heal();
    await topic.untilLedBy(1);
    ok(!topic.values(3).includes("gone"));
  }));

Deno.test("a follower that lags briefly keeps its log, even if the timestamps are old", () =>
  withReplicatedTopic({
    ...OPTIONS,
    topic: { ...OPTIONS.topic, "delete.retention.ms": `${DAY_MS}` },
  }, async (topic) => {
    const { world } = topic;
    const { net } = world.machine(1);
    for (const id of world.ids) world.machine(id).clock.jumpWall(30 * DAY_MS);
    await topic.wait(2000);
    await topic.write("tick", "first");
    net.blockPort("n3", "n1", 9092);
    await topic.wait(9000);
    await churn(topic);
    net.heal();
    await topic.untilLedBy(1);
    deepEqual(world.lines.filter((line) => line.includes("Rebuilding")), []);
    equal((await verify(topic)).state, "equal");
  }));
