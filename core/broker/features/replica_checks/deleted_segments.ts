// Finds segment files that were deleted or truncated under the running broker. Fetches of such a
// segment can fail, so it cannot wait for the daily comparison of replicas.

import type { PartitionLog } from "../../../log/partition_log.ts";
import type { PooledFile } from "../../../log/segment/file_pool.ts";
import type { Segment } from "../../../log/segment/segment.ts";
import { HostError } from "../../../platform/host/host.ts";
import type { Partition } from "../../../replication/replicas/partition.ts";
import type { BrokerView } from "../../api/broker.ts";
import { JobTurn } from "../../../platform/host/turns.ts";

const INTERVAL_MS = 10_000;
/** Each costs one look-up per segment, on the event loop. */
const LOGS_PER_CHECK = 100;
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
  { host: { clock }, partitions }: BrokerView<"partitions">,
  onDeleted: (
    log: PartitionLog,
    deleted: DeletedFile,
  ) => void,
): () => void {
  const reported = new WeakSet<PartitionLog>();
  let due: Partition[] = [];
  let agedMs = clock.monotonicMs();
  let isStopped = false;
  const checkNext = async (): Promise<void> => {
    const turn = new JobTurn(clock);
    if (clock.monotonicMs() - agedMs >= RECENT_MS) {
      agedMs = clock.monotonicMs();
      for (const { log } of partitions) log?.integrity.age();
    }
    if (due.length === 0) {
      due = [...partitions].filter(({ log }) => log !== null);
    }
    for (const partition of due.splice(0, LOGS_PER_CHECK)) {
      const { log } = partition;
      if (!log?.isOpen || log.writer?.isBehind || reported.has(log)) continue;
      const deleted = await findDeletedFile(log, turn);
      if (isStopped) return;
      if (!log.isOpen || deleted?.segment.isDeleted) continue;
      const lost = deleted !== undefined && deleted.file === deleted.segment.log
        ? deleted.segment
        : findTruncated(log);
      if (lost !== undefined) log.integrity.suspectCorruption(lost.baseOffset);
      if (deleted === undefined) continue;
      reported.add(log);
      onDeleted(log, deleted);
    }
    if (!isStopped) cancel = clock.after(INTERVAL_MS, checkNext);
  };
  let cancel = clock.after(INTERVAL_MS, checkNext);
  return () => {
    isStopped = true;
    cancel();
  };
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

/** The first deleted `.log`, or else the last deleted `.txnindex`. */
async function findDeletedFile(
  log: PartitionLog,
  turn: JobTurn,
): Promise<DeletedFile | undefined> {
  let found: DeletedFile | undefined;
  try {
    for (const segment of [...log.segments.all()]) {
      if (turn.isOver()) await turn.next();
      if (!log.isOpen || log.writer?.isBehind) return undefined;
      if (segment.isDeleted) continue;
      if (!segment.log.isLinked()) return { segment, file: segment.log };
      const { isWritten, file } = segment.transactions;
      if (isWritten && !file.isLinked()) found = { segment, file };
    }
  } catch (error) {
    // Reads and writes report a failing disk.
    if (!(error instanceof HostError)) throw error;
  }
  return found;
}
