// Creates the topics of `QueryState`, and deletes their expired windows.
//
// A broker compares timestamps with its clock, so it would delete the windows of last month's
// events at once. These topics therefore have no retention time, and expire by event time here.

import { type Admin, ConfigResourceType } from "../../../client/admin.ts";
import { deleteRecords } from "../../../client/admin/partitions.ts";
import type { OffsetQuery } from "../../../client/list_offsets.ts";
import { valuesOf } from "../../../client/results.ts";
import { listsOf, type SqlCluster } from "../cluster/cluster.ts";
import { lastRecords } from "../cluster/stored_keys.ts";
import type { TopicRecord } from "../engine/record_reader.ts";
import type { QueryState } from "./query_state.ts";

/** The margin that Kafka Streams adds to the retention of a changelog. */
const MARGIN_MS = 86_400_000;

/** @throws If the query's output topic, which is the model, does not exist. */
export async function provideRowsTopic(
  cluster: SqlCluster,
  { query: { sink }, topic }: QueryState,
): Promise<void> {
  if (await cluster.topicId(topic) !== null) return;
  const model = (await cluster.list()).find(({ name }) => name === sink.topic);
  if (model === undefined) {
    throw new Error(`topic ${sink.topic} does not exist`);
  }
  await cluster.make({
    name: topic,
    partitionCount: model.partitionCount,
    replicationFactor: model.replicationFactor,
    configs: {
      "cleanup.policy": sink.window === null ? "compact" : "compact,delete",
      "message.timestamp.type": "CreateTime",
      "retention.ms": "-1",
      "retention.bytes": "-1",
    },
  });
}

/** How long a table's output topic keeps its windows; `Infinity` for no limit. */
export async function outputRetentionMs(
  admin: Admin,
  cluster: SqlCluster,
  { query: { sink: { topic, window } } }: QueryState,
): Promise<number> {
  const [{ entries, error }] = await admin.describeConfigs([{
    type: ConfigResourceType.topic,
    name: topic,
  }]);
  if (error === null) {
    const configs = new Map(entries.map(({ name, value }) => [name, value]));
    const retentionMs = Number(configs.get("retention.ms") ?? -1);
    return retentionMs < 0 || configs.get("cleanup.policy") === "compact"
      ? Infinity
      : retentionMs;
  }
  if (error.errorName !== "TOPIC_AUTHORIZATION_FAILED") throw error;
  // A server needs no DescribeConfigs permission: the topic's first records show what it keeps.
  const starts = await cluster.offsets(topic, "earliest");
  const firsts = (await firstRecordsAt(
    admin,
    cluster,
    starts.map((_, partition) => ({ topic, partition, timestampMs: 0 })),
  )).map(({ timestampMs }) => timestampMs);
  return admin.cluster.host.clock.wallMs() - Math.min(...firsts) +
    (window!.sizeMs ?? 0);
}

/** Deletes the records before the first one whose window may still be read. */
export async function expireWindows(
  admin: Admin,
  cluster: SqlCluster,
  { query: { sink }, kind, topic }: QueryState,
  retentionMs: number,
): Promise<void> {
  if (retentionMs === Infinity) return;
  // The time in a TIMESTAMP column says nothing about the row's window.
  if (kind === "rows" && sink.time !== null) return;
  const nowMs = admin.cluster.host.clock.wallMs();
  const keptMs = retentionMs + (sink.window!.sizeMs ?? 0) + MARGIN_MS;
  const last = new Map(
    (await lastRecords(cluster, topic)).map((
      record,
    ) => [record.partition, record.timestampMs]),
  );
  const limits = [...last].map(([partition, lastMs]) => ({
    topic,
    partition,
    timestampMs: Math.max(Math.min(lastMs, nowMs) - keptMs, 0),
  }));
  const expired = (await firstRecordsAt(admin, cluster, limits)).flatMap((
    { partition, offset },
  ) => offset > 0 ? [{ topic, partition, beforeOffset: offset }] : []);
  if (expired.length === 0) return;
  const options = { deadlineMs: admin.cluster.deadline(), isRoutine: true };
  valuesOf(await deleteRecords(admin.cluster, expired, options));
}

/**
 * The first record at or after a time, in each partition that has one. A broker's search stops
 * earlier, at a transaction marker, because that has the time of its commit.
 */
async function firstRecordsAt(
  admin: Admin,
  cluster: SqlCluster,
  queries: readonly OffsetQuery[],
): Promise<TopicRecord[]> {
  const firsts: TopicRecord[] = [];
  const found = valuesOf(await admin.listOffsets(queries));
  for (const [index, { topic, partition, timestampMs }] of queries.entries()) {
    if (found[index].offset < 0) continue;
    const from = (await cluster.offsets(topic, "latest")).fill(Infinity);
    from[partition] = found[index].offset;
    const input = await cluster.read(topic, { from, hasEnd: true });
    for await (const records of listsOf(input)) {
      const first = records.find((each) => each.timestampMs >= timestampMs);
      if (first === undefined) continue;
      firsts.push(first);
      break;
    }
  }
  return firsts;
}
