// Truncates what was logged but is not part of the ensemble's history: the log entries
// after a given transaction, and the snapshots that contain any of them.
//
// The newest are removed first, so that a crash in between leaves a shorter history,
// never one with a hole.

import type { Disk } from "../../platform/host/host.ts";
import { logFiles, snapshotFiles } from "./data_files.ts";
import type { Folders } from "./recovery.ts";
import { logEndAfter } from "./txn_log.ts";
import { assert } from "../../platform/base/assert.ts";

/** Whether there is a snapshot to recover from that has nothing after a given transaction. */
export function reachesBackTo(
  disk: Disk,
  directory: string,
  zxid: bigint,
): boolean {
  return snapshotFiles(disk.list(directory)).some((each) => each.zxid <= zxid);
}

/** Drops everything after a transaction; durable when this resolves. */
export async function cutLogs(
  disk: Disk,
  { snapshots, logs }: Folders,
  zxid: bigint,
): Promise<void> {
  for (const each of snapshotFiles(disk.list(snapshots)).reverse()) {
    if (each.zxid > zxid) disk.remove(`${snapshots}/${each.name}`);
  }
  if (logs !== snapshots) await disk.syncDirectory(snapshots);
  for (const each of logFiles(disk.list(logs)).reverse()) {
    const path = `${logs}/${each.name}`;
    if (each.zxid > zxid) disk.remove(path);
    else {
      // Otherwise newer logs could reappear after one that is already truncated.
      await disk.syncDirectory(logs);
      await cutLog(disk, path, zxid);
      break;
    }
  }
  await disk.syncDirectory(logs);
}

async function cutLog(disk: Disk, path: string, zxid: bigint): Promise<void> {
  const file = disk.open(path, "write");
  try {
    const bytes = new Uint8Array(file.size());
    file.readAt(bytes, 0);
    const end = logEndAfter(bytes, zxid);
    if (end >= file.size()) return;
    file.truncate(end);
    await file.sync();
  } finally {
    file.close();
  }
}

/** Deletes all logs, and all snapshots but the named one; durable when this resolves. */
export async function removeAllBut(
  disk: Disk,
  { snapshots, logs }: Folders,
  snapshot: string,
): Promise<void> {
  assert(
    disk.stat(`${snapshots}/${snapshot}`) !== null,
    "The snapshot that replaces all other files exists",
  );
  for (const { name } of logFiles(disk.list(logs)).reverse()) {
    disk.remove(`${logs}/${name}`);
  }
  for (const { name } of snapshotFiles(disk.list(snapshots)).reverse()) {
    if (name !== snapshot) disk.remove(`${snapshots}/${name}`);
  }
  if (logs !== snapshots) await disk.syncDirectory(logs);
  await disk.syncDirectory(snapshots);
}
