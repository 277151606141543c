// The record fields that a filter inspects, decoded lazily.

import {
  decodeUtf8Lossy,
  encodeUtf8Pooled,
} from "../../../platform/base/bytes.ts";
import {
  type Decoded,
  type Decoding,
  hasNumberSize,
  isBinary,
  type Side,
  type Undecodable,
} from "./content_types.ts";
import { type PrintedRecord, withContent } from "./printed_record.ts";
import type { TextSearch } from "./text_search.ts";

export const FIELDS = [
  "key",
  "value",
  "header",
  "partition",
  "offset",
  "timestamp",
] as const;

/** The prefix that schema registry serializers write: a zero byte and the schema id. */
const SCHEMA_ID_BYTES = 5;

const [QUOTE, BRACKET, BRACE] = [0x22, 0x5b, 0x7b];

/** Why a comparison cannot be made. */
export interface Doubt {
  readonly side: Side;
  readonly cause: Undecodable | "binary" | "has fields";
}

export class RecordFields {
  /** The bytes that were parsed last, and their JSON. */
  #parsed: Uint8Array | null = null;
  #text = "";
  #document: unknown = null;
  /** Whether the long integers of the document are known to have all their digits. */
  #isExact = false;

  /** With the decoded key and value. */
  private readonly record: PrintedRecord;
  /** Of the last comparison that could not be made. */
  doubt: Doubt | null = null;

  constructor(
    stored: PrintedRecord,
    private readonly key: Decoding = null,
    private readonly value: Decoding = null,
  ) {
    this.record = key === null && value === null ? stored : withContent(
      stored,
      comparedBytes(stored.key, key),
      comparedBytes(stored.value, value),
    );
  }

  get sizeBytes(): number {
    return (this.record.key?.length ?? 0) + (this.record.value?.length ?? 0);
  }

  /**
   * The values at a path: none, one, or one for each header of that name. Bytes are read
   * as text, or as JSON if the path leads into them.
   */
  at(field: typeof FIELDS[number], path: readonly string[]): unknown[] {
    const { record } = this;
    switch (field) {
      case "key":
      case "value":
        return this.#inside(record[field], path);
      case "header":
        return record.headers.filter(({ key }) => key === path[0])
          .flatMap(({ value }) => this.#inside(value, path.slice(1)));
      case "timestamp":
        return follow(record.wideTimestampMs ?? record.timestampMs, path);
      default:
        return follow(record[field], path);
    }
  }

  /** As `at`, with the value of a field that decoding has left out of an object. */
  atOrOmitted(
    field: typeof FIELDS[number],
    path: readonly string[],
  ): unknown[] {
    const found = this.at(field, path);
    if (found.length > 0 || field !== "key" && field !== "value") return found;
    const value = (this.#decodingOf(field) as Decoded | null)?.omitted?.(path);
    return value !== undefined && this.at(field, path.slice(0, -1)).length > 0
      ? [value]
      : found;
  }

  /** Whether the key, the value or a header contains a text. */
  mentions(search: TextSearch): boolean {
    return search.isIn(this.record);
  }

  /** Whether a key or value cannot be compared. If so, `doubt` has the reason. */
  isUnreadable(side: Side): boolean {
    const decoding = this.#decodingOf(side), bytes = this.#bytesOf(side);
    if (decoding !== null) {
      return decoding.problem !== undefined && this.doubts(side, decoding);
    }
    // Bytes that have been parsed as JSON are text.
    const isJson = bytes === this.#parsed && this.#document !== null;
    return bytes !== null && !isJson && isBinary(bytes) &&
      this.doubts(side, "binary");
  }

  /**
   * Whether a key or value may contain a text that its bytes do not show.
   *
   * @param isNumber The result of `isNumberText`. Binary data may be that number.
   */
  mayHide(side: Side, isNumber: boolean): boolean {
    if (this.#decodingOf(side) !== null) return this.isUnreadable(side);
    const bytes = isNumber ? this.#bytesOf(side) : null;
    return bytes !== null && (hasNumberSize(bytes) || bytes[0] === 0) &&
      this.isUnreadable(side);
  }

  /** Whether a flag or a schema declares a key or value to be JSON, and it is an object or an array. */
  hasFields(side: Side): boolean {
    const { type, bytes } = this.#decodingOf(side) as Decoded | null ?? {};
    return (type === "schema" || type === "json") &&
      (bytes![0] === BRACE || bytes![0] === BRACKET);
  }

  /** Notes why a comparison cannot be made. */
  doubts(side: Side, cause: Doubt["cause"]): true {
    this.doubt = { side, cause };
    return true;
  }

  #decodingOf(side: Side): Decoding {
    return side === "key" ? this.key : this.value;
  }

  #bytesOf(side: Side): Uint8Array | null {
    return side === "key" ? this.record.key : this.record.value;
  }

  #inside(bytes: Uint8Array | null, path: readonly string[]): unknown[] {
    if (bytes === null) return follow(null, path);
    if (path.length === 0) return [decodeUtf8Lossy(bytes)];
    if (bytes !== this.#parsed) {
      this.#parsed = bytes;
      this.#text = decodeUtf8Lossy(
        bytes[0] === 0 ? bytes.subarray(SCHEMA_ID_BYTES) : bytes,
      );
      this.#document = documentOf(this.#text);
      this.#isExact = false;
    }
    const found = follow(this.#document, path);
    if (this.#isExact || !mayBeRounded(found[0])) return found;
    // A reviver makes parsing several times slower.
    if (/\d{16}/.test(this.#text)) {
      this.#document = documentOf(this.#text, keepDigits);
    }
    this.#isExact = true;
    return follow(this.#document, path);
  }
}

/** Whether a searched text can be a part of a number's digits. */
export function isNumberText(text: string): boolean {
  return /^-?[\d.]+$/.test(text);
}

/** A schema of a single string decodes to `"ada"`, which must match `key == ada`. */
function comparedBytes(
  stored: Uint8Array | null,
  decoding: Decoding,
): Uint8Array | null {
  if (decoding === null || decoding.problem !== undefined) return stored;
  const { type, bytes } = decoding;
  return bytes[0] === QUOTE && (type === "schema" || type === "json")
    ? encodeUtf8Pooled(JSON.parse(decodeUtf8Lossy(bytes)))
    : bytes;
}

/** Parses a JSON number, keeping integers exact; `null` if the text is not a number. */
export function exactNumber(text: string): number | bigint | null {
  if (!/^-?(0|[1-9]\d*)(\.\d+)?(e[+-]?\d{1,3})?$/i.test(text)) return null;
  return /^-?\d{16,100}$/.test(text) ? BigInt(text) : Number(text);
}

function follow(root: unknown, path: readonly string[]): unknown[] {
  let found = root;
  for (const step of path) {
    if (!(found instanceof Object) || !Object.hasOwn(found, step)) return [];
    found = (found as Record<string, unknown>)[step];
  }
  return [found];
}

/** Whether a value may be, or contain, an integer of 16 or more digits. */
function mayBeRounded(value: unknown): boolean {
  return typeof value === "number"
    ? Math.abs(value) >= 1e15
    : value instanceof Object;
}

/** `null` for a value that has no fields. */
function documentOf(text: string, reviver?: typeof keepDigits): unknown {
  // An exception costs more than parsing.
  if (!/^\s*[[{]/.test(text)) return null;
  try {
    return JSON.parse(text, reviver);
  } catch {
    return null;
  }
}

function keepDigits(
  _key: string,
  value: unknown,
  context?: { source: string },
): unknown {
  return typeof value === "number" ? exactNumber(context!.source) : value;
}
