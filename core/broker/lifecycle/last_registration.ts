// `.kq-registration`, in the first log directory, records a broker's last registration,
// so that its next start need not wait for the old session to expire.
//
//   0 LF
//   <what Disk.cacheId says: boot, device and inode> LF
//   <broker id> <broker epoch> LF
//
// Why this is safe: the reader holds the directory lock, so the process that wrote the
// file has ended. It is the same directory under the same running kernel, so it is not
// a copy of a directory whose process still runs elsewhere. If any of this cannot be
// verified, startup waits for the session to expire.

import { decodeUtf8, encodeUtf8 } from "../../platform/base/bytes.ts";
import { type Disk, HostError } from "../../platform/host/host.ts";
import { readWhole, writeFileUnsynced } from "../../log/replace_file.ts";

const NAME = ".kq-registration";

/** Records a registration. A full or failing disk is left for the log writes to detect. */
export function noteRegistration(
  disk: Disk,
  directory: string,
  { brokerId, epoch }: { readonly brokerId: number; readonly epoch: number },
): void {
  const life = disk.cacheId(directory);
  if (life === null) return;
  try {
    writeFileUnsynced(
      disk,
      `${directory}/${NAME}`,
      encodeUtf8(`0\n${life}\n${brokerId} ${epoch}\n`),
    );
  } catch (error) {
    if (!(error instanceof HostError)) throw error;
  }
}

/** The broker epoch of the last run on this directory, if that run has certainly ended. */
export function endedRegistration(
  disk: Disk,
  directory: string,
  brokerId: number,
): number | null {
  const life = disk.cacheId(directory);
  const found = life === null ? null : readWhole(disk, `${directory}/${NAME}`);
  if (found === null) return null;
  const [version, foundLife, registration] = decodeUtf8(found).split("\n");
  if (version !== "0" || foundLife !== life) return null;
  const match = /^(\d+) (\d+)$/.exec(registration ?? "");
  return match !== null && Number(match[1]) === brokerId
    ? Number(match[2])
    : null;
}
