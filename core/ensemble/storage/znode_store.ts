// A coordinator's tree and its files: the state recovered at startup, the transaction
// log, and the snapshots.
//
//   log(proposal)    written and synced, in a group with others
//   apply(proposal)  into the tree, once the ensemble has agreed
//
// A standalone server applies a transaction when it is durable; an ensemble server,
// when it is committed.
//
// Source: ZooKeeper documentation, "Data File Management".

import { MIB } from "../../platform/base/units.ts";
import { type Disk, type Host, HostError } from "../../platform/host/host.ts";
import { CommitQueue } from "../commit_queue.ts";
import { cutLogs, reachesBackTo, removeAllBut } from "./truncate_logs.ts";
import { Durations } from "../durations.ts";
import { History } from "../history.ts";
import type { Proposal } from "../proposal.ts";
import { purgeFiles } from "./purge.ts";
import { logFiles, snapshotFiles, type SnapshotPacking } from "./data_files.ts";
import {
  type Folders,
  readState,
  recover,
  type Recovered,
} from "./recovery.ts";
import { restrictDataFiles } from "./restrict_files.ts";
import { listSetAside, moveAside, type SetAsideHistory } from "./set_aside.ts";
import { writeSnapshot } from "./snapshot_file.ts";
import { SpaceReserve } from "./space_reserve.ts";
import type { LoggedTxn } from "../tree/txn.ts";
import { encodePayload, TxnLogFile } from "./txn_log.ts";
import type { Applied, ZnodeTree } from "../tree/znode_tree.ts";
import { folderOf } from "../../platform/host/paths.ts";

export interface StoreOptions {
  /** As ZooKeeper's `dataLogDir`; the data directory if omitted. */
  readonly logDirectory?: string;
  /** Transactions between two snapshots. */
  readonly snapshotTxnCount?: number;
  /** The log file size that also triggers a snapshot. */
  readonly snapshotLogBytes?: number;
  /** How many snapshots are kept, with the logs from the oldest on. */
  readonly snapshotsKept?: number;
  /** How snapshots are compressed. */
  readonly snapshotPacking?: SnapshotPacking;
  /** Whether snapshots include the tree's digest; older and stricter readers may not accept one. */
  readonly hasDigests?: boolean;
  /** As `recover`. */
  readonly trustsLogsAlone?: boolean;
  /** Committed transactions that are kept in memory for other servers. */
  readonly historyCount?: number;
  /** Whether to keep a `SpaceReserve`. */
  readonly reservesSpace?: boolean;
}

const SNAPSHOT_TXN_COUNT = 10_000;
const SNAPSHOT_LOG_BYTES = 4 * MIB;
const SNAPSHOTS_KEPT = 3;
const HISTORY_BYTES_MAX = 16 * MIB;

/** Notified of the outcome of logged transactions. */
interface StoreEvents {
  /** A group is durable, and the `durable` of each has run. */
  afterGroup(): void;
  /** Nothing can be written any more; each `fail` has run. */
  onFailure(): void;
}

interface Opened {
  readonly host: Host;
  readonly files: string;
  readonly logs: string;
  readonly lock: { release(): void };
  readonly log: TxnLogFile | null;
  readonly reserve: SpaceReserve | null;
  readonly recovered: Recovered;
}

/** Owns a coordinator's tree, transaction log and snapshots. */
export class ZnodeStore {
  /** Where the files are: `version-2` of the data directory. */
  readonly files: string;
  /** Where the logs are. */
  readonly logs: string;
  /** The most recent commits, for servers that lack them. */
  readonly history: History;
  /** How long snapshots took. */
  readonly snapshots = new Durations();
  /** Transactions that were applied since the start. */
  appliedCount = 0;
  readonly #opened: Opened;
  readonly #options: StoreOptions;
  readonly #queue: CommitQueue;
  #events: StoreEvents = { afterGroup: () => {}, onFailure: () => {} };
  #tree: ZnodeTree;
  #lastLoggedZxid: bigint;
  #txnsSinceSnapshot: number;
  #snapshotting: Promise<void> | null = null;
  #failure: unknown = null;
  #needsTree = false;
  readonly #proposalSizes: [number, number, number] = [-1, -1, -1];

