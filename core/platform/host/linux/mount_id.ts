// Identifies one mount of a file system. An unmount drops the page cache, also what a failed
// device has not written, and neither the boot id nor a file's device and inode show that.
//
// Source: statx(2), STATX_MNT_ID_UNIQUE; the kernel's admin guides of ext4 and XFS, "/sys entries".

import { fileNameOf } from "../paths.ts";
import { linux } from "./libc.ts";

const AT_FDCWD = -100;
const STATX_MNT_ID_UNIQUE = 0x4000;
const STATX_BYTES = 256;
const MOUNT_ID_AT = 144;

/** A value that no other mount has in this boot; `null` if the kernel offers none. */
export function mountId(path: string): string | null {
  return superblockId(path) ?? uniqueMountId(path);
}

/**
 * ext4 and XFS create a folder in sysfs at a mount, and remove it at the last unmount. Its inode
 * number is not used again. Unlike a mount's own id, it is the same in a restarted container.
 */
function superblockId(path: string): string | null {
  try {
    const { dev } = Deno.statSync(path);
    const major = (dev >>> 8) & 0xfff;
    const minor = (dev & 0xff) | ((dev >>> 12) & 0xfff00);
    const device = fileNameOf(
      Deno.readLinkSync(`/sys/dev/block/${major}:${minor}`),
    );
    const kind = ["ext4", "xfs"].find((kind) =>
      listed(`/sys/fs/${kind}`).includes(device)
    );
    return kind === undefined
      ? null
      : `${kind}:${Deno.statSync(`/sys/fs/${kind}/${device}`).ino}`;
  } catch {
    return null;
  }
}

/** A file system whose module is not loaded has no folder. */
function listed(folder: string): string[] {
  try {
    return Array.from(Deno.readDirSync(folder), ({ name }) => name);
  } catch {
    return [];
  }
}

/** Since Linux 6.8, for any file system. */
function uniqueMountId(path: string): string | null {
  const result = new DataView(new ArrayBuffer(STATX_BYTES));
  const status = linux()?.statx(
    AT_FDCWD,
    new TextEncoder().encode(`${path}\0`),
    0,
    STATX_MNT_ID_UNIQUE,
    result.buffer,
  );
  return status === 0 && result.getUint32(0, true) & STATX_MNT_ID_UNIQUE
    ? `mount:${result.getBigUint64(MOUNT_ID_AT, true)}`
    : null;
}
