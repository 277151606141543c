// Splits a segment that is too large to be rewritten in the free space, so that its parts can
// be cleaned one by one. A file can only shrink at its end, so the last part goes first:
//
//   copy the tail to .cleaned ─► sync ─► .swap ─► sync the folder ─► truncate the segment
//   ─► sync ─► final name
//
// Each step needs the space of one part, and gives it back. No batch changes.

import type { WorkSpace } from "../directories/free_space.ts";
import {
  CLEANED_SUFFIX,
  type Segment,
  SWAP_SUFFIX,
} from "../segment/segment.ts";
import { faultIn } from "./batch_reader.ts";
import { CleanedSegment } from "./cleaned_segment.ts";
import type { CleanerRun } from "./cleaner_run.ts";

/** More parts would use up the space, and the file descriptors, with their indexes. */
const PARTS_MAX = 256;
/** Parts are smaller than the space, so that they still fit when it has shrunk a little. */
const PART_SHARE = 3 / 4;

/** Where a part begins. */
interface Boundary {
  readonly position: number;
  readonly offset: number;
}

/** Does nothing if the segment fits the space, or if even its smallest parts would not. */
export async function splitToFit(
  run: CleanerRun,
  segment: Segment,
  { preferredBytes, maxBytes }: WorkSpace,
): Promise<void> {
  const { sizeBytes } = segment;
  const partBytes = Math.ceil(
    Math.max(
      preferredBytes * PART_SHARE,
      sizeBytes / PARTS_MAX,
    ),
  );
  if (
    sizeBytes <= Math.max(preferredBytes, partBytes) || partBytes > maxBytes
  ) return;
  const boundaries = await findBoundaries(run, segment, partBytes);
  for (const boundary of boundaries.reverse()) {
    await splitAt(run, segment, boundary, maxBytes);
  }
}

/** @throws {CorruptFileError} If offsets are out of order: they would become file names. */
async function findBoundaries(
  run: CleanerRun,
  segment: Segment,
  partBytes: number,
): Promise<Boundary[]> {
  const { segments, logEndOffset } = run.log;
  const endOffset = segments.endOffset(
    segments.floorIndex(segment.baseOffset),
    logEndOffset,
  );
  const boundaries: Boundary[] = [];
  let offset = segment.baseOffset;
  run.totalBytes += segment.sizeBytes;
  for (let position = 0; position < segment.sizeBytes;) {
    const { chunk: { bytes, path }, offsets } = await run.read(
      segment,
      position,
      partBytes,
    );
    if (
      offsets.start < offset || offsets.end <= offsets.start ||
      offsets.end > endOffset
    ) {
      throw faultIn(path, position, "its offsets are out of order");
    }
    const partStart = boundaries.at(-1)?.position ?? 0;
    if (position > 0 && position + bytes.length - partStart > partBytes) {
      boundaries.push({ position, offset });
    }
    position += bytes.length;
    offset = offsets.end;
    run.reader.recycle(bytes);
    await run.pause();
  }
  return boundaries;
}

async function splitAt(
  run: CleanerRun,
  head: Segment,
  { position, offset }: Boundary,
  maxBytes: number,
): Promise<void> {
  const { log } = run;
  const tail = new CleanedSegment(run, offset, maxBytes);
  try {
    await tail.copy(head, position, head.sizeBytes);
    const aborted = run.onDisk(() => head.transactions.entries);
    tail.addAborted(aborted.filter(({ lastOffset }) => lastOffset >= offset));
    await tail.finish(head);
    run.onDisk(() => tail.segment.changeSuffix(CLEANED_SUFFIX, SWAP_SUFFIX));
    await run.awaitSync(log.syncFolder());
    run.assertWanted();
  } catch (error) {
    log.discard(tail.segment);
    throw error;
  }
  await log.splitOff(head, tail.segment);
}
