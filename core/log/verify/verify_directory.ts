// Checks a log directory, or the folder of one partition in it, while no broker runs:
// the partitions' folders, the checkpoints that refer to them, and the leftovers of
// interrupted operations. It only reads.

import type { Disk } from "../../platform/host/host.ts";
import { ConfigError } from "../../platform/config/config_error.ts";
import { readOffsetCheckpoint } from "../checkpoint_file.ts";
import {
  CLEAN_SHUTDOWN,
  readCleanShutdown,
} from "../log_recovery/clean_shutdown.ts";
import { CorruptFileError } from "../corrupt_file_error.ts";
import {
  CHECKPOINT_FILES,
  type CheckpointKind,
} from "../directories/checkpoint_kinds.ts";
import {
  META_PROPERTIES,
  readMetaProperties,
} from "../directories/meta_properties.ts";
import { DELETE_SUFFIX, parsePartitionName } from "../partition_files.ts";
import { isRenewed } from "../directories/recreated_logs.ts";
import { readRetired } from "../directories/retired_logs.ts";
import { JOURNAL_FILES } from "../journal/journal_names.ts";
import { pendingReplay } from "../journal/replay_journal.ts";
import { LOG_SUFFIX } from "../segment/segment.ts";
import { TEMPORARY_SUFFIX } from "../../platform/host/replace_file.ts";
import {
  examinePartition,
  type Finding,
  type Repair,
  type Verified,
} from "./verify.ts";

/** The offsets in a directory's checkpoints, by partition; `null` for a malformed checkpoint. */
type Checkpoints = {
  readonly [kind in CheckpointKind]: ReadonlyMap<string, number> | null;
};

/** What was found in a directory. */
export interface VerifiedDirectory {
  readonly directory: string;
  readonly findings: readonly Finding[];
  /** What was deleted and is still to be removed, by path: folders and files. */
  readonly deleted: readonly string[];
  readonly checkpoints: Checkpoints;
  /** By the folder's name. */
  readonly partitions: ReadonlyMap<string, Verified>;
  /** Whether a start may trust the files as they are. */
  readonly isMarkedClean: boolean;
  /**
   * Bytes of logs that the next start reads, because the clean shutdown marker is
   * missing, and to fix what is wrong.
   */
  readonly startBytes: number;
}

interface VerifyDirectoryOptions {
  /** Also decompresses every batch. */
  readonly withRecords?: boolean;
  /**
   * Folders of partitions; all if omitted, and then checkpoints and leftovers are
   * checked too.
   */
  readonly names?: readonly string[];
  /** Partitions that need not be read again. */
  readonly known?: ReadonlyMap<string, Verified>;
}

/**
 * Checks a log directory.
 *
 * @throws {HostError} If a file cannot be read.
 */
export function verifyDirectory(
  disk: Disk,
  directory: string,
  options: VerifyDirectoryOptions = {},
): VerifiedDirectory {
  const findings: Finding[] = [];
  const find = (name: string, text: string, repair: Repair) =>
    findings.push({
      path: `${directory}/${name}`,
      position: null,
      text,
      repair,
      rebuildBytes: 0,
    });
  const isWhole = options.names === undefined;
  const names = options.names ?? partitionNames(disk, directory);
  const replay = pendingReplay(disk, directory);
  for (const name of names.filter((name) => replay.names.has(name))) {
    find(
      name,
      "lacks records that the journal has: a start or a repair replays them",
      "rebuild",
    );
  }
  if (replay.mayLackRecords) {
    find(
      JOURNAL_FILES[0],
      `the journal ${
        replay.journal === "whole"
          ? "does not fit the logs"
          : `is ${replay.journal}`
      }: acknowledged records may be missing; start the broker, which reports or repairs that`,
      "none",
    );
  }
  const checkpoints = readCheckpoints(disk, directory, (name, reason) => {
    if (isWhole) find(name, reason, "rebuild");
  });
  const renewed = new Set(
    names.filter((name) => isRenewed(disk, `${directory}/${name}`)),
  );
  const isMarkedClean = readCleanShutdown(disk, directory) !== null;
  // After a crash, they may be too low.
  const starts = isMarkedClean ? checkpoints.logStart : null;
  const partitions = new Map<string, Verified>();
  for (const name of names) {
    partitions.set(
      name,
      options.known?.get(name) ??
        examinePartition(disk, `${directory}/${name}`, {
          withRecords: options.withRecords,
          logStartOffset: starts === null ? undefined : starts.get(name) ?? 0,
          recoveryPoint: renewed.has(name)
            ? 0
            : checkpoints.recoveryPoint?.get(name) ?? 0,
        }),
    );
  }
  for (const kind of CHECKPOINT_KINDS) {
    for (const [name, offset] of checkpoints[kind] ?? []) {
      if (renewed.has(name)) continue; // The entry describes an earlier log with this name.
      const partition = partitions.get(name);
      if (partition === undefined || offset <= partition.endOffset) continue;
      const advice = kind === "highWatermark"
        ? ": acknowledged records are missing, and only another replica or a backup has them"
        : "";
      find(
        CHECKPOINT_FILES[kind],
        `${name} is said to ${
          SAYS[kind]
        } ${offset}, its log ends at ${partition.endOffset}${advice}`,
        mayLowerCheckpoint(kind, partition) ? "rebuild" : "none",
      );
    }
  }
  const deleted = [...partitions.values()].flatMap((each) => each.deleted);
  if (isWhole) {
    deleted.push(...deletedFolders(disk, directory));
    verifyDirectoryFiles(disk, directory, find);
  }
  // After a crash, the checkpoints may still list a log that was deleted.
  if (isWhole && isMarkedClean) {
    for (const name of missingLogs(disk, directory, checkpoints)) {
      find(name, "is missing, but had records at the last shutdown", "none");
    }
  }
  for (const { findings: found } of partitions.values()) {
    for (const finding of found) findings.push(finding);
  }
  const startBytes = [...partitions.values()].reduce(
    (sum, partition) =>
      sum +
      (isMarkedClean ? repairedBytes(partition) : partition.recoveryBytes),
    0,
  );
  return {
    directory,
    findings,
    deleted,
    checkpoints,
    partitions,
    isMarkedClean,
    startBytes,
  };
}

