// Deleted records stay deleted, whichever replica leads next.

import { deepEqual, equal } from "node:assert/strict";
import {
  batchOf,
  produceOne,
  until,
} from "../../../testing/fixtures/broker_fixture.ts";
import {
  type BrokerWorld,
  withBrokers,
} from "../../../testing/fixtures/broker_world.ts";
import { ErrorCode } from "../../../platform/wire/kafka/errors.ts";
import {
  deleteRecordsRequest,
  deleteRecordsResponse,
} from "../../../platform/wire/kafka/messages/delete_records.ts";

const DELETE_RECORDS = [deleteRecordsRequest, deleteRecordsResponse] as const;

/** Creates a topic of five records on all three brokers; returns its leader. */
async function fiveRecords({ brokers }: BrokerWorld): Promise<number> {
  await brokers[0].createTopic("t", { replicationFactor: 3 });
  const { leaderId } = brokers[0].broker.partitions.get("t", 0).leadership;
  const client = await brokers[leaderId - 1].connect();
  const values = ["a", "b", "c", "d", "e"];
  for (const value of values) await produceOne(client, "t", batchOf([value]));
  return leaderId;
}

async function deleteBefore(
  { brokers }: BrokerWorld,
  leaderId: number,
  { offset, timeoutMs }: { offset: number; timeoutMs: number },
) {
  const client = await brokers[leaderId - 1].connect();
  const { topics } = await client.call(DELETE_RECORDS, 2, {
    topics: [{ name: "t", partitions: [{ partitionIndex: 0, offset }] }],
    timeoutMs,
  });
  const { errorCode, lowWatermark } = topics[0].partitions[0];
  return { errorCode, lowWatermark };
}

function starts({ brokers }: BrokerWorld): (number | undefined)[] {
  return brokers.map(({ broker }) =>
    broker.partitions.get("t", 0).log?.logStartOffset
  );
}

Deno.test("records are deleted once all live replicas have deleted them", () =>
  withBrokers(3, async (world) => {
    const leaderId = await fiveRecords(world);
    const limits = { offset: 3, timeoutMs: 5000 };
    deepEqual(await deleteBefore(world, leaderId, limits), {
      errorCode: ErrorCode.NONE,
      lowWatermark: 3,
    });
    deepEqual(starts(world), [3, 3, 3]);
  }));

Deno.test("a deletion reports when a replica has not followed in time", () =>
  withBrokers(3, async (world) => {
    const leaderId = await fiveRecords(world);
    world.machines[leaderId % 3].stall(2000);
    const soon = { offset: 3, timeoutMs: 500 };
    const late = await deleteBefore(world, leaderId, soon);
    deepEqual(late, {
      errorCode: ErrorCode.REQUEST_TIMED_OUT,
      lowWatermark: 0,
    });
    const patient = { offset: 3, timeoutMs: 5000 };
    const whole = await deleteBefore(world, leaderId, patient);
    deepEqual(whole, { errorCode: ErrorCode.NONE, lowWatermark: 3 });
  }));

Deno.test("a deletion does not wait for an offline broker", () =>
  withBrokers(3, async (world) => {
    const leaderId = await fiveRecords(world);
    const offline = leaderId % 3 + 1;
    world.machines[offline - 1].crash("kill");
    // Its session takes 6 s to expire.
    const limits = { offset: 4, timeoutMs: 20_000 };
    const found = await deleteBefore(world, leaderId, limits);
    deepEqual(found, { errorCode: ErrorCode.NONE, lowWatermark: 4 });
    world.machines[offline - 1].restart();
    const back = await world.start(offline);
    await until(
      world.host(leaderId),
      () => back.broker.partitions.get("t", 0).log?.logStartOffset === 4,
    );
    equal(back.broker.partitions.get("t", 0).log?.logEndOffset, 5);
  }));
