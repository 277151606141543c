// Estimates the memory that a Fetch or ShareFetch response takes.

import { KIB } from "../../platform/base/units.ts";
import {
  copiedSize,
  type RecordData,
  recordSize,
} from "../../platform/wire/writer.ts";

/** With so few bytes of records, a response is no larger than any other, and never waits. */
const SMALL_BYTES = 2 * KIB;
const HEADER_BYTES = 2 * KIB;
const PARTITION_BYTES = 64;

/** The size of the response's buffer; 0 if it needs none of its own. */
export function responseBufferBytes<P>(
  partitions: readonly P[],
  recordsOf: (partition: P) => RecordData | undefined,
  sendsFiles = false,
): number {
  const sizeOf = sendsFiles ? copiedSize : recordSize;
  let sizeBytes = 0;
  for (const partition of partitions) {
    sizeBytes += sizeOf(recordsOf(partition) ?? null);
  }
  return sizeBytes <= SMALL_BYTES
    ? 0
    : sizeBytes + HEADER_BYTES + partitions.length * PARTITION_BYTES;
}
