// Limits and shape checks for what is read from a location, which anyone with access to the
// store may have written. The memory that an object takes stays in proportion to its size.

import { decodeUtf8, encodeUtf8 } from "../../../platform/base/bytes.ts";
import { isObject } from "../../../platform/base/shapes.ts";
import { GIB, MIB } from "../../../platform/base/units.ts";
import { compress, decompress } from "../../../platform/compress/codecs.ts";
import type {
  BackupState,
  Blob,
  IndexEntry,
  IndexPage,
  Manifest,
} from "./manifest.ts";
import type { MoveTable } from "./pack_moves.ts";

const TEXT_MAX_BYTES = 500 * MIB;
const DEPTH_MAX = 32;
const LEVEL_MAX = 8;
const [QUOTE, BACKSLASH, COMMA, OPEN, CLOSE] = encodeUtf8('"\\,{}');
/** Turns a square bracket into a curly one. */
const CURLY = 0x20;

function textLimit(storedBytes: number): number {
  return Math.min(TEXT_MAX_BYTES, 32 * MIB + 16 * storedBytes);
}

/** Gzipped JSON. What would exceed the limits is stored without compression. */
export function packJson(json: string): Uint8Array {
  const text = encodeUtf8(json), packed = compress("gzip", text, { level: 6 });
  return isWithinLimits(text, packed.length)
    ? packed
    : compress("gzip", text, { level: 0 });
}

/** @throws If the bytes are not gzipped JSON within the limits. */
export function unpackJson(packed: Uint8Array): unknown {
  const maxBytes = textLimit(packed.length);
  return parseJson(decompress("gzip", packed, { maxBytes }), packed.length);
}

/** @throws If the text is not JSON within the limits. */
export function parseJson(
  text: Uint8Array,
  storedBytes: number = text.length,
): unknown {
  expect(isWithinLimits(text, storedBytes), "its size or nesting");
  return JSON.parse(decodeUtf8(text));
}

function isWithinLimits(text: Uint8Array, storedBytes: number): boolean {
  if (text.length > textLimit(storedBytes)) return false;
  let valueCount = 0, depth = 0;
  for (let at = 0; at < text.length; at++) {
    const byte = text[at];
    if (byte === QUOTE) {
      while (++at < text.length && text[at] !== QUOTE) {
        if (text[at] === BACKSLASH) at++;
      }
    } else if (byte === COMMA) valueCount++;
    else if ((byte | CURLY) === CLOSE) depth--;
    else if ((byte | CURLY) === OPEN) {
      valueCount++;
      if (++depth > DEPTH_MAX) return false;
    }
  }
  return valueCount <= 2_000_000 + storedBytes;
}

function expect(isValid: boolean, what: string): void {
  if (!isValid) throw new TypeError(`${what} is not valid`);
}

function isListOfObjects(value: unknown): boolean {
  return Array.isArray(value) && value.every(isObject);
}

function isCount(value: number): boolean {
  return Number.isSafeInteger(value) && value >= 0;
}

export function checkBlob(blob: Blob): void {
  expect(
    typeof blob?.pack === "string" && isCount(blob.position) &&
      isCount(blob.sizeBytes) && blob.sizeBytes > 0 && blob.sizeBytes < 2 * GIB,
    "a blob",
  );
}

/** Offsets ascend, and a page has only lower levels within its range, so every walk ends. */
export function checkIndex(
  index: readonly IndexEntry[],
  page?: IndexPage,
): void {
  expect(Array.isArray(index), "an index");
  let offset = page?.baseOffset ?? 0;
  for (const entry of index) {
    expect(
      isCount(entry?.level) && entry.level < (page?.level ?? LEVEL_MAX + 1) &&
        (entry.level === 0 || entry.baseOffset >= offset) &&
        entry.endOffset > Math.max(offset, entry.baseOffset) &&
        entry.endOffset <= (page?.endOffset ?? Infinity) &&
        (entry.level > 0 ||
          Array.isArray((entry as { open: unknown }).open) &&
            Array.isArray((entry as { aborted: unknown }).aborted)),
      "an index entry",
    );
    checkBlob(entry.blob);
    offset = entry.endOffset;
  }
}

export function checkState(state: BackupState): void {
  expect(
    isObject(state) && isListOfObjects(state.topics),
    "the list of topics",
  );
  for (const { name, configs, defaults, partitions } of state.topics) {
    expect(
      typeof name === "string" && isObject(configs) && isObject(defaults) &&
        isListOfObjects(partitions),
      "a topic",
    );
    for (const { startOffset, endOffset, rolledBack, index } of partitions) {
      expect(
        isCount(startOffset) && isCount(endOffset) && Array.isArray(rolledBack),
        "a partition",
      );
      checkIndex(index);
    }
  }
}

export function checkManifest(manifest: Manifest): void {
  checkState(manifest);
  const {
    offsets,
    acls,
    quotas,
    users,
    groupSettings = [],
    formerTopics = [],
  } = manifest;
  expect(
    [offsets, acls, quotas, users, groupSettings, formerTopics].every(
      isListOfObjects,
    ) &&
      Array.isArray(manifest.warnings) &&
      !Number.isNaN(new Date(manifest.timeMs).getTime()),
    "the manifest",
  );
}

export function checkMoves({ moves }: MoveTable): void {
  expect(
    isListOfObjects(moves) &&
      moves.every(({ pack, into, from, to }) =>
        typeof pack === "string" && typeof into === "string" &&
        to.length === from.length + 1 && [...from, ...to].every(isCount)
      ),
    "a move",
  );
}