  /**
   * Opens a data directory, or creates a new one in it.
   *
   * @param directory As ZooKeeper's `dataDir`: the files are in its `version-2`.
   * @throws {HostError} `locked` if another process has it open; `io` if acknowledged
   * changes are corrupt or missing.
   */
  static async open(
    host: Host,
    directory: string,
    options: StoreOptions = {},
  ): Promise<ZnodeStore> {
    const { disk } = host;
    const logDirectory = options.logDirectory ?? directory;
    const files = `${directory}/version-2`;
    const logs = `${logDirectory}/version-2`;
    rejectMisplaced(disk, new Set([directory, logDirectory]));
    const made = [
      ...missingDirectories(disk, directory),
      ...missingDirectories(disk, logDirectory),
    ];
    disk.makeDirectory(files);
    disk.makeDirectory(logs);
    const lock = lockBoth(disk, directory, logDirectory);
    try {
      rejectMixed(disk, files, logs);
      const reserve = options.reservesSpace
        ? new SpaceReserve(disk, logDirectory)
        : null;
      reserve?.makeSpaceForFiles();
      const recovered = recover(disk, files, {
        logDirectory: logs,
        trustsLogsAlone: options.trustsLogsAlone,
      });
      restrictDataFiles(disk, files, logs);
      if (!recovered.hasSnapshot) {
        // Sync the parent directories first: a snapshot implies that all this is done.
        const parents = [directory, logDirectory, ...made].flatMap((path) => [
          path,
          folderOf(path),
        ]);
        await Promise.all(
          [...new Set(parents)].map((path) => disk.syncDirectory(path)),
        );
        await writeSnapshot(host, files, recovered.tree, {
          packing: options.snapshotPacking,
          isExact: options.hasDigests,
        });
      }
      // Directory entries that a killed process created may be in the page cache only.
      await disk.syncDirectory(files);
      if (logs !== files) await disk.syncDirectory(logs);
      const log = recovered.log === null ? null : await TxnLogFile.resume(
        disk,
        recovered.log.path,
        recovered.log,
      );
      const opened = { host, files, logs, lock, log, reserve, recovered };
      return new ZnodeStore(opened, options);
    } catch (error) {
      lock.release();
      throw error;
    }
  }

