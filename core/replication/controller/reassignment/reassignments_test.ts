// When the controller raises a topic's replication factor by itself, depending on the
// brokers.

import { deepEqual, equal } from "node:assert/strict";
import type { ZnodeClient } from "../../../platform/coordination/znode_client.ts";
import type {
  BrokerImage,
  ClusterImage,
  TopicImage,
} from "../../metadata/cluster_image.ts";
import { Reassignments } from "./reassignments.ts";

function brokersOf(kinds: readonly boolean[]): Map<number, BrokerImage> {
  return new Map(kinds.map((isKq, index) => [index + 1, {
    id: index + 1,
    epoch: 1,
    endpoints: [],
    rack: null,
    features: {},
    ...(isKq && { isKq }),
  }]));
}

const topic: TopicImage = {
  name: "__consumer_offsets",
  topicId: "id",
  config: new Map(),
  partitions: [{
    index: 0,
    replicas: [1],
    addingReplicas: [],
    removingReplicas: [],
    leader: 1,
    leaderEpoch: 0,
    isr: [1],
    controllerEpoch: 1,
    partitionEpoch: 0,
  }],
};

/** @returns The log messages about added replicas. */
async function raised(
  kinds: readonly boolean[],
  fenced: readonly number[] = [],
): Promise<string[]> {
  const lines: string[] = [];
  const wanted = new Error("about to write");
  const moves = new Reassignments({
    handovers: { isReady: () => true },
    znodes: { get: () => Promise.reject(wanted) } as Partial<
      ZnodeClient
    > as ZnodeClient,
    wantedReplicas: () => new Map([[topic.name, 3]]),
    logger: (line) => lines.push(line),
  });
  const image = {
    brokers: brokersOf(kinds),
    topics: new Map([[topic.name, topic]]),
    brokerConfigs: new Map(),
    brokerDefaultConfig: new Map(),
  } as Partial<ClusterImage> as ClusterImage;
  try {
    const rules = { isLeftAlone: () => false, fenced: new Set(fenced) };
    await moves.advance(image, { epoch: 1, epochVersion: 1 }, rules);
  } catch (error) {
    equal(error, wanted);
  }
  return lines;
}

Deno.test("topics get more replicas only if all brokers run kq and none is shutting down", async () => {
  equal((await raised([true, true, true])).length, 1);
  deepEqual(await raised([true, true]), []);
  deepEqual(await raised([true, true, true, false]), []);
  deepEqual(await raised([true, true, true, true], [4]), []);
});
