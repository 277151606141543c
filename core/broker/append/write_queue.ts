// Makes producers wait while a log directory has queued its share of the memory budget.

import { MIB } from "../../platform/base/units.ts";
import type { MemoryBudgets } from "../../platform/config/broker/memory_budgets.ts";
import type { LogDirs } from "../../log/directories/log_dirs.ts";
import type { DirectoryWriter } from "../../log/writer/directory_writer.ts";

/** Well below the size at which a directory rejects appends, so that replicas and coordinators still write. */
const QUEUED_MAX_BYTES = 64 * MIB;

interface Storage {
  readonly logDirs: LogDirs;
  readonly budgets: MemoryBudgets;
}

export function hasFullQueue(storage: Storage): boolean {
  for (const { writer } of storage.logDirs.directories) {
    if (writer && isFull(writer, storage)) return true;
  }
  return false;
}

/** `null` if an append may go ahead; a stalled disk rejects it. Otherwise, ask again when it resolves. */
export function queueWait(
  writer: DirectoryWriter | null | undefined,
  storage: Storage,
): Promise<void> | null {
  if (!writer || !isFull(writer, storage)) return null;
  return writer.unlessStalled(() => writer.whenDone()!).catch(() => {});
}

function isFull(writer: DirectoryWriter, { logDirs, budgets }: Storage) {
  const shareBytes = budgets.queuedWriteBytes / logDirs.directories.length;
  return writer.queuedBytes >= Math.min(shareBytes, QUEUED_MAX_BYTES) &&
    !writer.isStalled;
}
