// Erases records from the segments of one log:
//
//   1. read the batches at the listed offsets, to find the segments that have any of the records
//   2. roll the active segment if it is one of them, and flush, so that no replay of the journal
//      writes to them
//   3. copy each of them without those records (erase_batches.ts), and swap it in as a compaction does
//
// After a crash, each segment is either the old or the new one, and a repeat finds what is left.
// The replaced files and the journal still have the bytes afterwards: see `LogDirs.removeErased`.

import { bytesOf } from "./dirty_range.ts";
import type { Segment } from "../segment/segment.ts";
import { rejectCorrupt } from "./batch_reader.ts";
import type { SegmentChunk } from "./chunk_reader.ts";
import { CleanedSegment, NoWorkSpaceError } from "./cleaned_segment.ts";
import type { CleanerRun, RunOptions } from "./cleaner_run.ts";
import type { ErasedChunk } from "./erase_batches.ts";
import type { ListedRecords } from "./listed_records.ts";

export interface Erasure {
  readonly listed: ListedRecords;
  /** At most the log start offset. Clients cannot read the records before it, so no search has seen them. */
  readonly beforeOffset: number;
}

type Run = CleanerRun<RunOptions>;

/** How many records of an erasure each segment has, without the segments that have none. */
export async function findErasable(
  run: Run,
  erasure: Erasure,
): Promise<Map<Segment, number>> {
  const { segments, logEndOffset } = run.log;
  const nextFrom = (offset: number): number =>
    offset < erasure.beforeOffset ? offset : erasure.listed.ceiling(offset);
  const counts = new Map<Segment, number>();
  let offset = nextFrom(segments.first.baseOffset);
  while (offset < logEndOffset) {
    const index = segments.floorIndex(offset), segment = segments.at(index)!;
    rejectCorrupt([segment]);
    const found = run.onDisk(() => segment.find(offset));
    if (found === null) {
      offset = nextFrom(segments.at(index + 1)?.baseOffset ?? Infinity);
      continue;
    }
    const read = await run.read(segment, found.position);
    const { bytes, erasedCount } = await eraseFrom(run, read, offset, erasure);
    run.reader.recycle(bytes);
    if (erasedCount > 0) {
      counts.set(segment, (counts.get(segment) ?? 0) + erasedCount);
    }
    await run.pause();
    offset = nextFrom(read.offsets.end);
  }
  return counts;
}

/** Replaces a closed segment with a copy that lacks the records of an erasure. */
export async function eraseSegment(
  run: Run,
  segment: Segment,
  erasure: Erasure,
): Promise<void> {
  const sizeBytes = run.onDisk(() => bytesOf([segment]));
  const { maxBytes } = await run.log.workSpace(sizeBytes);
  if (sizeBytes > maxBytes) throw new NoWorkSpaceError(sizeBytes);
  const cleaned = new CleanedSegment(run, segment, maxBytes);
  try {
    let offset = segment.baseOffset;
    for (let position = 0; position < sizeBytes;) {
      const read = await run.read(segment, position);
      position += read.chunk.bytes.length;
      const { bytes } = await eraseFrom(run, read, offset, erasure);
      offset = read.offsets.end;
      await cleaned.append(bytes);
    }
    cleaned.addAborted(run.onDisk(() => segment.transactions.entries));
    await cleaned.finish(segment);
  } catch (error) {
    run.log.discard(cleaned.segment);
    throw error;
  }
  run.log.replaceSegments(cleaned.segment, [segment]);
}

/** @param startOffset No listed record of the chunk is before it. */
async function eraseFrom(
  run: Run,
  { chunk, offsets }: SegmentChunk,
  startOffset: number,
  { listed: all, beforeOffset }: Erasure,
): Promise<ErasedChunk> {
  const listed = all.between(startOffset, offsets.end);
  if (listed.length === 0 && startOffset >= beforeOffset) {
    return { bytes: chunk.bytes, erasedCount: 0 };
  }
  const erased = await run.options.worker.run(
    "erase",
    { chunk, beforeOffset, listed },
    [chunk.bytes.buffer],
  );
  run.assertWanted();
  return erased;
}
