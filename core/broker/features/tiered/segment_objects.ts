// Reads, verifies and deletes the objects of remote segments.

import { NO_BYTES } from "../../../platform/base/bytes.ts";
import { crc32c } from "../../../platform/base/crc32c.ts";
import { CorruptFileError } from "../../../log/corrupt_file_error.ts";
import {
  decodeCheckedJson,
  encodeCheckedJson,
} from "../../../log/remote/checked_json.ts";
import {
  isNotFound,
  type ObjectStore,
} from "../../../platform/objects/object_store.ts";
import { batchSize } from "../../../platform/record/batch_header.ts";
import type { FrameMemory } from "../../../platform/rpc/frame_memory.ts";
import {
  type BatchSummary,
  summarize,
} from "../../../log/segment/batch_summary.ts";
import {
  type Block,
  dataFolder,
  indexKey,
  parseListing,
  type PartitionListing,
  type RemoteSegment,
  type SegmentIndex,
} from "./layout.ts";

/** Bytes may be altered in transit, so a failed check is repeated. */
const READ_ATTEMPTS = 3;

/** Whether an object is missing or corrupt, as opposed to unreachable. */
export function isLost(error: unknown): error is Error {
  return error instanceof CorruptFileError || isNotFound(error);
}

async function readChecked<T>(read: () => Promise<T>): Promise<T> {
  for (let attempt = 1;; attempt++) {
    try {
      return await read();
    } catch (error) {
      const isCorrupt = error instanceof CorruptFileError;
      if (!isCorrupt || attempt === READ_ATTEMPTS) throw error;
    }
  }
}

/** @throws {ObjectStoreError | CorruptFileError} */
export function readDocument<T>(store: ObjectStore, key: string): Promise<T> {
  return readChecked(async () =>
    decodeCheckedJson<T>(`${store.url}/${key}`, await store.get(key))
  );
}

/** Writes a document and reads it back. @throws {ObjectStoreError | CorruptFileError} */
export async function writeDocument(
  store: ObjectStore,
  key: string,
  fields: object,
): Promise<void> {
  await store.put(key, encodeCheckedJson(fields));
  await readDocument(store, key);
}

export function listPartition(
  store: ObjectStore,
  folder: string,
): Promise<PartitionListing> {
  return parseListing(folder, store.list(`${folder}index/`));
}

/** @throws {ObjectStoreError | CorruptFileError} */
export async function readIndex(
  store: ObjectStore,
  segment: RemoteSegment,
): Promise<SegmentIndex> {
  const key = indexKey(segment);
  const index = await readDocument<SegmentIndex>(store, key);
  if (index.key === key) return index;
  throw new CorruptFileError(
    `${store.url}/${key}`,
    "it is the index of another segment",
  );
}

/**
 * Reads adjacent blocks of one data object.
 *
 * @param memory Provides the buffer, which the caller may give back.
 * @throws {ObjectStoreError | CorruptFileError}
 */
export async function readBlocks(
  store: ObjectStore,
  { folder, id }: Pick<RemoteSegment, "folder" | "id">,
  blocks: readonly Block[],
  memory?: FrameMemory,
): Promise<Uint8Array> {
  const { object, position } = blocks[0];
  const sizeBytes = blocks.reduce((sum, block) => sum + block.sizeBytes, 0);
  if (sizeBytes === 0) return NO_BYTES;
  const key = dataFolder(folder, id) + object;
  const buffer = memory?.take(sizeBytes);
  return await readChecked(async () => {
    const bytes = await store.get(key, { position, sizeBytes }, buffer);
    const path = `${store.url}/${key}`;
    if (bytes.length !== sizeBytes) {
      throw new CorruptFileError(path, "it is truncated");
    }
    for (const block of blocks) {
      const start = block.position - position;
      const actual = crc32c(bytes, 0, start, start + block.sizeBytes);
      if (actual === block.crc32c) continue;
      throw new CorruptFileError(
        path,
        `checksum does not match at position ${block.position}`,
      );
    }
    return bytes;
  });
}

/**
 * Checks that the index is intact and that all data objects exist with their sizes. Their
 * content was read back and verified before the index was written.
 *
 * @param known The index, if it has just been read.
 * @throws {ObjectStoreError | CorruptFileError}
 */
export async function verifySegment(
  store: ObjectStore,
  segment: RemoteSegment,
  known?: SegmentIndex,
): Promise<SegmentIndex> {
  const index = known ?? await readIndex(store, segment), { blocks } = index;
  const folder = dataFolder(segment.folder, segment.id);
  const sizes = new Map<string, number>();
  for await (const { key, sizeBytes } of store.list(folder)) {
    sizes.set(key, sizeBytes);
  }
  for (const { object, position, sizeBytes } of blocks) {
    if ((sizes.get(folder + object) ?? 0) >= position + sizeBytes) continue;
    throw new CorruptFileError(
      `${store.url}/${folder}${object}`,
      "it is missing or truncated",
    );
  }
  return index;
}

/** @param check Called before each deletion; it throws to stop. */
export async function deleteFolder(
  store: ObjectStore,
  folder: string,
  check: () => void = () => {},
): Promise<void> {
  for await (const { key } of store.list(folder)) {
    check();
    await store.delete(key);
  }
}

/** The batches of a verified block. */
export function* batchesIn(bytes: Uint8Array): Generator<BatchSummary> {
  for (let at = 0; at < bytes.length; at += batchSize(bytes, at)) {
    yield summarize(bytes, at, at, false);
  }
}

/** The batches of a verified block that have records in a range of offsets. */
export function trimBatches(
  bytes: Uint8Array,
  startOffset: number,
  endOffset: number,
): Uint8Array {
  let [start, end] = [0, 0];
  for (const batch of batchesIn(bytes)) {
    if (batch.baseOffset >= endOffset) break;
    end = batch.position + batch.sizeBytes;
    if (batch.lastOffset < startOffset) start = end;
  }
  return bytes.subarray(start, end);
}
