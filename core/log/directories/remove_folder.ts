// Removes a log's folder. Unlinking a 1 GB segment takes the kernel about half a
// second, which must not delay clients, so large files are unlinked off the event loop,
// before the rest of the folder.

import { type Disk, isFileNotFound } from "../../platform/host/host.ts";
import { LARGE_FILE_BYTES } from "../writer/queued_directory.ts";

/** Removes the folder of a log; one that is missing is fine. @throws {HostError} */
export async function removeFolder(disk: Disk, folder: string): Promise<void> {
  if (disk.stat(folder) === null) return;
  for (const name of disk.list(folder)) {
    if (!name.includes(".log")) continue;
    const path = `${folder}/${name}`;
    if ((disk.stat(path)?.sizeBytes ?? 0) < LARGE_FILE_BYTES) continue;
    try {
      await disk.unlink(path);
    } catch (error) {
      // An unlink by retention or compaction may have been in progress.
      if (!isFileNotFound(error)) throw error;
    }
  }
  disk.removeTree(folder);
}
