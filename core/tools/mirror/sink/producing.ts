// Creates a mirror's internal topics, and writes their few records.

import { KIB } from "../../../platform/base/units.ts";
import type { Admin } from "../../../client/admin.ts";
import type { Cluster } from "../../../client/cluster.ts";
import { askLeaders } from "../../../client/leader_calls.ts";
import type { TopicPartition } from "../../../client/metadata.ts";
import { BatchBuilder } from "../../../platform/record/record_batch.ts";
import type { KeyValue } from "../offsets/mm2_records.ts";
import { explained } from "../topic_errors.ts";
import {
  OutgoingBatch,
  sendParcels,
} from "../../../client/batches/produce_batches.ts";
import { knownTopic, refresh } from "../../../client/topic_lookups.ts";
import { throwFirst } from "../../../client/results.ts";
import { createInternalTopics } from "../../../client/admin/internal_topics.ts";

const OWN_BATCH_BYTES = 64 * KIB;
const OWN_REPLICAS = 3;

export const OWN_TOPIC_SETTINGS: Readonly<Record<string, string>> = {
  "cleanup.policy": "compact",
  "segment.bytes": String(2048 * KIB),
};

export function batchesOf(
  records: readonly KeyValue[],
  timestampMs: number,
): Uint8Array[] {
  const builders: BatchBuilder[] = [];
  for (const { key, value } of records) {
    const record = { key, value, timestampMs };
    while (builders.at(-1)?.tryAppend(record) !== true) {
      builders.push(new BatchBuilder({ maxBytes: OWN_BATCH_BYTES }));
    }
  }
  return builders.map((builder) => builder.build());
}

/** Writes records for which the last value of a key wins, so duplicates are harmless. */
export async function writeRecords(
  cluster: Cluster,
  to: TopicPartition,
  records: readonly KeyValue[],
): Promise<void> {
  const timeoutMs = cluster.settings.apiTimeoutMs;
  for (const batch of batchesOf(records, cluster.host.clock.wallMs())) {
    const deadlineMs = cluster.deadline();
    throwFirst(
      await askLeaders(cluster, [new OutgoingBatch(to, batch)], {
        deadlineMs,
        ask: async (nodeId, parcels) =>
          sendParcels(
            await cluster.connectionTo(nodeId, { deadlineMs }),
            parcels,
            { timeoutMs },
          ),
      }),
    );
  }
}

interface OwnTopic {
  readonly name: string;
  /** -1 for the cluster's default; `null` for three, or fewer if there are fewer brokers. */
  readonly replicas: number | null;
  readonly partitionCount?: number;
}

/** Creates a compacted topic if it is missing. @returns Whether this call created it. */
export async function ensureTopic(
  admin: Admin,
  { name, replicas, partitionCount = 1 }: OwnTopic,
): Promise<boolean> {
  if (knownTopic(admin, name) === null) await refresh(admin, [name]);
  if (knownTopic(admin, name) !== null) return false;
  const [{ error }] = await createInternalTopics(admin, [{
    name,
    partitionCount,
    replicationFactor: await replicasAt(admin, name, replicas, OWN_REPLICAS),
    configs: OWN_TOPIC_SETTINGS,
  }]);
  if (error !== null && error.errorName !== "TOPIC_ALREADY_EXISTS") {
    throw explained(error, `cannot create ${name}`);
  }
  await refresh(admin, [name]);
  return error === null;
}

/**
 * The replication factor of a new topic: the requested one, or else the usual one, capped at
 * what the cluster can place. Only its controller knows which brokers can take replicas.
 */
export async function replicasAt(
  admin: Admin,
  name: string,
  requested: number | null,
  usual: number,
): Promise<number | undefined> {
  if (requested !== null) return requested === -1 ? undefined : requested;
  let factor = Math.max(1, usual);
  for (; factor > 1; factor--) {
    const [{ error }] = await admin.createTopics(
      [{ name, partitionCount: 1, replicationFactor: factor }],
      { validateOnly: true },
    );
    if (error === null) break;
    // Another error, such as a missing permission, leaves only the number of online brokers.
    if (
      error.errorName !== "INVALID_REPLICATION_FACTOR" &&
      factor <= admin.cluster.metadata.nodes.size
    ) break;
  }
  return factor;
}

/** Writes to one of MirrorMaker 2's topics. */
export async function emit(
  admin: Admin,
  topic: OwnTopic,
  records: readonly KeyValue[],
): Promise<void> {
  await ensureTopic(admin, topic);
  await writeRecords(
    admin.cluster,
    { topic: topic.name, partition: 0 },
    records,
  );
}
