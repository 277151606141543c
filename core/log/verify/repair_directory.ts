// Repairs what `verify_directory.ts` found, as far as the logs allow. All auxiliary
// files of a `.log` are rebuilt and written durably, interrupted operations are
// completed or removed, and finally the directory is marked as cleanly shut down, so
// that a broker starts without reading the logs again.
//
// A `.log` is truncated only on request, and only where crash recovery would truncate
// it: at or above the recovery point. The directory must be locked meanwhile.

import type { Disk } from "../../platform/host/host.ts";
import {
  formatOffsetCheckpoint,
  isUnmarkedCheckpoint,
  readOffsetCheckpoint,
} from "../checkpoint_file.ts";
import {
  CHECKPOINT_FILES,
  type CheckpointKind,
} from "../directories/checkpoint_kinds.ts";
import { writeCleanShutdown } from "../log_recovery/clean_shutdown.ts";
import { CorruptFileError } from "../corrupt_file_error.ts";
import { finalSync } from "../../platform/host/final_sync.ts";
import { forgetKernelLife } from "../log_recovery/boot_id.ts";
import { pendingReplay, replayJournal } from "../journal/replay_journal.ts";
import { rebuildPartition } from "./rebuild_partition.ts";
import { replaceFile } from "../../platform/host/replace_file.ts";
import { parseFileOffset } from "../partition_files.ts";
import { LOG_SUFFIX, SNAPSHOT_SUFFIX } from "../segment/segment.ts";
import { sweepFolder } from "../log_recovery/sweep_folder.ts";
import type { Finding, Verified } from "./verify.ts";
import {
  mayLowerCheckpoint,
  type VerifiedDirectory,
  verifyDirectory,
} from "./verify_directory.ts";
import { MARKED_KINDS } from "../manifest/manifest_file.ts";
import { folderOf } from "../../platform/host/paths.ts";

interface RepairOptions {
  /** Folders of partitions; all if omitted, and then the directory's own files too. */
  readonly names?: readonly string[];
  readonly withRecords?: boolean;
  /** Truncates log tails that were never synced and are invalid. */
  readonly truncateTail: boolean;
  /** Notified of a replay of the journal, and of each `.log` that is truncated, in one line. */
  readonly report: (text: string) => void;
}

/** What a repair found, and what it left. */
interface Repaired {
  readonly before: VerifiedDirectory;
  readonly after: VerifiedDirectory;
}

/**
 * Repairs a directory.
 *
 * @throws {HostError} If the disk failed; the repairs made until then are complete.
 */
export async function repairDirectory(
  disk: Disk,
  directory: string,
  options: RepairOptions,
): Promise<Repaired> {
  const { withRecords, names } = options;
  const verify = (known?: ReadonlyMap<string, Verified>) =>
    verifyDirectory(disk, directory, { withRecords, names, known });
  const before = verify();
  const { names: replayedNames, mayLackRecords } = pendingReplay(
    disk,
    directory,
  );
  // Only a start can report the loss.
  if (mayLackRecords) return { before, after: before };
  await replayJournal(disk, directory, options.report);
  forgetKernelLife(disk, directory);
  const replayed = verify(
    new Map(
      [...before.partitions].filter(([name]) => !replayedNames.has(name)),
    ),
  );
  const sound = new Map(replayed.partitions);
  for (const [name, { findings, deleted }] of replayed.partitions) {
    if (findings.length + deleted.length > 0) sound.delete(name);
    const isSwept = deleted.length > 0 ||
      findings.some(({ repair }) => repair === "remove");
    if (!isSwept) continue;
    sweepFolder(disk, `${directory}/${name}`);
    await syncDirectory(disk, `${directory}/${name}`);
  }
  const swept = sound.size === replayed.partitions.size
    ? replayed
    : verify(sound);
  for (const name of swept.partitions.keys()) {
    if (!sound.has(name)) await repairPartition(disk, name, swept, options);
  }
  const fixed = verify(sound);
  if (names !== undefined) return { before, after: fixed };
  await repairOwnFiles(disk, fixed);
  const after = verify(fixed.partitions);
  if (after.findings.length > 0 || after.isMarkedClean) {
    return { before, after };
  }
  await markClean(disk, after);
  return { before, after: verify(after.partitions) };
}

