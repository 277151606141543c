// Reads `__cluster_metadata-0` of a stopped KRaft node: the newest snapshot, then the log
// from the snapshot's offset. Writes nothing.

import { readInt16 } from "../../platform/base/big_endian.ts";
import type { Disk } from "../../platform/host/host.ts";
import { metadataFolder } from "../directories/kraft_directory.ts";
import { parseFileOffset } from "../partition_files.ts";
import { readWhole } from "../../platform/host/replace_file.ts";
import {
  BATCH_HEADER_BYTES,
  batchBaseOffset,
  batchCrcIsValid,
  batchIsControl,
  batchLastOffset,
  batchMagic,
  batchPartitionLeaderEpoch,
  batchSize,
  decodeBatch,
} from "../../platform/record/record_batch.ts";
import { decodeWhole } from "../../platform/wire/kafka/codec.ts";
import { KafkaError } from "../../platform/wire/kafka/errors.ts";
import { votersRecord } from "../../platform/wire/kafka/messages/quorum_records.ts";
import { DecodeError } from "../../platform/wire/reader.ts";
import { MAX_FEATURE_LEVELS, METADATA_VERSION } from "./feature_levels.ts";
import { KraftImage } from "./image.ts";
import { decodeMetadataRecord } from "./records.ts";
import {
  comparePositions,
  ControlType,
  type LogPosition,
  parseSnapshotName,
  snapshotName,
  type Voter,
} from "./snapshot_file.ts";

/** Written by `kafka-storage format` before Kafka 4.4, next to `meta.properties`. */
export const BOOTSTRAP_CHECKPOINT = "bootstrap.checkpoint";

/** A metadata log that is corrupt or incomplete; the message names the file. */
export class MetadataLogError extends Error {
  override readonly name = "MetadataLogError";
}

export interface MetadataLog {
  readonly image: KraftImage;
  /** Offset 0 if the node was only formatted, or has no metadata log. */
  readonly position: LogPosition;
  /** `null` for a static quorum. */
  readonly voters: readonly Voter[] | null;
}

/**
 * Reads the metadata of a node. For a node that was only formatted, that is the features
 * and users given to `kafka-storage format`. Reading ends at a `metadata.version` that is
 * too new, which the image then shows.
 *
 * @param directory `metadata.log.dir`, or the first of `log.dirs`.
 * @throws {MetadataLogError}
 */
export function readMetadataLog(disk: Disk, directory: string): MetadataLog {
  const folder = metadataFolder(directory);
  const names = disk.stat(folder) === null ? [] : disk.list(folder);
  const snapshot = names.flatMap((name) => parseSnapshotName(name) ?? [])
    .sort(comparePositions).at(-1);
  const replay = new Replay();
  const bootstrap = new Replay();
  if (snapshot !== undefined) {
    const path = `${folder}/${snapshotName(snapshot)}`;
    // The first leader copies its bootstrap records to the log; those of other nodes never count.
    (snapshot.endOffset === 0 ? bootstrap : replay)
      .snapshot(path, readListed(disk, path));
    replay.position = snapshot;
  }
  const segments = names.filter((name) => parseFileOffset(name) !== null);
  for (const [index, name] of segments.entries()) {
    const next = segments.at(index + 1);
    if (next && parseFileOffset(next)! <= replay.position.endOffset) continue;
    const path = `${folder}/${name}`;
    replay.segment(path, readListed(disk, path), next === undefined);
  }
  const isStarted = replay.image.features.size + replay.image.topics.size > 0;
  const path = `${directory}/${BOOTSTRAP_CHECKPOINT}`;
  const bytes = isStarted ? null : readWhole(disk, path);
  if (bytes !== null) bootstrap.snapshot(path, bytes);
  return {
    image: isStarted ? replay.image : bootstrap.image,
    position: isStarted ? replay.position : { epoch: 0, endOffset: 0 },
    voters: replay.voters ?? bootstrap.voters,
  };
}

/** Reads one snapshot file. @throws {MetadataLogError} */
export function decodeSnapshotFile(
  path: string,
  bytes: Uint8Array,
): Omit<MetadataLog, "position"> {
  const replay = new Replay();
  replay.snapshot(path, bytes);
  return replay;
}

