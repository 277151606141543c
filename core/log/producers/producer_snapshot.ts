// `<offset>.snapshot`: the producers of a partition up to an offset, so that startup
// need not read the whole log to rebuild their state.
//
//   version: int16 = 1
//   crc: uint32           CRC-32C of all that follows
//   count: int32
//   entry, 46 bytes each:
//     producerId: int64   producerEpoch: int16
//     lastSequence: int32 lastOffset: int64   offsetDelta: int32
//     timestamp: int64    coordinatorEpoch: int32
//     currentTxnFirstOffset: int64            -1 if none is open
//
// Only the last batch of a producer is kept here (a running log knows five).
// Big endian. Source: observed in testdata/log/kafka-data.tar.gz, tx-0.

import {
  readInt64,
  readWideInt64,
  writeInt16,
  writeInt32,
  writeInt64,
} from "../../platform/base/big_endian.ts";
import type { Int64 } from "../../platform/base/int64.ts";
import { crc32c } from "../../platform/base/crc32c.ts";
import type { JobTurn } from "../../platform/host/turns.ts";
import { CorruptFileError } from "../corrupt_file_error.ts";

const VERSION = 1;
const HEADER_BYTES = 10;
const ENTRY_BYTES = 46;
const CRC_POSITION = 2;
const CRC_START = 6;
/** How many entries are encoded at once, in about a millisecond. */
export const PIECE_ENTRIES = 4096;

/** One producer, as a snapshot keeps it. */
export interface ProducerSnapshotEntry {
  readonly producerId: number;
  readonly producerEpoch: number;
  /** -1 if no batch is known. */
  readonly lastSequence: number;
  /** -1 if no batch is known. */
  readonly lastOffset: number;
  /** Last offset minus first offset of the last batch. */
  readonly offsetDelta: number;
  readonly timestampMs: Int64;
  /** -1 if no transaction marker was seen. */
  readonly coordinatorEpoch: number;
  /** -1 if no transaction is open. */
  readonly currentTxnFirstOffset: number;
}

/** The producers at one offset: an array, or entries that are built as they are read. */
export interface ProducerSnapshot extends Iterable<ProducerSnapshotEntry> {
  readonly length: number;
}

export function encodeProducerSnapshot(entries: ProducerSnapshot): Uint8Array {
  const whole = new Uint8Array(HEADER_BYTES + entries.length * ENTRY_BYTES);
  for (const { bytes, position } of encodeInPieces(entries)) {
    whole.set(bytes, position);
  }
  return whole;
}

/** As `encodeProducerSnapshot`, but other requests run in between. */
export async function encodeInTurns(
  entries: ProducerSnapshot,
  turn: JobTurn,
): Promise<Uint8Array> {
  const whole = new Uint8Array(HEADER_BYTES + entries.length * ENTRY_BYTES);
  for (const { bytes, position } of encodeInPieces(entries)) {
    whole.set(bytes, position);
    if (turn.isOver()) await turn.next();
  }
  return whole;
}

/** The pieces of a snapshot's file, the header last. Each is valid until the next. */
export function* encodeInPieces(
  entries: ProducerSnapshot,
): Generator<{ readonly bytes: Uint8Array; readonly position: number }> {
  const header = new Uint8Array(HEADER_BYTES);
  writeInt16(header, 0, VERSION);
  writeInt32(header, CRC_START, entries.length);
  let crc = crc32c(header, 0, CRC_START);
  const buffer = new Uint8Array(
    Math.min(entries.length, PIECE_ENTRIES) * ENTRY_BYTES,
  );
  const iterator = entries[Symbol.iterator]();
  for (let index = 0; index < entries.length; index += PIECE_ENTRIES) {
    const bytes = buffer.subarray(0, (entries.length - index) * ENTRY_BYTES);
    for (let at = 0; at < bytes.length; at += ENTRY_BYTES) {
      writeEntry(bytes, at, iterator.next().value);
    }
    crc = crc32c(bytes, crc);
    yield { bytes, position: HEADER_BYTES + index * ENTRY_BYTES };
  }
  writeInt32(header, CRC_POSITION, crc);
  yield { bytes: header, position: 0 };
}

function writeEntry(
  bytes: Uint8Array,
  at: number,
  entry: ProducerSnapshotEntry,
): void {
  writeInt64(bytes, at, entry.producerId);
  writeInt16(bytes, at + 8, entry.producerEpoch);
  writeInt32(bytes, at + 10, entry.lastSequence);
  writeInt64(bytes, at + 14, entry.lastOffset);
  writeInt32(bytes, at + 22, entry.offsetDelta);
  writeInt64(bytes, at + 26, entry.timestampMs);
  writeInt32(bytes, at + 34, entry.coordinatorEpoch);
  writeInt64(bytes, at + 38, entry.currentTxnFirstOffset);
}

/**
 * The entries of a snapshot.
 *
 * @param path Named in the error only.
 * @throws {CorruptFileError} If version, size or checksum is wrong.
 */
export function decodeProducerSnapshot(
  path: string,
  bytes: Uint8Array,
): ProducerSnapshot {
  if (bytes.length < HEADER_BYTES) {
    throw new CorruptFileError(path, `has ${bytes.length} bytes, need 10`);
  }
  const view = new DataView(bytes.buffer, bytes.byteOffset, bytes.length);
  const version = view.getInt16(0);
  if (version !== VERSION) {
    throw new CorruptFileError(path, `version is ${version}, need ${VERSION}`);
  }
  const count = view.getInt32(CRC_START);
  if (count < 0 || bytes.length !== HEADER_BYTES + count * ENTRY_BYTES) {
    throw new CorruptFileError(
      path,
      `has ${bytes.length} bytes for ${count} producers`,
    );
  }
  if (view.getUint32(CRC_POSITION) !== crc32c(bytes, 0, CRC_START)) {
    throw new CorruptFileError(path, "checksum does not match");
  }
  return {
    length: count,
    *[Symbol.iterator]() {
      for (let at = HEADER_BYTES; at < bytes.length; at += ENTRY_BYTES) {
        yield {
          producerId: readInt64(bytes, at),
          producerEpoch: view.getInt16(at + 8),
          lastSequence: view.getInt32(at + 10),
          lastOffset: readInt64(bytes, at + 14),
          offsetDelta: view.getInt32(at + 22),
          timestampMs: readWideInt64(bytes, at + 26),
          coordinatorEpoch: view.getInt32(at + 34),
          currentTxnFirstOffset: readInt64(bytes, at + 38),
        };
      }
    },
  };
}
