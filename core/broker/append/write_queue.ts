// Makes producers wait while a log directory has queued its share of the memory budget.
// Large requests wait earlier, so that a small one does not queue behind them.

import { KIB, MIB } from "../../platform/base/units.ts";
import type { MemoryBudgets } from "../../platform/config/broker/memory_budgets.ts";
import type { LogDirs } from "../../log/directories/log_dirs.ts";
import type { DirectoryWriter } from "../../log/writer/directory_writer.ts";

/** Well below the size at which a directory rejects appends, so that replicas and coordinators still write. */
const QUEUED_MAX_BYTES = 85 * MIB;
/** A request up to this size may fill the whole share. */
const SMALL_BYTES = 128 * KIB;
const LARGE_SHARE = 3 / 4;
/** After this wait, a large request counts as small, so that small ones cannot starve it. */
const OVERTAKEN_MAX_MS = 5000;

interface Storage {
  readonly logDirs: LogDirs;
  readonly budgets: MemoryBudgets;
}

export function hasFullQueue(storage: Storage, requestBytes: number): boolean {
  for (const { writer } of storage.logDirs.directories) {
    if (writer && isFull(writer, storage, requestBytes)) return true;
  }
  return false;
}

/** `null` if an append may go ahead; a stalled disk rejects it. Otherwise, ask again when it resolves. */
export function queueWait(
  writer: DirectoryWriter | null | undefined,
  storage: Storage,
  { requestBytes, waitedMs }: { requestBytes: number; waitedMs: number },
): Promise<void> | null {
  const sizeBytes = waitedMs < OVERTAKEN_MAX_MS ? requestBytes : 0;
  if (!writer || !isFull(writer, storage, sizeBytes)) return null;
  return writer.unlessStalled(() => writer.whenDone()!).catch(() => {});
}

function isFull(
  { queuedBytes, isStalled }: DirectoryWriter,
  storage: Storage,
  requestBytes: number,
): boolean {
  if (queuedBytes === 0 || isStalled) return false;
  const shareBytes = Math.min(
    storage.budgets.queuedWriteBytes / storage.logDirs.directories.length,
    QUEUED_MAX_BYTES,
  );
  return queuedBytes >=
    shareBytes * (requestBytes <= SMALL_BYTES ? 1 : LARGE_SHARE);
}
