import { deepEqual, equal, ok } from "node:assert/strict";
import { AcknowledgeType } from "../../coordinators/share/acknowledgements.ts";
import { batchOf } from "../../testing/fixtures/broker_fixture.ts";
import {
  ack,
  acquiredIn,
  recordsIn,
  TestShareMember,
  withShareWorld,
} from "../../testing/fixtures/share_fixture.ts";
import { ErrorCode } from "../../platform/wire/kafka/errors.ts";

const { ACCEPT, RELEASE, REJECT, RENEW } = AcknowledgeType;
const NO_FETCH = { maxWaitMs: 0, minBytes: 0, maxBytes: 0, maxRecords: 0 };

Deno.test("the first heartbeat of a new group assigns its partitions, and records follow at once", () =>
  withShareWorld(async (world) => {
    await world.produce(2);
    const startMs = world.host.clock.monotonicMs();
    const member = new TestShareMember(world.client, "g", "m", world.topicId);
    const { assignment, heartbeatIntervalMs } = await member.join(world.host, [
      "jobs",
    ]);
    deepEqual(assignment, {
      topicPartitions: [{ topicId: world.topicId, partitions: [0] }],
    });
    equal(heartbeatIntervalMs, 5000);
    const { response, partition } = await member.fetch();
    deepEqual(acquiredIn(partition), [{
      offset: 0,
      value: "v0",
      deliveryCount: 1,
    }, { offset: 1, value: "v1", deliveryCount: 1 }]);
    equal(response.acquisitionLockTimeoutMs, 30_000);
    ok(world.host.clock.monotonicMs() - startMs < 1000);
    equal((await member.heartbeat()).assignment, null);
  }));

Deno.test("a poison record is isolated as on Kafka 4.4", () =>
  withShareWorld(async (world) => {
    await world.produce(8);
    const member = await world.member();
    const seen = [await member.next()];
    let batches = [{
      firstOffset: 0,
      lastOffset: 7,
      acknowledgeTypes: [1, 1, 3, 2, 2, 2, 2, 2],
    }];
    while (batches.length > 0) {
      const { partition, ranges } = await member.fetch(batches);
      batches = partition.acquiredRecords.map((range) => ({
        ...range,
        acknowledgeTypes: [RELEASE],
      }));
      if (ranges !== "") seen.push(ranges);
    }
    equal(
      seen.join(", "),
      "0-7@1, 3-7@2, 3-7@3, 3-6@4, 3@5, 4@5, 5@5, 6@5, 7@4, 7@5",
    );
  }));

Deno.test("a group starts at the latest offset of its first fetch, also after a restart", () =>
  withShareWorld(async (world) => {
    await world.produce(3);
    equal(await (await world.member()).next(), "");
    await world.produce(2);
    await world.restart();
    equal(await (await world.member()).next(), "3-4@1");
  }, { group: { "share.auto.offset.reset": "latest" } }));

Deno.test("by_duration starts at the first record that is recent enough", () =>
  withShareWorld(async (world) => {
    const nowMs = world.host.clock.wallMs();
    for (const ageMs of [7_200_000, 60_000]) {
      await world.produce(batchOf(["v"], { timestampMs: nowMs - ageMs }));
    }
    equal(await (await world.member()).next(), "1@1");
  }, { group: { "share.auto.offset.reset": "by_duration:PT1H" } }));

Deno.test("the acquire modes, the batch size and the byte limit decide what a fetch gets", () =>
  withShareWorld(async (world) => {
    for (let i = 0; i < 8; i++) await world.produce(10);
    const member = await world.member();
    equal(await member.next([], { maxRecords: 15 }), "0-19@1");
    const strict = await member.fetch([], {
      maxRecords: 15,
      shareAcquireMode: 1,
    });
    deepEqual([strict.ranges, recordsIn(strict.partition.records).length], [
      "20-34@1",
      20,
    ]);
    equal(await member.next([], { maxBytes: 1 }), "35-39@1");
    equal(await member.next([], { batchSize: 20 }), "40-59@1 60-79@1");
    const scattered = await member.fetch([
      ack(1, 1, RELEASE),
      ack(3, 3, RELEASE),
      ack(55, 55, RELEASE),
    ]);
    deepEqual(
      [scattered.ranges, recordsIn(scattered.partition.records).length],
      ["1@2 3@2 55@2", 20],
    );
  }));

