// Checks that the batches of a fetch response do not overlap. A batch's checksum does not
// cover its base offset, and a reader that trusted a corrupt one would skip records.

import {
  BATCH_HEADER_BYTES,
  batchBaseOffset,
  batchLastOffset,
  batchMagic,
} from "../../platform/record/batch_header.ts";
import type { BatchSpan } from "../../platform/record/record_stream.ts";
import { KafkaError } from "../../platform/wire/kafka/errors.ts";

/**
 * Checks a batch of magic 2 against its neighbors.
 *
 * @param previousEndOffset Where the previous batch ends; -1 for the first of a response.
 * @param expectedOffset The next offset that the reader needs.
 * @throws {KafkaError} CORRUPT_MESSAGE.
 */
export function checkOffsetOrder(
  bytes: Uint8Array,
  { position, sizeBytes }: BatchSpan,
  previousEndOffset: number,
  expectedOffset: number = previousEndOffset,
): void {
  const baseOffset = batchBaseOffset(bytes, position);
  const lastOffset = batchLastOffset(bytes, position);
  const next = position + sizeBytes;
  // Compaction leaves gaps too, so only the next batch shows that an offset is too high.
  const isTooHigh = baseOffset > expectedOffset &&
    next + BATCH_HEADER_BYTES <= bytes.length &&
    batchMagic(bytes, next) === 2 && batchBaseOffset(bytes, next) <= lastOffset;
  if (baseOffset >= previousEndOffset && !isTooHigh) return;
  throw new KafkaError(
    "CORRUPT_MESSAGE",
    `A batch is corrupt: its offsets ${baseOffset} to ${lastOffset} are out of order.`,
  );
}
