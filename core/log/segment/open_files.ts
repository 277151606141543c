// Divides the process's file descriptor limit. If it is exhausted, no log can be
// written and the runtime itself exits. So connections and segment files together leave
// a reserve for everything else, and neither takes what the other needs.

import { secondDescriptorsMax } from "../../platform/host/linux/positional_io.ts";
import { decodeUtf8Lossy } from "../../platform/base/bytes.ts";
import { type Disk, HostError } from "../../platform/host/host.ts";
import { FilePool } from "./file_pool.ts";

/** Linux lists the process's limits here; without this file, the host asks the C library. */
const LIMITS = "/proc/self/limits";
const LIMITS_BYTES_MAX = 8192;
/** Used if the limit is not known: safe for a process that may open 1,024. */
const LOG_FILES_USUAL = 512;
/** Enough for all of 10,000 partitions; each costs the kernel a kilobyte or so. */
const LOG_FILES_MAX = 50_000;
/** Reserved for snapshots, checkpoints and outgoing connections. */
const OTHERS_MIN = 64;
const OTHERS_MAX = 1024;

/** How many files the process may open; `null` if the system does not report it. */
export function openFilesLimit(disk: Disk): number | null {
  const found = /^Max open files +(\d+|unlimited)/m.exec(readLimits(disk));
  if (found === null) return disk.openFilesLimit?.() ?? null;
  return found[1] === "unlimited" ? Infinity : Number(found[1]);
}

/**
 * How many segment files are kept open: half of the limit, so that a write to one of
 * many partitions rarely opens a file, or what connections have left of it.
 */
export function logFilesMax(
  limit: number | null,
  connectionCount: number,
): number {
  if (limit === null) return LOG_FILES_USUAL;
  const left = limit - othersOf(limit) - connectionCount;
  // Busy files have a second descriptor.
  const fitting = left -
    Math.min(Math.ceil(left / 2), secondDescriptorsMax(limit));
  return Math.min(LOG_FILES_MAX, Math.floor(limit / 2), fitting);
}

/** The connection limit: what segment files leave, which are guaranteed a quarter. */
export function connectionsMax(
  limit: number | null,
  logFileCount: number,
): number {
  if (limit === null || limit === Infinity) return Infinity;
  const ofLogs = Math.min(LOG_FILES_MAX, Math.floor(limit / 4));
  const held = logFileCount +
    Math.min(logFileCount, secondDescriptorsMax(limit));
  return Math.max(1, limit - othersOf(limit) - Math.max(held, ofLogs));
}

/** The segment files of a server, and how many connections fit beside them now. */
export function sharedFiles(disk: Disk, connectionCount: () => number) {
  const limit = openFilesLimit(disk);
  // A writer thread has its own descriptor of each file that it writes.
  const perFile = disk.isQueued === undefined ? 1 : 2;
  const files = new FilePool(
    disk,
    () => Math.floor(logFilesMax(limit, connectionCount()) / perFile),
  );
  return {
    files,
    connectionsMax: () => connectionsMax(limit, files.openCount * perFile),
  };
}

function othersOf(limit: number): number {
  return Math.min(Math.max(Math.floor(limit / 8), OTHERS_MIN), OTHERS_MAX);
}

/** The file has no size, so that it is read up to a limit. */
function readLimits(disk: Disk): string {
  try {
    const file = disk.open(LIMITS, "read");
    try {
      const bytes = new Uint8Array(LIMITS_BYTES_MAX);
      return decodeUtf8Lossy(bytes.subarray(0, file.readAt(bytes, 0)));
    } finally {
      file.close();
    }
  } catch (error) {
    if (error instanceof HostError) return "";
    throw error;
  }
}
