// A Produce request that names a partition more than once.
//
// Source: observed: Apache Kafka 4.4 appends only the last entry, and responds once.

import type { ProduceRequest } from "../../platform/wire/kafka/messages/produce.ts";

/** Keeps only the last entry of each partition. Changes the request in place. */
export function dropDuplicatePartitions({ topicData }: ProduceRequest): void {
  if (topicData.length === 1 && topicData[0].partitionData.length === 1) return;
  const seenByTopic = new Map<string, Set<number>>();
  for (let t = topicData.length - 1; t >= 0; t--) {
    const { name, partitionData } = topicData[t];
    let seen = seenByTopic.get(name);
    if (seen === undefined) seenByTopic.set(name, seen = new Set());
    let first = partitionData.length;
    for (let p = first - 1; p >= 0; p--) {
      const data = partitionData[p];
      if (seen.has(data.index)) continue;
      seen.add(data.index);
      partitionData[--first] = data;
    }
    if (first > 0) partitionData.splice(0, first);
  }
}
