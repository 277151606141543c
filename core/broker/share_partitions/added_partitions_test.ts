// Where a share group starts in partitions for which it has no state yet.

import { equal } from "node:assert/strict";
import { batchOf, produceOne } from "../../testing/fixtures/broker_fixture.ts";
import {
  type ShareWorld,
  TestShareMember,
  withShareWorld,
} from "../../testing/fixtures/share_fixture.ts";
import { KafkaError } from "../../platform/wire/kafka/errors.ts";
import {
  createPartitionsRequest,
  createPartitionsResponse,
} from "../../platform/wire/kafka/messages/create_partitions.ts";

const LATEST = { group: { "share.auto.offset.reset": "latest" } };

/** Adds partition 1, with two records. */
async function addPartition(world: ShareWorld): Promise<void> {
  await world.client.call(
    [createPartitionsRequest, createPartitionsResponse],
    3,
    {
      topics: [{ name: "jobs", count: 2, assignments: null }],
      timeoutMs: 1000,
      validateOnly: false,
    },
  );
  await world.sleep(100);
  const { errorCode } = await produceOne(
    world.client,
    "jobs",
    batchOf(["a", "b"]),
    { partition: 1 },
  );
  equal(errorCode, 0);
}

/** Fails the next initialization of partition 1. */
function failOnce(world: ShareWorld): void {
  const { persister } = world.broker.broker.shares;
  const initialize = persister.initialize.bind(persister);
  persister.initialize = (key, initialization) => {
    if (key.partition !== 1) return initialize(key, initialization);
    persister.initialize = initialize;
    return Promise.reject(
      new KafkaError("COORDINATOR_NOT_AVAILABLE", "offline"),
    );
  };
}

/** The ranges that a new member acquires in partition 1. */
async function fetchAdded(world: ShareWorld): Promise<string> {
  const member = new TestShareMember(
    await world.broker.connect(),
    "g",
    "added",
    world.topicId,
    1,
  );
  await member.join(world.host, ["jobs"]);
  await world.sleep(2000);
  await member.heartbeat();
  await world.sleep(2000);
  const ranges = await member.next() || await member.next();
  await produceOne(world.client, "jobs", batchOf(["c"]), { partition: 1 });
  return `${ranges} ${await member.next()}`.trim();
}

for (const fails of [false, true]) {
  const suffix = fails ? ", after a failed initialization" : "";

  Deno.test(`a partition added to a topic of the group starts at its first record${suffix}`, () =>
    withShareWorld(async (world) => {
      await (await world.member()).fetch();
      await addPartition(world);
      if (fails) failOnce(world);
      equal(await fetchAdded(world), "0-1@1 2@1");
    }, LATEST));

  Deno.test(`all partitions of a new topic follow share.auto.offset.reset${suffix}`, () =>
    withShareWorld(async (world) => {
      await addPartition(world);
      if (fails) failOnce(world);
      equal(await fetchAdded(world), "2@1");
    }, LATEST));
}