Deno.test("a fetch waits for records, and for its minimum of bytes", () =>
  withShareWorld(async (world) => {
    const member = await world.member();
    const waiting = member.next([], { maxWaitMs: 20_000, minBytes: 200 });
    await world.sleep(100);
    await world.produce(1);
    await world.sleep(100);
    const startMs = world.host.clock.monotonicMs();
    await world.produce(20);
    equal(await waiting, "0-20@1");
    ok(world.host.clock.monotonicMs() - startMs < 1000);
  }));

Deno.test("one unacknowledged record stops the partition at the limit of record locks", () =>
  withShareWorld(async (world) => {
    for (let i = 0; i < 3; i++) await world.produce(50);
    const [first, second] = [await world.member(), await world.member()];
    equal(await first.next(), "0-99@1");
    equal(await first.next([ack(1, 99, ACCEPT)]), "");
    const waiting = second.next([], { maxWaitMs: 10_000 });
    await world.sleep(50);
    equal(await first.acknowledge([ack(0, 0, ACCEPT)]), ErrorCode.NONE);
    equal(await waiting, "100-149@1");
  }, { group: { "share.partition.max.record.locks": 100 } }));

Deno.test("locks expire unless they are renewed", () =>
  withShareWorld(async (world) => {
    await world.produce(2);
    const [first, second] = [await world.member(), await world.member()];
    equal(await first.next(), "0-1@1");
    await world.sleep(20_000);
    equal(
      await first.acknowledge([ack(0, 0, RENEW)]),
      ErrorCode.INVALID_REQUEST,
    );
    const renewed = await first.fetch([ack(0, 0, RENEW)], {
      ...NO_FETCH,
      isRenewAck: true,
    });
    equal(renewed.partition.acknowledgeErrorCode, ErrorCode.NONE);
    equal(await second.next([], { maxWaitMs: 15_000 }), "1@2");
    equal(
      await first.acknowledge([ack(0, 1, ACCEPT)]),
      ErrorCode.INVALID_RECORD_STATE,
    );
    await world.configure({ "share.renew.acknowledge.enable": "false" });
    equal(
      await first.acknowledge([ack(0, 0, RENEW)], { isRenewAck: true }),
      ErrorCode.INVALID_RECORD_STATE,
    );
    equal(await first.acknowledge([ack(0, 0, ACCEPT)]), ErrorCode.NONE);
    equal(
      (await first.fetch([], { isRenewAck: true })).response.errorCode,
      ErrorCode.INVALID_REQUEST,
    );
  }));

Deno.test("invalid acknowledgements change nothing", () =>
  withShareWorld(async (world) => {
    await world.produce(4);
    const member = await world.member();
    await member.next();
    for (
      const batches of [
        [ack(0, 1, ACCEPT), ack(1, 2, ACCEPT)],
        [ack(2, 1, ACCEPT)],
        [ack(0, 0, 9)],
        [ack(0, 4, ACCEPT)],
        [{ firstOffset: 0, lastOffset: 2, acknowledgeTypes: [1, 1] }],
      ]
    ) equal(await member.acknowledge(batches), ErrorCode.INVALID_REQUEST);
    equal(
      await member.acknowledge([ack(0, 0, ACCEPT), ack(9, 9, ACCEPT)]),
      ErrorCode.INVALID_RECORD_STATE,
    );
    equal(await member.next([ack(0, 0, RELEASE), ack(1, 3, REJECT)]), "0@2");
    equal(await member.acknowledge([ack(0, 0, ACCEPT)]), ErrorCode.NONE);
    equal(
      await member.acknowledge([ack(0, 3, ACCEPT)]),
      ErrorCode.NONE,
      "before the start offset",
    );
  }));