/** Names of the folders of partitions, sorted. */
export function partitionNames(disk: Disk, directory: string): string[] {
  return disk.list(directory).filter((name) =>
    parsePartitionName(name) !== null &&
    disk.stat(`${directory}/${name}`)?.isDirectory === true
  );
}

/** Whether a repair may lower a checkpointed offset to the log end offset. */
export function mayLowerCheckpoint(
  kind: CheckpointKind,
  { findings }: Verified,
): boolean {
  // Only an operator knows whether records were deleted that far.
  if (kind === "logStart") return false;
  // It is a broker's only evidence that the replica has lost acknowledged records.
  if (kind === "highWatermark") return false;
  // Corruption above the recovery point counts as a torn tail, and is truncated.
  return !findings.some(({ path, repair }) =>
    repair === "none" && path.endsWith(LOG_SUFFIX)
  );
}

/** Partitions that have records according to the checkpoints, but no folder. */
function missingLogs(
  disk: Disk,
  directory: string,
  { highWatermark, recoveryPoint }: Checkpoints,
): string[] {
  // Apache Kafka also checkpoints the logs that are being moved here.
  const present = new Set(
    disk.list(directory).map((name) => name.replace(/\.\w+-future$/, "")),
  );
  return [...highWatermark ?? []]
    .filter(([name, offset]) =>
      offset > 0 && recoveryPoint?.has(name) && !present.has(name)
    )
    .map(([name]) => name);
}

/** Folders of deleted partitions that the next start removes. The trash is not among them. */
function deletedFolders(disk: Disk, directory: string): string[] {
  return disk.list(directory).filter((name) =>
    name.endsWith(DELETE_SUFFIX) && parsePartitionName(name) === null &&
    readRetired(disk, directory, name) === null
  ).map((name) => `${directory}/${name}`);
}

const CHECKPOINT_KINDS: readonly CheckpointKind[] = [
  "recoveryPoint",
  "logStart",
  "highWatermark",
  "cleaned",
];

const SAYS: { readonly [kind in CheckpointKind]: string } = {
  recoveryPoint: "be synced up to",
  logStart: "start at",
  highWatermark: "be replicated up to",
  cleaned: "be cleaned up to",
};

function readCheckpoints(
  disk: Disk,
  directory: string,
  onFault: (name: string, reason: string) => void,
): Checkpoints {
  const read = (kind: CheckpointKind) => {
    const name = CHECKPOINT_FILES[kind];
    try {
      return readOffsetCheckpoint(disk, `${directory}/${name}`);
    } catch (error) {
      if (!(error instanceof CorruptFileError)) throw error;
      onFault(name, error.reason);
      return null;
    }
  };
  return {
    recoveryPoint: read("recoveryPoint"),
    logStart: read("logStart"),
    highWatermark: read("highWatermark"),
    cleaned: read("cleaned"),
  };
}

function verifyDirectoryFiles(
  disk: Disk,
  directory: string,
  find: (name: string, text: string, repair: Repair) => void,
): void {
  for (const name of disk.list(directory)) {
    if (name.endsWith(TEMPORARY_SUFFIX)) find(name, "is left over", "remove");
  }
  try {
    readMetaProperties(disk, directory);
  } catch (error) {
    if (!(error instanceof ConfigError)) throw error;
    find(META_PROPERTIES, error.message, "none");
  }
  const mark = disk.stat(`${directory}/${CLEAN_SHUTDOWN}`);
  if (mark !== null && readCleanShutdown(disk, directory) === null) {
    find(CLEAN_SHUTDOWN, "is invalid: the next start runs recovery", "rebuild");
  }
}

function repairedBytes({ findings }: Verified): number {
  return findings.reduce((sum, { rebuildBytes }) => sum + rebuildBytes, 0);
}
