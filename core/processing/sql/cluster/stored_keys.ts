// Finds the schema id that the keys in a persistent query's state start with.

import { schemaIdOf } from "../../schemas/framing.ts";
import { internalTopicName } from "../../streams/topology/plan.ts";
import { listsOf, type SqlCluster } from "./cluster.ts";
import type { TopicRecord } from "../engine/record_reader.ts";

/** The last offsets of a partition may be transaction markers. */
const TAIL_COUNT = 8;

/** That of the newest key in the first of the internal topics that has records; `null` if none has. */
export async function storedKeyId(
  cluster: SqlCluster,
  applicationId: string,
  topics: readonly string[],
): Promise<number | null> {
  for (
    const topic of topics.map((name) => internalTopicName(applicationId, name))
  ) {
    if (await cluster.topicId(topic) === null) continue;
    const ends = await cluster.offsets(topic, "latest");
    for (let count = TAIL_COUNT;; count *= TAIL_COUNT) {
      const from = ends.map((end) => Math.max(0, end - count));
      const input = await cluster.read(topic, { from, hasEnd: true });
      let newest: TopicRecord | null = null;
      for await (const records of listsOf(input)) {
        for (const record of records) {
          if (record.timestampMs >= (newest?.timestampMs ?? -1)) {
            newest = record;
          }
        }
      }
      if (newest?.key) return schemaIdOf(newest.key);
      if (from.every((offset) => offset === 0)) break;
    }
  }
  return null;
}
