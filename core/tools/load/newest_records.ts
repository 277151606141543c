// Reads a few records of a topic, which show what its other producers write.

import type { Admin } from "../../client/admin.ts";
import { committedOf, splitFetched } from "../../client/batches/batch_views.ts";
import { fetchAt } from "../../client/batches/fetch_batches.ts";
import { knownTopic, refresh, spansOf } from "../../client/topic_lookups.ts";
import { KIB } from "../../platform/base/units.ts";
import {
  decodeBatch,
  type Record,
} from "../../platform/record/record_batch.ts";
import { KafkaError } from "../../platform/wire/kafka/errors.ts";
import { deniedTopics } from "../access/permissions.ts";

const OFFSET_COUNT = 20;
const FETCH_BYTES = 64 * KIB;

/** The newest records of one partition. There are none if the topic is missing, empty or unreadable. */
export async function newestRecords(
  admin: Admin,
  topic: string,
): Promise<Record[]> {
  try {
    if ((await deniedTopics(admin, "Read", [topic])).size > 0) return [];
    await refresh(admin, [topic]);
    const online = (knownTopic(admin, topic)?.partitions ?? [])
      .filter(({ leader }) => leader >= 0);
    const spans = await spansOf(admin, online, "read_committed");
    const index = spans.findIndex(({ start, end }) => start < end);
    if (index < 0) return [];
    const { start, end } = spans[index];
    const { bytes, aborted } = await fetchAt(admin.cluster, {
      topic,
      partition: online[index].partition,
      offset: Math.max(start, end - OFFSET_COUNT),
    }, { maxBytes: FETCH_BYTES, isCommittedOnly: true });
    return committedOf(splitFetched(bytes), aborted)
      .flatMap((batch) => decodeBatch(batch));
  } catch (error) {
    // Writing does not depend on reading.
    if (error instanceof KafkaError) return [];
    throw error;
  }
}
