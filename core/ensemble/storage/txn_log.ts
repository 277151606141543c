// The transaction log's files, `log.<zxid of the first entry in hex>`.
//
//   FileHeader: int "ZKLG", int version 2, long dbid
//   then entries: long Adler-32 of the payload, int size, payload, byte 0x42
//   then zeroes to the end: the file grows in steps, ahead of what is written
//
// An entry that fails its check ends the log. It is a torn write if nothing after it
// was acknowledged; `recovery.ts` decides whether that is possible.
//
// Source: ZooKeeper 3.8; checked against testdata/quorum/.

import { adler32 } from "../../platform/base/adler32.ts";
import { KIB, MIB } from "../../platform/base/units.ts";
import type { Disk, File } from "../../platform/host/host.ts";
import { DecodeError } from "../../platform/wire/reader.ts";
import { Writer } from "../../platform/wire/writer.ts";
import { nameOfZxid } from "./data_files.ts";
import { readFile, rejectUnknownForm, UnknownFormError } from "./read_file.ts";
import { decodeTxn, encodeTxn, type LoggedTxn } from "../tree/txn.ts";

const MAGIC = 0x5a4b4c47;
const VERSION = 2;
/** The same as bytes. */
const BEGINNING = [0x5a, 0x4b, 0x4c, 0x47, 0, 0, 0, VERSION];
const HEADER_BYTES = 16;
/** Checksum and size before a payload, the mark after it. */
const ENTRY_FRAME_BYTES = 13;
const ENTRY_END = 0x42;
/** How far a file is preallocated, sparse; ZooKeeper uses 64 MiB. */
const GROWTH_BYTES = 256 * KIB;
/** The largest payload accepted: ZooKeeper's request limit plus space for a multi's frame. */
const ENTRY_BYTES_MAX = 64 * MIB;

/** The bytes of a transaction: what an entry frames, and what servers send each other. */
export function encodePayload(logged: LoggedTxn): Uint8Array {
  // Assembled in a shared buffer, so that the copy that is kept has the exact size.
  payload.position = 0;
  encodeTxn(payload, logged);
  return payload.written().slice();
}

/** Shared by all: a payload is copied out before the next is made. */
const payload = new Writer();

/** Appends an entry in the file's format. */
export function encodeEntry(writer: Writer, bytes: Uint8Array): void {
  writer.reserve(bytes.length + ENTRY_FRAME_BYTES);
  writer.int64(adler32(bytes));
  writer.int32(bytes.length);
  writer.raw(bytes);
  writer.int8(ENTRY_END);
}

/** What a log file holds. */
export interface LogContents {
  readonly entries: readonly LoggedTxn[];
  /** Position after the last good entry. */
  readonly endPosition: number;
  /** `damaged`: what follows the last good entry is neither the end nor zeroes. */
  readonly tail: "clean" | "damaged";
  /**
   * Where a good entry begins beyond the corruption, or null: evidence that it is no
   * torn tail.
   */
  readonly resumesAt: number | null;
}

/**
 * Reads a log of a directory.
 *
 * @throws {HostError} `io` if it has another format, or cannot be read.
 */
export function readLogFile(disk: Disk, path: string): LogContents {
  const bytes = readFile(disk, path);
  rejectUnknownForm(bytes, BEGINNING, path);
  try {
    return readLog(bytes);
  } catch (error) {
    if (!(error instanceof DecodeError)) throw error;
    throw new UnknownFormError(
      path,
      `has a change at byte ${error.position} that kq does not know (${error.message})`,
    );
  }
}

/**
 * Reads a whole log file; buffers of an entry are views of its own copy.
 *
 * A file shorter than its header is empty with a corrupt tail.
 *
 * @throws {DecodeError} If an entry is intact but of an unknown type: unlike what follows
 * a torn entry, it was acknowledged.
 */
export function readLog(bytes: Uint8Array): LogContents {
  const view = new DataView(bytes.buffer, bytes.byteOffset, bytes.byteLength);
  const entries: LoggedTxn[] = [];
  if (!hasHeader(view)) {
    const tail = isZero(bytes, 0) ? "clean" : "damaged";
    return { entries, endPosition: 0, tail, resumesAt: null };
  }
  let position = HEADER_BYTES;
  for (;;) {
    const entry = entryAt(bytes, view, position);
    if (entry === null) break;
    entries.push(entry.logged);
    position = entry.endPosition;
  }
  if (isZero(bytes, position)) {
    return { entries, endPosition: position, tail: "clean", resumesAt: null };
  }
  const resumesAt = findEntry(bytes, view, position + 1);
  return { entries, endPosition: position, tail: "damaged", resumesAt };
}

