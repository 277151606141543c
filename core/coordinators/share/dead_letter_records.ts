// Builds the records of a dead-letter topic.
//
// Source: KIP-1191; the headers were observed on Kafka 4.4.

import { encodeUtf8 } from "../../platform/base/bytes.ts";
import type { ReadableLog } from "../../log/log_slice.ts";
import { KafkaError } from "../../platform/wire/kafka/errors.ts";
import type {
  Record,
  RecordHeader,
  RecordInput,
} from "../../platform/record/record.ts";
import type { InFlightRange } from "./in_flight_ranges.ts";
import { type LocatedBatch, LogCursor, recordsOf } from "./log_cursor.ts";

const HEADER_PREFIX = "__dlq.errors.";
const REJECTED = "Offset rejected by client.";
const EXHAUSTED = "Offset delivery count exceeded the threshold.";

interface DeadLetterOptions {
  readonly groupId: string;
  readonly topic: string;
  readonly partition: number;
  readonly log: ReadableLog;
  /** Copies the key and the value. */
  readonly copiesRecord: boolean;
  /** Copies the record's own headers. */
  readonly copiesHeaders: boolean;
  /** No record is added once the keys and values have this size. */
  readonly maxBytes: number;
  readonly wallMs: number;
}

interface DeadLetters {
  readonly records: readonly RecordInput[];
  /** The ranges that they stand for: a prefix of those given. */
  readonly ranges: readonly InFlightRange[];
}

/**
 * One dead letter for each offset. If the log no longer has the record, the dead letter
 * has only the headers that describe it.
 *
 * @throws {KafkaError} If the log cannot be read.
 */
export function deadLettersOf(
  ranges: readonly InFlightRange[],
  options: DeadLetterOptions,
): DeadLetters {
  const { copiesRecord, copiesHeaders } = options;
  const sourceAt = copiesRecord || copiesHeaders
    ? recordReader(options.log)
    : () => undefined;
  const records: RecordInput[] = [];
  const covered: InFlightRange[] = [];
  let sizeBytes = 0;
  for (const range of ranges) {
    let offset = range.firstOffset;
    for (
      ;
      offset <= range.lastOffset && sizeBytes < options.maxBytes;
      offset++
    ) {
      const source = sourceAt(offset);
      const { key = null, value = null } = copiesRecord ? source ?? {} : {};
      // A record that was sent back from a dead-letter topic may still have such headers.
      const own = copiesHeaders
        ? source?.headers.filter(({ key }) => !key.startsWith(HEADER_PREFIX)) ??
          []
        : [];
      records.push({
        timestampMs: options.wallMs,
        key,
        value,
        headers: [...own, ...contextOf(range, offset, options)],
      });
      sizeBytes += (key?.length ?? 0) + (value?.length ?? 0);
    }
    if (offset > range.firstOffset) {
      covered.push({ ...range, lastOffset: offset - 1 });
    }
  }
  return { records, ranges: covered };
}

function contextOf(
  { status }: InFlightRange,
  offset: number,
  { topic, partition, groupId }: DeadLetterOptions,
): RecordHeader[] {
  return deadLetterHeaders({
    topic,
    partition,
    offset,
    group: groupId,
    deliveryCount: status.deliveryCount,
    reason: status.isRejected ? REJECTED : EXHAUSTED,
  });
}

/** The headers that say where a dead letter came from, and why. */
export function deadLetterHeaders(
  { topic, partition, offset, group, deliveryCount, reason }: {
    readonly topic: string;
    readonly partition: number;
    readonly offset: number;
    readonly group: string;
    readonly deliveryCount: number;
    readonly reason: string;
  },
): RecordHeader[] {
  return Object.entries({
    "topic": topic,
    "partition": partition,
    "offset": offset,
    "group": group,
    "delivery.count": deliveryCount,
    "message": reason,
  }).map(([name, value]) => ({
    key: HEADER_PREFIX + name,
    value: encodeUtf8(String(value)),
  }));
}

/** Looks up records by ascending offsets, and decodes each batch once. */
function recordReader(
  log: ReadableLog,
): (offset: number) => Record | undefined {
  const cursor = new LogCursor(log, false);
  let decoded: LocatedBatch | null = null;
  let records = new Map<number, Record>();
  return (offset) => {
    if (offset < log.earliestOffset) return undefined;
    const batch = cursor.batchAt(offset);
    if (batch === null) {
      throw new KafkaError(
        "KAFKA_STORAGE_ERROR",
        `Offset ${offset} of ${log.name} cannot be read yet.`,
      );
    }
    if (batch !== decoded) {
      decoded = batch;
      records = new Map(
        recordsOf(batch).map((record) => [record.offset, record]),
      );
    }
    return records.get(offset);
  };
}
