// Finishes the split of a segment (`core/log/compaction/split_segment.ts`) after a crash. The
// tail is complete in its `.swap` files; each file of the head may or may not be truncated.
// A truncation that a power cut has interrupted can leave zeros in place of the old bytes.

import { readInt64 } from "../../platform/base/big_endian.ts";
import type { Disk } from "../../platform/host/host.ts";
import { readWhole } from "../../platform/host/replace_file.ts";
import {
  LAST_OFFSET_POSITION,
  TRANSACTION_ENTRY_BYTES,
} from "../index/transaction_index.ts";
import { BatchScan, HEADER_CHUNK_BYTES } from "../segment/batch_scan.ts";
import {
  LOG_SUFFIX,
  OFFSET_INDEX_SUFFIX,
  offsetName,
  SWAP_SUFFIX,
  TIME_INDEX_SUFFIX,
  TRANSACTION_INDEX_SUFFIX,
} from "../segment/segment.ts";

/** @throws {HostError} If the disk failed. */
export function finishSplit(
  disk: Disk,
  folder: string,
  headOffset: number,
  tailOffset: number,
): void {
  const head = `${folder}/${offsetName(headOffset)}`;
  const tail = `${folder}/${offsetName(tailOffset)}`;
  const kept = scanUpTo(disk, head + LOG_SUFFIX, tailOffset);
  if (kept === null) return;
  // They are rebuilt from the log when they are needed.
  for (const suffix of [OFFSET_INDEX_SUFFIX, TIME_INDEX_SUFFIX]) {
    if (disk.stat(head + suffix) !== null) disk.remove(head + suffix);
  }
  const truncate = (suffix: string, sizeBytes: number): void => {
    const extraBytes = (disk.stat(head + suffix)?.sizeBytes ?? 0) - sizeBytes;
    // Only what the tail has a copy of is removed.
    if (
      extraBytes <= 0 ||
      extraBytes > (disk.stat(tail + suffix + SWAP_SUFFIX)?.sizeBytes ?? 0)
    ) return;
    const file = disk.open(head + suffix, "write");
    try {
      file.truncate(sizeBytes);
    } finally {
      file.close();
    }
  };
  const index = readWhole(disk, head + TRANSACTION_INDEX_SUFFIX);
  if (index !== null) {
    truncate(TRANSACTION_INDEX_SUFFIX, indexBytesOf(index, kept));
  }
  truncate(LOG_SUFFIX, kept.sizeBytes);
}

/** The batches that stay in the head. */
interface KeptBatches {
  readonly sizeBytes: number;
  readonly markerOffsets: ReadonlySet<number>;
}

/** `null` if no batch ends at the offset, as one does at every split. */
function scanUpTo(
  disk: Disk,
  path: string,
  endOffset: number,
): KeptBatches | null {
  const file = disk.open(path, "read");
  try {
    const scan = new BatchScan(file, {
      from: 0,
      to: file.size(),
      chunkBytes: HEADER_CHUNK_BYTES,
    });
    const markerOffsets = new Set<number>();
    for (let batch = scan.next(); batch !== null; batch = scan.next()) {
      if (batch.isControl) markerOffsets.add(batch.lastOffset);
      if (batch.lastOffset + 1 === endOffset) {
        return { sizeBytes: batch.position + batch.sizeBytes, markerOffsets };
      }
    }
    return null;
  } finally {
    file.close();
  }
}

/** The size of a transaction index up to its last entry whose marker is kept. */
function indexBytesOf(
  index: Uint8Array,
  { markerOffsets }: KeptBatches,
): number {
  for (
    let count = Math.floor(index.length / TRANSACTION_ENTRY_BYTES);
    count > 0;
    count--
  ) {
    const at = (count - 1) * TRANSACTION_ENTRY_BYTES;
    const offset = Number(readInt64(index, at + LAST_OFFSET_POSITION));
    if (offset > 0 && markerOffsets.has(offset)) {
      return at + TRANSACTION_ENTRY_BYTES;
    }
  }
  return 0;
}
