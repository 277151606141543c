// Checks the segments of a log that is being loaded against the manifest and the
// checkpoints. Changes nothing.

import type { SegmentList } from "../segment/segment_list.ts";
import { findGaps, type Gap } from "./find_gaps.ts";
import type { Doubt, LogFindings } from "./log_integrity.ts";
import type { ListedSegment, ManifestEntry } from "./manifest_file.ts";
import { type Survey, surveySegments } from "./survey_segments.ts";
import { transactionsCrc } from "./file_checks.ts";

/** What a log should hold, according to its log directory. */
export interface Expectation {
  /** Whether the last shutdown was clean. */
  readonly isClean: boolean;
  /** Whether only the process ended, and the page cache has all that was written: see `boot_id.ts`. */
  readonly wasKilled?: boolean;
  readonly topic: string;
  /** From the checkpoint; 0 if it has none. */
  readonly recoveryPoint: number;
  /** From the checkpoint; 0 if it has none. */
  readonly logStartOffset: number;
  /** From the checkpoint; `null` if it has none. */
  readonly highWatermark: number | null;
  /** From the manifest; omitted if it is unknown what the log should hold. */
  readonly expected?: ManifestEntry;
  /** Whether the manifest is missing or corrupt, although no other broker software has used the directory. */
  readonly isManifestLost?: boolean;
}

/** The log end offset at a clean shutdown, if the manifest and the recovery point agree on it. */
export function closedEndOffset(
  { isClean, recoveryPoint, expected }: Expectation,
): number | undefined {
  return isClean && expected?.closedEndOffset === recoveryPoint
    ? recoveryPoint
    : undefined;
}

/** Create it before recovery changes the segments, and call {@link findings} afterwards. */
export class LogInspection {
  /**
   * The index of the first segment whose `.txnindex` is lost or changed, or `Infinity`. Recovery
   * must rebuild that file, or the segment's aborted records would be served.
   */
  readonly firstUnindexed: number;
  readonly #segments: SegmentList;
  readonly #expectation: Expectation;
  readonly #gaps: readonly Gap[];
  readonly #known: Partial<Survey>;
  readonly #changed: Doubt | undefined;

  constructor(
    segments: SegmentList,
    expectation: Expectation,
    recoveryPoint: number,
  ) {
    this.#segments = segments;
    this.#expectation = expectation;
    this.#gaps = this.#findGaps(recoveryPoint);
    this.#changed = this.#findChanged();
    this.#known = expectation.isManifestLost
      ? surveySegments(segments.all())
      : expectation.expected ?? {};
    this.firstUnindexed = this.#findUnindexed();
  }

  /** Combines the inspection with the results of recovery. */
  findings(logEndOffset: number, doubt: Doubt | undefined): LogFindings {
    const { expected, isManifestLost, logStartOffset } = this.#expectation;
    const reachedOffset = Math.max(
      this.#acknowledgedOffset(logEndOffset),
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
      doubt: this.#changed ??
        (this.#known.hasUnexplainedGap
          ? {
            offset: 0,
            reason: isManifestLost
              ? "offsets are missing between its segments after the loss of its manifest"
              : "an earlier start found signs of missing or outdated records",
          }
          : doubt ?? this.#findMovedEnd(logEndOffset)),
      closedEndOffset: expected?.closedEndOffset,
      suspectOffset: expected?.corruptOffset,
      deleteRetentions: expected?.deleteRetentions,
    };
  }

  /** The checkpoint's high watermark, as far as it proves that records were acknowledged. */
  #acknowledgedOffset(logEndOffset: number): number {
    const { highWatermark, recoveryPoint } = this.#expectation;
    const isEndConfirmed = closedEndOffset(this.#expectation) === logEndOffset;
    return Math.min(
      highWatermark ?? 0,
      isEndConfirmed ? recoveryPoint : Infinity,
    );
  }

  /** No later batch confirms the offset of the last one, but a clean shutdown does. */
  #findMovedEnd(logEndOffset: number): Doubt | undefined {
    const offset = closedEndOffset(this.#expectation) ?? Infinity;
    return offset < logEndOffset
      ? {
        offset,
        reason:
          `it ends at offset ${logEndOffset}, but was closed at offset ${offset}`,
      }
      : undefined;
  }

  /** A closed segment of another size is from before or after a compaction. */
  #findChanged(): Doubt | undefined {
    const listed = Map.groupBy(
      this.#expectation.expected?.segments ?? [],
      ([base]) => base,
    );
    const changed = this.#segments.all().find(({ baseOffset, sizeBytes }) =>
      listed.get(baseOffset)?.every(([, , size]) => size !== sizeBytes) &&
      !this.#gaps.some((gap) =>
        gap.segments.some(([base]) => base === baseOffset)
      )
    );
    return changed &&
      {
        offset: changed.baseOffset,
        reason:
          `"${changed.log.path}" does not have the size that the manifest lists`,
      };
  }

  /** Reads every transaction index, so a later change of the file does no harm. */
  #findUnindexed(): number {
    const { expected } = this.#expectation;
    const withAborts = new Set(this.#known.transactionIndexes);
    const checked = new Set(
      expected?.checks && expected.segments?.map(([base]) => base),
    );
    const index = this.#segments.all().findIndex((segment) => {
      const { baseOffset, transactions } = segment;
      const crc = transactionsCrc(segment);
      const listedCrc = expected?.checks?.transactionCrcs?.[baseOffset] ??
        (checked.has(baseOffset) ? 0 : crc);
      return crc === -1 || crc !== listedCrc ||
        (withAborts.has(baseOffset) && transactions.isEmpty);
    });
    return index < 0 ? Infinity : index;
  }

  #findGaps(recoveryPoint: number): Gap[] {
    const { expected, logStartOffset } = this.#expectation;
    if (expected === undefined) return [];
    const segments = this.#segments;

    return findGaps(expected, {
      unverified: this.#restoredSegments(recoveryPoint),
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
   * active then. Returns the candidates.
   */
  #restoredSegments(recoveryPoint: number): ListedSegment[] {
    const { isClean, highWatermark } = this.#expectation;
    if (!isClean || highWatermark === null) return [];
    const segments = this.#segments;
    const index = segments.floorIndex(Math.max(highWatermark, recoveryPoint));
    const later = segments.all().slice(Math.max(0, index));
    return later.slice(0, -1).map((
      each,
      at,
    ) => [each.baseOffset, later[at + 1].baseOffset, each.sizeBytes]);
  }
}