class Replay {
  readonly image = new KraftImage();
  position: LogPosition = { epoch: 0, endOffset: 0 };
  voters: readonly Voter[] | null = null;
  #lastControlType = -1;
  #isTooNew = false;

  snapshot(path: string, bytes: Uint8Array): void {
    this.#lastControlType = -1;
    for (let at = 0; at < bytes.length; at += batchSize(bytes, at)) {
      if (!isIntactBatch(bytes, at)) throw corrupt(path, at);
      this.#batch(path, bytes, at, 0);
    }
    if (this.#lastControlType !== ControlType.FOOTER && !this.#isTooNew) {
      throw new MetadataLogError(`"${path}" is incomplete: it has no footer`);
    }
  }

  segment(path: string, bytes: Uint8Array, isLast: boolean): void {
    for (let at = 0; at < bytes.length; at += batchSize(bytes, at)) {
      if (!isIntactBatch(bytes, at)) {
        // A crash may tear the last write, which was then never acknowledged.
        const isTail = isLast && this.position.endOffset > 0;
        if (isTail && !hasIntactBatchAfter(bytes, at)) return;
        throw corrupt(path, at);
      }
      const { endOffset } = this.position;
      const lastOffset = batchLastOffset(bytes, at);
      if (lastOffset < endOffset) continue;
      if (batchBaseOffset(bytes, at) > endOffset) {
        throw new MetadataLogError(
          `"${path}" continues at offset ${
            batchBaseOffset(bytes, at)
          }, but the snapshot and segments before it end at ${endOffset}`,
        );
      }
      this.#batch(path, bytes, at, endOffset);
      const epoch = batchPartitionLeaderEpoch(bytes, at);
      this.position = { epoch, endOffset: lastOffset + 1 };
    }
  }

  #batch(
    path: string,
    bytes: Uint8Array,
    at: number,
    fromOffset: number,
  ): void {
    try {
      const isControl = batchIsControl(bytes, at);
      for (const record of decodeBatch(bytes, at, { checkCrc: false })) {
        if (this.#isTooNew) return;
        if (record.offset < fromOffset || record.value === null) continue;
        if (isControl) this.#control(record.key, record.value);
        else this.#record(record.value);
      }
    } catch (error) {
      if (!(error instanceof DecodeError || error instanceof KafkaError)) {
        throw error;
      }
      throw new MetadataLogError(
        `"${path}" cannot be read at byte ${at}: ${error.message}`,
      );
    }
  }

  #control(key: Uint8Array | null, value: Uint8Array): void {
    this.#lastControlType = key?.length === 4 ? readInt16(key, 2) : -1;
    if (this.#lastControlType !== ControlType.VOTERS) return;
    this.voters = decodeWhole(votersRecord, 0, value).voters;
  }

  #record(value: Uint8Array): void {
    const record = decodeMetadataRecord(value);
    if (record === null) return;
    const isTooNew = record.kind === "feature" &&
      record.data.name === METADATA_VERSION &&
      record.data.featureLevel > MAX_FEATURE_LEVELS.get(METADATA_VERSION)!;
    if (!isTooNew) return this.image.replay(record);
    // Later records may have formats that kq would misread.
    this.image.features.set(METADATA_VERSION, record.data.featureLevel);
    this.#isTooNew = true;
  }
}

/** A running Kafka may have removed the file since the folder was listed. */
function readListed(disk: Disk, path: string): Uint8Array {
  const bytes = readWhole(disk, path);
  if (bytes !== null) return bytes;
  throw new MetadataLogError(`"${path}" has disappeared, or is no file`);
}

function isIntactBatch(bytes: Uint8Array, at: number): boolean {
  const remaining = bytes.length - at;
  if (remaining < BATCH_HEADER_BYTES || batchMagic(bytes, at) !== 2) {
    return false;
  }
  const sizeBytes = batchSize(bytes, at);
  return sizeBytes >= BATCH_HEADER_BYTES && sizeBytes <= remaining &&
    batchCrcIsValid(bytes, at);
}

function hasIntactBatchAfter(bytes: Uint8Array, start: number): boolean {
  for (let at = start + 1; at < bytes.length; at++) {
    if (isIntactBatch(bytes, at)) return true;
  }
  return false;
}

function corrupt(path: string, at: number): MetadataLogError {
  return new MetadataLogError(`"${path}" has a corrupt batch at byte ${at}`);
}