/** Position after the last entry of a log file that is not after a transaction. */
export function logEndAfter(bytes: Uint8Array, zxid: bigint): number {
  const view = new DataView(bytes.buffer, bytes.byteOffset, bytes.byteLength);
  let position = hasHeader(view) ? HEADER_BYTES : 0;
  while (position > 0) {
    const entry = entryAt(bytes, view, position);
    if (entry === null || entry.logged.context.zxid > zxid) break;
    position = entry.endPosition;
  }
  return position;
}

/** Whether only padding follows; a file of ZooKeeper's may have 64 MiB of it. */
function isZero(bytes: Uint8Array, position: number): boolean {
  let at = position;
  while (at < bytes.length && bytes[at] === 0) at++;
  return at >= bytes.length;
}

function hasHeader(view: DataView): boolean {
  return view.byteLength >= HEADER_BYTES && view.getInt32(0) === MAGIC &&
    view.getInt32(4) === VERSION;
}

/** An entry whose frame and checksum are right; `null` if there is none. */
function frameAt(
  bytes: Uint8Array,
  view: DataView,
  position: number,
): { payload: Uint8Array; endPosition: number } | null {
  if (position + ENTRY_FRAME_BYTES > bytes.length) return null;
  const size = view.getInt32(position + 8);
  if (size <= 0 || size > ENTRY_BYTES_MAX) return null;
  const endPosition = position + ENTRY_FRAME_BYTES + size;
  if (endPosition > bytes.length || bytes[endPosition - 1] !== ENTRY_END) {
    return null;
  }
  if (view.getInt32(position) !== 0) return null;
  const payload = bytes.subarray(position + 12, endPosition - 1);
  if (adler32(payload) !== view.getUint32(position + 4)) return null;
  return { payload, endPosition };
}

/** @throws {DecodeError} If it is intact but of an unknown type. */
function entryAt(
  bytes: Uint8Array,
  view: DataView,
  position: number,
): { logged: LoggedTxn; endPosition: number } | null {
  const frame = frameAt(bytes, view, position);
  if (frame === null) return null;
  const { payload, endPosition } = frame;
  try {
    return { logged: decodeTxn(payload.slice()), endPosition };
  } catch (error) {
    if (!(error instanceof DecodeError)) throw error;
    throw new DecodeError(error.message, position);
  }
}

function findEntry(
  bytes: Uint8Array,
  view: DataView,
  from: number,
): number | null {
  for (let at = from; at + ENTRY_FRAME_BYTES <= bytes.length; at++) {
    if (frameAt(bytes, view, at) !== null) return at;
  }
  return null;
}

/** A log file that is open for writing. */
export class TxnLogFile {
  readonly #file: File;
  #position: number;
  #sizeBytes: number;

  private constructor(file: File, position: number) {
    this.#file = file;
    this.#position = position;
    this.#sizeBytes = file.size();
  }

  /** Creates a file for entries from a zxid on; its name is durable when this resolves. */
  static async create(
    disk: Disk,
    directory: string,
    zxid: bigint,
  ): Promise<TxnLogFile> {
    const path = `${directory}/${nameOfZxid("log", zxid)}`;
    const log = new TxnLogFile(disk.open(path, "secret"), 0);
    log.#file.truncate(0);
    const header = new Writer();
    header.int32(MAGIC);
    header.int32(VERSION);
    header.bigInt64(0n);
    log.append(header.written());
    await disk.syncDirectory(directory);
    return log;
  }

  /**
   * Continues a file after its last good entry; a torn tail is truncated. What a killed
   * process has left is in the page cache only: it is durable when this resolves.
   */
  static async resume(
    disk: Disk,
    path: string,
    { endPosition, isTorn }: { endPosition: number; isTorn: boolean },
  ): Promise<TxnLogFile> {
    const log = new TxnLogFile(disk.open(path, "write"), endPosition);
    if (isTorn) {
      log.#file.truncate(endPosition);
      log.#sizeBytes = endPosition;
    }
    // Truncated bytes must not reappear after what is written next, either.
    await log.#file.sync();
    return log;
  }

  get path(): string {
    return this.#file.path;
  }

  /** Bytes written so far, padding left out. */
  get position(): number {
    return this.#position;
  }

  /** Adds encoded entries; they are durable after the next `sync`. */
  append(entries: Uint8Array): void {
    const end = this.#position + entries.length;
    if (end > this.#sizeBytes) {
      this.#sizeBytes = Math.ceil((end + 1) / GROWTH_BYTES) * GROWTH_BYTES;
      this.#file.truncate(this.#sizeBytes);
    }
    this.#file.writeAt(entries, this.#position);
    this.#position = end;
  }

  sync(): Promise<void> {
    return this.#file.sync();
  }

  close(): void {
    this.#file.close();
  }
}
