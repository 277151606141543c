// Checks a coordinator's data directory without changing it: seals of snapshots,
// checksums of log entries, gaps between them, the tree's digest wherever the files
// record it, and the epochs.
//
// The logs are replayed from the oldest intact snapshot on, so that each newer one is
// compared with the result of replaying the log over the previous one.

import { type Disk, HostError } from "../../platform/host/host.ts";
import { DecodeError } from "../../platform/wire/reader.ts";
import { Epochs } from "../quorum/epochs.ts";
import {
  type DataFile,
  logFiles,
  nameOfZxid,
  snapshotFiles,
} from "./data_files.ts";
import { UnknownFormError } from "./read_file.ts";
import { readState } from "./recovery.ts";
import type { SnapshotContents } from "./snapshot.ts";
import { readSnapshot } from "./snapshot_file.ts";
import { type LogContents, readLogFile } from "./txn_log.ts";
import type { ZnodeTree } from "../tree/znode_tree.ts";

/** One file of the directory. */
export interface CheckedFile {
  readonly name: string;
  readonly kind: "snapshot" | "log";
  readonly sizeBytes: number;
  /** For a snapshot its own zxid; for a log the first and the last entry's; null if there is none. */
  readonly firstZxid: bigint | null;
  readonly lastZxid: bigint | null;
  /** Znodes of a snapshot, entries of a log. */
  readonly count: number;
  /** `torn`: ends in unacknowledged bytes, which the next start truncates. */
  readonly state: "good" | "torn" | "damaged";
  /** What is wrong with it; `""` if nothing is. */
  readonly fault: string;
}

/** The result of checking a directory. */
export interface CheckedFiles {
  readonly files: readonly CheckedFile[];
  /** Problems that would stop a start, or contradict what the files record. */
  readonly faults: readonly string[];
  /** The state that a start would serve; null if no start is possible. */
  readonly state:
    | {
      readonly lastZxid: bigint;
      readonly nodeCount: number;
      readonly digest: bigint;
    }
    | null;
}

/**
 * @param files The `version-2` of a data directory.
 * @param logFolder That of `dataLogDir`, if it is different.
 * @throws {HostError} If it cannot be read.
 */
export function verifyFiles(
  disk: Disk,
  files: string,
  logFolder = files,
): CheckedFiles {
  const snapshots = snapshotFiles(disk.list(files)).map((file) =>
    checkSnapshot(disk, files, file)
  );
  const logs = logFiles(disk.list(logFolder));
  const checkedLogs = logs.map((file, index) =>
    checkLog(disk, logFolder, file, index === logs.length - 1)
  );
  const readableLogs = checkedLogs.filter(({ count }) => count > 0);
  const good = snapshots.flatMap(({ contents }) => contents ?? []);
  const faults = [
    ...compareAlongLogs(disk, logFolder, good, readableLogs),
    ...checkEpochs(disk, files),
  ];
  let state: CheckedFiles["state"] = null;
  try {
    const { tree } = readState(disk, files, { logDirectory: logFolder });
    state = stateOf(tree);
    faults.push(...withoutAcl(tree));
  } catch (error) {
    if (!(error instanceof HostError)) throw error;
    faults.push(error.message);
  }
  return {
    files: [...snapshots.map(({ file }) => file), ...checkedLogs],
    faults: [...new Set(faults)],
    state,
  };
}

function stateOf(tree: ZnodeTree) {
  const { lastZxid, nodeCount, digest } = tree;
  return { lastZxid, nodeCount, digest };
}

function withoutAcl(tree: ZnodeTree): string[] {
  const paths = tree.withoutAcl();
  if (paths.length === 0) return [];
  return [
    `the ACLs of ${paths.length} znodes are missing, ${paths[0]} among them`,
  ];
}

interface CheckedSnapshot {
  readonly file: CheckedFile;
  readonly contents: SnapshotContents | null;
}

function checkSnapshot(
  disk: Disk,
  files: string,
  named: DataFile,
): CheckedSnapshot {
  const { name, zxid } = named;
  const file = {
    name,
    kind: "snapshot",
    sizeBytes: sizeOf(disk, `${files}/${name}`),
    firstZxid: zxid,
    lastZxid: zxid,
  } as const;
  try {
    const contents = readSnapshot(disk, files, named);
    const count = contents.tree.nodeCount;
    return { contents, file: { ...file, count, state: "good", fault: "" } };
  } catch (error) {
    return {
      contents: null,
      file: { ...file, count: 0, state: "damaged", fault: faultOf(error) },
    };
  }
}

function sizeOf(disk: Disk, path: string): number {
  return disk.stat(path)?.sizeBytes ?? 0;
}

