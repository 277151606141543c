// Checkpoint files: small tables of numbers, as text.
//
//   checkpoint = "0" LF entryCount LF { entry LF }
//   entry of a log directory's files = topic SP partition SP offset
//     recovery-point-offset-checkpoint, replication-offset-checkpoint (high
//     watermarks), log-start-offset-checkpoint
//   entry of a partition's leader-epoch-checkpoint = epoch SP startOffset
//
// Source: observed in testdata/log/kafka-data.tar.gz.

import {
  decodeUtf8,
  decodeUtf8Lossy,
  encodeUtf8,
} from "../platform/base/bytes.ts";
import type { Disk } from "../platform/host/host.ts";
import { CorruptFileError } from "./corrupt_file_error.ts";
import { readWhole } from "../platform/host/replace_file.ts";

const VERSION = "0";

/** `topic-partition` → offset. */
export type OffsetCheckpoint = Map<string, number>;

interface FormatOptions {
  /** Gives the entry count a leading zero, which no reader minds: see `manifest/manifest_file.ts`. */
  readonly isMarked?: boolean;
}

/** Whether a file is a checkpoint that was not written with `isMarked`. */
export function isUnmarkedCheckpoint(disk: Disk, path: string): boolean {
  const bytes = readWhole(disk, path);
  if (
    bytes === null ||
    !/^0\s+(0|[1-9]\d*)\s/.test(decodeUtf8Lossy(bytes.subarray(0, 16)))
  ) return false;
  try {
    parseCheckpoint(path, bytes, 3);
    return true;
  } catch (error) {
    // The mark itself may be what is corrupt.
    if (error instanceof CorruptFileError) return false;
    throw error;
  }
}

/** Formats a checkpoint from the words of its lines. */
export function formatCheckpoint(
  entries: readonly (readonly (string | number)[])[],
  { isMarked = false }: FormatOptions = {},
): Uint8Array {
  const lines = [VERSION, `${isMarked ? "0" : ""}${entries.length}`];
  for (const entry of entries) lines.push(entry.join(" "));
  return encodeUtf8(lines.join("\n") + "\n");
}

/**
 * The words of each line of a checkpoint.
 *
 * @param wordCount How many words each line has.
 * @throws {CorruptFileError} If the version is unknown, a line has the wrong number of
 * words, or the count does not match.
 */
export function parseCheckpoint(
  path: string,
  bytes: Uint8Array,
  wordCount: number,
): string[][] {
  let text: string;
  try {
    text = decodeUtf8(bytes);
  } catch {
    throw new CorruptFileError(path, "not UTF-8");
  }
  // A file that a crash truncated may end inside of a number.
  if (!text.endsWith("\n")) {
    throw new CorruptFileError(path, "its last line has no end");
  }
  const lines = text.split("\n").map((line) => line.trim())
    .filter((line) => line !== "");
  if (lines[0] !== VERSION) {
    throw new CorruptFileError(
      path,
      `version is ${JSON.stringify(lines[0] ?? "")}, need ${VERSION}`,
    );
  }
  const count = parseNumber(path, lines[1] ?? "");
  const entries = lines.slice(2).map((line) => line.split(" "));
  if (entries.length !== count) {
    throw new CorruptFileError(
      path,
      `has ${entries.length} entries, says ${count}`,
    );
  }
  for (const entry of entries) {
    if (entry.length !== wordCount) {
      throw new CorruptFileError(path, `bad line "${entry.join(" ")}"`);
    }
  }
  return entries;
}

/** Parses an integer of a checkpoint. @throws {CorruptFileError} */
export function parseNumber(path: string, word: string): number {
  const value = /^-?\d{1,19}$/.test(word.trim()) ? Number(word) : NaN;
  if (!Number.isSafeInteger(value)) {
    throw new CorruptFileError(path, `bad number ${JSON.stringify(word)}`);
  }
  return value;
}

/**
 * Bytes of a checkpoint. `null` if there is none: Kafka creates an empty file before it
 * has anything to write.
 */
export function readCheckpointBytes(
  disk: Disk,
  path: string,
): Uint8Array | null {
  const bytes = readWhole(disk, path);
  return bytes?.length === 0 ? null : bytes;
}

/**
 * Reads a log directory's checkpoint; empty if the file is missing.
 *
 * @throws {CorruptFileError} If it is malformed.
 */
export function readOffsetCheckpoint(
  disk: Disk,
  path: string,
): OffsetCheckpoint {
  const offsets: OffsetCheckpoint = new Map();
  const bytes = readCheckpointBytes(disk, path);
  if (bytes === null) return offsets;
  for (const [topic, partition, offset] of parseCheckpoint(path, bytes, 3)) {
    offsets.set(
      `${topic}-${parseNumber(path, partition)}`,
      parseNumber(path, offset),
    );
  }
  return offsets;
}

/** Text of a log directory's checkpoint. */
export function formatOffsetCheckpoint(
  offsets: OffsetCheckpoint,
  options?: FormatOptions,
): Uint8Array {
  const entries = [...offsets].map(([name, offset]) => {
    const dash = name.lastIndexOf("-");
    return [name.slice(0, dash), name.slice(dash + 1), offset];
  });
  return formatCheckpoint(entries, options);
}
