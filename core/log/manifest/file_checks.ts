// Checks checkpoints, leader epochs and transaction indexes against the manifest. Kafka's
// formats give these files no checksum, and a leader passes their values on to its followers.

import { crc32c } from "../../platform/base/crc32c.ts";
import { CorruptFileError } from "../corrupt_file_error.ts";
import { type LeaderEpoch, LeaderEpochs } from "../leader_epochs.ts";
import type { Segment } from "../segment/segment.ts";
import type { FileChecks, ManifestEntry } from "./manifest_file.ts";

export function epochsCrc(epochs: readonly LeaderEpoch[]): number {
  return crc32c(new LeaderEpochs(epochs).format());
}

/** Whether a checkpoint begins with the leader epochs that the manifest describes. */
export function matchesEpochs(
  saved: readonly LeaderEpoch[],
  { logStartOffset, epochs: [count, crc] }: FileChecks,
): boolean {
  // Retention does not rewrite the checkpoint.
  const epochs = new LeaderEpochs(saved);
  epochs.truncateStart(logStartOffset);
  return epochsCrc(epochs.entries.slice(0, count)) === crc;
}

/** 0 for a segment without aborted transactions; -1 if its index is malformed. */
export function transactionsCrc({ transactions }: Segment): number {
  try {
    return transactions.crc;
  } catch (error) {
    if (!(error instanceof CorruptFileError)) throw error;
    return -1;
  }
}

/**
 * The log start offset that the checkpoint, the manifest and the files support. The manifest
 * is saved first, so a higher checkpoint alone deletes nothing.
 *
 * @param files The log's first base offset, and an offset that the log is known to reach.
 */
export function checkedStartOffset(
  checkpointOffset: number,
  entry: ManifestEntry | undefined,
  files: { readonly firstOffset: number; readonly endOffset: number },
): number {
  const listed = entry?.checks?.logStartOffset ?? entry?.startOffset;
  if (listed === undefined) return checkpointOffset;
  if (checkpointOffset > listed) {
    // If earlier segments are gone too, the manifest is the one that is out of date.
    return files.firstOffset > (entry?.firstOffset ?? listed)
      ? checkpointOffset
      : listed;
  }
  // A log that restarts at a lower offset does so before the manifest is saved.
  return listed <= files.endOffset ? listed : checkpointOffset;
}

/** A cleaned offset that is too high would let a record outlive its tombstone. A lower one only costs time. */
export function checkedCleanedOffset(
  checkpointOffset: number | null,
  entry: ManifestEntry | undefined,
): number | null {
  return checkpointOffset === null
    ? null
    : Math.min(checkpointOffset, entry?.checks?.cleanedOffset ?? Infinity);
}

/** Topic ids are random, so two that differ in one character are the same id. Only an undelete counts up the last ones. */
export function isCorruptTopicId(found: string, listed: string): boolean {
  return found.slice(0, -2) !== listed.slice(0, -2) &&
    [...found].filter((each, index) => each !== listed[index]).length ===
      1;
}
