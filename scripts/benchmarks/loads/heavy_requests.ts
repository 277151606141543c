// Requests whose cost is in their bytes, or that need a session: what wide_requests.ts cannot build.
// The tenant owns the prefix `a-`.

import { SHARE_LIMITS } from "../../../core/broker/dispatch/request_limits.ts";
import { MIB } from "../../../core/platform/base/units.ts";
import { encodeBatch } from "../../../core/platform/record/record_batch.ts";
import {
  joinGroupRequest,
  joinGroupResponse,
} from "../../../core/platform/wire/kafka/messages/join_group.ts";
import {
  produceRequest,
  produceResponse,
} from "../../../core/platform/wire/kafka/messages/produce.ts";
import {
  shareAcknowledgeRequest,
  shareAcknowledgeResponse,
} from "../../../core/platform/wire/kafka/messages/share_acknowledge.ts";
import {
  shareFetchRequest,
  shareFetchResponse,
} from "../../../core/platform/wire/kafka/messages/share_fetch.ts";
import {
  syncGroupRequest,
  syncGroupResponse,
} from "../../../core/platform/wire/kafka/messages/sync_group.ts";
import type { TestClient } from "../../../core/testing/fixtures/broker_fixture.ts";

/** Returns an error code. `topicId` is that of the topic `a-t`; `a-wide` has 100 partitions. */
type HeavyRequest = (client: TestClient, topicId: string) => Promise<number>;

const SHARE_WIDTH = SHARE_LIMITS.elementCountMax - 10;

function batchOf(count: number, sizeBytes: number, compression?: "zstd") {
  const record = {
    timestampMs: Date.now(),
    key: null,
    value: new Uint8Array(sizeBytes),
  };
  return encodeBatch({ compression, records: Array(count).fill(record) });
}

let expanding: Uint8Array | undefined;

function expandingBatch(): Uint8Array {
  return expanding ??= batchOf(120, MIB, "zstd");
}

/** The same batch for the first `count` partitions. */
export async function produceBatches(
  client: TestClient,
  name: string,
  records: Uint8Array,
  count = 1,
): Promise<number> {
  const { responses } = await client.call(
    [produceRequest, produceResponse],
    9,
    {
      acks: 1,
      timeoutMs: 30_000,
      topicData: [{
        name,
        partitionData: Array.from(
          { length: count },
          (_, index) => ({ index, records }),
        ),
      }],
    },
  );
  return responses[0].partitionResponses[0].errorCode;
}

async function join(client: TestClient, groupId: string, metadata: Uint8Array) {
  return await client.call([joinGroupRequest, joinGroupResponse], 3, {
    groupId,
    sessionTimeoutMs: 30_000,
    rebalanceTimeoutMs: 30_000,
    memberId: "",
    protocolType: "consumer",
    protocols: [{ name: "range", metadata }],
  });
}

async function sync(
  client: TestClient,
  groupId: string,
  metadata: Uint8Array,
  assignment: Uint8Array,
): Promise<number> {
  const { generationId, memberId } = await join(client, groupId, metadata);
  return (await client.call([syncGroupRequest, syncGroupResponse], 2, {
    groupId,
    generationId,
    memberId,
    assignments: [{ memberId, assignment }],
  })).errorCode;
}

async function openSession(
  client: TestClient,
  topicId: string,
  memberId: string,
  partitionCount: number,
): Promise<number> {
  const partitions = Array.from(
    { length: partitionCount },
    (_, partitionIndex) => ({
      partitionIndex,
      acknowledgementBatches: [],
    }),
  );
  return (await client.call([shareFetchRequest, shareFetchResponse], 1, {
    groupId: "a-share",
    memberId,
    shareSessionEpoch: 0,
    maxWaitMs: 1000,
    minBytes: 1,
    maxRecords: 2 ** 31 - 1,
    batchSize: 2 ** 31 - 1,
    topics: [{ topicId, partitions }],
    forgottenTopicsData: [],
  })).errorCode;
}

function acknowledging(batchCount: number, recordCount: number): HeavyRequest {
  return async (client, topicId) => {
    const memberId = `m${batchCount}`;
    await openSession(client, topicId, memberId, 1);
    const acknowledgementBatches = Array.from(
      { length: batchCount },
      (_, i) => ({
        firstOffset: i * recordCount,
        lastOffset: (i + 1) * recordCount - 1,
        acknowledgeTypes: Array.from(
          { length: recordCount },
          (_, n) => 1 + n % 2,
        ),
      }),
    );
    const { errorCode, responses } = await client.call(
      [shareAcknowledgeRequest, shareAcknowledgeResponse],
      1,
      {
        groupId: "a-share",
        memberId,
        shareSessionEpoch: 1,
        topics: [{
          topicId,
          partitions: [{ partitionIndex: 0, acknowledgementBatches }],
        }],
      },
    );
    return errorCode || responses[0].partitions[0].errorCode;
  };
}

export const HEAVY_REQUESTS: Readonly<Record<string, HeavyRequest>> = {
  "Produce, 95 batches of 100,000 records": (client) =>
    produceBatches(client, "a-wide", batchOf(100_000, 0), 95),
  "Produce, a batch that expands to 120 MiB": (client) =>
    produceBatches(client, "a-t", expandingBatch()),
  "Produce, 10 batches that expand to 120 MiB": (client) =>
    produceBatches(client, "a-wide", expandingBatch(), 10),
  "JoinGroup, a subscription of 900,000 topics": (client) => {
    const metadata = new Uint8Array(1_800_010);
    new DataView(metadata.buffer).setInt32(2, 900_000);
    return sync(client, "a-join", metadata, new Uint8Array(10));
  },
  "SyncGroup, an assignment of 16 MiB": (client) =>
    sync(client, "a-sync", new Uint8Array(10), new Uint8Array(16 * MIB)),
  "ShareFetch, a session of 6,000 partitions": (client, topicId) =>
    openSession(client, topicId, "wide", SHARE_WIDTH),
  "ShareAcknowledge, 6,000 batches": acknowledging(SHARE_WIDTH, 1),
  "ShareAcknowledge, 200,000 records": acknowledging(
    1,
    SHARE_LIMITS.numberCountMax,
  ),
};
