import { deepEqual, equal } from "node:assert/strict";
import {
  batchOf,
  PRODUCE,
  TestBroker,
  until,
} from "../../testing/fixtures/broker_fixture.ts";
import { simHost } from "../../testing/sim/host.ts";
import { ErrorCode } from "../../platform/wire/kafka/errors.ts";
import {
  alterPartitionReassignmentsRequest,
  alterPartitionReassignmentsResponse,
} from "../../platform/wire/kafka/messages/alter_partition_reassignments.ts";
import {
  findCoordinatorRequest,
  findCoordinatorResponse,
} from "../../platform/wire/kafka/messages/find_coordinator.ts";
import {
  initProducerIdRequest,
  initProducerIdResponse,
} from "../../platform/wire/kafka/messages/init_producer_id.ts";
import {
  offsetCommitRequest,
  offsetCommitResponse,
} from "../../platform/wire/kafka/messages/offset_commit.ts";
import {
  offsetFetchRequest,
  offsetFetchResponse,
} from "../../platform/wire/kafka/messages/offset_fetch.ts";
import {
  txnOffsetCommitRequest,
  txnOffsetCommitResponse,
} from "../../platform/wire/kafka/messages/txn_offset_commit.ts";

const UNKNOWN = "dW5rbm93bi10b3BpYy1pZA";

Deno.test("Produce and the offset APIs name topics by id, and report unknown ids", () => {
  const sim = simHost(3);
  const { host } = sim;
  return sim.run(async () => {
    const broker = await TestBroker.start(host, {
      "offsets.topic.num.partitions": 1,
      "transaction.state.log.num.partitions": 1,
    });
    const known = await broker.createTopic("t");
    const client = await broker.connect();
    const ids = [known, UNKNOWN];
    const expected = [[known, ErrorCode.NONE], [
      UNKNOWN,
      ErrorCode.UNKNOWN_TOPIC_ID,
    ]];
    const codes = (
      topics: { topicId: string; partitions: { errorCode: number }[] }[],
    ) =>
      topics.map((
        { topicId, partitions },
      ) => [topicId, partitions[0].errorCode]);
    const { responses } = await client.call(PRODUCE, 13, {
      acks: -1,
      timeoutMs: 1000,
      topicData: ids.map((topicId) => ({
        topicId,
        partitionData: [{ index: 0, records: batchOf(["a"]) }],
      })),
    });
    deepEqual(
      codes(
        responses.map((each) => ({
          ...each,
          partitions: each.partitionResponses,
        })),
      ),
      expected,
    );
    const groupId = "g";
    const fetch = async (
      topics: { topicId: string; partitionIndexes: number[] }[] | null,
    ) =>
      (await client.call([offsetFetchRequest, offsetFetchResponse], 10, {
        groups: [{ groupId, topics }],
      })).groups[0];
    const init = () =>
      client.call([initProducerIdRequest, initProducerIdResponse], 5, {
        transactionalId: "x",
        transactionTimeoutMs: 60_000,
      });
    await until(host, async () => {
      for (const keyType of [0, 1]) {
        await client.call(
          [findCoordinatorRequest, findCoordinatorResponse],
          4,
          { keyType, coordinatorKeys: [groupId] },
        );
      }
      return (await fetch(null)).errorCode === 0 &&
        (await init()).errorCode === 0;
    });
    const topics = ids.map((topicId) => ({
      topicId,
      partitions: [{
        partitionIndex: 0,
        committedOffset: 1,
        committedMetadata: "",
      }],
    }));
    const commit = await client.call(
      [offsetCommitRequest, offsetCommitResponse],
      10,
      { groupId, topics },
    );
    deepEqual(codes(commit.topics), expected);
    deepEqual(
      codes(
        (await fetch(
          ids.map((topicId) => ({ topicId, partitionIndexes: [0] })),
        )).topics,
      ),
      expected,
    );
    const [all] = (await fetch(null)).topics;
    deepEqual([all.topicId, all.partitions[0].committedOffset], [known, 1]);
    const { producerId, producerEpoch } = await init();
    const inTransaction = await client.call(
      [txnOffsetCommitRequest, txnOffsetCommitResponse],
      6,
      {
        transactionalId: "x",
        groupId,
        producerId,
        producerEpoch,
        topics,
      },
    );
    deepEqual(codes(inTransaction.topics), expected);
    const reassigned = await client.call(
      [alterPartitionReassignmentsRequest, alterPartitionReassignmentsResponse],
      1,
      {
        allowReplicationFactorChange: false,
        topics: [{
          name: "t",
          partitions: [{ partitionIndex: 0, replicas: [1, 2] }],
        }],
      },
    );
    equal(
      reassigned.responses[0].partitions[0].errorCode,
      ErrorCode.INVALID_REPLICATION_FACTOR,
    );
    await broker.stop();
  });
});
