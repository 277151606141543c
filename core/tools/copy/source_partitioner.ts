// Finds the partitioner of a topic's producers, by testing where its record keys are.

import { mapConcurrently } from "../../platform/base/concurrency.ts";
import { counted } from "../../platform/base/counted.ts";
import type { Span } from "../../client/topic_lookups.ts";
import type { CopySource } from "./copy_source.ts";
import { COPY_PARTITIONERS, type CopyPartitionerName } from "./partitioners.ts";

const SAMPLE_COUNT = 500;
const PARTITIONS_AT_ONCE = 8;
const REORDERS =
  "and the copy orders a key that is in two partitions by its timestamps";

/** The defaults of the common clients. */
const CANDIDATES: ReadonlyMap<CopyPartitionerName, string> = new Map([
  ["murmur2_random", "Java, franz-go, kq"],
  ["consistent_random", "librdkafka"],
  ["fnv1a_random", "Sarama"],
  ["kafkajs_legacy", "KafkaJS before 2.0, or its LegacyPartitioner"],
]);

export interface KeyTest {
  readonly keyCount: number;
  /** The candidates that would put every tested key where it is. */
  readonly matches: readonly CopyPartitionerName[];
  /** The candidates that would have done so with the present or a smaller partition count. */
  readonly formerMatches: readonly CopyPartitionerName[];
}

export function describePartitioner(name: CopyPartitionerName): string {
  return CANDIDATES.has(name) ? `${name} (${CANDIDATES.get(name)})` : name;
}

/**
 * @param source Has no filter.
 * @param spans The committed offsets of every partition of the source.
 * @param sampleCount How many offsets are tested at each end of a partition.
 */
export async function testKeys(
  source: CopySource,
  spans: readonly Span[],
  sampleCount: number = SAMPLE_COUNT,
): Promise<KeyTest> {
  let keyCount = 0, matches = [...CANDIDATES.keys()], formerMatches = matches;
  const ranges = spans.flatMap(({ start, end }, partition) => {
    const middle = Math.min(start + sampleCount, end);
    return [
      { partition, next: start, end: middle, targetEnd: 0 },
      {
        partition,
        next: Math.max(middle, end - sampleCount),
        end,
        targetEnd: 0,
      },
    ];
  });
  await mapConcurrently(ranges, PARTITIONS_AT_ONCE, async (range) => {
    for await (const { key } of source.selectedRecords(range)) {
      if (key === null || key.length === 0) continue;
      keyCount++;
      matches = matches.filter((name) =>
        COPY_PARTITIONERS[name](key, spans.length) === range.partition
      );
      formerMatches = formerMatches.filter((name) =>
        matches.includes(name) ||
        fitsAnyCount(name, key, range.partition, spans.length)
      );
    }
  });
  // A few keys can fit any hash by chance, so the rare partitioner never competes with a common one.
  const common = (names: CopyPartitionerName[]) =>
    names.filter((name) => name !== "kafkajs_legacy");
  return common(formerMatches).length === 0
    ? { keyCount, matches, formerMatches }
    : {
      keyCount,
      matches: common(matches),
      formerMatches: common(formerMatches),
    };
}

function fitsAnyCount(
  name: CopyPartitionerName,
  key: Uint8Array,
  partition: number,
  countMax: number,
): boolean {
  for (let count = countMax; count > partition; count--) {
    if (COPY_PARTITIONERS[name](key, count) === partition) return true;
  }
  return false;
}

/** Why a test does not name one partitioner, and what to pass. `copy-topic.sh` reads this text. */
export function describeOpenChoice(
  topic: string,
  { keyCount, matches, formerMatches }: KeyTest,
): string {
  const why = keyCount === 0
    ? `no record keys were found in ${topic}`
    : formerMatches.length === 0
    ? `no known partitioner fits all keys of ${topic}: its producers may differ, ${REORDERS}`
    : matches.length === 0
    ? `the keys of ${topic} fit a partitioner only if partitions were added or its producers differ, ${REORDERS}`
    : `several partitioners fit the keys of ${
      counted(keyCount, "record")
    } in ${topic}`;
  const choices = [matches, formerMatches].find(({ length }) => length > 0) ??
    [...CANDIDATES.keys()];
  return `${why}; pass --partitioner with the one that the target's producers use: ${
    choices.map(describePartitioner).join(", ")
  }`;
}
