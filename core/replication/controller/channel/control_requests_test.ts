import { deepStrictEqual } from "node:assert/strict";
import {
  testImage,
  testPartition as partition,
  testTopic as topic,
} from "../../../testing/fixtures/image_fixture.ts";
import type { ClusterImage, TopicImage } from "../../metadata/cluster_image.ts";
import {
  type ControlRequest,
  controlRequestsFor,
  type ControlState,
} from "./control_requests.ts";

const BASE = testImage([], []);

function tellable(
  { brokers }: Pick<ClusterImage, "brokers">,
  topics: readonly TopicImage[],
  deleted: readonly string[] = [],
): ControlState {
  const image = { ...testImage([], topics), brokers };
  return { image, deleted: new Set(deleted) };
}

/** Formats each request as one line. */
function reported(orders: readonly ControlRequest[]): string[] {
  const names = (
    parts: Extract<ControlRequest, { kind: "leaders" }>["topics"],
  ) =>
    parts.flatMap(({ topic, partitions }) =>
      partitions.map(({ index }) => ` ${topic.name}-${index}`)
    ).join("");
  return orders.map((order) => {
    switch (order.kind) {
      case "leaders":
        return `leaders${names(order.topics)}`;
      case "metadata":
        return `metadata${names(order.topics)}${
          order.ended.map(({ name }) => ` end ${name}`).join("")
        }`;
      case "stop":
        return `stop${
          order.replicas.map((each) =>
            ` ${each.topic}-${each.index}@${each.leaderEpoch}`
          ).join("")
        }`;
    }
  });
}

const A = topic("a", [partition(0, [1, 2]), partition(1, [3, 1])]);

Deno.test("a broker without state gets all metadata first, then its replicas", () => {
  const now = tellable(BASE, [A]);
  deepStrictEqual(reported(controlRequestsFor(2, null, now)), [
    "metadata a-0 a-1",
    "leaders a-0",
  ]);
  deepStrictEqual(reported(controlRequestsFor(2, now, now)), []);
});

Deno.test("a new leader epoch goes to replicas, other changes are metadata", () => {
  const before = tellable(BASE, [A]);
  const shrunk = topic("a", [
    partition(0, [1, 2], { isr: [1], partitionEpoch: 1 }),
    A.partitions[1],
  ]);
  const after = tellable(BASE, [shrunk]);
  deepStrictEqual(reported(controlRequestsFor(2, before, after)), [
    "metadata a-0",
  ]);
  const elected = tellable(BASE, [
    topic("a", [
      partition(0, [1, 2], { leader: 2, leaderEpoch: 1, partitionEpoch: 2 }),
      A.partitions[1],
    ]),
  ]);
  deepStrictEqual(reported(controlRequestsFor(2, after, elected)), [
    "leaders a-0",
    "metadata a-0",
  ]);
  deepStrictEqual(reported(controlRequestsFor(3, after, elected)), [
    "metadata a-0",
  ]);
});

Deno.test("new brokers are announced before the leaders that are on them (KAFKA-4443)", () => {
  const before = tellable(BASE, []);
  const after = tellable({ brokers: new Map() }, [A]);
  deepStrictEqual(reported(controlRequestsFor(1, before, after)), [
    "metadata",
    "leaders a-0 a-1",
    "metadata a-0 a-1",
  ]);
  const alone = tellable({ brokers: new Map() }, []);
  deepStrictEqual(reported(controlRequestsFor(1, before, alone)), ["metadata"]);
});

Deno.test("a topic deletion goes to all brokers, and its replicas are deleted", () => {
  const before = tellable(BASE, [A]);
  const after = tellable(BASE, [A], ["a"]);
  deepStrictEqual(reported(controlRequestsFor(3, before, after)), [
    "metadata end a",
    "stop a-1@-2",
  ]);
  deepStrictEqual(reported(controlRequestsFor(4, before, after)), [
    "metadata end a",
  ]);
  deepStrictEqual(reported(controlRequestsFor(3, after, after)), []);
  // A broker that joins only then is notified as well.
  deepStrictEqual(reported(controlRequestsFor(3, null, after)), [
    "metadata end a",
    "stop a-1@-2",
  ]);
});

Deno.test("a reassigned replica is deleted, with the leader epoch of the reassignment", () => {
  const before = tellable(BASE, [A]);
  const after = tellable(BASE, [
    topic("a", [partition(0, [1, 3], { leaderEpoch: 4 }), A.partitions[1]]),
  ]);
  deepStrictEqual(reported(controlRequestsFor(2, before, after)), [
    "metadata a-0",
    "stop a-0@4",
  ]);
});

Deno.test("a broker that has lost a directory is asked for each of its replicas", () => {
  const now = tellable(BASE, [A]);
  deepStrictEqual(reported(controlRequestsFor(1, now, now, true)), [
    "leaders a-0 a-1",
  ]);
});

Deno.test("a partition without a leader yet is sent once it has one", () => {
  const none = partition(0, [1], { leader: -1, leaderEpoch: -1 });
  const before = tellable(BASE, []);
  const made = tellable(BASE, [topic("a", [none])]);
  deepStrictEqual(reported(controlRequestsFor(1, before, made)), []);
  const led = tellable(BASE, [topic("a", [partition(0, [1])])]);
  deepStrictEqual(reported(controlRequestsFor(1, made, led)), [
    "leaders a-0",
    "metadata a-0",
  ]);
});
