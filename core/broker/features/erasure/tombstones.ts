// Appends the tombstones of an erasure. A producer may write a key again at any time, and a later
// tombstone would delete that value. So the leader appends them only if their keys have no record
// that the command has not read, and checks that in the step of the append.

import type { PartitionLog } from "../../../log/partition_log.ts";
import { decodeLatin1 } from "../../../platform/base/bytes.ts";
import { isStateTopic } from "../../../platform/base/repartition_topics.ts";
import { KIB } from "../../../platform/base/units.ts";
import { encodeBatch } from "../../../platform/record/record_batch.ts";
import {
  batchesIn,
  recordsOfBatch,
} from "../../../platform/record/record_stream.ts";
import { KafkaError } from "../../../platform/wire/kafka/errors.ts";
import type { appendErasureTombstonesRequest } from "../../../platform/wire/kafka/messages/erasure.ts";
import type { Infer } from "../../../platform/wire/kafka/schema.ts";
import { isCompacted } from "../../../log/compaction/cleaner_schedule.ts";
import { summarize } from "../../../log/segment/batch_summary.ts";
import { reachAllReplicas } from "../../../replication/replicas/leader/await_replication.ts";
import type { BrokerView } from "../../api/broker.ts";

/** Decoding more would delay other clients. The command then reads further, and asks again. */
const UNREAD_BYTES_MAX = 512 * KIB;
const TIMEOUT_MS = 10_000;

/** @returns Whether all in-sync replicas have the tombstones; if not, none was appended. */
export async function appendTombstones(
  broker: BrokerView<"partitions" | "admission" | "purgatory">,
  request: Infer<typeof appendErasureTombstonesRequest>,
): Promise<boolean> {
  const { host, admission, purgatory } = broker;
  const { topic, topicId, partitionIndex: index, keys } = request;
  if (keys.length === 0) return true;
  const nowMs = host.clock.wallMs();
  // An application's windows expire by the newest timestamp in its state, which must not jump ahead.
  const newestMs = isStateTopic(topic)
    ? broker.partitions.getById(topicId, index).leaderLog(-1).lookups
      .offsetOfMaxTimestamp()?.timestampMs
    : undefined;
  const timestampMs = Math.max(0, Math.min(nowMs, Number(newestMs ?? nowMs)));
  const records = encodeBatch({
    records: keys.map((key) => ({ key, value: null, timestampMs })),
  });
  const topicData = [{ name: topic, partitionData: [{ index, records }] }];
  const reviews = await admission.review(topicData, null);
  const source = { client: null, isMirror: false, reviews };
  const partition = admission.admit(topic, index, records, source);
  if (partition.topicId !== topicId) throw new KafkaError("UNKNOWN_TOPIC_ID");
  const log = partition.leaderLog(-1);
  if (!isCompacted(log)) {
    throw new KafkaError("POLICY_VIOLATION", `${topic} is not compacted`);
  }
  if (mayHaveKeys(log, request.readEndOffset, keys)) return false;
  const appended = partition.append(records, {
    nowMs,
    needsAll: true,
  });
  await reachAllReplicas(partition, appended, {
    purgatory,
    timeoutMs: TIMEOUT_MS,
  });
  return true;
}

function mayHaveKeys(
  log: PartitionLog,
  startOffset: number,
  keys: readonly Uint8Array[],
): boolean {
  const wanted = new Set(keys.map((key) => decodeLatin1(key)));
  let leftBytes = UNREAD_BYTES_MAX;
  for (let offset = startOffset; offset !== log.logEndOffset;) {
    const { source } = log.read(offset, {
      maxBytes: leftBytes,
      minOneBatch: false,
      upToOffset: log.logEndOffset,
    });
    leftBytes -= source.sizeBytes;
    if (source.sizeBytes === 0 || leftBytes === 0) return true;
    const bytes = new Uint8Array(source.sizeBytes);
    source.readInto(bytes);
    for (const batch of batchesIn(bytes)) {
      for (const { key } of recordsOfBatch(bytes, batch)) {
        if (key !== null && wanted.has(decodeLatin1(key))) return true;
      }
      offset = summarize(bytes, batch.position, 0, false).lastOffset + 1;
    }
  }
  return false;
}
