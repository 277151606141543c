// The automatic assignment of new partitions, and Kafka's errors for manual assignments.

import { deepStrictEqual, strictEqual, throws } from "node:assert/strict";
import {
  testBroker,
  testImage,
  testPartition,
  testTopic,
} from "../../../testing/fixtures/image_fixture.ts";
import { assignAddedPartitions, assignNewTopic } from "./topic_checks.ts";

const BROKERS = [30, 10, 20].map((id) => testBroker(id));
const IMAGE = testImage(BROKERS, []);
const START = { brokerIndex: 0, shift: 0, partitionIndex: 0 };

Deno.test("a topic may have as many replicas as there are brokers", () => {
  const make = (replicationFactor: number) =>
    assignNewTopic(
      { name: "t", partitionCount: 1, replicationFactor },
      IMAGE,
      START,
    );
  deepStrictEqual(make(3), [[10, 20, 30]]);
  throws(() => make(4), { errorName: "INVALID_REPLICATION_FACTOR" });
});

Deno.test("a manual assignment is used as given, by partition number", () => {
  const assignments = new Map([[2, [30]], [0, [20]], [1, [10]]]);
  deepStrictEqual(
    assignNewTopic({ name: "t", assignments }, IMAGE, START),
    [[20], [10], [30]],
  );
});

Deno.test("added partitions continue from the placement of the topic's first partition", () => {
  const topicOf = (...rows: number[][]) =>
    testTopic("t", rows.map((replicas, i) => testPartition(i, replicas)));
  const add = (rows: number[][], totalCount: number) =>
    assignAddedPartitions(topicOf(...rows), { name: "t", totalCount }, IMAGE);
  // The same as for a topic created with all partitions at once, starting at its first
  // broker.
  for (const [place, first] of [10, 20, 30].entries()) {
    const all = assignNewTopic(
      { name: "t", partitionCount: 5, replicationFactor: 2 },
      IMAGE,
      { brokerIndex: place, shift: place, partitionIndex: 0 },
    );
    strictEqual(all[0][0], first);
    deepStrictEqual(add([[...all[0]], [...all[1]]], 5), all.slice(2));
  }
  // The first broker may be gone: the next one is used, or else the first of all.
  deepStrictEqual(add([[15]], 2), add([[20]], 2));
  deepStrictEqual(add([[99]], 2), add([[10]], 2));
});

Deno.test("a topic that is being reassigned gets no new partitions", () => {
  for (
    const changes of [{ addingReplicas: [10] }, { removingReplicas: [20] }]
  ) {
    const topic = testTopic("t", [
      testPartition(0, [20]),
      testPartition(1, [20], changes),
    ]);
    throws(
      () => assignAddedPartitions(topic, { name: "t", totalCount: 3 }, IMAGE),
      { errorName: "REASSIGNMENT_IN_PROGRESS" },
    );
  }
});

Deno.test("added partitions have as many replicas as the first", () => {
  const topic = testTopic("t", [testPartition(0, [10, 20])]);
  const add = (...assignments: number[][]) =>
    assignAddedPartitions(
      topic,
      { name: "t", totalCount: 1 + assignments.length, assignments },
      IMAGE,
    );
  deepStrictEqual(add([30, 10]), [[30, 10]]);
  throws(
    () => add([10, 30], [10]),
    /partition 0 has 2 while partitions \[2\] have replication factors \[1\]/,
  );
});

Deno.test("an empty assignment counts as absent, and the first added partition is checked like the others", () => {
  const wanted = {
    name: "t",
    partitionCount: 1,
    replicationFactor: 1,
    assignments: new Map(),
  };
  deepStrictEqual(assignNewTopic(wanted, IMAGE, START), [[10]]);
  const topic = testTopic("t", [testPartition(0, [10])]);
  const added = { name: "t", totalCount: 2, assignments: [[10, 20]] };
  throws(
    () => assignAddedPartitions(topic, added, IMAGE),
    /Inconsistent replication factor/,
  );
});
