import { deepEqual, equal } from "node:assert/strict";
import { AcknowledgeType } from "../../coordinators/share/acknowledgements.ts";
import { batchOf } from "../../testing/fixtures/broker_fixture.ts";
import {
  ack,
  acquiredIn,
  type ShareWorld,
  withShareWorld,
} from "../../testing/fixtures/share_fixture.ts";

const { GAP, ACCEPT } = AcknowledgeType;

function partitionOf({ broker }: ShareWorld) {
  return broker.broker.partitions.get("jobs", 0);
}

/** Appends a batch as it is, as a mirror does. */
function append(
  world: ShareWorld,
  values: string[],
  fields: Parameters<typeof batchOf>[1] = {},
): void {
  const partition = partitionOf(world);
  const batch = batchOf(values, {
    baseOffset: 0,
    partitionLeaderEpoch: 0,
    ...fields,
  });
  new DataView(batch.buffer, batch.byteOffset).setBigInt64(
    0,
    BigInt(partition.log!.logEndOffset),
  );
  partition.append(batch, {
    nowMs: world.host.clock.wallMs(),
    needsAll: true,
    origin: "replica",
  });
}

function begin(world: ShareWorld, producerId: number, values: string[]): void {
  append(world, values, {
    producerId,
    producerEpoch: 0,
    baseSequence: 0,
    isTransactional: true,
  });
}

function end(world: ShareWorld, producerId: number, isCommit: boolean): void {
  partitionOf(world).appendMarker({
    producerId,
    producerEpoch: 0,
    coordinatorEpoch: 0,
    isCommit,
  }, world.host.clock.wallMs());
}

/** 0-1 aborted, 2 committed, 3-4 markers, 5 open. */
function writeTransactions(world: ShareWorld): void {
  begin(world, 1, ["aborted", "aborted"]);
  begin(world, 2, ["committed"]);
  end(world, 1, false);
  end(world, 2, true);
  begin(world, 3, ["open"]);
}

Deno.test("read_committed delivers neither aborted nor open records, nor markers", () =>
  withShareWorld(async (world) => {
    writeTransactions(world);
    const member = await world.member();
    deepEqual(acquiredIn((await member.fetch()).partition), [{
      offset: 2,
      value: "committed",
      deliveryCount: 1,
    }]);
    const waiting = member.next([ack(2, 2, ACCEPT)], { maxWaitMs: 5000 });
    await world.sleep(100);
    end(world, 3, true);
    equal(await waiting, "5@1");
    await member.next([ack(5, 5, ACCEPT)]);
    const { startOffset } = await world.broker.broker.shares.persister
      .summarize({ groupId: "g", topicId: world.topicId, partition: 0 });
    equal(startOffset, 7, "the last marker leaves no lag");
  }, { group: { "share.isolation.level": "read_committed" } }));

Deno.test("read_uncommitted delivers everything but markers", () =>
  withShareWorld(async (world) => {
    writeTransactions(world);
    equal(await (await world.member()).next(), "0-2@1 5@1");
  }));

Deno.test("the broker skips gaps between batches, and the consumer those within one", () =>
  withShareWorld(async (world) => {
    append(world, ["a"], { lastOffset: 2 });
    partitionOf(world).log!.skipTo(10);
    append(world, ["b"]);
    const member = await world.member();
    equal(await member.next(), "0-2@1 10@1");
    equal(
      await member.acknowledge([
        ack(0, 0, ACCEPT),
        ack(1, 2, GAP),
        ack(10, 10, ACCEPT),
      ]),
      0,
    );
    equal([...world.broker.broker.shares.leaders()][0].state!.startOffset, 11);
  }));

Deno.test("a fetch continues across many small batches and segments", () =>
  withShareWorld(async (world) => {
    for (let i = 0; i < 600; i++) {
      append(world, [`${i}`]);
      if (i === 400) partitionOf(world).log!.roll();
    }
    const { partition, ranges } = await (await world.member()).fetch();
    equal(ranges, "0-499@1");
    deepEqual(acquiredIn(partition).map(({ value }) => Number(value)), [
      ...Array(500).keys(),
    ]);
  }));
