// Deletes the expired segments of one log in one step, after which consumers no longer
// see them. Their files are removed later (`core/log/segment/segment_removals.ts`).

import { KafkaError } from "../../platform/wire/kafka/errors.ts";
import type { LogStorage } from "../log_storage.ts";
import {
  countUnheld,
  newestMs,
  type RetainedLog,
  type RetentionRule,
  type RetentionTime,
  rulesOf,
} from "./retention_rules.ts";
import type { Segment } from "../segment/segment.ts";
import { assert } from "../../platform/base/assert.ts";

/** The segments that one rule deleted. */
export interface DeletedSegments {
  readonly rule: RetentionRule;
  readonly count: number;
  /** The size of their records; indexes are not counted. */
  readonly sizeBytes: number;
  readonly firstOffset: number;
  /** Exclusive. */
  readonly endOffset: number;
  /** The timestamp of their newest record, milliseconds since 1970 UTC; -1 unless the rule is `time`. */
  readonly newestMs: number;
}

/** The operations on the log's files that are needed here. */
type OldSegmentsStorage = Pick<
  LogStorage,
  "roll" | "rollExpired" | "modifiedMs" | "maintenance"
>;

/** Advances the log start offset, if it is lower, and deletes the segments before it. */
type MoveStart = (offset: number) => void;

/**
 * Applies all rules of a log, unless another maintenance is in progress, or paused.
 *
 * @param nowMs Milliseconds since 1970 UTC.
 * @returns The deleted segments of each rule that deleted any.
 * @throws {KafkaError} KAFKA_STORAGE_ERROR if the disk failed.
 */
export function deleteOldSegments(
  log: RetainedLog & { readonly earliestOffset: number },
  storage: OldSegmentsStorage,
  nowMs: number,
  moveStart: MoveStart,
): DeletedSegments[] {
  // The oldest records are in the object store, and expire first (`core/broker/features/tiered`).
  if (log.earliestOffset < log.logStartOffset) return [];
  const { maintenance } = storage;
  const run = maintenance.start();
  if (run === null) return [];
  const modifiedMs = (segment: Segment) => storage.modifiedMs(segment);
  const time = { nowMs, modifiedMs };
  try {
    return rulesOf(log.config)
      .map((rule) => {
        let count = countUnheld(log, rule, time);
        if (count === log.segments.count) {
          count = makeSpaceForLast(count, storage);
        }
        if (count === 0) return null;
        const deleted = describe(rule, log, count, time);
        assert(
          deleted.endOffset <= log.highWatermark,
          "Retention deletes only committed records",
        );
        moveStart(deleted.endOffset);
        return deleted;
      })
      .filter((deleted) => deleted !== null);
  } finally {
    maintenance.end(run);
  }
}

function describe(
  rule: RetentionRule,
  { segments }: RetainedLog,
  count: number,
  { modifiedMs }: RetentionTime,
): DeletedSegments {
  const gone = segments.all().slice(0, count);
  return {
    rule,
    count,
    sizeBytes: gone.reduce((sum, { sizeBytes }) => sum + sizeBytes, 0),
    firstOffset: gone[0].baseOffset,
    endOffset: segments.at(count)!.baseOffset,
    newestMs: rule !== "time" ? -1 : gone.reduce(
      (latest, segment) => Math.max(latest, newestMs(segment, modifiedMs)),
      -1,
    ),
  };
}

/** Rolls a new segment first if the active one is to be deleted too. @returns How many may be deleted. */
function makeSpaceForLast(
  count: number,
  storage: OldSegmentsStorage,
): number {
  try {
    // Without other segments to delete, a full disk would never get free space.
    if (count === 1) storage.rollExpired();
    else storage.roll();
    return count;
  } catch (error) {
    if (!(error instanceof KafkaError)) throw error;
    // On a full disk all the others can still be deleted; a failed disk rejects the next
    // step.
    return count - 1;
  }
}
