// Prepares a stopped kq node so that Apache Kafka starts on its directories.
//
//   replay    the journal of a crash, which Kafka would ignore
//   save      `meta.properties` gets KRaft's format, and a voter writes
//             the snapshot; the marker then names it ("exporting")
//   convert   remove kq's files and Kafka's old metadata log
//   release   remove the marker, which has kept Kafka from starting
//
// After a crash, the marker tells where to continue.

import { WARN } from "../../platform/logging/logger.ts";
import { type Disk } from "../../platform/host/host.ts";
import { writeNodeIdentity } from "../kraft/storage.ts";
import {
  ADOPTION_MARKER,
  COORDINATOR_FOLDER,
  isKqFile,
  isWrittenByKq,
  metadataFolder,
} from "../../log/directories/kraft_directory.ts";
import {
  pendingReplay,
  replayJournal,
} from "../../log/journal/replay_journal.ts";
import { readMetaProperties } from "../../log/directories/meta_properties.ts";
import { readRetired } from "../../log/directories/retired_logs.ts";
import { DELETE_SUFFIX } from "../../log/partition_files.ts";
import { CLEAN_SHUTDOWN } from "../../log/log_recovery/clean_shutdown.ts";
import { readWhole, replaceFile } from "../../platform/host/replace_file.ts";
import {
  decodeSnapshotFile,
  type MetadataLog,
} from "../../log/metadata_log/read_log.ts";
import {
  agreeOnSnapshot,
  awaitOtherVoters,
  checkSnapshotName,
  type EnsembleSession,
  type ExportedSnapshot,
  ExportError,
  type ExportOptions,
} from "./export_snapshot.ts";
import {
  type Marker,
  readMarker,
  removeMarker,
  writeMarker,
} from "../../log/directories/adoption_marker.ts";
import { lockDirectories, requireClusterId } from "./local_node.ts";

export interface NodeExportOptions extends ExportOptions {
  readonly openEnsemble: () => Promise<EnsembleSession>;
  /** The snapshot of a voter that was exported earlier; no quorum is needed then. */
  readonly snapshot?: ExportedSnapshot;
}

export type ExportResult =
  /** The node has no files of kq. */
  | { readonly kind: "unchanged" }
  /** The node had not served yet, and has Kafka's metadata log again. */
  | { readonly kind: "cancelled" }
  | { readonly kind: "broker" }
  | (
    & { readonly kind: "voter"; readonly path: string }
    & Pick<MetadataLog, "image">
  );

/**
 * @throws {ExportError}
 * @throws {HostError} `locked` if a server is running on this node.
 */
export async function exportNode(
  options: NodeExportOptions,
): Promise<ExportResult> {
  const { host: { disk }, node } = options;
  const directory = node.metadataDirectory;
  const marker = readMarker(disk, directory);
  if (marker === null && !isWrittenByKq(disk, node.directories)) {
    // An export may have been killed before its last fsync.
    const folder = metadataFolder(directory);
    if (disk.stat(folder) !== null) await disk.syncDirectory(folder);
    return { kind: "unchanged" };
  }
  const unlock = lockDirectories(disk, node);
  try {
    if (marker?.state === "adopting") {
      await removeKqFiles(disk, node.directories);
      await removeMarker(disk, directory);
      return { kind: "cancelled" };
    }
    // Apache Kafka knows no journal.
    for (const each of node.directories) {
      if (pendingReplay(disk, each).mayLackRecords) {
        throw new ExportError(
          `the journal of "${each}" cannot be replayed whole, so acknowledged records may be missing; start kq, which reports or repairs that, and stop it again`,
        );
      }
      await replayJournal(disk, each, options.logger);
    }
    const snapshot = marker?.state === "exporting"
      ? marker.snapshot
      : await saveSnapshot(options, marker);
    return await convert(options, snapshot);
  } finally {
    unlock();
  }
}

/** Returns the snapshot's name; `null` on a broker-only node, which fetches it from a voter. */
async function saveSnapshot(
  options: NodeExportOptions,
  marker: Extract<Marker, { state: "adopted" }> | null,
): Promise<string | null> {
  const { host: { disk }, node, snapshot: given } = options;
  const directory = node.metadataDirectory;
  if (given !== undefined) checkSnapshotName(given.name, marker?.epoch);
  const clusterId = requireClusterId(disk, node);
  // Fails if the node is a running dedicated controller.
  lockEnsembleData(disk, node.directories);
  checkDeletionsFinished(disk, node.directories);
  await writeIdentities(options, clusterId);
  if (!node.settings.isController) {
    await writeMarker(disk, directory, { state: "exporting", snapshot: null });
    return null;
  }
  const save = async ({ name, bytes }: ExportedSnapshot) => {
    await writeMarker(disk, directory, marker ?? { state: "adopted" });
    const path = `${metadataFolder(directory)}/${name}`;
    // It holds credentials, and `replaceFile` keeps the mode of its temporary file.
    disk.open(`${path}.tmp`, "secret").close();
    await replaceFile(disk, path, bytes);
    await writeMarker(disk, directory, { state: "exporting", snapshot: name });
    return name;
  };
  if (given !== undefined) return await save(given);
  const session = await options.openEnsemble();
  try {
    const name = await save(await agreeOnSnapshot(options, session, clusterId));
    await awaitOtherVoters(options, session);
    return name;
  } finally {
    await session.close();
  }
}

