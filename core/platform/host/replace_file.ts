// Replaces small files atomically (write a temporary file, fsync, rename, fsync the
// folder). A crash at any point leaves the old file or the new one, never a mixture.

import { type Disk, type File, HostError } from "./host.ts";
import { finalSync } from "./final_sync.ts";
import { folderOf } from "./paths.ts";

/** At the end of a file's name while it is being written. */
export const TEMPORARY_SUFFIX = ".tmp";
/** A synced and an unsynced write of one file may overlap, so they use different names. */
const UNSYNCED_SUFFIX = ".unsynced" + TEMPORARY_SUFFIX;

/**
 * Replaces a file's content; when this resolves, the new one survives a crash.
 * One replacement of a path at a time.
 */
export async function replaceFile(
  disk: Disk,
  path: string,
  bytes: Uint8Array,
  mode: "create" | "secret" = "create",
): Promise<void> {
  const temporary = path + TEMPORARY_SUFFIX;
  if (mode === "secret") createSecret(disk, temporary);
  const file = writeWhole(disk, temporary, bytes);
  try {
    await finalSync(() => file.sync());
  } finally {
    file.close();
  }
  disk.rename(temporary, path);
  await finalSync(() => disk.syncDirectory(folderOf(path)));
}

/** Replaces a file's content at once; a crash may still bring back the old one, or an empty one. */
export function replaceFileUnsynced(
  disk: Disk,
  path: string,
  bytes: Uint8Array,
  mode: "create" | "secret" = "create",
): void {
  const temporary = path + UNSYNCED_SUFFIX;
  if (mode === "secret") createSecret(disk, temporary);
  writeWhole(disk, temporary, bytes).close();
  disk.rename(temporary, path);
}

/** Writes a file at once; a crash may leave any part of it. */
export function writeFileUnsynced(
  disk: Disk,
  path: string,
  bytes: Uint8Array,
): void {
  writeWhole(disk, path, bytes).close();
}

/** The whole of a small file; `null` if it is missing, or a directory. */
export function readWhole(disk: Disk, path: string): Uint8Array | null {
  let file: File;
  try {
    file = disk.open(path, "read");
  } catch (error) {
    if (!(error instanceof HostError)) throw error;
    if (error.kind === "notFound" || disk.stat(path)?.isDirectory === true) {
      return null;
    }
    throw error;
  }
  try {
    const bytes = new Uint8Array(file.size());
    const count = file.readAt(bytes, 0);
    return bytes.subarray(0, count);
  } finally {
    file.close();
  }
}

/** Durably creates a folder and its ancestors: a folder that a crash loses takes its contents with it. */
export async function makeDirectoryDurably(
  disk: Disk,
  path: string,
  access?: "public",
): Promise<void> {
  const made: string[] = [];
  for (
    let missing = path;
    missing !== folderOf(missing) && disk.stat(missing) === null;
    missing = folderOf(missing)
  ) made.push(missing);
  disk.makeDirectory(path, access);
  for (const each of made.reverse()) await disk.syncDirectory(folderOf(each));
}

/** A leftover file may belong to another user. A later write keeps the mode. */
function createSecret(disk: Disk, path: string): void {
  if (disk.stat(path) !== null) disk.remove(path);
  disk.open(path, "secret").close();
}

function writeWhole(disk: Disk, path: string, bytes: Uint8Array): File {
  const file = disk.open(path, "create");
  try {
    // A file system would treat truncating an empty file as "write this out soon".
    if (file.size() > 0) file.truncate(0);
    file.writeAt(bytes, 0);
    return file;
  } catch (error) {
    file.close();
    throw error;
  }
}
