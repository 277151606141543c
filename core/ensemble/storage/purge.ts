// Removes what no recovery will read: old snapshots, and logs before the oldest
// one that is kept.

import type { Disk } from "../../platform/host/host.ts";
import { logFiles, snapshotFiles } from "./data_files.ts";
import type { Folders } from "./recovery.ts";

/** Keeps the newest `snapshotsKept` snapshots and every log needed to recover from them. */
export function purgeFiles(
  disk: Disk,
  folders: Folders,
  snapshotsKept: number,
): void {
  const snapshots = snapshotFiles(disk.list(folders.snapshots));
  const oldestKept = snapshots[snapshots.length - snapshotsKept]?.zxid;
  if (oldestKept === undefined) return;
  const logs = logFiles(disk.list(folders.logs));
  // This one may reach beyond the snapshot; those before it end earlier.
  const firstNeeded = logs.findLastIndex(({ zxid }) => zxid <= oldestKept + 1n);
  for (const { name } of logs.slice(0, Math.max(0, firstNeeded))) {
    disk.remove(`${folders.logs}/${name}`);
  }
  for (const { name } of snapshots.slice(0, -snapshotsKept)) {
    disk.remove(`${folders.snapshots}/${name}`);
  }
}
