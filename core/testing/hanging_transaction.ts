// A hanging transaction in the first partition of the topic `t`.

import { equal } from "node:assert/strict";
import { encodeUtf8 } from "../platform/base/bytes.ts";
import { type Admin, createAdmin } from "../client/admin.ts";
import { denoHost } from "../platform/host/deno_host.ts";
import { encodeBatch } from "../platform/record/record_batch.ts";
import { exchange } from "../platform/rpc/exchange.ts";
import {
  produceRequest,
  produceResponse,
} from "../platform/wire/kafka/messages/produce.ts";

interface HangingBatch {
  readonly producerId: number;
  readonly producerEpoch?: number;
  readonly ageMs: number;
}

/** Writes a transactional batch that no coordinator knows of, as a lost request may. */
export function leaveHanging(
  { broker }: { readonly broker: { readonly address: string } },
  batch: HangingBatch,
): Promise<void> {
  return writeHanging(
    createAdmin(denoHost(), { "bootstrap.servers": broker.address }),
    batch,
  );
}

/** As `leaveHanging`, through a client, which it closes. */
export async function writeHanging(
  admin: Admin,
  { producerId, producerEpoch = 0, ageMs }: HangingBatch,
): Promise<void> {
  const { cluster } = admin;
  const deadlineMs = cluster.deadline();
  await cluster.fetchMetadata(["t"], { deadlineMs });
  const { leader } = cluster.metadata.topics.get("t")!.partitions[0];
  const records = encodeBatch({
    records: [{
      offset: 0,
      timestampMs: cluster.host.clock.wallMs() - ageMs,
      key: null,
      value: encodeUtf8("hanging"),
      headers: [],
    }],
    producerId,
    producerEpoch,
    baseSequence: 0,
    isTransactional: true,
  });
  const { responses } = await cluster.callNode(
    leader,
    exchange(produceRequest, produceResponse),
    {
      transactionalId: "lost",
      acks: -1,
      timeoutMs: 5000,
      topicData: [{ name: "t", partitionData: [{ index: 0, records }] }],
    },
    // From version 12, the leader itself contacts the coordinator.
    { deadlineMs, versionMax: 11 },
  );
  equal(responses[0].partitionResponses[0].errorCode, 0);
  admin.close();
}