Deno.test("share sessions check their epochs and their number", () =>
  withShareWorld(async (world) => {
    const [member, other] = [await world.member(), await world.member()];
    const fetch = async (shareSessionEpoch: number, by = member) =>
      (await by.fetch([], { shareSessionEpoch })).response.errorCode;
    equal(await fetch(1), ErrorCode.SHARE_SESSION_NOT_FOUND);
    equal(
      await member.acknowledge([], { shareSessionEpoch: 0 }),
      ErrorCode.INVALID_SHARE_SESSION_EPOCH,
    );
    equal(
      (await member.fetch([ack(0, 0, ACCEPT)], { shareSessionEpoch: 0 }))
        .response.errorCode,
      ErrorCode.INVALID_REQUEST,
    );
    deepEqual(
      [await fetch(0), await fetch(0), await fetch(2), await fetch(1)],
      [0, 0, ErrorCode.INVALID_SHARE_SESSION_EPOCH, 0],
    );
    equal(await fetch(0, other), ErrorCode.SHARE_SESSION_LIMIT_REACHED);
    await world.produce(1);
    const forgottenTopicsData = [{ topicId: world.topicId, partitions: [0] }];
    equal(
      await member.next([], {
        shareSessionEpoch: 2,
        topics: [],
        forgottenTopicsData,
      }),
      "",
    );
    deepEqual([await fetch(-1), await fetch(3), await fetch(0, other)], [
      0,
      ErrorCode.SHARE_SESSION_NOT_FOUND,
      0,
    ]);
  }, { broker: { "group.share.max.share.sessions": 1 } }));

Deno.test("closing a session or losing the connection releases its records", () =>
  withShareWorld(async (world) => {
    await world.produce(3);
    const [first, second, third] = [
      await world.member(),
      await world.member(),
      await world.member(),
    ];
    await first.next();
    equal(
      await first.acknowledge([ack(0, 0, ACCEPT)], { shareSessionEpoch: -1 }),
      ErrorCode.NONE,
    );
    equal(await second.next(), "1-2@2");
    second.client.io.close();
    equal(await third.next([], { maxWaitMs: 1000 }), "1-2@3");
  }));

Deno.test("acknowledgements and delivery counts survive a restart", () =>
  withShareWorld(async (world) => {
    await world.produce(6);
    const member = await world.member();
    await member.next();
    await member.acknowledge([
      ack(0, 0, ACCEPT),
      ack(1, 1, RELEASE),
      ack(2, 2, REJECT),
      ack(3, 5, ACCEPT),
    ]);
    await world.produce(1);
    await world.restart();
    const next = await world.member();
    equal(await next.next(), "1@2 6@1");
    const stale = new TestShareMember(
      next.client,
      "g",
      member.memberId,
      world.topicId,
    );
    equal(
      (await stale.heartbeat(null, member.memberEpoch)).errorCode,
      ErrorCode.NONE,
      "the member is still known",
    );
  }));

Deno.test("records that retention deletes are skipped, and those in hand can still be acknowledged", () =>
  withShareWorld(async (world) => {
    for (let i = 0; i < 3; i++) await world.produce(4);
    const member = await world.member();
    equal(await member.next([], { maxRecords: 1 }), "0-3@1");
    world.broker.broker.partitions.get("jobs", 0).deleteRecordsBefore(6);
    equal(await member.next([ack(2, 3, RELEASE)]), "6-11@1");
    equal(
      await member.acknowledge([
        ack(0, 0, ACCEPT),
        ack(1, 1, RELEASE),
        ack(6, 11, ACCEPT),
      ]),
      ErrorCode.NONE,
    );
    equal(await member.next(), "");
    ok(
      world.broker.lines.some((line) =>
        line.includes("skips 4 unacknowledged offsets of jobs-0")
      ),
    );
  }));

