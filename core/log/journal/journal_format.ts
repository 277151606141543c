// The bytes of a log directory's journal. Pure. All integers are big endian.
//
//   file    = header { round | stale bytes }       each starts at a multiple of 4,096 bytes
//   header  = "KQJL" version:uint32 salt:8 crc:uint32
//   round   = salt:8 crc:uint32 size:uint32 sequence:int64 firstLive:int64 lastDurable:int64 { entry }
//   entry   = kind:uint8 labelSize:uint16 baseOffset:int64 position:uint32 size:uint32 label batches
//   label   = topic "-" partition [ " " topicId ]
//
// A round's CRC-32C covers what follows it. The salt is random and the same in both files, so
// the bytes of a record never look like a round.

import { assert } from "../../platform/base/assert.ts";
import {
  bytesEqual,
  decodeLatin1,
  encodeLatin1,
  NO_BYTES,
} from "../../platform/base/bytes.ts";
import { crc32c } from "../../platform/base/crc32c.ts";

export const JOURNAL_VERSION = 1;
/** Direct I/O needs this alignment, and a write never touches the sectors of an earlier round. */
export const BLOCK_BYTES = 4096;
export const SALT_BYTES = 8;
export const ROUND_HEADER_BYTES = 40;

const MAGIC = 0x4b514a4c;
const HEADER_CRC_AT = 16;
const ROUND_CRC_AT = 8;
const ROUND_SIZE_AT = 12;
const ENTRY_HEADER_BYTES = 19;
const WORD = 2 ** 32;

export const EntryKind = {
  /** The batches belong at this position of this segment. */
  APPEND: 1,
  /** The log's earlier entries are void from this position of this segment on. */
  TRUNCATED: 2,
  /** The log's earlier entries for the segments before this one are void. */
  SYNCED: 3,
} as const;

export interface Entry {
  readonly kind: typeof EntryKind[keyof typeof EntryKind];
  /** From `encodeLabel`. */
  readonly label: Uint8Array;
  /** Of the segment. */
  readonly baseOffset: number;
  /** In the segment's `.log`. */
  readonly position: number;
  readonly batches: Uint8Array;
}

export interface RoundHeader {
  /** Without the padding. */
  readonly sizeBytes: number;
  /** Counts the rounds of both files, from 1. */
  readonly sequence: number;
  /** The entries of the rounds before this sequence are synced in their segments. */
  readonly firstLive: number;
  /** The rounds up to this sequence were durable before this one was written. */
  readonly lastDurable: number;
}

export interface JournalHeader {
  readonly version: number;
  readonly salt: Uint8Array;
}

/** @param topicId Base64url. */
export function encodeLabel(name: string, topicId: string | null): Uint8Array {
  return encodeLatin1(topicId === null ? name : `${name} ${topicId}`);
}

export function decodeLabel(
  label: Uint8Array,
): { readonly name: string; readonly topicId: string | null } {
  const [name, topicId = null] = decodeLatin1(label).split(" ");
  return { name, topicId };
}

export function paddedBytes(sizeBytes: number): number {
  return Math.ceil(sizeBytes / BLOCK_BYTES) * BLOCK_BYTES;
}

export function encodeHeader(salt: Uint8Array): Uint8Array {
  const block = new Uint8Array(BLOCK_BYTES);
  const view = viewOf(block);
  view.setUint32(0, MAGIC);
  view.setUint32(4, JOURNAL_VERSION);
  block.set(salt, 8);
  view.setUint32(HEADER_CRC_AT, crc32c(block, 0, 0, HEADER_CRC_AT));
  return block;
}

/** `null` if the block is not a header. */
export function decodeHeader(block: Uint8Array): JournalHeader | null {
  if (block.length < BLOCK_BYTES) return null;
  const view = viewOf(block);
  const isValid = view.getUint32(0) === MAGIC &&
    view.getUint32(HEADER_CRC_AT) === crc32c(block, 0, 0, HEADER_CRC_AT);
  return isValid
    ? { version: view.getUint32(4), salt: block.slice(8, 8 + SALT_BYTES) }
    : null;
}

export function entryBytes({ label, batches }: Entry): number {
  return ENTRY_HEADER_BYTES + label.length + batches.length;
}

/** Builds one round after another in the same memory. */
export class RoundBuffer {
  sizeBytes = ROUND_HEADER_BYTES;
  readonly #allocate: (sizeBytes: number) => Uint8Array;
  #bytes: Uint8Array = NO_BYTES;
  #view = viewOf(NO_BYTES);

