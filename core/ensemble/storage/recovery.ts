// The coordinator's data directory, `<directory>/version-2`, read at start.
//
// The newest valid snapshot is loaded, and the logs after it are replayed. A torn write
// at the end of the last log was never acknowledged and is truncated. A missing or
// corrupt part anywhere else would lose acknowledged changes, so the server does not
// start: restoring a backup is the operator's decision.
//
// Source: ZOOKEEPER-2325, -2332 and -1621, which are about starting without one.

import type { Disk } from "../../platform/host/host.ts";
import { DecodeError } from "../../platform/wire/reader.ts";
import {
  type DataFile,
  isOwnName,
  logFiles,
  namesWithoutZxid,
  snapshotFiles,
} from "./data_files.ts";
import { UnknownFormError } from "./read_file.ts";
import type { SnapshotContents } from "./snapshot.ts";
import { readSnapshot } from "./snapshot_file.ts";
import type { LoggedTxn } from "../tree/txn.ts";
import { type LogContents, readLogFile } from "./txn_log.ts";
import { ZnodeTree } from "../tree/znode_tree.ts";
import { CorruptStoreError } from "./corrupt_store_error.ts";

/** The most bytes that one group commit writes; a single crash cannot tear more. */
export const GROUP_BYTES_MAX = 4 * 1024 * 1024;

/** Where the files are: in the same folder, unless `dataLogDir` is set. */
export interface Folders {
  /** Snapshots and epochs. */
  readonly snapshots: string;
  readonly logs: string;
}

/** The data directory as it was found. */
export interface Recovered {
  readonly tree: ZnodeTree;
  /** Whether there is a snapshot for the next recovery to start from. */
  readonly hasSnapshot: boolean;
  /** The log file to continue, or null if a new one must be created. */
  readonly log: {
    readonly path: string;
    readonly endPosition: number;
    /** Unacknowledged bytes follow the end. */
    readonly isTorn: boolean;
  } | null;
  /** How many transactions were replayed. */
  readonly replayedCount: number;
  /** The last replayed transactions: at least those of one log file. */
  readonly replayed: readonly LoggedTxn[];
}

interface RecoveryOptions {
  /** Where the logs are, if elsewhere. */
  readonly logDirectory?: string;
  /** Starts from the first log if there is no snapshot: ZooKeeper 3.4 writes its first one late. */
  readonly trustsLogsAlone?: boolean;
}

/**
 * Reads a data directory; changes nothing but leftovers of unfinished snapshots.
 *
 * @throws {HostError} `io` if acknowledged changes are corrupt or missing.
 */
export function recover(
  disk: Disk,
  directory: string,
  options: RecoveryOptions = {},
): Recovered {
  for (const name of disk.list(directory)) {
    if (name.endsWith(".tmp")) disk.remove(`${directory}/${name}`);
  }
  return readState(disk, directory, options);
}

/**
 * Reads a data directory, and changes nothing at all.
 *
 * @throws {HostError} `io` as `recover`.
 */
export function readState(
  disk: Disk,
  directory: string,
  { logDirectory = directory, trustsLogsAlone = false }: RecoveryOptions = {},
): Recovered {
  const names = disk.list(directory);
  const logNames = disk.list(logDirectory);
  const { snapshot, unknown } = loadNewestSnapshot(disk, directory, names);
  const logs = logFiles(logNames);
  if (snapshot !== null) {
    const recovered = replay(disk, logDirectory, snapshot, logs);
    rejectLeftOut(unknown, recovered.tree.lastZxid);
    return recovered;
  }
  rejectLeftOut(unknown, -1n);
  const [strange] = namesWithoutZxid([...new Set([...names, ...logNames])]);
  if (strange !== undefined) {
    const isLog = !names.includes(strange);
    throw new UnknownFormError(
      `${isLog ? logDirectory : directory}/${strange}`,
    );
  }
  const empty = { tree: ZnodeTree.initial(), digest: null };
  const first = firstWithEntries(disk, logDirectory, logs);
  if (first !== null) {
    rejectOrphanLogs(logDirectory, first, trustsLogsAlone);
    return {
      ...replay(disk, logDirectory, empty, logs),
      hasSnapshot: false,
    };
  }
  const { tree } = empty;
  const nothing = { log: null, replayedCount: 0, replayed: [] };
  return { tree, hasSnapshot: false, ...nothing };
}

/** A snapshot in an unknown format, which may hold data that no other file has. */
interface Unknown {
  readonly zxid: bigint;
  readonly error: UnknownFormError;
}

function loadNewestSnapshot(
  disk: Disk,
  directory: string,
  names: readonly string[],
): { snapshot: SnapshotContents | null; unknown: readonly Unknown[] } {
  const unknown: Unknown[] = [];
  let firstError: DecodeError | null = null;
  let path = "";
  for (const file of snapshotFiles(names).reverse()) {
    try {
      return { snapshot: readSnapshot(disk, directory, file), unknown };
    } catch (error) {
      if (error instanceof UnknownFormError) {
        unknown.push({ zxid: file.zxid, error });
      } else if (error instanceof DecodeError) {
        path = `${directory}/${file.name}`;
        firstError ??= error;
      } else throw error;
    }
  }
  if (firstError === null || unknown.length > 0) {
    return { snapshot: null, unknown };
  }
  throw new CorruptStoreError(
    `Cannot start from "${directory}": no snapshot is intact, the oldest "${path}" neither;`,
    { cause: firstError },
  );
}

