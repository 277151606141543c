// Estimates the memory that a Fetch response takes.

import { KIB } from "../../platform/base/units.ts";
import { copiedSize, recordSize } from "../../platform/wire/writer.ts";
import type { Found } from "./read_partition.ts";

/** With so few bytes of records, a response is no larger than any other, and never waits. */
const SMALL_BYTES = 2 * KIB;
const HEADER_BYTES = 2 * KIB;
const PARTITION_BYTES = 64;

/** The size of the response's buffer; 0 if it needs none of its own. */
export function responseBufferBytes(
  found: readonly Found[],
  sendsFiles = false,
): number {
  const sizeOf = sendsFiles ? copiedSize : recordSize;
  let sizeBytes = 0;
  for (const { read } of found) {
    sizeBytes += sizeOf(read.fields.records ?? null);
  }
  return sizeBytes <= SMALL_BYTES
    ? 0
    : sizeBytes + HEADER_BYTES + found.length * PARTITION_BYTES;
}
