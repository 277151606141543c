// Syncs a file that no log has open yet.

import { finalSync } from "../../platform/host/final_sync.ts";
import type { Disk } from "../../platform/host/host.ts";

/** @throws {HostError} */
export async function syncFile(disk: Disk, path: string): Promise<void> {
  const file = disk.open(path, "write");
  try {
    await finalSync(() => file.sync());
  } finally {
    file.close();
  }
}