Deno.test("a recreated topic is consumed from its own beginning", () =>
  withShareWorld(async (world) => {
    await world.produce(3);
    const member = await world.member();
    await member.next();
    await member.acknowledge([ack(0, 1, ACCEPT)]);
    await world.broker.broker.cluster.deleteTopic({ name: "jobs" });
    const topicId = await world.broker.createTopic("jobs");
    await world.produce(2);
    const { partition } = await member.fetch([ack(2, 2, ACCEPT)]);
    deepEqual([partition.errorCode, partition.acknowledgeErrorCode], [
      ErrorCode.UNKNOWN_TOPIC_ID,
      ErrorCode.UNKNOWN_TOPIC_ID,
    ]);
    await world.sleep(1000);
    deepEqual((await member.heartbeat()).assignment, {
      topicPartitions: [{ topicId, partitions: [0] }],
    });
    member.topicId = topicId;
    equal(await member.next(), "0-1@1");
    await world.sleep(11 * 60_000);
    const [shard] = world.broker.broker.shares.coordinator.shards();
    deepEqual([...shard.state.values()].map(({ key }) => key.topicId), [
      topicId,
    ]);
  }));

Deno.test("a partition that the group was never assigned delivers nothing", () =>
  withShareWorld(async (world) => {
    await world.produce(1);
    const { partition } = await new TestShareMember(
      world.client,
      "g",
      "m",
      world.topicId,
    ).fetch([], { maxWaitMs: 5000 });
    equal(partition.errorCode, ErrorCode.UNKNOWN_TOPIC_OR_PARTITION);
  }));

Deno.test("records that replace truncated ones are delivered", () =>
  withShareWorld(async (world) => {
    for (let i = 0; i < 3; i++) await world.produce(2);
    const member = await world.member();
    await member.next();
    await member.acknowledge([ack(0, 0, RELEASE), ack(1, 5, ACCEPT)]);
    world.broker.broker.partitions.get("jobs", 0).leaderLog(-1).truncateTo(4);
    await world.restart();
    await world.produce(3);
    equal(await (await world.member()).next(), "0@2 4-6@1");
  }));

Deno.test("a fetch returns only the acquired part of a large batch", () =>
  withShareWorld(async (world) => {
    await world.produce(1000);
    await world.produce(2);
    const member = await world.member();
    const sent = async (
      maxRecords: number,
      ...acks: ReturnType<typeof ack>[]
    ) => {
      const { partition } = await member.fetch(acks, {
        maxRecords,
        shareAcquireMode: 1,
      });
      return recordsIn(partition.records).map(({ offset }) => offset);
    };
    deepEqual(await sent(3), [0, 1, 2]);
    deepEqual(await sent(2, ack(1, 1, RELEASE)), [1, 3]);
    equal((await sent(995)).length, 1000, "most of the batch is acquired");
    deepEqual(await sent(2), [999, 1000, 1001], "a small batch is sent whole");
  }));

Deno.test("a fetch waits for response memory, and a disconnect meanwhile releases its records", () =>
  withShareWorld(async (world) => {
    const value = "x".repeat(20_000);
    await world.produce(batchOf([value]));
    const [first, second] = [await world.member(), await world.member()];
    const { responses } = world.broker.broker.monitoring.parts.memory();
    const release = responses.charge(responses.maxBytes);
    const overdraft = responses.request(1, "other") as Uint8Array;

    const abandoned = first.fetch().catch(() => {});
    await world.sleep(1000);
    equal(responses.waitingCount, 1);
    first.client.io.close();
    await abandoned;
    await world.sleep(4000);
    equal(responses.waitingCount, 0);

    const fetched = second.fetch();
    await world.sleep(1000);
    equal(responses.waitingCount, 1);
    release();
    responses.give(overdraft);
    deepEqual(acquiredIn((await fetched).partition).map((each) => each.value), [
      value,
    ]);
    await world.sleep(100);
    equal(responses.lentBytes, 0);
  }));
