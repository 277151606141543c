// Brings the segments up to date with the journal that a crash has left, and removes the journal.
//
//   the appends are written again ─► their segments are synced ─► the journal is removed
//
// A replay writes only bytes that belong at their position, so it can be interrupted and repeated.
// Recovery then treats the segments as after any crash, and rebuilds the other files from them.

import { bytesEqual, concatBytes } from "../../platform/base/bytes.ts";
import { mapConcurrently } from "../../platform/base/concurrency.ts";
import { finalSync } from "../../platform/host/final_sync.ts";
import type { Disk, File } from "../../platform/host/host.ts";
import { isSameBoot } from "../log_recovery/boot_id.ts";
import { readCleanShutdown } from "../log_recovery/clean_shutdown.ts";
import {
  isManifestWithoutJournal,
  unmarkedCheckpoints,
} from "../manifest/manifest_file.ts";
import { JOURNAL_FILES } from "./journal_format.ts";
import { JournalReader, type SegmentRange } from "./read_journal.ts";

const SYNCS_AT_ONCE = 32;

/**
 * - `none`: there is no journal.
 * - `stale`: a broker that ignores the journal has run since, and may have reused its offsets.
 * - `cached`: the kernel has kept running, so the segments have all that was acknowledged.
 * - `needed`: the segments may lack acknowledged records.
 */
type JournalState = "none" | "stale" | "cached" | "needed";

function journalState(disk: Disk, directory: string): JournalState {
  if (
    JOURNAL_FILES.some((name) => disk.stat(`${directory}/${name}`) === null)
  ) {
    return "none";
  }
  if (
    readCleanShutdown(disk, directory) !== null ||
    wasUsedWithoutJournal(disk, directory)
  ) return "stale";
  return isSameBoot(disk, directory) ? "cached" : "needed";
}

/** Whether Apache Kafka or a release before the journal has used the directory last. */
export function wasUsedWithoutJournal(disk: Disk, directory: string): boolean {
  return unmarkedCheckpoints(disk, directory).length > 0 ||
    isManifestWithoutJournal(disk, directory);
}

export interface Replayed {
  /** Whether the journal was corrupt, so that any log may lack acknowledged records at its end. */
  readonly mayLackRecords: boolean;
}

/** The directory must be locked. @throws {HostError} The journal is kept then. */
export async function replayJournal(
  disk: Disk,
  directory: string,
  report: (text: string) => void,
): Promise<Replayed> {
  const state = journalState(disk, directory);
  let mayLackRecords = false;
  if (state === "stale") {
    report(
      `The journal of "${directory}" is discarded, because Apache Kafka or an earlier release has used the directory since`,
    );
  } else if (state !== "none") {
    const paths = new Set<string>();
    const reader = new JournalReader(disk, directory);
    try {
      for (const range of reader.ranges()) {
        // After a failed fsync, a page that looks right may not be on the disk, so nothing is compared.
        if (state === "needed") write(disk, range);
        paths.add(range.path);
      }
    } finally {
      reader.close();
    }
    await mapConcurrently([...paths], SYNCS_AT_ONCE, (at) => sync(disk, at));
    mayLackRecords = state === "needed" && !reader.isComplete;
    if (mayLackRecords) {
      report(
        `The journal of "${directory}" is corrupt, so its logs may lack acknowledged records; check the disk`,
      );
    }
    if (state === "needed" && paths.size > 0) {
      report(
        `Replayed the journal of "${directory}" into ${paths.size} segment${
          paths.size === 1 ? "" : "s"
        }`,
      );
    }
  }
  await removeJournal(disk, directory);
  return { mayLackRecords };
}

/** Durably removes the files that exist. Once one is gone, the other is ignored. @throws {HostError} */
export async function removeJournal(
  disk: Disk,
  directory: string,
): Promise<void> {
  const paths = JOURNAL_FILES.map((name) => `${directory}/${name}`)
    .filter((path) => disk.stat(path) !== null);
  for (const path of paths) await disk.unlink(path);
  if (paths.length > 0) await finalSync(() => disk.syncDirectory(directory));
}

export interface PendingReplay extends Replayed {
  /** The logs whose segments lack records of the journal. */
  readonly names: ReadonlySet<string>;
}

/** What a replay would change. It only reads. @throws {HostError} */
export function pendingReplay(disk: Disk, directory: string): PendingReplay {
  const names = new Set<string>();
  if (journalState(disk, directory) !== "needed") {
    return { names, mayLackRecords: false };
  }
  const reader = new JournalReader(disk, directory);
  try {
    for (const range of reader.ranges()) {
      if (names.has(range.name)) continue;
      withSegment(disk, range, "read", (file) => {
        const found = new Uint8Array(range.sizeBytes);
        const count = file.readAt(found, range.position);
        if (bytesEqual(found.subarray(0, count), concatBytes(range.parts))) {
          return;
        }
        names.add(range.name);
      });
    }
  } finally {
    reader.close();
  }
  return { names, mayLackRecords: !reader.isComplete };
}

function write(disk: Disk, range: SegmentRange): void {
  withSegment(
    disk,
    range,
    "write",
    (file) => file.writeAt(concatBytes(range.parts), range.position),
  );
}

/** Skips a segment that was deleted, or that lacks earlier bytes: nothing after those was acknowledged. */
function withSegment(
  disk: Disk,
  { path, position }: SegmentRange,
  mode: "read" | "write",
  use: (file: File) => void,
): void {
  if ((disk.stat(path)?.sizeBytes ?? -1) < position) return;
  const file = disk.open(path, mode);
  try {
    use(file);
  } finally {
    file.close();
  }
}

async function sync(disk: Disk, path: string): Promise<void> {
  if (disk.stat(path) === null) return;
  const file = disk.open(path, "write");
  try {
    await finalSync(() => file.sync());
  } finally {
    file.close();
  }
}