/**
 * After a crash, the trash may hold logs of an undeleted topic, which Kafka would delete.
 *
 * @throws {ExportError}
 */
function checkDeletionsFinished(
  disk: Disk,
  directories: readonly string[],
): void {
  for (const directory of directories) {
    if (disk.stat(directory) === null) continue;
    const names = disk.list(directory);
    if (names.includes(CLEAN_SHUTDOWN)) continue;
    if (!names.some((name) => readRetired(disk, directory, name))) continue;
    throw new ExportError(
      `"${directory}" was not shut down cleanly, and may have an unfinished topic deletion or undelete; ` +
        "start kq and stop it again, or move the folders named *-delete and *-stray elsewhere",
    );
  }
}

function lockEnsembleData(disk: Disk, directories: readonly string[]): void {
  for (const directory of directories) {
    const path = `${directory}/${COORDINATOR_FOLDER}/.lock`;
    if (disk.stat(path) !== null) disk.lock(path).release();
  }
}

async function convert(
  { host, node, logger }: ExportOptions,
  snapshot: string | null,
): Promise<ExportResult> {
  const { disk } = host;
  const folder = metadataFolder(node.metadataDirectory);
  const path = `${folder}/${snapshot}`;
  const bytes = snapshot === null ? null : readWhole(disk, path);
  if (snapshot !== null && bytes === null) {
    throw new ExportError(`"${path}" is missing; copy it from another voter`);
  }
  // Nothing is removed before the snapshot has been read back.
  const saved = bytes && decodeSnapshotFile(path, bytes);
  for (const name of disk.list(folder)) {
    if (name === snapshot || name === ADOPTION_MARKER) continue;
    disk.removeTree(`${folder}/${name}`);
  }
  await disk.syncDirectory(folder);
  const { directories } = node;
  await removeKqFiles(disk, directories);
  await removeMarker(disk, node.metadataDirectory);
  const trashCount = directories.flatMap((each) => disk.list(each))
    .filter((name) => name.endsWith(DELETE_SUFFIX)).length;
  if (trashCount > 0) {
    logger(
      `Kafka will remove the logs of deleted topics from the trash (folders named *${DELETE_SUFFIX}: ${trashCount})`,
      WARN,
    );
  }
  return saved === null
    ? { kind: "broker" }
    : { kind: "voter", path, image: saved.image };
}

/** Kafka in KRaft mode needs version 1 of `meta.properties`; kq reads both. */
async function writeIdentities(
  { host, node, snapshot }: NodeExportOptions,
  clusterId: string,
): Promise<void> {
  const { nodeId } = node.settings;
  const voters = snapshot &&
    decodeSnapshotFile(snapshot.name, snapshot.bytes).voters;
  for (const directory of node.directories) {
    const found = readMetaProperties(host.disk, directory);
    if (found?.isKraft && found.directoryId) continue;
    const directoryId = directory === node.metadataDirectory
      ? voters?.find(({ voterId }) => voterId === nodeId)?.voterDirectoryId
      : undefined;
    await writeNodeIdentity(host, directory, {
      nodeId,
      clusterId,
      directoryId,
    });
  }
}

async function removeKqFiles(
  disk: Disk,
  directories: readonly string[],
): Promise<void> {
  lockEnsembleData(disk, directories);
  for (const directory of directories) {
    if (disk.stat(directory) === null) continue;
    // A crash must not leave half of the ensemble's data under its name.
    const ensemble = `${directory}/${COORDINATOR_FOLDER}`;
    if (disk.stat(ensemble) !== null) {
      disk.removeTree(`${directory}/.kq-removed`);
      disk.rename(ensemble, `${directory}/.kq-removed`);
      await disk.syncDirectory(directory);
    }
    for (const name of disk.list(directory).filter(isKqFile)) {
      disk.removeTree(`${directory}/${name}`);
    }
    await disk.syncDirectory(directory);
  }
}
