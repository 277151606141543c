// Cleans up a partition's folder before it is opened: interrupted operations are
// completed or discarded.
//
//   *.tmp, *.deleted        removed
//   *.cleaned               an unfinished compaction: removed, and with it
//                           the *.swap files from its offset on
//   *.swap                  a finished compaction: replaces the
//                           segments that it covers
//   indexes without a .log  removed
//
// Source: Kafka documentation, "Log Compaction"; reliability: rules 26 and 27.

import type { Disk } from "../../platform/host/host.ts";
import { BatchScan, HEADER_CHUNK_BYTES } from "../segment/batch_scan.ts";
import { parseFileOffset } from "../partition_files.ts";
import { TEMPORARY_SUFFIX } from "../../platform/host/replace_file.ts";
import {
  CLEANED_SUFFIX,
  DELETED_SUFFIX,
  INDEX_SUFFIXES,
  LOG_SUFFIX,
  OFFSET_INDEX_SUFFIX,
  offsetName,
  SWAP_SUFFIX,
  TRANSACTION_INDEX_SUFFIX,
} from "../segment/segment.ts";

/** Whether startup removes a file with this name, or swaps it in for another. */
export function isLeftOver(name: string): boolean {
  return [TEMPORARY_SUFFIX, DELETED_SUFFIX, CLEANED_SUFFIX, SWAP_SUFFIX]
    .some((suffix) => name.endsWith(suffix));
}

/**
 * Cleans up a folder.
 *
 * @returns The remaining names, sorted.
 * @throws {HostError} If the disk failed.
 */
export function sweepFolder(
  disk: Disk,
  path: string,
): string[] {
  let names = disk.list(path);
  const remove = (isUnwanted: (name: string) => boolean) => {
    for (const name of names.filter(isUnwanted)) disk.remove(`${path}/${name}`);
    names = names.filter((name) => !isUnwanted(name));
  };
  remove((name) => name.endsWith(TEMPORARY_SUFFIX));
  if (names.some((name) => name.endsWith(CLEANED_SUFFIX))) {
    const lowest = Math.min(
      ...names.filter((name) => name.endsWith(CLEANED_SUFFIX)).map(offsetOf),
    );
    remove((name) => name.endsWith(SWAP_SUFFIX) && offsetOf(name) >= lowest);
    remove((name) => name.endsWith(CLEANED_SUFFIX));
  }
  if (names.some((name) => name.endsWith(SWAP_SUFFIX))) {
    finishSwaps(disk, path, names, remove);
    names = disk.list(path);
    remove((name) => name.endsWith(SWAP_SUFFIX));
  }
  const logs = new Set(
    names.map((name) => parseFileOffset(name)).filter((base) => base !== null),
  );
  remove((name) =>
    INDEX_SUFFIXES.some((suffix) => {
      const base = parseFileOffset(name, suffix);
      return base !== null && !logs.has(base);
    })
  );
  // Last: after another crash, indexes without any `.log` look like a lost segment to kq 0.9.
  remove((name) => name.endsWith(DELETED_SUFFIX));
  return names;
}

function offsetOf(name: string): number {
  return Number(name.slice(0, 20));
}

/**
 * Removes what swapped segments cover, then renames them to their final names over what
 * is left: indexes first, the log last, so that a crash in between does not change what
 * the next start does.
 */
function finishSwaps(
  disk: Disk,
  path: string,
  names: readonly string[],
  remove: (isUnwanted: (name: string) => boolean) => void,
): void {
  const finish = (final: string) => {
    if (!names.includes(final + SWAP_SUFFIX)) return;
    disk.rename(`${path}/${final}${SWAP_SUFFIX}`, `${path}/${final}`);
  };
  for (const name of names) {
    const base = parseFileOffset(name, LOG_SUFFIX + SWAP_SUFFIX);
    if (base === null) continue;
    const end = endOffsetOf(disk, `${path}/${name}`, base);
    remove((other) =>
      [LOG_SUFFIX, ...INDEX_SUFFIXES].some((suffix) => {
        const covered = parseFileOffset(other, suffix);
        return covered !== null && covered > base && covered < end;
      })
    );
    // While no index has its final name, a transaction index without a replacement is the
    // old segment's.
    const transactions = offsetName(base) + TRANSACTION_INDEX_SUFFIX;
    const isOld =
      names.includes(offsetName(base) + OFFSET_INDEX_SUFFIX + SWAP_SUFFIX) &&
      !names.includes(transactions + SWAP_SUFFIX);
    remove((other) => isOld && other === transactions);
    for (const suffix of [...INDEX_SUFFIXES, LOG_SUFFIX]) {
      finish(offsetName(base) + suffix);
    }
  }
  // In case the log got its final name before its indexes did.
  for (const name of names) {
    for (const suffix of INDEX_SUFFIXES) {
      const base = parseFileOffset(name, suffix + SWAP_SUFFIX);
      const wasFirst = base !== null &&
        !names.includes(offsetName(base) + LOG_SUFFIX + SWAP_SUFFIX);
      if (wasFirst) finish(offsetName(base) + suffix);
    }
  }
}

/** The offset after a file's last batch. */
function endOffsetOf(disk: Disk, path: string, base: number): number {
  const file = disk.open(path, "read");
  try {
    const scan = new BatchScan(file, {
      from: 0,
      to: file.size(),
      chunkBytes: HEADER_CHUNK_BYTES,
    });
    return scan.endOffset() ?? base + 1;
  } finally {
    file.close();
  }
}