  private constructor(opened: Opened, options: StoreOptions) {
    this.#opened = opened;
    this.#options = options;
    this.files = opened.files;
    this.logs = opened.logs;
    const { tree, replayedCount, replayed } = opened.recovered;
    this.#tree = tree;
    this.#lastLoggedZxid = tree.lastZxid;
    this.#txnsSinceSnapshot = replayedCount;
    this.history = new History({
      countMax: options.historyCount ?? 0,
      bytesMax: HISTORY_BYTES_MAX,
    }, tree.lastZxid);
    if ((options.historyCount ?? 0) > 0) this.#restoreHistory(replayed);
    this.#queue = new CommitQueue({
      clock: opened.host.clock,
      disk: opened.host.disk,
      directory: opened.logs,
      log: opened.log,
      reserve: opened.reserve,
      afterGroup: () => this.#afterGroup(),
      onFailure: () => this.#events.onFailure(),
    });
  }

  /** Sets the listener; there is one at a time. */
  tell(events: StoreEvents): void {
    this.#events = events;
  }

  /** The error that stopped all writes, or null. */
  get failure(): unknown {
    return this.#failure ?? this.#queue.failure;
  }

  /** A required truncation is impossible: only another server's whole tree helps. */
  get needsTree(): boolean {
    return this.#needsTree;
  }

  /** How long the disk took to make logged transactions durable. */
  get fsyncs(): Durations {
    return this.#queue.fsyncs;
  }

  /** See `CommitQueue.writing`. */
  get writing(): object | null {
    return this.#queue.writing;
  }

  /** The sizes of the last, the smallest and the largest logged transaction; -1 before the first. */
  get proposalSizes(): readonly [number, number, number] {
    return this.#proposalSizes;
  }

  /** All that has been applied. */
  get tree(): ZnodeTree {
    return this.#tree;
  }

  /** The last transaction that was passed to `log`. */
  get lastLoggedZxid(): bigint {
    return this.#lastLoggedZxid;
  }

  /** Writes a transaction; those before it are durable first. */
  log(
    proposal: Proposal,
    durable: () => void,
    fail: (error: unknown) => void,
  ): void {
    const { zxid } = proposal.context;
    this.#lastLoggedZxid = zxid;
    this.#measure(proposal.bytes.length);
    this.#queue.submit({ zxid, bytes: proposal.bytes }, durable, fail);
  }

  /** Runs `run` after everything that was logged before. */
  follow(run: () => void, fail: (error: unknown) => void): void {
    this.#queue.follow(run, fail);
  }

  #measure(sizeBytes: number): void {
    const sizes = this.#proposalSizes;
    sizes[0] = sizeBytes;
    if (sizes[1] < 0 || sizeBytes < sizes[1]) sizes[1] = sizeBytes;
    if (sizeBytes > sizes[2]) sizes[2] = sizeBytes;
  }

  /** Applies a transaction to the tree. */
  apply(proposal: Proposal): Applied {
    this.appliedCount++;
    this.#txnsSinceSnapshot++;
    this.history.add(proposal);
    return this.#tree.apply(proposal.context, proposal.txn);
  }

  /** Waits until all that was logged is durable. @throws The error of a failed write. */
  async durable(): Promise<void> {
    await this.#queue.idle();
    if (this.failure !== null) throw this.failure;
  }

  /** As `durable`, and also waits for a snapshot in progress. @throws The error of a failed write. */
  async settled(): Promise<void> {
    await this.#queue.idle();
    await this.#snapshotting;
    if (this.failure !== null) throw this.failure;
  }

  /**
   * Truncates what was logged after a transaction, and restores the tree of that time;
   * nothing may be in progress.
   *
   * @param zxid A transaction, or the start of an epoch: then the last one before.
   * @throws {HostError} `notFound` if the files do not reach back that far: nothing is
   * changed then, and `needsTree` is true from now on.
   */
  async truncateTo(zxid: bigint): Promise<void> {
    await this.settled();
    const { disk } = this.#opened.host;
    if (!reachesBackTo(disk, this.files, zxid)) {
      this.#needsTree = true;
      throw new HostError(
        "notFound",
        `Cannot go back to transaction 0x${
          zxid.toString(16)
        } in "${this.files}": all snapshots are newer`,
      );
    }
    await this.#once(() => this.#cutBackTo(zxid));
  }

  async #cutBackTo(zxid: bigint): Promise<void> {
    const { disk } = this.#opened.host;
    this.#queue.resume(null);
    await cutLogs(disk, this.#folders, zxid);
    const recovered = recover(disk, this.files, {
      logDirectory: this.logs,
    });
    const { lastZxid } = recovered.tree;
    const isEpochStart = (zxid & 0xffffffffn) === 0n;
    if (isEpochStart ? lastZxid > zxid : lastZxid !== zxid) {
      throw new HostError(
        "io",
        `Cannot go back to transaction 0x${
          zxid.toString(16)
        } in "${this.files}": the files end at 0x${
          recovered.tree.lastZxid.toString(16)
        }`,
      );
    }
    await this.#goOn(recovered);
  }

  /**
   * Takes over a whole tree from another server, and makes it durable; nothing may be
   * in progress.
   */
  async replaceTree(tree: ZnodeTree): Promise<void> {
    await this.settled();
    const { host } = this.#opened;
    this.#queue.resume(null);
    await this.#once(async () => {
      const name = await this.withReserve(() =>
        writeSnapshot(host, this.files, tree, {
          packing: this.#options.snapshotPacking,
          // It has later changes in it already.
          isExact: false,
        })
      );
      await removeAllBut(host.disk, this.#folders, name);
    });
    this.#needsTree = false;
    this.#tree = tree;
    this.#lastLoggedZxid = tree.lastZxid;
    this.#txnsSinceSnapshot = 0;
    this.history.reset(tree.lastZxid);
  }

  /**
   * Rebuilds the tree from the files, and uses it if its digest differs from that of the
   * tree in memory. Everything that was logged must be applied. Changes no file.
   *
   * @returns Whether the tree was replaced; `false` also if the files cannot be read.
   */
  async reloadIfCorrupt(): Promise<boolean> {
    await this.settled();
    let tree: ZnodeTree;
    try {
      const { disk } = this.#opened.host;
      ({ tree } = readState(disk, this.files, { logDirectory: this.logs }));
    } catch (error) {
      if (error instanceof HostError) return false;
      throw error;
    }
    if (tree.lastZxid !== this.#lastLoggedZxid) return false;
    if (tree.digest === this.#tree.digest) return false;
    this.#tree = tree;
    return true;
  }

  /** As `replaceTree`, but keeps the files in another folder. @returns That folder. */
  async setAside(reason: string, tree: ZnodeTree): Promise<string> {
    await this.settled();
    this.#queue.resume(null);
    const path = await this.#once(() =>
      moveAside(this.#opened.host, this.#folders, reason)
    );
    await this.replaceTree(tree);
    return path;
  }

  /** Writes a file without which the server cannot join a quorum; see `SpaceReserve.writeFile`. */
  withReserve<T>(write: () => Promise<T>): Promise<T> {
    return this.#opened.reserve?.writeFile(write) ?? write();
  }

  /** Lists the folders of `setAside` that have not been removed. */
  setAsideHistories(): SetAsideHistory[] {
    return listSetAside(this.#opened.host.disk, folderOf(this.files));
  }

  get #folders(): Folders {
    return { snapshots: this.files, logs: this.logs };
  }

  /** After a file operation has failed halfway, no further one is attempted. */
  async #once<T>(change: () => Promise<T>): Promise<T> {
    try {
      return await change();
    } catch (error) {
      this.#failure = error;
      throw error;
    }
  }

  async #goOn(recovered: Recovered): Promise<void> {
    const { disk } = this.#opened.host;
    const { log, tree, replayed, replayedCount } = recovered;
    this.#queue.resume(
      log === null ? null : await TxnLogFile.resume(disk, log.path, log),
    );
    this.#tree = tree;
    this.#lastLoggedZxid = tree.lastZxid;
    this.#txnsSinceSnapshot = replayedCount;
    this.#restoreHistory(replayed);
  }

  #restoreHistory(replayed: readonly LoggedTxn[]): void {
    // A log that ends before the tree may be from before another server's tree was
    // taken over: what came in between is not known.
    if (replayed.at(-1)?.context.zxid !== this.#tree.lastZxid) {
      return this.history.reset(this.#tree.lastZxid);
    }
    const kept = replayed.slice(-(this.#options.historyCount ?? 0));
    const before = replayed.at(-kept.length - 1)?.context.zxid;
    const first = kept[0]?.context.zxid;
    this.history.reset(
      before ?? (first === undefined ? this.#tree.lastZxid : first - 1n),
    );
    for (const logged of kept) {
      const { context, txn } = logged;
      this.history.add({ context, txn, bytes: encodePayload(logged) });
    }
  }

  /** Waits for work in progress, and releases the directory. */
  async close(): Promise<void> {
    await this.#queue.close();
    await this.#snapshotting;
    this.#opened.lock.release();
  }

  #afterGroup(): void {
    this.#events.afterGroup();
    const { snapshotTxnCount, snapshotLogBytes } = this.#options;
    const isDue =
      this.#txnsSinceSnapshot >= (snapshotTxnCount ?? SNAPSHOT_TXN_COUNT) ||
      this.#queue.logBytes >= (snapshotLogBytes ?? SNAPSHOT_LOG_BYTES);
    if (!isDue || this.#snapshotting !== null) return;
    this.#txnsSinceSnapshot = 0;
    this.#queue.roll();
    this.#snapshotting = this.#snapshot().finally(() =>
      this.#snapshotting = null
    );
  }

  /** A snapshot that fails costs nothing but a longer log: the next one tries again. */
  async #snapshot(): Promise<void> {
    const { host, files } = this.#opened;
    const startMs = host.clock.monotonicMs();
    try {
      await writeSnapshot(host, files, this.#tree, {
        packing: this.#options.snapshotPacking,
        isExact: this.#options.hasDigests,
      });
      const nowMs = host.clock.monotonicMs();
      this.snapshots.add(nowMs - startMs, nowMs);
      purgeFiles(
        host.disk,
        this.#folders,
        this.#options.snapshotsKept ?? SNAPSHOTS_KEPT,
      );
    } catch (error) {
      if (!(error instanceof Error && error.name === "HostError")) throw error;
    }
  }
}

