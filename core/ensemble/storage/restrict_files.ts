// Snapshots and logs hold credentials. Apache ZooKeeper and earlier releases of kq left
// them readable for all users.

import { type Disk, HostError } from "../../platform/host/host.ts";
import { logFiles, snapshotFiles } from "./data_files.ts";

/** Makes a coordinator's existing files readable only by their owner. */
export function restrictDataFiles(
  disk: Disk,
  snapshots: string,
  logs: string,
): void {
  const paths = [
    ...snapshotFiles(disk.list(snapshots)).map(({ name }) =>
      `${snapshots}/${name}`
    ),
    ...logFiles(disk.list(logs)).map(({ name }) => `${logs}/${name}`),
  ];
  for (const path of paths) {
    try {
      disk.open(path, "secret").close();
    } catch (error) {
      // A read-only file keeps its mode.
      if (!(error instanceof HostError && error.kind === "permission")) {
        throw error;
      }
    }
  }
}
