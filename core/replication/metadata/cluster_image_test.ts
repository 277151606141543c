// The changes between two images, and the topics that the controller rechecks for them.

import { deepStrictEqual, strictEqual } from "node:assert/strict";
import {
  testBroker,
  testImage,
  testPartition,
  testTopic,
} from "../../testing/fixtures/image_fixture.ts";
import { type ClusterImage, endpointOf, topicsDelta } from "./cluster_image.ts";
import { ImageDraft } from "./image_draft.ts";
import { DirtyTopics } from "../controller/election/dirty_topics.ts";
import { ZERO_UUID } from "./uuid.ts";

const PARTITIONS = [testPartition(0, [1])];
const [KEPT, GONE, OLD] = ["kept", "gone", "old"].map((name) =>
  testTopic(name, PARTITIONS)
);
const UNNAMED = testTopic("unnamed", PARTITIONS, ZERO_UUID);
const BEFORE = testImage([testBroker(1)], [KEPT, GONE, OLD, UNNAMED]);

const NEXT_OLD = testTopic("old", PARTITIONS, "another");
const NAMED = testTopic("unnamed", PARTITIONS, "named");
const CHANGED = testTopic("kept", [testPartition(0, [1], { leaderEpoch: 1 })]);
const NEW = testTopic("new", PARTITIONS);

/** The same changes, read from znodes or put together otherwise. */
function* afterwards(): Generator<ClusterImage> {
  const topics = [CHANGED, NEXT_OLD, NAMED, NEW];
  yield { ...testImage([], topics), brokers: BEFORE.brokers };
  const draft = new ImageDraft(new ImageDraft(BEFORE).build());
  for (const topic of topics) draft.setTopic(topic);
  draft.removeTopic("gone");
  yield draft.build();
}

Deno.test("topicsDelta() distinguishes a changed topic from a recreated one", () => {
  for (const after of afterwards()) {
    const { created, changed, deleted } = topicsDelta(BEFORE, after);
    const byName = <T>(list: readonly T[], name: (each: T) => string) =>
      list.map(name).sort();
    deepStrictEqual(byName(created, (topic) => topic.topicId), [
      "another",
      "id-new",
    ]);
    deepStrictEqual(
      byName(changed, ({ before, after }) => `${before.name} ${after.topicId}`),
      ["kept id-kept", "unnamed named"],
    );
    deepStrictEqual(byName(deleted, (topic) => topic.topicId), [
      "id-gone",
      "id-old",
    ]);
    strictEqual(after.topicsById.get("another"), NEXT_OLD);
    strictEqual(after.topicsById.has("id-old"), false);
    strictEqual(after.topicsById.has("id-gone"), false);
  }
});

Deno.test("endpointOf() finds a listener by its name", () => {
  const broker = testBroker(1);
  strictEqual(endpointOf(broker, "IN"), broker.endpoints[0]);
  strictEqual(endpointOf(broker, "OUT"), null);
});

Deno.test("a draft without changes builds the previous image", () => {
  const draft = new ImageDraft(BEFORE);
  draft.setController(BEFORE.controllerId, BEFORE.controllerEpoch);
  draft.removeTopic("unknown");
  draft.setTopicConfig("unknown", new Map());
  draft.setPartitions("unknown", PARTITIONS);
  strictEqual(draft.build(), BEFORE);
  const next = new ImageDraft(BEFORE);
  next.setController(BEFORE.controllerId, 7);
  const { controllerEpoch, topics, brokers } = next.build();
  strictEqual(controllerEpoch, 7);
  strictEqual(topics, BEFORE.topics);
  strictEqual(brokers, BEFORE.brokers);
});

Deno.test("the controller checks the changed topics, and all topics if a change affects all", () => {
  const undecided = new DirtyTopics();
  const taken = (image: ClusterImage) =>
    [...undecided.take(image)].map(({ name }) => name).sort();
  deepStrictEqual(taken(BEFORE), ["gone", "kept", "old", "unnamed"]);
  deepStrictEqual(taken(BEFORE), []);
  for (const after of afterwards()) {
    undecided.addChanges(after, BEFORE);
    undecided.add(["gone"]);
    deepStrictEqual(taken(after), ["kept", "new", "old", "unnamed"]);
  }
  const all: Partial<ClusterImage>[] = [
    { brokers: new Map() },
    { controllerEpoch: 9 },
    { brokerConfigs: new Map() },
    { brokerDefaultConfig: new Map() },
  ];
  for (const change of all) {
    undecided.addChanges({ ...BEFORE, ...change }, BEFORE);
    strictEqual(taken(BEFORE).length, 4, Object.keys(change)[0]);
  }
  undecided.addChanges({ ...BEFORE, controllerId: 5 }, BEFORE);
  deepStrictEqual(taken(BEFORE), []);
});
