// Reads the partitions of a node before their adoption, to tell what will change. Kafka may
// still be running, and nothing is written.

import { readInt64 } from "../../platform/base/big_endian.ts";
import type { TopicConfig } from "../../platform/config/topic/topic_config.ts";
import type { Disk } from "../../platform/host/host.ts";
import { TIME_ENTRY_BYTES } from "../../log/index/time_index.ts";
import { parseFileOffset } from "../../log/partition_files.ts";
import { BatchScan, WHOLE_CHUNK_BYTES } from "../../log/segment/batch_scan.ts";
import {
  LOG_SUFFIX,
  TIME_INDEX_SUFFIX,
} from "../../log/segment/segment_names.ts";

/** The bytes of a partition's segments that are past `retention.bytes` or `retention.ms`. */
export function expiredBytes(
  disk: Disk,
  folder: string,
  config: TopicConfig,
  nowMs: number,
): number {
  if (!config["cleanup.policy"].includes("delete")) return 0;
  const { "retention.bytes": maxBytes, "retention.ms": maxAgeMs } = config;
  const segments = segmentPaths(disk, folder)
    .map((path) => ({ path, sizeBytes: disk.stat(path)?.sizeBytes ?? 0 }));
  const totalBytes = segments.reduce((sum, each) => sum + each.sizeBytes, 0);
  let expired = 0;
  for (const { path, sizeBytes } of segments) {
    const isExpired =
      maxBytes >= 0 && totalBytes - expired - sizeBytes >= maxBytes ||
      maxAgeMs >= 0 && isOlderThan(disk, path, nowMs - maxAgeMs);
    if (!isExpired) break;
    expired += sizeBytes;
  }
  return expired;
}

function segmentPaths(disk: Disk, folder: string): string[] {
  return disk.list(folder).filter((name) => parseFileOffset(name) !== null)
    .sort().map((name) => `${folder}/${name}`);
}

function isOlderThan(disk: Disk, path: string, limitMs: number): boolean {
  const indexedMs = lastIndexedMs(disk, path);
  if (indexedMs > 0) return indexedMs < limitMs;
  const file = disk.open(path, "read");
  try {
    const scan = new BatchScan(file, {
      from: 0,
      to: file.size(),
      chunkBytes: WHOLE_CHUNK_BYTES,
      skipsBodies: true,
    });
    let hasTimestamps = false;
    for (let batch = scan.next(); batch !== null; batch = scan.next()) {
      if (batch.maxTimestampMs >= limitMs) return false;
      hasTimestamps ||= batch.maxTimestampMs >= 0;
    }
    return hasTimestamps || (disk.stat(path)?.modifiedMs ?? limitMs) < limitMs;
  } finally {
    file.close();
  }
}

/** A closed segment's time index ends with its largest timestamp; an open one's with zeros. */
function lastIndexedMs(disk: Disk, segmentPath: string): number {
  const path = segmentPath.slice(0, -LOG_SUFFIX.length) + TIME_INDEX_SUFFIX;
  const sizeBytes = disk.stat(path)?.sizeBytes ?? 0;
  if (sizeBytes < TIME_ENTRY_BYTES) return 0;
  const entry = new Uint8Array(TIME_ENTRY_BYTES);
  const file = disk.open(path, "read");
  try {
    file.readAt(entry, sizeBytes - TIME_ENTRY_BYTES);
    return readInt64(entry, 0);
  } finally {
    file.close();
  }
}