/** @throws {UnknownFormError} For a snapshot that is newer than everything that was read. */
function rejectLeftOut(unknown: readonly Unknown[], lastZxid: bigint): void {
  const [newest] = unknown;
  if (newest !== undefined && newest.zxid > lastZxid) throw newest.error;
}

function firstWithEntries(
  disk: Disk,
  directory: string,
  logs: readonly DataFile[],
): { path: string; zxid: bigint } | null {
  for (const { name } of logs) {
    const path = `${directory}/${name}`;
    const [entry] = readLogFile(disk, path).entries;
    if (entry !== undefined) return { path, zxid: entry.context.zxid };
  }
  return null;
}

/** @throws {HostError} Unless the logs hold the whole history, and are trusted without a snapshot. */
function rejectOrphanLogs(
  directory: string,
  { path, zxid }: { path: string; zxid: bigint },
  isTrusted: boolean,
): void {
  const isFromBeginning = (zxid & 0xffffffffn) === 1n;
  if (isTrusted && isFromBeginning) return;
  const why = isFromBeginning
    ? "set snapshot.trust.empty=true for one start if ZooKeeper 3.4 wrote it, which takes " +
      "its first snapshot late; otherwise"
    : `those before 0x${zxid.toString(16)} are missing;`;
  throw new CorruptStoreError(
    `Cannot start from "${directory}": "${path}" has entries but there is no snapshot ` +
      `to begin from; ${why}`,
  );
}

function replay(
  disk: Disk,
  directory: string,
  snapshot: SnapshotContents,
  logs: readonly DataFile[],
): Recovered {
  const { tree } = snapshot;
  // The last log that starts at or before the next transaction, and all after it.
  const first = Math.max(
    0,
    logs.findLastIndex(({ zxid }) => zxid <= tree.lastZxid + 1n),
  );
  let log: Recovered["log"] = null;
  let replayedCount = 0;
  let replayed: readonly LoggedTxn[] = [];
  for (let index = first; index < logs.length; index++) {
    const next = logs[index + 1]?.zxid ?? null;
    // A manually made copy of the next log.
    if (next === logs[index].zxid) continue;
    const path = `${directory}/${logs[index].name}`;
    const contents = readLogFile(disk, path);
    rejectLoss(path, contents, next);
    replayedCount += replayEntries(path, contents, snapshot);
    if (contents.entries.length > 0) replayed = contents.entries;
    const last = contents.entries.at(-1);
    const goesOn = next === null && last !== undefined &&
      last.context.zxid === tree.lastZxid && isOwnName(logs[index]);
    const { endPosition, tail } = contents;
    log = goesOn ? { path, endPosition, isTorn: tail === "damaged" } : null;
  }
  return { tree, hasSnapshot: true, log, replayedCount, replayed };
}

/** @throws {HostError} `io` if the corruption cannot be a single torn write. */
function rejectLoss(
  path: string,
  contents: LogContents,
  nextLog: bigint | null,
): void {
  if (contents.tail === "clean") return;
  const { endPosition, resumesAt } = contents;
  const isFarBehind = resumesAt !== null &&
    resumesAt - endPosition > GROUP_BYTES_MAX;
  const last = contents.entries.at(-1)?.context.zxid;
  // A server that crashed continues in a new file, starting at the torn transaction.
  const isContinued = nextLog !== null &&
    (last === undefined || nextLog === last + 1n || isNewEpoch(nextLog, last));
  if (!isFarBehind && (nextLog === null || isContinued)) return;
  throw new CorruptStoreError(
    `Cannot replay "${path}": the entry at byte ${endPosition} is corrupt ` +
      "and newer ones follow it;",
  );
}

function isNewEpoch(zxid: bigint, last: bigint): boolean {
  return zxid >> 32n > last >> 32n;
}

function replayEntries(
  path: string,
  contents: LogContents,
  { tree, digest }: SnapshotContents,
): number {
  let count = 0;
  for (const { context, txn, digest: expected } of contents.entries) {
    const { zxid } = context;
    if (zxid <= tree.lastZxid) continue;
    const last = tree.lastZxid;
    if (zxid !== last + 1n && !isNewEpoch(zxid, last)) {
      throw new CorruptStoreError(
        `Cannot replay "${path}": transactions between 0x${
          last.toString(16)
        } and ` +
          `0x${zxid.toString(16)} are missing;`,
      );
    }
    tree.apply(context, txn);
    count++;
    // Until the zxid at which the snapshot was finished, the state is a mixture.
    const isExact = digest !== null && zxid >= digest.zxid;
    const wanted = zxid === digest?.zxid ? digest.digest : expected?.treeDigest;
    if (isExact && wanted !== undefined && wanted !== tree.digest) {
      throw new CorruptStoreError(
        `Cannot replay "${path}": the state after transaction 0x${
          zxid.toString(16)
        } ` +
          "has another digest than the log says;",
      );
    }
  }
  return count;
}
