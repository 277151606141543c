import { deepStrictEqual, strictEqual } from "node:assert/strict";
import type { ClusterImage, PartitionImage } from "./cluster_image.ts";
import { PendingPartitionStates } from "./pending_partition_states.ts";
import { emptyImage } from "./image_draft.ts";

function partition(partitionEpoch: number, leader: number): PartitionImage {
  return {
    index: 0,
    replicas: [1, 2],
    addingReplicas: [],
    removingReplicas: [],
    leader,
    leaderEpoch: partitionEpoch,
    isr: [leader],
    controllerEpoch: 1,
    partitionEpoch,
  };
}

function imageWith(read: PartitionImage, topicId = "id"): ClusterImage {
  const topic = {
    name: "t",
    topicId,
    partitions: [read],
    config: new Map(),
  };
  return {
    ...emptyImage("c"),
    topics: new Map([["t", topic]]),
    topicsById: new Map([[topicId, topic]]),
  };
}

const leaderIn = (image: ClusterImage) =>
  image.topics.get("t")?.partitions[0].leader;

Deno.test("a controller update applies until the znodes show it, or something newer", () => {
  const heard = new PendingPartitionStates();
  const old = imageWith(partition(3, 1));
  strictEqual(heard.over(old), old);
  heard.add({ topicId: "id", partitions: [partition(4, 2)] });
  strictEqual(leaderIn(heard.over(old)), 2);
  // An ensemble server may lag, and return the old state once more.
  strictEqual(leaderIn(heard.over(imageWith(partition(3, 1)))), 2);
  const newer = imageWith(partition(5, 1));
  strictEqual(heard.over(newer), newer);
  // It is forgotten by then.
  strictEqual(leaderIn(heard.over(old)), 1);
});

Deno.test("an older state, or one of an earlier topic with the same name, changes nothing", () => {
  const heard = new PendingPartitionStates();
  const image = imageWith(partition(3, 1));
  heard.add({ topicId: "id", partitions: [partition(3, 2)] });
  strictEqual(heard.over(image), image);
  heard.add({ topicId: "former", partitions: [partition(9, 2)] });
  strictEqual(heard.over(image), image);
  heard.add({ topicId: "id", partitions: [partition(5, 2)] });
  heard.add({ topicId: "id", partitions: [partition(4, 1)] });
  strictEqual(leaderIn(heard.over(image)), 2);
});

Deno.test("a topic that is being deleted is gone at once, but its successor with the same name is not", () => {
  const heard = new PendingPartitionStates();
  heard.addDeleted("id");
  const image = heard.over(imageWith(partition(3, 1)));
  deepStrictEqual([image.topics.size, image.topicsById.size], [0, 0]);
  const next = imageWith(partition(0, 1), "next");
  strictEqual(heard.over(next), next);
});

Deno.test("a controller update adds a replica, but only the znodes remove one", () => {
  const heard = new PendingPartitionStates();
  const image = imageWith(partition(3, 1));
  const replicasWith = (
    replicas: readonly number[],
    partitionEpoch: number,
  ) => {
    const state = { ...partition(partitionEpoch, 1), replicas };
    heard.add({ topicId: "id", partitions: [state] });
    return heard.over(image).topics.get("t")?.partitions[0].replicas;
  };
  deepStrictEqual(replicasWith([3, 1, 2], 4), [3, 1, 2]);
  deepStrictEqual(replicasWith([1], 5), [1, 2]);
});
