// How a leader handles its followers, and updates that race with each other.

import { deepStrictEqual, strictEqual, throws } from "node:assert/strict";
import { sleep } from "../../platform/host/host.ts";
import { testBatch } from "../../testing/fixtures/log_fixture.ts";
import {
  LEADING,
  type PartitionScene,
  withPartition,
} from "../../testing/fixtures/partition_fixture.ts";
import { readPartition } from "../../broker/fetch/read_partition.ts";

function append({ partition }: PartitionScene, ...values: string[]): void {
  partition.append(testBatch(values), { nowMs: 0, needsAll: false });
}

function fetched({ partition }: PartitionScene, id: number, end: number): void {
  const fetch = {
    brokerId: id,
    brokerEpoch: 7,
    endOffset: end,
    startOffset: 0,
  };
  partition.followerFetched(fetch, LEADING.leaderEpoch);
}

Deno.test("a leader that writes nothing leaves its epoch in the log (KAFKA-7415)", () =>
  withPartition(({ partition, log }) => {
    partition.update({ ...LEADING, leaderEpoch: 3 }, log);
    strictEqual(log.leaderEpochs.latestEpoch, 3);
  }));

Deno.test("the high watermark advances once a lagging follower has left the ISR (KAFKA-13091)", () =>
  withPartition(async (scene) => {
    const { sim, partition, log } = scene;
    partition.update({ ...LEADING, replicas: [1, 2] }, log);
    append(scene, "a", "b");
    fetched(scene, 2, 1);
    strictEqual(log.highWatermark, 1);
    await sleep(sim.host.clock, 5000);
    partition.isrConfirmed({ leaderEpoch: 1, partitionEpoch: 2, isr: [1] });
    strictEqual(log.highWatermark, 2);
  }));

Deno.test("the controller's response applies only if no newer state is known (KAFKA-12686)", () =>
  withPartition((scene) => {
    const { partition, log, proposals } = scene;
    partition.update({ ...LEADING, partitionEpoch: 5 }, log);
    fetched(scene, 2, 0);
    fetched(scene, 3, 0);
    deepStrictEqual(proposals, [[1, 2, 3]]);
    const late = { leaderEpoch: 1, partitionEpoch: 4, isr: [1] };
    partition.isrConfirmed(late);
    partition.isrConfirmed({ ...late, leaderEpoch: 0, partitionEpoch: 9 });
    deepStrictEqual(partition.leadership.isr, [1, 2]);
    deepStrictEqual(partition.leaderState?.proposed, [1, 2, 3]);
    partition.isrConfirmed({ ...late, partitionEpoch: 6, isr: [1, 2, 3] });
    deepStrictEqual(partition.leadership.isr, [1, 2, 3]);
  }));

Deno.test("an ISR member whose offset falls below the high watermark is removed at once", () =>
  withPartition((scene) => {
    const { partition, log, proposals } = scene;
    partition.update(LEADING, log);
    append(scene, "a", "b");
    fetched(scene, 2, 2);
    deepStrictEqual(proposals, []);
    fetched(scene, 2, 0);
    deepStrictEqual(proposals, [[1]]);
  }));

const READ = {
  apiVersion: 17,
  maxBytes: 100,
  minOneBatch: true,
  isCommittedOnly: false,
};

const from = (fetchOffset: number, lastFetchedEpoch = -1) => ({
  topicKey: "t",
  partition: 0,
  fetchOffset,
  maxBytes: 100,
  currentLeaderEpoch: 1,
  lastFetchedEpoch,
});

Deno.test("a broker that may have lost its leadership does not report the log end to readers", () =>
  withPartition(({ partition, log }) => {
    const read = () =>
      readPartition(partition, from(5), { ...READ, fromAnyReplica: true });
    partition.update({ ...LEADING, leaderId: -1 }, log);
    throws(read, { errorName: "NOT_LEADER_OR_FOLLOWER" });
    partition.update({ ...LEADING, leaderId: 2 }, log);
    throws(read, { errorName: "OFFSET_OUT_OF_RANGE" });
  }));

Deno.test("a follower below the log start offset gets OFFSET_OUT_OF_RANGE, not a diverging epoch (KAFKA-12996)", () =>
  withPartition((scene) => {
    const { partition, log } = scene;
    partition.update({ ...LEADING, replicas: [1, 2], isr: [1] }, log);
    append(scene, "a", "b", "c");
    partition.deleteRecordsBefore(2);
    const read = (offset: number) =>
      readPartition(partition, from(offset, 0), { ...READ, isFollower: true });
    throws(() => read(1), { errorName: "OFFSET_OUT_OF_RANGE" });
  }));
