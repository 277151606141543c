// Decodes one partition of a ShareFetch response. The broker may send whole batches, and
// lists which of their offsets this member has acquired.

import { withAdvice } from "../corruption_advice.ts";
import type { TimestampType } from "../../platform/record/batch_header.ts";
import type { Record } from "../../platform/record/record.ts";
import { KafkaError } from "../../platform/wire/kafka/errors.ts";
import {
  FetchedData,
  type FetchedDataOptions,
} from "../consumer/fetched_data.ts";
import { partitionKey, type TopicPartition } from "../metadata.ts";

/** A record that a share consumer has acquired. */
export interface ShareRecord extends Record, TopicPartition {
  /** 1 for the first delivery. A lower bound: a new leader may not know the latest. */
  readonly deliveryCount: number;
  readonly leaderEpoch: number;
  readonly timestampType: TimestampType;
}

export interface AcquiredRange {
  readonly firstOffset: number;
  readonly lastOffset: number;
  readonly deliveryCount: number;
}

export interface AcquiredRecords {
  readonly records: ShareRecord[];
  /** Acquired offsets without a record: compacted, or transaction markers. */
  readonly gaps: number[];
  /** Acquired offsets that may have a record, which could not be read. */
  readonly unread: number[];
  readonly error: KafkaError | null;
}

export function decodeAcquired(
  { topic, partition }: TopicPartition,
  bytes: Uint8Array,
  acquired: readonly AcquiredRange[],
  checksCrcs: boolean,
  { readRecord, repairAdvice }: Pick<
    FetchedDataOptions,
    "readRecord" | "repairAdvice"
  > = {},
): AcquiredRecords {
  const ranges = [...acquired].sort((a, b) => a.firstOffset - b.firstOffset);
  const data = new FetchedData({ topic, partition }, bytes, {
    fetchOffset: ranges[0]?.firstOffset ?? 0,
    aborted: null,
    checksCrcs,
    readRecord,
  });
  const records: ShareRecord[] = [];
  let error: KafkaError | null = null;
  let index = 0;
  try {
    while (index < ranges.length) {
      const chunk = data.take(Infinity);
      if (chunk === null) break;
      const { leaderEpoch, timestampType } = chunk;
      for (const record of chunk.records) {
        const { offset, timestampMs, key, value, headers } = record;
        while (index < ranges.length && ranges[index].lastOffset < offset) {
          index++;
        }
        if (index === ranges.length) break;
        const { firstOffset, deliveryCount } = ranges[index];
        if (offset < firstOffset) continue;
        const own = {
          topic,
          partition,
          offset,
          timestampMs,
          key,
          value,
          headers,
          deliveryCount,
          leaderEpoch,
          timestampType,
        };
        records.push(
          record.wideTimestampMs === undefined ? own : { ...record, ...own },
        );
      }
    }
  } catch (thrown) {
    if (!(thrown instanceof KafkaError)) throw thrown;
    const repair = thrown.errorName === "CORRUPT_MESSAGE"
      ? repairAdvice?.() ?? null
      : null;
    error = new KafkaError(
      thrown.errorName,
      `Cannot read ${
        partitionKey({ topic, partition })
      } at offset ${data.nextOffset}, ` +
        `so its records were released: ${
          withAdvice((thrown.cause as Error ?? thrown).message, repair)
        }`,
      { cause: thrown },
    );
  }
  const gaps: number[] = [];
  const unread: number[] = [];
  let next = 0;
  for (const { firstOffset, lastOffset } of ranges) {
    for (let offset = firstOffset; offset <= lastOffset; offset++) {
      if (records[next]?.offset === offset) next++;
      else (offset < data.nextOffset ? gaps : unread).push(offset);
    }
  }
  return { records, gaps, unread, error };
}
