// Finds segment files that were deleted or truncated under the running broker. Fetches of such a
// segment can fail, so it cannot wait for the daily comparison of replicas.

import type { PartitionLog } from "../../../log/partition_log.ts";
import type { PooledFile } from "../../../log/segment/file_pool.ts";
import type { Segment } from "../../../log/segment/segment.ts";
import { type Disk, HostError } from "../../../platform/host/host.ts";
import type { Partition } from "../../../replication/replicas/partition.ts";
import type { BrokerView } from "../../api/broker.ts";

const INTERVAL_MS = 10_000;
/** Each costs one listing of a folder, on the event loop. */
const LOGS_PER_TURN = 100;
/** A batch is served without a check of its header for one to two such periods after its append. */
const RECENT_MS = 300_000;
/** Older segments are left to the checks of reads. */
const SIZED_SEGMENT_COUNT = 3;

export interface DeletedFile {
  readonly segment: Segment;
  /** Its `.log` or its `.txnindex`. */
  readonly file: PooledFile;
}

/** Calls `onDeleted` once for each affected log. Returns a function that stops the checks. */
export function watchForDeletedSegments(
  { host: { clock, disk }, partitions }: BrokerView<"partitions">,
  onDeleted: (
    log: PartitionLog,
    deleted: DeletedFile,
  ) => void,
): () => void {
  const reported = new WeakSet<PartitionLog>();
  let due: Partition[] = [];
  let agedMs = clock.monotonicMs();
  const checkNext = (): void => {
    cancel = clock.after(INTERVAL_MS, checkNext);
    if (clock.monotonicMs() - agedMs >= RECENT_MS) {
      agedMs = clock.monotonicMs();
      for (const { log } of partitions) log?.integrity.age();
    }
    if (due.length === 0) {
      due = [...partitions].filter(({ log }) => log !== null);
    }
    for (const partition of due.splice(0, LOGS_PER_TURN)) {
      const { log } = partition;
      if (!log?.isOpen || log.writer?.isBehind || reported.has(log)) continue;
      const deleted = findDeletedFile(disk, log);
      const lost = deleted !== undefined && deleted.file === deleted.segment.log
        ? deleted.segment
        : findTruncated(log);
      if (lost !== undefined) log.integrity.suspectCorruption(lost.baseOffset);
      if (deleted === undefined) continue;
      reported.add(log);
      onDeleted(log, deleted);
    }
  };
  let cancel = clock.after(INTERVAL_MS, checkNext);
  return () => cancel();
}

function findTruncated({ segments }: PartitionLog): Segment | undefined {
  try {
    return segments.all().slice(-SIZED_SEGMENT_COUNT).find((
      { log, sizeBytes },
    ) => sizeBytes > 0 && log.size() < sizeBytes);
  } catch (error) {
    if (error instanceof HostError) return undefined;
    throw error;
  }
}

function findDeletedFile(
  disk: Disk,
  { place, segments }: PartitionLog,
): DeletedFile | undefined {
  try {
    const names = new Set(disk.list(place.path));
    // A listing can miss a file that the writer thread is renaming.
    const isDeleted = (file: PooledFile): boolean =>
      !names.has(file.name) && !file.isLinked();
    const lost = segments.all().find(({ log }) => isDeleted(log));
    if (lost !== undefined) return { segment: lost, file: lost.log };
    const segment = segments.all().findLast(({ transactions }) =>
      transactions.isWritten && isDeleted(transactions.file)
    );
    return segment && { segment, file: segment.transactions.file };
  } catch (error) {
    if (!(error instanceof HostError)) throw error;
    // Reads and writes report a failing disk.
    return error.kind === "notFound"
      ? { segment: segments.first, file: segments.first.log }
      : undefined;
  }
}