async function repairPartition(
  disk: Disk,
  name: string,
  found: VerifiedDirectory,
  options: RepairOptions,
): Promise<void> {
  const folder = `${found.directory}/${name}`;
  const { findings } = found.partitions.get(name)!;
  const wanted = new Set(
    findings.filter(({ repair }) => repair === "rebuild" || repair === "remove")
      .map(({ path }) => path.slice(folder.length + 1)),
  );
  const mustCut = options.truncateTail &&
    findings.some(({ repair }) => repair === "cut");
  if (wanted.size === 0 && !mustCut) return;
  const rebuilt = rebuildPartition(disk, folder, {
    recoveryPoint: found.checkpoints.recoveryPoint?.get(name) ?? 0,
    logStartOffset: found.checkpoints.logStart?.get(name) ?? 0,
    mayHaveHoles: true,
    config: { "index.interval.bytes": 4096, "segment.index.bytes": 0 },
  });
  try {
    if (mustCut) {
      for (const { path, sizeBytes, lostBytes } of rebuilt.cuts) {
        options.report(
          sizeBytes === null
            ? `Removed "${path}" of ${lostBytes} bytes: it does not follow what is before it`
            : `Truncated ${lostBytes} bytes from "${path}" at position ` +
              `${sizeBytes}`,
        );
        await cutLog(disk, path, sizeBytes);
      }
      // Remove the files that describe the truncated records.
      for (const each of disk.list(folder)) {
        const isMade = rebuilt.contentOf(each) !== null &&
          !each.endsWith(LOG_SUFFIX);
        const offset = parseFileOffset(each, SNAPSHOT_SUFFIX);
        if (isMade || (offset ?? 0) > rebuilt.endOffset) wanted.add(each);
      }
    }
    for (const each of wanted) {
      const content = rebuilt.contentOf(each);
      const path = `${folder}/${each}`;
      if (content !== null) await replaceFile(disk, path, content);
      else if (disk.stat(path) !== null) disk.remove(path);
    }
    if (mustCut) sweepFolder(disk, folder);
    await syncDirectory(disk, folder);
  } finally {
    rebuilt.close();
  }
}

async function cutLog(
  disk: Disk,
  path: string,
  sizeBytes: number | null,
): Promise<void> {
  if (sizeBytes === null) return disk.remove(path);
  const file = disk.open(path, "write");
  try {
    file.truncate(sizeBytes);
    await finalSync(() => file.sync());
  } finally {
    file.close();
  }
}

/**
 * Repairs a checkpoint, or the clean shutdown marker. What cannot be derived from the
 * logs is omitted: startup then assumes the safe value.
 */
async function repairOwnFile(
  disk: Disk,
  found: VerifiedDirectory,
  { path }: Finding,
): Promise<void> {
  const kind = CHECKPOINT_KINDS.find((each) =>
    path.endsWith(`/${CHECKPOINT_FILES[each]}`)
  );
  if (kind === undefined) {
    // One finding may be about a file that another one has fixed.
    if (disk.stat(path) !== null) disk.remove(path);
    return;
  }
  const offsets = new Map<string, number>();
  for (const [name, offset] of readOr(disk, path)) {
    const partition = found.partitions.get(name);
    const mayLower = partition !== undefined &&
      mayLowerCheckpoint(kind, partition);
    offsets.set(
      name,
      mayLower ? Math.min(offset, partition.endOffset) : offset,
    );
  }
  await writeCheckpoint(disk, found.directory, kind, offsets);
}

/** A repair leaves a current manifest current, and a stale one stale. */
function writeCheckpoint(
  disk: Disk,
  directory: string,
  kind: CheckpointKind,
  offsets: Map<string, number>,
): Promise<void> {
  const path = `${directory}/${CHECKPOINT_FILES[kind]}`;
  const isMarked = MARKED_KINDS.includes(kind) &&
    !isUnmarkedCheckpoint(disk, path);
  return replaceFile(disk, path, formatOffsetCheckpoint(offsets, { isMarked }));
}

/** Syncs all logs, records that they are synced, and marks the directory as clean. */
async function markClean(
  disk: Disk,
  { directory, partitions, checkpoints }: VerifiedDirectory,
): Promise<void> {
  const ends = new Map<string, number>();
  for (const [name, { endOffset, startOffset }] of partitions) {
    const folder = `${directory}/${name}`;
    for (const each of disk.list(folder)) {
      const file = disk.open(`${folder}/${each}`, "write");
      try {
        await finalSync(() => file.sync());
      } finally {
        file.close();
      }
    }
    await syncDirectory(disk, folder);
    const start = checkpoints.logStart?.get(name) ?? startOffset;
    ends.set(name, Math.max(endOffset, start));
  }
  await syncDirectory(disk, directory);
  await writeCheckpoint(disk, directory, "recoveryPoint", ends);
  await writeCleanShutdown(disk, directory, { brokerEpoch: -1 });
}

/** The files of the directory itself. */
async function repairOwnFiles(
  disk: Disk,
  found: VerifiedDirectory,
): Promise<void> {
  for (const finding of found.findings) {
    const { path, repair } = finding;
    if (folderOf(path) !== found.directory) continue;
    if (repair === "rebuild") await repairOwnFile(disk, found, finding);
    if (repair === "remove") removeAny(disk, path);
  }
  for (const path of found.deleted) removeAny(disk, path);
  await syncDirectory(disk, found.directory);
}

function removeAny(disk: Disk, path: string): void {
  if (disk.stat(path)?.isDirectory === true) disk.removeTree(path);
  else disk.remove(path);
}

function readOr(disk: Disk, path: string): ReadonlyMap<string, number> {
  try {
    return readOffsetCheckpoint(disk, path);
  } catch (error) {
    if (!(error instanceof CorruptFileError)) throw error;
    return new Map();
  }
}

function syncDirectory(disk: Disk, path: string): Promise<void> {
  return finalSync(() => disk.syncDirectory(path));
}

const CHECKPOINT_KINDS = Object.keys(CHECKPOINT_FILES) as CheckpointKind[];