/** This process locks both folders, or neither. */
function lockBoth(
  disk: Disk,
  directory: string,
  logDirectory: string,
): { release(): void } {
  const first = disk.lock(`${directory}/.lock`);
  if (logDirectory === directory) return first;
  try {
    const second = disk.lock(`${logDirectory}/.lock`);
    return {
      release: () => {
        second.release();
        first.release();
      },
    };
  } catch (error) {
    first.release();
    throw error;
  }
}

/** Files that were left above their folder would be skipped, and an empty tree served. */
function rejectMisplaced(disk: Disk, directories: Iterable<string>): void {
  for (const directory of directories) {
    if (disk.stat(directory) === null) continue;
    if (disk.stat(`${directory}/version-2`) !== null) continue;
    const names = disk.list(directory);
    const [file] = [...snapshotFiles(names), ...logFiles(names)];
    if (file === undefined) continue;
    throw new HostError(
      "io",
      `"${directory}/${file.name}" is not where it is looked for; move such files into ` +
        `"${directory}/version-2", or name the folder above them`,
    );
  }
}

/** Logs that were left in the wrong folder would be lost. */
function rejectMixed(disk: Disk, files: string, logs: string): void {
  if (files === logs) return;
  const isMixed = logFiles(disk.list(files)).length > 0 ||
    snapshotFiles(disk.list(logs)).length > 0;
  if (!isMixed) return;
  throw new HostError(
    "io",
    `"${files}" has logs, or "${logs}" has snapshots: dataLogDir is not what it was; ` +
      "correct it, or move the log files",
  );
}

/** The missing directories among a directory and its ancestors, deepest first. */
function missingDirectories(disk: Disk, directory: string): string[] {
  const missing: string[] = [];
  for (
    let path = directory;
    path !== folderOf(path) && disk.stat(path) === null;
    path = folderOf(path)
  ) missing.push(path);
  return missing;
}
