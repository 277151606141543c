// Checks the segments of a log that is being loaded against the manifest and the
// checkpoints. Changes nothing.

import type { SegmentList } from "../segment/segment_list.ts";
import { findGaps, type Gap } from "./find_gaps.ts";
import type { LogFindings } from "./log_integrity.ts";
import type { ListedSegment, ManifestEntry } from "./manifest_file.ts";
import { type Survey, surveySegments } from "./survey_segments.ts";

/** What a log should hold, according to its log directory. */
export interface Expectation {
  /** Whether the last shutdown was clean. */
  readonly isClean: boolean;
  /** From the checkpoint; 0 if it has none. */
  readonly logStartOffset: number;
  /** From the checkpoint; `null` if it has none. */
  readonly highWatermark: number | null;
  /** From the manifest; omitted if it is unknown what the log should hold. */
  readonly expected?: ManifestEntry;
  /** Whether the manifest is missing or corrupt, although no other broker software has used the directory. */
  readonly isManifestLost?: boolean;
}

/** Create it before recovery changes the segments, and call {@link findings} afterwards. */
export class LogInspection {
  /**
   * The index of the first segment that has lost its `.txnindex`, or `Infinity`. Recovery
   * must rebuild that file, or the segment's aborted records would be served.
   */
  readonly firstUnindexed: number;
  readonly #segments: SegmentList;
  readonly #expectation: Expectation;
  readonly #gaps: readonly Gap[];
  readonly #known: Partial<Survey>;

  constructor(
    segments: SegmentList,
    expectation: Expectation,
    recoveryPoint: number,
  ) {
    this.#segments = segments;
    this.#expectation = expectation;
    this.#gaps = this.#findGaps(recoveryPoint);
    this.#known = expectation.isManifestLost
      ? surveySegments(segments.all())
      : expectation.expected ?? {};
    const listed = new Set(this.#known.transactionIndexes);
    const index = segments.all().findIndex((each) =>
      listed.has(each.baseOffset) && each.transactions.isEmpty
    );
    this.firstUnindexed = index < 0 ? Infinity : index;
  }

  /** Combines the inspection with the results of recovery. */
  findings(logEndOffset: number, hasUnexplainedGap: boolean): LogFindings {
    const { expected, highWatermark, isManifestLost, logStartOffset } =
      this.#expectation;
    const reachedOffset = Math.max(
      highWatermark ?? 0,
      expected?.lostEndOffset ?? 0,
      this.#gaps.at(-1)?.endOffset ?? 0,
    );
    return {
      gaps: this.#gaps.filter(({ startOffset }) => startOffset < logEndOffset),
      lostEndOffset: reachedOffset > logEndOffset ? reachedOffset : -1,
      isUnfinishedCopy: expected?.isUnfinishedCopy,
      isStartUnknown: isManifestLost
        ? this.#segments.first.baseOffset > logStartOffset
        : expected?.isStartUnknown,
      hasUnexplainedGap: this.#known.hasUnexplainedGap || hasUnexplainedGap,
      corruptOffset: expected?.corruptOffset,
    };
  }

  #findGaps(recoveryPoint: number): Gap[] {
    const { expected, logStartOffset } = this.#expectation;
    if (expected === undefined) return [];
    const segments = this.#segments;
    const listed = [
      ...expected.segments ?? [],
      ...this.#unlistedSegments(recoveryPoint),
    ];
    return findGaps({ ...expected, segments: listed }, {
      startOffset: logStartOffset,
      sizes: new Map(
        segments.all().map((each) => [each.baseOffset, each.sizeBytes]),
      ),
      endOffsetOf: (base) =>
        segments.at(segments.floorIndex(base))!.scanEndOffset(),
    });
  }

  /**
   * After a clean shutdown, the checkpoints and the manifest reach the last segment. If none
   * does, an old copy was restored over newer files, and has shortened the segment that was
   * active then. The candidates are returned with sizes that make `findGaps` check their ends.
   */
  #unlistedSegments(recoveryPoint: number): ListedSegment[] {
    const { isClean, highWatermark } = this.#expectation;
    if (!isClean || highWatermark === null) return [];
    const segments = this.#segments;
    const index = segments.floorIndex(Math.max(highWatermark, recoveryPoint));
    const later = segments.all().slice(Math.max(0, index));
    return later.slice(0, -1).map((
      each,
      at,
    ) => [each.baseOffset, later[at + 1].baseOffset, each.sizeBytes + 1]);
  }
}
