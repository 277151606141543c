// Control requests that arrive before, with or after the znode changes.

import { deepStrictEqual, rejects, strictEqual } from "node:assert/strict";
import {
  testBroker,
  testImage,
  testPartition,
  testTopic,
} from "../../testing/fixtures/image_fixture.ts";
import { simHost } from "../../testing/sim/host.ts";
import type { ClusterImage, PartitionImage } from "./cluster_image.ts";
import {
  type ControllerUpdate,
  ControllerUpdates,
  hasMissedReturn,
  type TopicUpdate,
} from "./controller_updates.ts";
import { PendingPartitionStates } from "./pending_partition_states.ts";

const EPOCH = 5;
const OWN_EPOCH = 40;

/** The content of the znodes as they are read; `next` applies with each read. */
class Follower {
  readonly looks: string[][] = [];
  readonly next: ClusterImage[] = [];
  readonly #heard = new PendingPartitionStates();
  image: ClusterImage;

  constructor(public stored: ClusterImage) {
    this.image = stored;
  }

  hear(tell: (heard: PendingPartitionStates) => void): void {
    tell(this.#heard);
    this.image = this.#heard.over(this.stored);
  }

  look(names: Iterable<string>): Promise<void> {
    this.looks.push([...names]);
    this.stored = this.next.shift() ?? this.stored;
    this.image = this.#heard.over(this.stored);
    return Promise.resolve();
  }
}

function imageWith(partitions: readonly PartitionImage[], topicId = "id") {
  const topics = partitions.length === 0
    ? []
    : [testTopic("t", partitions, topicId)];
  return { ...testImage([testBroker(1)], topics), controllerEpoch: EPOCH };
}

const KNOWN = imageWith([testPartition(0, [1, 2])]);
const MOVED = testPartition(0, [1, 2], { leader: 2, partitionEpoch: 3 });

function newsOf(
  topic: Partial<TopicUpdate>,
  more: Partial<ControllerUpdate> = {},
): ControllerUpdate {
  const topics = [{
    name: "t",
    topicId: "id",
    partitions: [MOVED],
    isDeleted: false,
    ...topic,
  }];
  return { controllerEpoch: EPOCH, brokerEpoch: OWN_EPOCH, topics, ...more };
}

/** Runs a test with broker 1's `ControllerUpdates`; `deleting` has the topics marked for deletion. */
async function withDesk(
  image: ClusterImage,
  test: (
    desk: ControllerUpdates,
    follower: Follower,
    deleting: Set<string>,
    elapsedMs: () => number,
  ) => Promise<void>,
): Promise<void> {
  const sim = simHost(1);
  await sim.run(async () => {
    const { clock } = sim.host;
    const startMs = clock.monotonicMs();
    const follower = new Follower(image);
    const deleting = new Set<string>();
    const exists = (path: string) =>
      Promise.resolve(deleting.has(path.split("/").at(-1)!) ? STAT : null);
    const desk = new ControllerUpdates({
      clock,
      follower,
      znodes: { exists },
      brokerId: 1,
      brokerEpoch: () => OWN_EPOCH,
    });
    await test(desk, follower, deleting, () => clock.monotonicMs() - startMs);
  });
}
const STAT = {
  czxid: 1n,
  mzxid: 1n,
  pzxid: 1n,
  ctimeMs: 0,
  mtimeMs: 0,
  version: 0,
  cversion: 0,
  aversion: 0,
  ephemeralOwner: 0n,
  dataLength: 0,
  numChildren: 0,
};

const leaderIn = ({ topics }: ClusterImage) =>
  topics.get("t")?.partitions[0].leader;

Deno.test("an update of known topics is applied without reading the znodes", () =>
  withDesk(KNOWN, async (desk, follower) => {
    await desk.take(newsOf({}));
    strictEqual(leaderIn(follower.image), 2);
    const later = testPartition(0, [1, 2], { partitionEpoch: 4 });
    // Older brokers are not sent ids.
    await desk.take(newsOf({ topicId: null, partitions: [later] }));
    strictEqual(leaderIn(follower.image), 1);
    deepStrictEqual(follower.looks, []);
  }));

Deno.test("a stale controller epoch and a stale broker epoch are rejected (KAFKA-7235)", () =>
  withDesk(KNOWN, async (desk, follower) => {
    const cases: [Partial<ControllerUpdate>, errorName: string | null][] = [
      [{ controllerEpoch: EPOCH - 1 }, "STALE_CONTROLLER_EPOCH"],
      [{ brokerEpoch: OWN_EPOCH - 1 }, "STALE_BROKER_EPOCH"],
      [{ brokerEpoch: 0 }, "STALE_BROKER_EPOCH"],
      [{ brokerEpoch: -1 }, null],
      [{ brokerEpoch: OWN_EPOCH + 1 }, null],
    ];
    for (const [more, errorName] of cases) {
      const taken = desk.take(newsOf({}, more));
      if (errorName === null) await taken;
      else {
        await rejects(taken, { errorName });
        strictEqual(leaderIn(follower.image), 1);
      }
    }
    strictEqual(leaderIn(follower.image), 2);
  }));

Deno.test("an update of an unknown topic waits until it is known, but not forever", async () => {
  const added = testPartition(1, [1], { partitionEpoch: 1 });
  const both = imageWith([testPartition(0, [1, 2]), testPartition(1, [1])]);
  const cases: [name: string, before: ClusterImage, news: ControllerUpdate][] =
    [
      ["a topic", imageWith([]), newsOf({})],
      ["a partition", KNOWN, newsOf({ partitions: [added] })],
      [
        "a topic of the same name",
        imageWith(both.topics.get("t")!.partitions, "x"),
        newsOf({}),
      ],
    ];
  for (const [name, before, news] of cases) {
    await withDesk(before, async (desk, follower, _deleting, elapsedMs) => {
      follower.next.push(before, before, both);
      await desk.take(news);
      deepStrictEqual(follower.looks, [["t"], ["t"], ["t"]], name);
      strictEqual(elapsedMs(), 100);
    });
  }
  await withDesk(KNOWN, async (desk, follower) => {
    follower.next.push({ ...KNOWN, controllerEpoch: EPOCH + 1 });
    await desk.take(newsOf({}, { controllerEpoch: EPOCH + 1 }));
    deepStrictEqual(follower.looks, [[]]);
    await rejects(desk.take(newsOf({}, { controllerEpoch: 9 })), {
      errorName: "STALE_CONTROLLER_EPOCH",
    });
    strictEqual(follower.looks.length, 11);
    await desk.take(newsOf({ name: "never" }, { controllerEpoch: EPOCH + 1 }));
    strictEqual(follower.looks.length, 21);
  });
});

Deno.test("a control request deletes a topic only if the znodes agree", () =>
  withDesk(KNOWN, async (desk, follower, deleting) => {
    const ends = newsOf({ isDeleted: true });
    await desk.take(ends);
    strictEqual(leaderIn(follower.image), 1);
    deleting.add("t");
    await desk.take(newsOf({}));
    strictEqual(leaderIn(follower.image), 2, "another topic's news");
    await desk.take(ends);
    strictEqual(follower.image.topics.size, 0);
    // It may be gone from the znodes by then, and is not waited for.
    await desk.take(ends);
    deepStrictEqual(follower.looks, []);
  }));

Deno.test("a replica is removed if the znodes assign it elsewhere, or the topic is deleted", async () => {
  const cases: [name: string, partitions: PartitionImage[], isSo: boolean][] = [
    ["no such partition", [], true],
    ["others'", [testPartition(0, [2, 3])], true],
    ["on its way", [testPartition(0, [1, 2], { removingReplicas: [1] })], true],
    ["another's", [testPartition(0, [1, 2], { removingReplicas: [2] })], false],
    ["here", [testPartition(0, [1])], false],
  ];
  for (const [name, partitions, isSo] of cases) {
    await withDesk(imageWith(partitions), async (desk, follower, deleting) => {
      strictEqual(await desk.isReplicaLeaving("t", 0), isSo, name);
      deepStrictEqual(follower.looks, isSo ? [] : [["t"]], name);
      deleting.add("t");
      strictEqual(await desk.isReplicaLeaving("t", 0), true, name);
    });
  }
  await withDesk(KNOWN, async (desk, follower) => {
    follower.next.push(imageWith([testPartition(0, [2])]));
    strictEqual(await desk.isReplicaLeaving("t", 0), true, "as it is by then");
  });
});

Deno.test("an Apache Kafka controller has missed a restart if its ISR has a stale broker epoch", () => {
  const hasMissed = (
    state: Partial<PartitionImage>,
    { isKq = false, news = newsOf({}) } = {},
  ) => {
    const isrEpochs = [OWN_EPOCH - 1, 2];
    const topic = testTopic("t", [
      testPartition(0, [1, 2], { isrEpochs, ...state }),
    ]);
    const image = {
      ...testImage([testBroker(2, { isKq })], [topic]),
      controllerId: 2,
    };
    return hasMissedReturn(news, image, { id: 1, epoch: OWN_EPOCH });
  };
  strictEqual(hasMissed({}), true);
  strictEqual(hasMissed({ leader: 2 }), true, "it would be the next leader");
  strictEqual(hasMissed({ leader: -1 }), false, "an election follows");
  strictEqual(hasMissed({ isrEpochs: [OWN_EPOCH, 2] }), false);
  strictEqual(hasMissed({}, { isKq: true }), false, "it tells by the state");
  strictEqual(hasMissed({}, { news: newsOf({ name: "other" }) }), false);
  strictEqual(
    hasMissed({}, { news: newsOf({}, { brokerEpoch: OWN_EPOCH - 1 }) }),
    false,
  );
});
