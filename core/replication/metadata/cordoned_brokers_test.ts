// Cordoned brokers get no new replicas, unless there are too few others.

import { deepEqual } from "node:assert/strict";
import { testBroker, testImage } from "../../testing/fixtures/image_fixture.ts";
import { openBrokers } from "./cordoned_brokers.ts";
import { assignNewTopic } from "../controller/topics/topic_checks.ts";

const image = {
  ...testImage([1, 2, 3].map((id) => testBroker(id)), []),
  brokerConfigs: new Map([
    [2, new Map([["new.replicas.enable", "false"]])],
    [3, new Map([["new.replicas.enable", "true"]])],
  ]),
};

Deno.test("new replicas avoid a cordoned broker", () => {
  const ids = (factor: number) =>
    openBrokers(image, factor).map(({ id }) => id);
  deepEqual([1, 2, 3].map(ids), [[1, 3], [1, 3], [1, 3, 2]]);
  const assigned = assignNewTopic(
    { name: "t", partitionCount: 6, replicationFactor: 1 },
    image,
    { brokerIndex: 0, shift: 0, partitionIndex: 0 },
  );
  deepEqual(new Set(assigned.flat()), new Set([1, 3]));
});

Deno.test("new replicas avoid a full disk, unless a partition would miss its rack", () => {
  const racks = testImage(
    ["a", "b", "b", "c", "c"].map((rack, index) =>
      testBroker(index + 1, { rack })
    ),
    [],
  );
  const ids = (factor: number) =>
    openBrokers(racks, factor, { isDiskFull: (id) => id <= 2 }).map(({ id }) =>
      id
    );
  deepEqual([2, 3, 5].map(ids), [[3, 4, 5], [1, 3, 4, 5], [1, 2, 3, 4, 5]]);
});

Deno.test("an offline broker gets replicas only if the live ones are too few, and never after a drain", () => {
  const [live, offline] = [["a", "a", "b"], ["b", "c"]].map((racks, group) =>
    racks.map((rack, index) => testBroker(3 * group + index + 1, { rack }))
  );
  const ids = (factor: number, brokerConfigs = new Map()) =>
    openBrokers({ ...testImage(live, []), brokerConfigs }, factor, { offline })
      .map(({ id }) => id);
  deepEqual([ids(3), ids(4), ids(5)], [[1, 2, 3], [1, 2, 3, 5], [
    1,
    2,
    3,
    4,
    5,
  ]]);
  deepEqual(ids(4, new Map([[5, image.brokerConfigs.get(2)]])), [1, 2, 3, 4]);
});
