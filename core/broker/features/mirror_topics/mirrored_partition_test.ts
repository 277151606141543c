import { deepEqual, equal } from "node:assert/strict";
import { concatBytes } from "../../../platform/base/bytes.ts";
import { setBaseOffset } from "../../../platform/record/batch_header.ts";
import { batchOf, until } from "../../../testing/fixtures/broker_fixture.ts";
import {
  type BrokerWorld,
  withBrokers,
} from "../../../testing/fixtures/broker_world.ts";
import { ErrorCode } from "../../../platform/wire/kafka/errors.ts";
import {
  MirrorAction,
  mirrorPartitionsRequest,
  mirrorPartitionsResponse,
} from "../../../platform/wire/kafka/messages/mirror_partitions.ts";
import "./mirrored_partition.ts";

function batchAt(offset: number): Uint8Array {
  const batch = batchOf(["v"], { partitionLeaderEpoch: 77 });
  setBaseOffset(batch, 0, offset);
  return batch;
}

async function copyIn(world: BrokerWorld, state = "copy") {
  const config = {
    "mirror.state": state,
    "mirror.source": "a:t:id",
    "segment.bytes": "200",
  };
  await world.broker(1).createTopic(state, {
    replicationFactor: world.brokers.length,
    config,
  });
  await world.untilAll(({ broker }) => {
    const found = broker.partitions.find(state, 0);
    return !!found?.log && found.leadership.leaderId >= 0;
  });
  const client = await world.brokers.find(({ broker }) =>
    broker.partitions.get(state, 0).isLeader
  )!.connect();
  return async (
    fields: object,
    { action = MirrorAction.append as number, source = "a:t:id" } = {},
  ) => {
    const { topics } = await client.call(
      [mirrorPartitionsRequest, mirrorPartitionsResponse],
      0,
      {
        action,
        timeoutMs: 5000,
        topics: [{
          name: state,
          state,
          source,
          partitions: [{ partitionIndex: 0, offset: 0, ...fields }],
        }],
      },
    );
    return topics[0].partitions[0].errorCode;
  };
}

Deno.test("widely spaced offsets reach all replicas, and survive a kill", () =>
  withBrokers(2, async (world) => {
    const ask = await copyIn(world);
    const offsets = [5e9, 5e9 + 1, 5e9 + 7, 5e9 + 8, 9e9];
    const records = concatBytes(
      offsets.map(batchAt),
    );
    equal(await ask({ records, startOffset: 5e9 }), ErrorCode.NONE);
    equal(await ask({ records }), ErrorCode.OFFSET_OUT_OF_RANGE);
    const logOf = (id: number) =>
      world.broker(id).broker.partitions.find("copy", 0)?.log;
    await until(
      world.zk.host,
      () => [1, 2].every((id) => logOf(id)!.logStartOffset === 5e9),
    );
    deepEqual([1, 2].map((id) => logOf(id)!.leaderEpochs.latestEpoch), [0, 0]);
    for (const id of [1, 2]) world.kill(id);
    await Promise.all([1, 2].map((id) => world.start(id)));
    await until(
      world.zk.host,
      () => [1, 2].every((id) => logOf(id)?.logEndOffset === 9e9 + 1),
    );
  }));

Deno.test("only a mirror topic accepts a mirror's batches, only whole ones, and only from its source", () =>
  withBrokers(1, async (world) => {
    const records = batchOf(["v"]), ask = await copyIn(world);
    equal(
      await ask({ records }, { source: "a:t:other" }),
      ErrorCode.POLICY_VIOLATION,
    );
    equal(await ask({ records }, { action: 9 }), ErrorCode.INVALID_REQUEST);
    equal(
      await ask({ records: records.subarray(0, 40) }),
      ErrorCode.INVALID_RECORD,
    );
    equal(
      await ask({ records: records.with(-1, 9) }),
      ErrorCode.CORRUPT_MESSAGE,
    );
    equal(
      await ask({ records: batchAt(2 ** 53) }),
      ErrorCode.INVALID_RECORD,
    );
    equal(await ask({ records }), ErrorCode.NONE);
    for (const state of ["none", "closed", "promoted"]) {
      const other = await copyIn(world, state);
      for (const action of [MirrorAction.append, MirrorAction.cut]) {
        equal(await other({ records }, { action }), ErrorCode.POLICY_VIOLATION);
      }
    }
  }));
