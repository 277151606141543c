// Snapshot files: written atomically, and compressed as their names indicate.
//
//   snapshot.ZXID          the bytes that snapshot.ts describes
//   snapshot.ZXID.gz       the same through gzip, in one member or several
//   snapshot.ZXID.snappy   the same through snappy, in snappy-java's framing
//
// Source: ZooKeeper documentation, "snapshot.compression.method"; checked against
// testdata/quorum/.

import { concatBytes } from "../../platform/base/bytes.ts";
import { KIB, MIB } from "../../platform/base/units.ts";
import { CompressError } from "../../platform/compress/compress_error.ts";
import {
  compressSnappy,
  decompressSnappy,
} from "../../platform/compress/snappy.ts";
import {
  compressGzip,
  decompressGzip,
} from "../../platform/compress/zlib_codecs.ts";
import { type Clock, type Disk, sleep } from "../../platform/host/host.ts";
import { DecodeError } from "../../platform/wire/reader.ts";
import {
  type DataFile,
  nameOfZxid,
  packingOf,
  type SnapshotPacking,
} from "./data_files.ts";
import { readFile, rejectUnknownForm } from "./read_file.ts";
import {
  decodeSnapshot,
  encodeSnapshot,
  type SnapshotContents,
} from "./snapshot.ts";
import type { ZnodeTree } from "../tree/znode_tree.ts";

interface Packing {
  /** What every such file begins with. */
  readonly beginning: readonly number[];
  pack(bytes: Uint8Array): Uint8Array;
  /** @throws {CompressError} */
  unpack(bytes: Uint8Array, maxBytes: number): Uint8Array;
}

const PACKINGS: { readonly [P in SnapshotPacking]: Packing } = {
  none: {
    beginning: [0x5a, 0x4b, 0x53, 0x4e],
    pack: (bytes) => bytes,
    unpack: (bytes) => bytes,
  },
  gzip: {
    beginning: [0x1f, 0x8b],
    pack: compressGzip,
    unpack: decompressGzip,
  },
  snappy: {
    beginning: [0x82, 0x53, 0x4e, 0x41],
    pack: compressSnappy,
    unpack: decompressSnappy,
  },
};
/** No compression format has a higher expansion ratio. */
const UNPACKED_SHARE_MAX = 1100;
/** The runtime's largest array size. */
const UNPACKED_BYTES_MAX = 4096 * MIB - 1;
/** Parts below this size are not worth a turn of their own. */
const TURN_BYTES = 4 * KIB;
/** Compressed in one call; larger chunks compress no better. */
const CHUNK_BYTES = 256 * KIB;
/** Each snappy chunk comes with a header, but a file has only one. */
const SNAPPY_HEADER_BYTES = 16;

/** How a snapshot is written. */
interface SnapshotOptions {
  readonly packing?: SnapshotPacking;
  /** As for `encodeSnapshot`. */
  readonly isExact?: boolean;
}

/**
 * Reads a snapshot.
 *
 * @throws {DecodeError} If it is truncated or corrupt.
 * @throws {HostError} `io` if it has another format, or cannot be read.
 */
export function readSnapshot(
  disk: Disk,
  directory: string,
  { name, zxid }: DataFile,
): SnapshotContents {
  const path = `${directory}/${name}`;
  return decodeSnapshot(unpack(readFile(disk, path), path), zxid);
}

/** @throws {DecodeError} As `readSnapshot`, and {HostError}. */
function unpack(bytes: Uint8Array, path: string): Uint8Array {
  const packing = PACKINGS[packingOf(path)];
  rejectUnknownForm(bytes, packing.beginning, path);
  const maxBytes = Math.min(
    UNPACKED_BYTES_MAX,
    (bytes.length + 1) * UNPACKED_SHARE_MAX,
  );
  try {
    return packing.unpack(bytes, maxBytes);
  } catch (error) {
    if (!(error instanceof CompressError)) throw error;
    throw new DecodeError(error.message, 0);
  }
}

/**
 * Writes a snapshot beside the log, a part at a time, and makes it durable.
 *
 * @returns Its name: everything after the zxid in it is still needed from the log.
 */
export async function writeSnapshot(
  { disk, clock }: { disk: Disk; clock: Clock },
  directory: string,
  tree: ZnodeTree,
  { packing = "none", isExact = true }: SnapshotOptions = {},
): Promise<string> {
  const name = nameOfZxid("snapshot", tree.lastZxid, packing);
  const path = `${directory}/${name}`;
  const temporary = `${path}.tmp`;
  const file = disk.open(temporary, "secret");
  try {
    file.truncate(0);
    let position = 0;
    for (const bytes of packed(encodeSnapshot(tree, isExact), packing)) {
      if (bytes.length >= TURN_BYTES) await sleep(clock, 0);
      file.writeAt(bytes, position);
      position += bytes.length;
    }
    await file.sync();
  } finally {
    file.close();
  }
  disk.rename(temporary, path);
  await disk.syncDirectory(directory);
  return name;
}

function* packed(
  parts: Iterable<Uint8Array>,
  packing: SnapshotPacking,
): Generator<Uint8Array> {
  if (packing === "none") return yield* parts;
  let isFirst = true;
  for (const chunk of chunksOf(parts)) {
    const bytes = PACKINGS[packing].pack(chunk);
    const isBare = packing === "snappy" && !isFirst;
    yield isBare ? bytes.subarray(SNAPPY_HEADER_BYTES) : bytes;
    isFirst = false;
  }
}

function* chunksOf(parts: Iterable<Uint8Array>): Generator<Uint8Array> {
  let waiting: Uint8Array[] = [];
  let sizeBytes = 0;
  for (const part of parts) {
    waiting.push(part);
    sizeBytes += part.length;
    if (sizeBytes < CHUNK_BYTES) continue;
    yield concatBytes(waiting);
    waiting = [];
    sizeBytes = 0;
  }
  if (sizeBytes > 0) yield concatBytes(waiting);
}
