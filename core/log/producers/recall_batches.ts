// Recovers from the log the recent batches of a producer that a snapshot omits. After a
// clean shutdown a producer may retry several unacknowledged batches. Each must be
// recognized as a duplicate, so that it is neither written twice nor rejected.
//
// The search runs once per producer, and only when one of its batches does not match
// the state. It scans backwards from the last known batch in growing steps, as far as a
// retry can reach.

import { WHOLE_CHUNK_BYTES } from "../segment/batch_scan.ts";
import {
  type AppendedSequence,
  BATCHES_KEPT,
  sequenceOf,
} from "./producer_entry.ts";
import type { ProducerState } from "./producer_state.ts";
import type { SegmentList } from "../segment/segment_list.ts";

/** How many offsets are scanned first; then up to ten times as many each time. */
const OFFSETS_FIRST = 1000;
const GROWTH_MAX = 10;
/** The approximate limit of the backward scan: earlier batches were not sent recently. */
const SCANNED_BYTES_MAX = 32 * 1024 * 1024;

/** @returns Whether more is known of the producer now. */
export function recallBatches(
  producers: ProducerState,
  segments: SegmentList,
  producerId: number,
): boolean {
  const entry = producers.findPartlyKnown(producerId);
  if (entry === null) return false;
  const { lastOffset, offsetDelta } = entry.batch(entry.batchCount - 1);
  const range = {
    producerId,
    producerEpoch: entry.producerEpoch,
    endOffset: lastOffset - offsetDelta,
  };
  const wantedCount = BATCHES_KEPT - entry.batchCount;
  let earlier: readonly AppendedSequence[] = [];
  for (let count = OFFSETS_FIRST, growth = 1; growth > 0;) {
    const startOffset = range.endOffset - count;
    const { batches, scannedBytes } = batchesIn(segments, {
      ...range,
      startOffset,
    });
    earlier = batches;
    const isAll = startOffset <= segments.first.baseOffset;
    if (earlier.length >= wantedCount || isAll) break;
    const capacity = Math.floor(SCANNED_BYTES_MAX / Math.max(1, scannedBytes));
    growth = capacity < 2 ? 0 : Math.min(GROWTH_MAX, capacity);
    count *= growth;
  }
  producers.recall(producerId, earlier);
  return earlier.length > 0;
}

interface Range {
  readonly producerId: number;
  readonly producerEpoch: number;
  readonly startOffset: number;
  readonly endOffset: number;
}

/** The batches of a producer's epoch in a range of offsets. */
function batchesIn(
  segments: SegmentList,
  { producerId, producerEpoch, startOffset, endOffset }: Range,
): { readonly batches: AppendedSequence[]; readonly scannedBytes: number } {
  const batches: AppendedSequence[] = [];
  let scannedBytes = 0;
  const first = Math.max(0, segments.floorIndex(startOffset));
  for (let i = first; i < segments.count; i++) {
    const segment = segments.at(i)!;
    if (segment.baseOffset >= endOffset) break;
    const from = segment.baseOffset >= startOffset
      ? 0
      : segment.find(startOffset)?.position ?? segment.sizeBytes;
    const scan = segment.scan(from, WHOLE_CHUNK_BYTES, {
      reusesMemory: true,
      skipsBodies: true,
    });
    for (let batch = scan.next(); batch !== null; batch = scan.next()) {
      if (batch.baseOffset >= endOffset) break;
      scannedBytes += batch.sizeBytes;
      const isWanted = batch.producerId === producerId && !batch.isControl &&
        batch.producerEpoch === producerEpoch;
      if (isWanted) batches.push(sequenceOf(batch));
    }
  }
  return { batches, scannedBytes };
}
