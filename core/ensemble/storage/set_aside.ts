// Histories that diverged from the quorum's are kept until an operator removes them:
//
//   DATA/diverged-TIME/version-2/   the files as they were, so `kq coordinator verify` reads them
//   DATA/diverged-TIME/reason       one line

import { decodeUtf8Lossy, encodeUtf8 } from "../../platform/base/bytes.ts";
import type { Disk, Host } from "../../platform/host/host.ts";
import {
  makeDirectoryDurably,
  readWhole,
  replaceFile,
} from "../../platform/host/replace_file.ts";
import type { Folders } from "./recovery.ts";
import { folderOf } from "../../platform/host/paths.ts";

const PREFIX = "diverged-";

export interface SetAsideHistory {
  readonly path: string;
  readonly reason: string;
}

/**
 * Moves the snapshots and logs aside, and leaves their folders empty. After a crash the
 * server has its history, a prefix of it, or nothing.
 *
 * @returns The new folder in the data directory.
 */
export async function moveAside(
  { disk, clock }: Pick<Host, "disk" | "clock">,
  { snapshots, logs }: Folders,
  reason: string,
): Promise<string> {
  const time = new Date(clock.wallMs()).toISOString().replace(/[-:.]/g, "");
  const targetOf = (files: string) => `${folderOf(files)}/${PREFIX}${time}`;
  for (const files of new Set([logs, snapshots])) {
    const target = targetOf(files);
    await makeDirectoryDurably(disk, target);
    await replaceFile(disk, `${target}/reason`, encodeUtf8(`${reason}\n`));
    disk.rename(files, `${target}/version-2`);
    await disk.syncDirectory(target);
    await makeDirectoryDurably(disk, files);
  }
  return targetOf(snapshots);
}

/** The histories that are set aside in a data directory, oldest first. */
export function listSetAside(disk: Disk, directory: string): SetAsideHistory[] {
  return disk.list(directory).filter((name) => name.startsWith(PREFIX)).sort()
    .map((name) => `${directory}/${name}`)
    .filter((path) => disk.stat(path)?.isDirectory)
    .map((path) => ({
      path,
      reason: decodeUtf8Lossy(
        readWhole(disk, `${path}/reason`) ?? new Uint8Array(),
      ).trim(),
    }));
}
