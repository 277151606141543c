// Out-of-sync replicas are elected as soon as their topic, or the broker's configuration,
// allows it.

import { deepEqual, equal } from "node:assert/strict";
import { sleep } from "../../platform/host/host.ts";
import { until } from "../../testing/fixtures/broker_fixture.ts";
import {
  type BrokerWorld,
  withBrokers,
} from "../../testing/fixtures/broker_world.ts";
import { ErrorCode } from "../../platform/wire/kafka/errors.ts";
import {
  listOffsetsRequest,
  listOffsetsResponse,
} from "../../platform/wire/kafka/messages/list_offsets.ts";

const KEY = "unclean.leader.election.enable";

/** Leaves `t-0` without a leader: only broker 1, which is offline, was in sync. */
async function withoutLeader(
  test: (world: BrokerWorld, leader: () => number) => Promise<void>,
): Promise<void> {
  await withBrokers(3, async (world) => {
    const { cluster } = world.broker(3).broker;
    const leader = () => cluster.image.topics.get("t")!.partitions[0].leader;
    const isrSize = () =>
      cluster.image.topics.get("t")!.partitions[0].isr.length;
    const assignments = new Map([[0, [1, 2]]]);
    await cluster.createTopic({ name: "t", assignments });
    await world.broker(2).stop();
    await until(world.zk.host, () => isrSize() === 1);
    world.kill(1);
    await until(world.zk.host, () => leader() === -1);
    await world.start(2);
    await sleep(world.zk.host.clock, 2000);
    equal(leader(), -1);
    await test(world, leader);
    await world.start(1);
  });
}

Deno.test("an out-of-sync replica is elected as soon as its topic allows it", () =>
  withoutLeader(async (world, leader) => {
    const { cluster } = world.broker(3).broker;
    await cluster.setTopicConfig("t", new Map([[KEY, "true"]]));
    await until(world.zk.host, () => leader() === 2);
  }));

Deno.test("an out-of-sync replica is elected as soon as the cluster default allows it, unless its topic does not", () =>
  withoutLeader(async (world, leader) => {
    const { cluster } = world.broker(3).broker;
    await cluster.setTopicConfig("t", new Map([[KEY, "false"]]));
    await cluster.setBrokerConfig(null, new Map([[KEY, "true"]]));
    await sleep(world.zk.host.clock, 2000);
    equal(leader(), -1);
    await cluster.setBrokerConfig(null, new Map());
    await cluster.setTopicConfig("t", new Map());
    await sleep(world.zk.host.clock, 2000);
    equal(leader(), -1);
    await cluster.setBrokerConfig(null, new Map([[KEY, "true"]]));
    await until(world.zk.host, () => leader() === 2);
  }));

Deno.test("a replica reports its log end offset to a debugging client, whichever broker leads", () =>
  withoutLeader(async (world) => {
    const client = await world.broker(2).connect();
    const ask = async (replicaId: number) => {
      const { topics } = await client.call(
        [listOffsetsRequest, listOffsetsResponse],
        5,
        {
          replicaId,
          isolationLevel: 0,
          topics: [{
            name: "t",
            partitions: [{ partitionIndex: 0, timestamp: -1 }],
          }],
        },
      );
      const { errorCode, offset } = topics[0].partitions[0];
      return { errorCode, offset };
    };
    deepEqual(await ask(-2), { errorCode: ErrorCode.NONE, offset: 0 });
    equal((await ask(-1)).errorCode, ErrorCode.NOT_LEADER_OR_FOLLOWER);
  }));
