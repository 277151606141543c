// Rebuilds the producer state up to the log end offset: from the last snapshot or a newer
// copy in memory, then from the batches after it.

import type { BatchSummary } from "../segment/batch_summary.ts";
import { WHOLE_CHUNK_BYTES } from "../segment/batch_scan.ts";
import type { ProducerSnapshots } from "./producer_snapshots.ts";
import type { CompletedTransaction, ProducerState } from "./producer_state.ts";
import type { RecentState } from "./recent_states.ts";
import type { SegmentList } from "../segment/segment_list.ts";

/** Loads the state before the record of `endOffset`. */
export function replayProducers(
  producers: ProducerState,
  snapshots: ProducerSnapshots,
  segments: SegmentList,
  { endOffset, recent = null }: {
    readonly endOffset: number;
    /** At or below `endOffset`. */
    readonly recent?: RecentState | null;
  },
): void {
  // Below the first segment, the records after a snapshot are unknown.
  let nextOffset = segments.at(0)?.baseOffset ?? 0;
  // Compaction may have changed the batches before the last snapshot.
  const isRecent = recent !== null &&
    recent.offset >= Math.max(nextOffset, snapshots.floorOffset(endOffset));
  const snapshot = isRecent ? null : snapshots.load(endOffset);
  if (isRecent) {
    nextOffset = recent.offset;
    producers.restore(recent.producers, nextOffset);
  } else if (snapshot !== null && snapshot.offset >= nextOffset) {
    nextOffset = snapshot.offset;
    producers.load(snapshot.entries, nextOffset);
  } else producers.load([]);
  if (nextOffset >= endOffset) return;
  const first = Math.max(0, segments.floorIndex(nextOffset));
  for (let i = first; i < segments.count; i++) {
    const segment = segments.at(i)!;
    if (segment.baseOffset >= endOffset) return;
    const from = segment.baseOffset >= nextOffset
      ? 0
      : segment.find(nextOffset)?.position ?? segment.sizeBytes;
    const scan = segment.scan(from, WHOLE_CHUNK_BYTES, {
      reusesMemory: true,
      skipsBodies: true,
    });
    for (let batch = scan.next(true); batch !== null; batch = scan.next(true)) {
      if (batch.baseOffset >= endOffset) return;
      applyToProducers(producers, batch);
      nextOffset = batch.lastOffset + 1;
    }
  }
}

/**
 * Applies a batch to the producer state, if it affects it.
 *
 * @returns The transaction that it ended, if any.
 */
export function applyToProducers(
  producers: ProducerState,
  batch: BatchSummary,
): CompletedTransaction | null {
  if (batch.producerId < 0) return null;
  // Control batches of other kinds (a leader change) belong to no producer.
  if (batch.isControl && batch.marker === null) return null;
  return producers.apply(batch);
}
