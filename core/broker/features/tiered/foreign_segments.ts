// Recognizes the segments that a clone of this cluster copied while it had the store. A clone
// continues with the same offsets and leader epochs, so only the records show the difference.

import { bytesEqual, NO_BYTES } from "../../../platform/base/bytes.ts";
import { WARN } from "../../../platform/base/logger.ts";
import type { PartitionLog } from "../../../log/partition_log.ts";
import { checksumIsValid } from "../../../log/segment/batch_summary.ts";
import { batchSize } from "../../../platform/record/batch_header.ts";
import { KafkaError } from "../../../platform/wire/kafka/errors.ts";
import type { TieredContext } from "./context.ts";
import { validEndOf } from "./coverage.ts";
import { foreignKey, type RemoteSegment, type SegmentIndex } from "./layout.ts";
import type { LeaderPass } from "./remote_retention.ts";
import { batchesIn, isLost, readBlocks, readIndex } from "./segment_objects.ts";

/**
 * Whether a segment from before the last takeover has records that the local log does not.
 * It compares the last batch that the two should share.
 */
export async function differsFromLog(
  { store, ownership }: Pick<TieredContext, "store" | "ownership">,
  log: PartitionLog,
  segment: RemoteSegment,
  { storeId, blocks }: SegmentIndex,
): Promise<boolean> {
  if (storeId === ownership.storeId) return false;
  const offset = validEndOf(segment, log.leaderEpochs.entries) - 1;
  if (offset < Math.max(segment.baseOffset, log.logStartOffset)) return false;
  if (offset >= log.logEndOffset) return true;
  const local = localBatch(log, offset);
  if (local === null) return false;
  const block = blocks.find(({ endOffset }) => offset < endOffset)!;
  const bytes = await readBlocks(store, segment, [block]);
  const batch = batchesIn(bytes).find(({ lastOffset }) => offset <= lastOffset);
  if (batch === undefined) return true;
  const { position, sizeBytes } = batch;
  return !bytesEqual(local, bytes.subarray(position, position + sizeBytes));
}

/** Marks them in the store, so that no replica serves them or relies on them. Nothing is deleted. */
export async function setAsideForeignSegments(pass: LeaderPass): Promise<void> {
  const { store, log, catalog, check, logger } = pass;
  for (const segment of (await catalog.refresh()).segments) {
    if (segment.endOffset <= log.logStartOffset) continue;
    const index = await readIndex(store, segment).catch((error) =>
      isLost(error) ? null : Promise.reject(error)
    );
    check();
    const differs = index !== null &&
      await differsFromLog(pass, log, segment, index).catch((error) =>
        isLost(error) ? false : Promise.reject(error)
      );
    if (!differs) continue;
    check();
    await store.put(foreignKey(segment), NO_BYTES);
    await catalog.refresh();
    logger(
      `Ignoring offsets ${segment.baseOffset} to ${
        segment.endOffset - 1
      } of ${log.name} in ` +
        `tiered storage (segment ${segment.id}): they differ from the log, so a clone of this cluster wrote them`,
      WARN,
    );
  }
}

/** The batch that holds an offset; `null` if it is corrupt, or was compacted away before tiering began. */
function localBatch(log: PartitionLog, offset: number): Uint8Array | null {
  try {
    const { source, baseOffset } = log.read(offset, {
      maxBytes: 1,
      minOneBatch: true,
      upToOffset: log.logEndOffset,
    });
    if (source.sizeBytes === 0 || baseOffset > offset) return null;
    const bytes = new Uint8Array(source.sizeBytes);
    source.readInto(bytes);
    return checksumIsValid(bytes, 0)
      ? bytes.subarray(0, batchSize(bytes, 0))
      : null;
  } catch (error) {
    if (error instanceof KafkaError && error.errorName === "CORRUPT_MESSAGE") {
      return null;
    }
    throw error;
  }
}
