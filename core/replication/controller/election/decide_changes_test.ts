import { deepStrictEqual } from "node:assert/strict";
import type {
  ClusterImage,
  PartitionImage,
} from "../../metadata/cluster_image.ts";
import { decideChanges } from "./decide_changes.ts";
import { emptyImage } from "../../metadata/image_draft.ts";

/** Brokers by id and broker epoch; partitions of a topic `t`. */
function imageOf(
  epochs: { readonly [id: number]: number },
  partitions: readonly Partial<PartitionImage>[],
): ClusterImage {
  const brokers = Object.entries(epochs).map(([id, epoch]) => ({
    id: Number(id),
    epoch,
    endpoints: [],
    rack: null,
    features: {},
  }));
  const topic = {
    name: "t",
    topicId: "id",
    config: new Map(),
    partitions: partitions.map((each, index) => ({
      index,
      replicas: [1, 2, 3],
      addingReplicas: [],
      removingReplicas: [],
      leader: 1,
      leaderEpoch: 4,
      isr: [1, 2, 3],
      isrEpochs: [10, 20, 30],
      controllerEpoch: 1,
      partitionEpoch: 7,
      ...each,
    })),
  };
  return {
    ...emptyImage("c"),
    brokers: new Map(brokers.map((broker) => [broker.id, broker])),
    topics: new Map([["t", topic]]),
  };
}

type Rules = Parameters<typeof decideChanges>[1];

/** The decisions, in short form: `index leader/epoch isr registrations @version`. */
function decide(image: ClusterImage, rules: Partial<Rules> = {}): string[] {
  return decideChanges(image, {
    topics: image.topics.values(),
    isUncleanAllowed: () => false,
    isLeftAlone: () => false,
    ...rules,
  }).map(({ topic, index, state, partitionEpoch }) => {
    const { leader, leaderEpoch, isr, isrEpochs } = state;
    return `${topic}-${index} ${leader}/${leaderEpoch} ${isr} ${isrEpochs} @${partitionEpoch}`;
  });
}

const ALL = { 1: 10, 2: 20, 3: 30 };

Deno.test("nothing changes in a healthy cluster", () => {
  deepStrictEqual(decide(imageOf(ALL, [{}, { leader: 2 }])), []);
});

Deno.test("a dead broker leaves the ISR, and the others stay with their registered broker epochs", () => {
  const image = imageOf({ 2: 20, 3: 30 }, [{}, {
    leader: 3,
    isr: [3],
    isrEpochs: [30],
  }]);
  deepStrictEqual(decide(image), ["t-0 2/5 2,3 20,30 @7"]);
});

Deno.test("partitions that wait for a leader come before the others", () => {
  const image = imageOf({ 2: 20, 3: 30 }, [{ leader: 2 }, {}]);
  deepStrictEqual(decide(image), [
    "t-1 2/5 2,3 20,30 @7",
    "t-0 2/5 2,3 20,30 @7",
  ]);
});

Deno.test("a broker that restarted before it was seen offline also leaves the ISR", () => {
  const back = imageOf({ 1: 11, 2: 20, 3: 30 }, [{}, { leader: 2 }]);
  deepStrictEqual(decide(back), [
    "t-0 2/5 2,3 20,30 @7",
    "t-1 2/5 2,3 20,30 @7",
  ]);
});

Deno.test("if all ISR members have re-registered, one leads in a new leader epoch", () => {
  const all = imageOf({ 1: 11, 2: 21, 3: 31 }, [{}, { leader: 2 }]);
  deepStrictEqual(decide(all), ["t-0 1/5 1 11 @7", "t-1 2/5 2 21 @7"]);
  const some = imageOf({ 2: 21, 3: 31 }, [{}, { replicas: [3, 1, 2] }]);
  deepStrictEqual(decide(some), ["t-0 2/5 2 21 @7", "t-1 3/5 3 31 @7"]);
});

Deno.test("an ISR member that died stays a candidate with its old broker epoch", () => {
  const image = imageOf({ 3: 30 }, [{ isr: [1, 2], isrEpochs: [10, 20] }, {
    isr: [1],
    isrEpochs: undefined,
  }]);
  deepStrictEqual(decide(image), ["t-0 -1/5 1,2 10,20 @7", "t-1 -1/5 1 0 @7"]);
});

Deno.test("a sole replica keeps leading, and its new broker epoch is not written", () => {
  const lone = { replicas: [1], isr: [1], isrEpochs: [10] };
  deepStrictEqual(decide(imageOf({ 1: 11 }, [lone])), []);
  deepStrictEqual(
    decide(imageOf({ 1: 11 }, [{ ...lone, leader: -1 }])),
    ["t-0 1/5 1 undefined @7"],
  );
});

Deno.test("a broker in controlled shutdown leads only what no other broker can", () => {
  const image = imageOf(ALL, [
    {},
    { leader: 2 },
    { isr: [1], isrEpochs: [10] },
    { leader: -1, isr: [], partitionEpoch: -1, leaderEpoch: -1 },
    { replicas: [1], leader: -1, isr: [], partitionEpoch: -1 },
  ]);
  deepStrictEqual(decide(image, { fenced: new Set([1]) }), [
    "t-0 2/5 2,3 20,30 @7",
    "t-3 2/0 2,3 20,30 @-1",
    "t-4 1/0 1 undefined @-1",
    "t-1 2/5 2,3 20,30 @7",
  ]);
  // The others have been offline, and may have lost records that this one has.
  const back = imageOf({ 1: 10, 2: 21 }, [{ isr: [1, 2] }]);
  deepStrictEqual(decide(back, { fenced: new Set([1]) }), [
    "t-0 1/5 1 10 @7",
  ]);
});

Deno.test("a lost replica counts as dead only for its partition", () => {
  const lostBy = (_: string, index: number) => index === 0 ? [1] : [];
  deepStrictEqual(decide(imageOf(ALL, [{}, {}]), { lostBy }), [
    "t-0 2/5 2,3 20,30 @7",
  ]);
});

Deno.test("topics being deleted are skipped, and unclean elections are per topic", () => {
  const image = imageOf({ 3: 30 }, [{ isr: [1], isrEpochs: [10] }]);
  const isUncleanAllowed = () => true;
  deepStrictEqual(decide(image, { isUncleanAllowed }), ["t-0 3/5 3 30 @7"]);
  deepStrictEqual(decide(image, { isLeftAlone: () => true }), []);
  deepStrictEqual(decide(image, { topics: [] }), []);
});
