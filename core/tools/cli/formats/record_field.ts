// Parses one field of an input record from text to bytes or a number.

import {
  decodeBase64,
  decodeHex,
  encodeUtf8,
  NO_BYTES,
} from "../../../platform/base/bytes.ts";
import { type Int64, toInt64 } from "../../../platform/base/int64.ts";
import type { PrintedHeader } from "./printed_record.ts";
import type { BytesForm, FormatPart, NumberForm } from "./record_format.ts";
import { UsageError } from "../usage_error.ts";
import { NO_HEADERS } from "../../../platform/record/record.ts";
import type { Place } from "./input_place.ts";

const decoder = new TextDecoder();

/** Fields of a record, or of a header, while they are read. */
export interface Fields {
  key: Uint8Array | null;
  value: Uint8Array | null;
  /** `null` until there is one. */
  numbers: Map<string, number> | null;
  /** The timestamp with full precision, if a number cannot hold it. */
  wideTimestampMs?: bigint;
  headers: readonly PrintedHeader[];
}

/** No fields yet. */
export function noFields(): Fields {
  return {
    key: null,
    value: null,
    numbers: null,
    headers: NO_HEADERS,
  };
}

/** Sets a field from its text. */
export function setField(
  fields: Fields,
  part: FormatPart & { readonly kind: "bytes" | "number" },
  text: Uint8Array | null,
  place: Place,
): void {
  if (part.kind === "number") {
    const value = numberOf(part.form, text, place);
    if (typeof value === "bigint") {
      if (part.field !== "timestamp") throw noNumber(text, place);
      fields.wideTimestampMs = value;
    }
    (fields.numbers ??= new Map()).set(part.field, Number(value));
  } else {
    const bytes = part.form === "raw" ? text : bytesOf(part.form, text, place);
    if (part.field === "value") fields.value = bytes;
    else if (part.field === "key") fields.key = bytes;
  }
}

/** Sizes count the decoded bytes, not the characters that encode them. */
export function encodedSize(
  form: BytesForm,
  size: number | undefined,
): number | undefined {
  if (size === undefined || size < 0) return size;
  if (form === "hex") return 2 * size;
  return form === "base64" ? 4 * Math.ceil(size / 3) : size;
}

/** The size of a binary number; `undefined` for a number in digits. */
export function binarySize(form: NumberForm): number | undefined {
  return form.kind === "binary" ? form.sizeBytes : undefined;
}

/** @throws {UsageError} If the text is not a number. */
function numberOf(
  form: NumberForm,
  bytes: Uint8Array | null,
  place: Place,
): Int64 {
  const source = bytes ?? NO_BYTES;
  if (form.kind === "binary") {
    let value = 0n;
    const ordered = form.littleEndian ? source.toReversed() : source;
    for (const byte of ordered) value = value << 8n | BigInt(byte);
    return toInt64(BigInt.asIntN(8 * form.sizeBytes, value));
  }
  const text = decoder.decode(source);
  const isHex = form.kind === "hex";
  const pattern = isHex ? /^[0-9a-fA-F]{1,16}$/ : /^-?\d{1,19}$/;
  if (!pattern.test(text)) {
    throw noNumber(source, place);
  }
  const exact = BigInt(isHex ? `0x${text}` : text);
  const value = toInt64(exact);
  if (!isHex && BigInt(value) !== exact) throw noNumber(source, place);
  return value;
}

function noNumber(bytes: Uint8Array | null, place: Place): UsageError {
  const text = decoder.decode(bytes ?? NO_BYTES).slice(0, 60);
  return new UsageError(
    `${place}: expected a number, got ${JSON.stringify(text)}`,
  );
}

/** @throws {UsageError} If the text is not in the given form. */
function bytesOf(
  form: Exclude<BytesForm, "raw">,
  bytes: Uint8Array | null,
  place: Place,
): Uint8Array | null {
  if (bytes === null) return null;
  const text = decoder.decode(bytes);
  try {
    if (form === "hex") return decodeHex(text);
    if (form === "base64") return decodeBase64(text);
    const value: { base64?: unknown } | string | null = JSON.parse(text);
    if (value === null) return null;
    if (typeof value === "string") return encodeUtf8(value);
    // This is how non-text bytes are written; any other JSON is used verbatim.
    return typeof value.base64 === "string" && Object.keys(value).length === 1
      ? decodeBase64(value.base64)
      : bytes;
  } catch {
    throw new UsageError(
      `${place}: expected ${form}, got ${JSON.stringify(text.slice(0, 60))}`,
    );
  }
}

/** Formats bytes for an error message. */
export function printedMark(bytes: Uint8Array): string {
  return decoder.decode(bytes);
}
