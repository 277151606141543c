// First phase of a cleaner run: finds the records that a later one of the same key supersedes.
//
// A pass maps keys until the map is full. If a rewrite would free little at that point, the
// superseded records are only marked (record_marks.ts), and the next pass continues with an
// empty map. The result is that of one larger map, so the rules for tombstones are the same.

import type { Segment } from "../segment/segment.ts";
import { buffersOf } from "./chunk_reader.ts";
import type { MapResult } from "./cleaner_jobs.ts";
import type { CleanerRun } from "./cleaner_run.ts";
import { bytesOf, segmentsBetween } from "./dirty_range.ts";

/** A rewrite pays once it frees this share, because later passes then read that much less. */
const WORTHWHILE_SHARE = 1 / 3;
/** Limits the work that an aborted run loses. */
const PASSES_MAX = 16;

interface Superseded extends Pick<MapResult, "endOffset" | "utilization"> {
  readonly passCount: number;
}

export async function findSuperseded(run: CleanerRun): Promise<Superseded> {
  const { firstDirtyOffset, firstUncleanableOffset, worker } = run.options;
  let firstOffset = firstDirtyOffset;
  let utilization = 0;
  let markedBytes = 0;
  for (let passCount = 1;; passCount++) {
    const map = await fillMap(run, firstOffset);
    const { endOffset } = map;
    utilization = Math.max(utilization, map.utilization);
    const result = { endOffset, utilization, passCount };
    if (
      endOffset >= firstUncleanableOffset || passCount === PASSES_MAX ||
      run.log.isDiskTight()
    ) return result;
    const segments = segmentsBetween(run.log.segments, 0, endOffset);
    const freedBytes = markedBytes + map.supersededBytes;
    if (freedBytes >= WORTHWHILE_SHARE * bytesOf(segments)) return result;
    const marked = await markSuperseded(run, segments);
    if (marked === null) return result;
    markedBytes = marked;
    firstOffset = endOffset;
    await worker.run("nextPass", undefined);
    run.assertWanted();
  }
}

async function fillMap(
  run: CleanerRun,
  firstOffset: number,
): Promise<MapResult> {
  const { firstUncleanableOffset, worker } = run.options;
  const dirty = segmentsBetween(
    run.log.segments,
    firstOffset,
    firstUncleanableOffset,
  );
  const results = run.process(dirty, firstOffset, (reads) => {
    const inputs = reads.map((read) => ({
      chunk: read.chunk,
      aborted: run.abortedIn(read),
      segmentOffset: read.segment.baseOffset,
    }));
    return worker.run("map", inputs, buffersOf(reads));
  });
  for await (const { bytes, isFull } of results) {
    run.reader.recycle(bytes);
    await run.pause();
    if (isFull) break;
  }
  const result = await worker.run("endMap", undefined);
  run.assertWanted();
  return result;
}

/** @returns The estimated size of all marked records; `null` if the marks do not fit their memory. */
async function markSuperseded(
  run: CleanerRun,
  segments: readonly Segment[],
): Promise<number | null> {
  const results = run.process(
    segments,
    0,
    (reads) =>
      run.options.worker.run(
        "mark",
        reads.map(({ chunk }) => chunk),
        buffersOf(reads),
      ),
  );
  const { totalBytes, readBytes } = run;
  let markedBytes = 0;
  for await (const { bytes, state, markedShare } of results) {
    run.reader.recycle(bytes);
    run.totalBytes = totalBytes + run.readBytes - readBytes;
    await run.pause();
    if (state === "full") return null;
    markedBytes = markedShare * (run.readBytes - readBytes);
    if (state === "done") break;
  }
  return markedBytes;
}
