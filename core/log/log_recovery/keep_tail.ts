// Copies the end of a log into a folder of its own before it is truncated.
//
//   <topic>-<partition>.<32 hex digits>-stray/
//     <base offset>.log …   the batches, unchanged; `kq log dump` reads them
//     truncation.txt        why they were truncated
//
// The folder has no `partition.metadata`, so no broker takes it for a replica.

import { encodeUtf8 } from "../../platform/base/bytes.ts";
import { type Host, HostError, sleep } from "../../platform/host/host.ts";
import { CorruptFileError } from "../corrupt_file_error.ts";
import { strayName } from "../partition_files.ts";
import type { PartitionLog } from "../partition_log.ts";
import { replaceFile } from "../../platform/host/replace_file.ts";
import { LOG_SUFFIX, offsetName, type Segment } from "../segment/segment.ts";

const CHUNK_BYTES = 1024 * 1024;

/** A segment from a batch on. */
interface Part {
  readonly segment: Segment;
  readonly position: number;
  readonly baseOffset: number;
}

/**
 * Durably copies the batches from an offset on. Nothing may be appended meanwhile.
 *
 * @returns The path of the new folder.
 * @throws {HostError} If the copy cannot be made; nothing of it is left then.
 */
export async function keepTail(
  host: Host,
  log: PartitionLog,
  { offset, note }: { readonly offset: number; readonly note: string },
): Promise<string> {
  const { disk } = host;
  const parts = log.segments.all()
    .slice(Math.max(0, log.segments.floorIndex(offset)))
    .flatMap((segment) => partOf(segment, offset) ?? []);
  const sizeBytes = parts.reduce(
    (sum, { segment, position }) => sum + segment.sizeBytes - position,
    0,
  );
  if (sizeBytes > disk.space(log.directoryPath).freeBytes) {
    throw new HostError(
      "noSpace",
      `"${log.directoryPath}" needs ${sizeBytes} bytes of free space to keep the records of ${log.name} that must be truncated`,
    );
  }
  const name = strayName(log, host.randomBytes(16).toHex());
  const folder = `${log.directoryPath}/${name}`;
  disk.makeDirectory(folder);
  try {
    for (const part of parts) await copy(host, part, folder);
    // This syncs the folder too.
    await replaceFile(
      disk,
      `${folder}/truncation.txt`,
      encodeUtf8(`${note}\n`),
    );
    await disk.syncDirectory(log.directoryPath);
  } catch (error) {
    disk.removeTree(folder);
    throw error;
  }
  return folder;
}

function partOf(segment: Segment, offset: number): Part | null {
  if (segment.sizeBytes === 0) return null;
  const whole = { segment, position: 0, baseOffset: segment.baseOffset };
  if (offset <= segment.baseOffset) return whole;
  try {
    const batch = segment.find(offset);
    return batch &&
      { segment, position: batch.position, baseOffset: batch.baseOffset };
  } catch (error) {
    if (!(error instanceof CorruptFileError)) throw error;
    return whole;
  }
}

async function copy(
  { disk, clock }: Host,
  { segment, position, baseOffset }: Part,
  folder: string,
): Promise<void> {
  const path = `${folder}/${offsetName(baseOffset)}${LOG_SUFFIX}`;
  const file = disk.open(path, "create");
  try {
    const sizeBytes = segment.sizeBytes - position;
    const buffer = new Uint8Array(Math.min(CHUNK_BYTES, sizeBytes));
    for (let done = 0; done < sizeBytes; done += buffer.length) {
      const chunk = buffer.subarray(0, sizeBytes - done);
      const isRead = !segment.log.isRemoved &&
        segment.log.readAt(chunk, position + done) === chunk.length;
      if (!isRead) {
        throw new HostError(
          "other",
          `"${segment.log.path}" changed while it was copied`,
        );
      }
      file.writeAt(chunk, done);
      await sleep(clock, 0);
    }
    await file.sync();
  } finally {
    file.close();
  }
}