/** The message of an error about a file's contents. @throws The error, if it is about something else. */
function faultOf(error: unknown): string {
  if (error instanceof DecodeError) return error.message;
  if (error instanceof UnknownFormError) return error.reason;
  throw error;
}

function checkLog(
  disk: Disk,
  files: string,
  { name, zxid }: DataFile,
  isLast: boolean,
): CheckedFile {
  const sizeBytes = sizeOf(disk, `${files}/${name}`);
  let contents: LogContents;
  try {
    contents = readLogFile(disk, `${files}/${name}`);
  } catch (error) {
    const nothing = { firstZxid: null, lastZxid: null, count: 0 };
    const fault = faultOf(error);
    return {
      name,
      kind: "log",
      sizeBytes,
      ...nothing,
      state: "damaged",
      fault,
    };
  }
  const { entries, tail, endPosition, resumesAt } = contents;
  const first = entries[0]?.context.zxid ?? null;
  const state = tail === "clean"
    ? "good"
    : isLast && resumesAt === null
    ? "torn"
    : "damaged";
  const rest = sizeBytes - endPosition;
  const faults = {
    good: first !== null && first !== zxid
      ? `its first entry is 0x${first.toString(16)}`
      : "",
    torn: `${rest} bytes after byte ${endPosition} are not a valid entry`,
    damaged: `the entry at byte ${endPosition} is corrupt`,
  };
  return {
    name,
    kind: "log",
    sizeBytes,
    firstZxid: first,
    lastZxid: entries.at(-1)?.context.zxid ?? null,
    count: entries.length,
    state,
    fault: faults[state],
  };
}

/** Replays all logs over the oldest snapshot, and compares wherever a digest is known. */
function compareAlongLogs(
  disk: Disk,
  files: string,
  snapshots: readonly SnapshotContents[],
  logs: readonly CheckedFile[],
): string[] {
  const [oldest, ...newer] = snapshots;
  if (oldest === undefined) return [];
  let { tree } = oldest;
  let exactFrom = oldest.digest?.zxid ?? null;
  const faults: string[] = [];
  const wanted = new Map(
    newer.flatMap(({ digest, tree: { lastZxid } }) =>
      digest === null
        ? []
        : [[digest.zxid, { digest: digest.digest, lastZxid }] as const]
    ),
  );
  for (const { name } of logs) {
    for (const entry of readLogFile(disk, `${files}/${name}`).entries) {
      const { context: { zxid }, txn, digest } = entry;
      if (zxid <= tree.lastZxid) continue;
      // A whole tree from another server supersedes the log before it.
      const jump = newer.findLast(({ tree: { lastZxid } }) =>
        lastZxid > tree.lastZxid && lastZxid < zxid
      );
      if (jump !== undefined && zxid !== tree.lastZxid + 1n) {
        tree = jump.tree;
        exactFrom = jump.digest?.zxid ?? null;
      }
      const last = tree.lastZxid;
      if (zxid !== last + 1n && zxid >> 32n === last >> 32n) {
        return [
          ...faults,
          `${name}: transactions between ${hex(last)} and ${
            hex(zxid)
          } are missing`,
        ];
      }
      tree.apply(entry.context, txn);
      if (exactFrom === null || zxid < exactFrom) continue;
      const snapshot = wanted.get(zxid);
      if (snapshot !== undefined && snapshot.digest !== tree.digest) {
        const other = nameOfZxid("snapshot", snapshot.lastZxid);
        faults.push(
          `${other}: its tree differs from the result of the log at ` +
            `${hex(zxid)}`,
        );
      }
      if (digest !== null && digest.treeDigest !== tree.digest) {
        return [
          ...faults,
          `${name}: another digest than the log says after ${hex(zxid)}`,
        ];
      }
    }
  }
  return faults;
}

function checkEpochs(disk: Disk, files: string): string[] {
  try {
    Epochs.open(disk, files, 0n);
    return [];
  } catch (error) {
    if (error instanceof HostError) return [error.message];
    throw error;
  }
}

function hex(zxid: bigint): string {
  return `0x${BigInt.asUintN(64, zxid).toString(16)}`;
}

/** The folder with the files: of a data directory, or the folder itself. */
export function filesFolder(disk: Disk, directory: string): string | null {
  const inside = `${directory}/version-2`;
  if (disk.stat(inside)?.isDirectory) return inside;
  if (!disk.stat(directory)?.isDirectory) return null;
  const names = disk.list(directory);
  const isItself = snapshotFiles(names).length + logFiles(names).length > 0;
  return isItself ? directory : null;
}