  constructor(allocate: (sizeBytes: number) => Uint8Array) {
    this.#allocate = allocate;
  }

  add(entry: Entry): void {
    const at = this.sizeBytes;
    const { label, batches } = entry;
    this.#reserve(at + entryBytes(entry));
    const view = this.#view;
    view.setUint8(at, entry.kind);
    view.setUint16(at + 1, label.length);
    setInt64(view, at + 3, entry.baseOffset);
    view.setUint32(at + 11, entry.position);
    view.setUint32(at + 15, batches.length);
    this.#bytes.set(label, at + ENTRY_HEADER_BYTES);
    this.#bytes.set(batches, at + ENTRY_HEADER_BYTES + label.length);
    this.sizeBytes += entryBytes(entry);
  }

  /** Ends the round. @returns Its blocks, which the next `add` overwrites. */
  seal(salt: Uint8Array, header: Omit<RoundHeader, "sizeBytes">): Uint8Array {
    const { sizeBytes } = this;
    this.#reserve(sizeBytes);
    const blocks = this.#bytes.subarray(0, paddedBytes(sizeBytes));
    // The padding would otherwise keep the records of an earlier round.
    blocks.fill(0, sizeBytes);
    blocks.set(salt);
    this.#view.setUint32(ROUND_SIZE_AT, sizeBytes);
    setInt64(this.#view, 16, header.sequence);
    setInt64(this.#view, 24, header.firstLive);
    setInt64(this.#view, 32, header.lastDurable);
    const crc = crc32c(blocks, 0, ROUND_SIZE_AT, sizeBytes);
    this.#view.setUint32(ROUND_CRC_AT, crc);
    this.sizeBytes = ROUND_HEADER_BYTES;
    return blocks;
  }

  #reserve(sizeBytes: number): void {
    if (sizeBytes <= this.#bytes.length) return;
    const grown = this.#allocate(
      Math.max(paddedBytes(sizeBytes), 2 * this.#bytes.length),
    );
    grown.set(this.#bytes.subarray(0, this.sizeBytes));
    this.#bytes = grown;
    this.#view = viewOf(grown);
  }
}

/** The header of the round that a block starts; `null` if it starts none. Check it with `isIntact`. */
export function decodeRoundHeader(
  block: Uint8Array,
  salt: Uint8Array,
): RoundHeader | null {
  if (
    block.length < ROUND_HEADER_BYTES ||
    !bytesEqual(block.subarray(0, SALT_BYTES), salt)
  ) return null;
  const view = viewOf(block);
  const sizeBytes = view.getUint32(ROUND_SIZE_AT);
  return sizeBytes < ROUND_HEADER_BYTES ? null : {
    sizeBytes,
    sequence: getInt64(view, 16),
    firstLive: getInt64(view, 24),
    lastDurable: getInt64(view, 32),
  };
}

/** @param round Without the padding. */
export function isIntact(round: Uint8Array): boolean {
  return viewOf(round).getUint32(ROUND_CRC_AT) ===
    crc32c(round, 0, ROUND_SIZE_AT);
}

/** The entries of an intact round. They share its memory. */
export function decodeEntries(round: Uint8Array): Entry[] {
  const view = viewOf(round);
  const entries: Entry[] = [];
  for (let at = ROUND_HEADER_BYTES; at < round.length;) {
    const labelAt = at + ENTRY_HEADER_BYTES;
    const batchesAt = labelAt + view.getUint16(at + 1);
    const end = batchesAt + view.getUint32(at + 15);
    assert(end <= round.length, "An entry ends inside its round");
    entries.push({
      kind: view.getUint8(at) as Entry["kind"],
      label: round.subarray(labelAt, batchesAt),
      baseOffset: getInt64(view, at + 3),
      position: view.getUint32(at + 11),
      batches: round.subarray(batchesAt, end),
    });
    at = end;
  }
  return entries;
}

function viewOf(bytes: Uint8Array): DataView {
  return new DataView(bytes.buffer, bytes.byteOffset, bytes.length);
}

function setInt64(view: DataView, at: number, value: number): void {
  view.setUint32(at, Math.floor(value / WORD));
  view.setUint32(at + 4, value >>> 0);
}

function getInt64(view: DataView, at: number): number {
  return view.getUint32(at) * WORD + view.getUint32(at + 4);
}
