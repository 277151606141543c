// Takes erased records out of the data that a backup reuses. It reads the affected extents from
// the source again, and uploads those that differ. Earlier backups keep the old ones until they are pruned.

import {
  joinBatches,
  splitFetched,
} from "../../../client/batches/batch_views.ts";
import type { Cluster } from "../../../client/cluster.ts";
import { bytesEqual } from "../../../platform/base/bytes.ts";
import {
  batchBaseOffset,
  batchLastOffset,
} from "../../../platform/record/batch_header.ts";
import { checkInterrupted, type Job } from "../../transfer/retries.ts";
import { hasName } from "../../inventory/read_errors.ts";
import { asError } from "../../../client/client_error.ts";
import { CorruptBackupError } from "../errors.ts";
import { overlaps } from "../format/erasure_epochs.ts";
import {
  extentsUpTo,
  lastExtent,
  replaceExtents,
} from "../format/extent_index.ts";
import type { Extent } from "../format/manifest.ts";
import type { Repository } from "../format/repository.ts";
import { failRead, fetchBatches } from "./fetch_batches.ts";
import type { PackWriter } from "./pack_writer.ts";
import type { PartitionCopy } from "./partition_copy.ts";

interface RereadContext {
  readonly job: Job;
  readonly cluster: Cluster;
  readonly repository: Repository;
  readonly packs: PackWriter;
}

/** Replaces the extents in `copy.erasedSpans`, or sets the copy's `failure` and changes nothing. */
export async function replaceErasedExtents(
  context: RereadContext,
  copy: PartitionCopy,
): Promise<void> {
  const { repository, packs } = context, { state, erasedSpans } = copy;
  const open = lastExtent(state.index)?.open ?? [];
  let index;
  try {
    index = await replaceExtents(repository, state.index, {
      isWanted: ({ baseOffset, endOffset }) =>
        copy.failure === null && overlaps(erasedSpans, baseOffset, endOffset),
      replace: (extent) => reread(context, copy, extent),
      writeBlob: (bytes) => packs.add(bytes),
    });
  } catch (error) {
    if (!hasName(error, "CORRUPT_MESSAGE")) throw error;
    copy.failure = asError(error);
    return;
  }
  if (copy.failure !== null) return;
  if (index.length > 0 && index.at(-1)!.level > 0) {
    // The last extent is gone, and an index must not end with a page.
    await packs.flush();
    index = await extentsUpTo(repository, index, Infinity);
  }
  const last = lastExtent(index);
  state.index = last ? index.with(-1, { ...last, open }) : index;
}

/** @returns `null` if the source has no batch there any more. */
async function reread(
  context: RereadContext,
  copy: PartitionCopy,
  extent: Extent,
): Promise<Extent | null> {
  const batches = await fetchExtent(context, copy, extent);
  if (copy.failure !== null) return extent;
  const bytes = batches.length === 0 ? null : joinBatches(batches);
  if (bytes && await isStored(context.repository, extent, bytes)) return extent;
  copy.sawCompaction ||= copy.isCompacted;
  if (bytes === null) return null;
  await context.packs.waitForSpace();
  const offsets = new Set(batches.map((batch) => batchBaseOffset(batch)));
  const written = copy.upload(batches, bytes);
  return {
    ...extent,
    ...written,
    baseOffset: Math.max(written.baseOffset, extent.baseOffset),
    // Compaction removes a marker after all records of its transaction.
    aborted: extent.aborted.filter(([, , marker]) => offsets.has(marker)),
  };
}

async function isStored(
  repository: Repository,
  { blob, dataBytes }: Extent,
  bytes: Uint8Array,
): Promise<boolean> {
  if (bytes.length !== dataBytes) return false;
  try {
    return bytesEqual(await repository.readBlob(blob), bytes);
  } catch (error) {
    if (error instanceof CorruptBackupError) return false;
    throw error;
  }
}

/** The source's batches that end in an extent. */
async function fetchExtent(
  { job, cluster }: RereadContext,
  copy: PartitionCopy,
  { baseOffset, endOffset, dataBytes }: Extent,
): Promise<Uint8Array[]> {
  const batches: Uint8Array[] = [];
  const sizes = { maxBytes: dataBytes, partitionMaxBytes: dataBytes };
  let offset = Math.max(baseOffset, copy.target.startOffset);
  let deadlineMs = cluster.deadline();
  while (offset < endOffset && copy.failure === null) {
    checkInterrupted(job);
    const [result] = await fetchBatches(cluster, [[copy, offset]], sizes);
    if (result === undefined) break;
    const fetched = splitFetched(result.bytes).filter((batch) =>
      batchLastOffset(batch) >= offset
    );
    if (fetched.length > 0) {
      for (const batch of fetched) {
        if (batchLastOffset(batch) < endOffset) batches.push(batch);
      }
      offset = batchLastOffset(fetched.at(-1)!) + 1;
      deadlineMs = cluster.deadline();
    } else if (copy.isCompacted && result.highWatermark >= endOffset) break;
    else if (!await cluster.pause(1, deadlineMs)) {
      // A response is also empty while the records are read from tiered storage.
      await failRead(cluster, copy, offset, null);
    }
  }
  return batches;
}
