// Copies a JSON value into the buffers of its columns, in one pass over its bytes. It accepts only
// valid JSON that the columns hold without any change.

import {
  decodeBase64,
  decodeUtf8,
  encodeUtf8,
  isUtf8,
} from "../../../platform/base/bytes.ts";
import type { ColumnBuffer } from "../../../processing/sql/parquet/column_buffer.ts";
import { encodingOf } from "../../../processing/sql/parquet/parquet_writer.ts";
import { powerOfTen } from "../../../processing/values/decimal.ts";
import {
  sliceText,
  stringEnd,
  stringValue,
  valueEnd,
} from "../../../processing/values/json_scan.ts";
import { quoted } from "../../../processing/values/json_text.ts";
import { DAY_MS } from "../../../platform/base/units.ts";
import { type Column, type ColumnType, innerOf } from "./columns.ts";
import { exactDouble, exactUnscaled } from "./exact_numbers.ts";

/** The results of `JsonColumns.add`. In its methods, a result that is not negative is the next position. */
export const Fit = { EXACT: 0, NONE: -1, NEW_FIELD: -2 } as const;

const [STRING, BIGINT, DOUBLE, STRUCT, LIST, OTHER] = [0, 1, 2, 3, 4, 5];
const QUOTE = 0x22;
const BACKSLASH = 0x5c;
const COMMA = 0x2c;
const COLON = 0x3a;
const OPEN_OBJECT = 0x7b;
const CLOSE_OBJECT = 0x7d;
const OPEN_ARRAY = 0x5b;
const SPACE = 0x20;
const MINUS = 0x2d;
const POINT = 0x2e;
const ZERO = 0x30;
const LETTER_N = 0x6e;
/** A number of up to this many digits is exact as a double, and so are the powers of ten that scale it. */
const EXACT_DIGITS = 15;
const POWERS = Float64Array.from({ length: 16 }, (_, n) => Number(`1e${n}`));
/** The range of a JavaScript date, beyond which readers fail. */
export const TIME_MS_MAX = 8.64e15;

/** A column, or a part of one, with the buffers of its primitive columns. */
export class ColumnNode {
  readonly code: number;
  readonly buffers: readonly ColumnBuffer[];
  readonly buffer: ColumnBuffer;
  readonly children: ColumnNode[] = [];
  readonly byField = new Map<string, ColumnNode>();
  /** The field's name in quotes. */
  readonly label: DataView;
  readonly labelBytes: number;
  /** The fields that were first in the last object, and that followed this one. */
  first: ColumnNode | null = null;
  next: ColumnNode | null = null;
  /** The number of the last object that had this field. */
  seenIn = 0;

  /** @param definition The level of a value that is not null. @param free The buffers that no node has taken. */
  constructor(
    readonly type: ColumnType,
    field: string | null,
    readonly definition: number,
    readonly repetition: number,
    free: Iterator<ColumnBuffer>,
  ) {
    const inner = innerOf(type);
    const isScalar = inner === null && type.kind !== "STRUCT";
    // A map has a column of keys before those of its values.
    const own = isScalar || type.kind === "MAP" ? [free.next().value] : [];
    if (inner !== null) {
      this.children.push(
        new ColumnNode(inner, null, definition + 2, repetition + 1, free),
      );
    }
    for (const each of type.kind === "STRUCT" ? type.fields : []) {
      const child = new ColumnNode(
        each.type,
        each.field,
        definition + 1,
        repetition,
        free,
      );
      this.children.push(child);
      if (each.field !== null) this.byField.set(each.field, child);
    }
    this.buffers = [...own, ...this.children.flatMap(({ buffers }) => buffers)];
    this.buffer = this.buffers[0];
    const label = encodeUtf8(quoted(field ?? ""));
    this.label = new DataView(label.buffer, label.byteOffset, label.length);
    this.labelBytes = label.length;
    const codes: Record<string, number> = { STRING, BIGINT, DOUBLE, STRUCT };
    this.code = inner !== null
      ? LIST
      : "time" in type
      ? OTHER
      : codes[type.kind] ?? OTHER;
  }

  /** Adds an entry without a value to each buffer. */
  skip(repetition: number, definition: number): void {
    const { buffers } = this;
    for (let i = 0; i < buffers.length; i++) {
      buffers[i].level(repetition, definition);
    }
  }
}

export class JsonColumns {
  readonly root: ColumnNode;
  /** The column for values that are no objects. */
  readonly whole: ColumnNode | undefined;
  /** The starts and ends of the scalars whose text `scalarText` restores from their columns. */
  readonly spans: number[] = [];
  spansLength = 0;
  /** The memory of the last value. */
  bytes: Uint8Array = new Uint8Array(0);
  view: DataView = new DataView(this.bytes.buffer);
  #end = 0;
  #hasSchema = false;
  #objectCount = 0;

  constructor(columns: readonly Column[], buffers: readonly ColumnBuffer[]) {
    const type = { kind: "STRUCT", fields: columns } as const;
    this.root = new ColumnNode(type, null, 0, 0, buffers.values());
    this.whole =
      this.root.children[columns.findIndex((each) => each.field === null)];
  }

  /**
   * Adds a row, or a part of one if the value does not fit.
   *
   * @param node `root` or `whole`.
   * @param hasSchema Whether the JSON is what SQL makes of a schema's value.
   */
  add(
    node: ColumnNode,
    bytes: Uint8Array,
    start: number,
    end: number,
    hasSchema: boolean,
  ): number {
    if (bytes !== this.bytes) {
      this.bytes = bytes;
      this.view = new DataView(bytes.buffer, bytes.byteOffset, bytes.length);
    }
    this.#end = end;
    this.#hasSchema = hasSchema;
    this.spansLength = 0;
    let at = afterBlanks(bytes, start);
    try {
      at = node === this.root
        ? this.#object(node, at, 0)
        : this.#value(node, at, 0);
    } catch {
      // The scanners and decoders of the rare cases throw for what is not valid.
      return Fit.NONE;
    }
    if (at < 0) return at;
    return at === end || at < end && afterBlanks(bytes, at) >= end
      ? Fit.EXACT
      : Fit.NONE;
  }

  #value(node: ColumnNode, at: number, repetition: number): number {
    const first = this.bytes[at];
    if (first === LETTER_N) {
      node.skip(repetition, node.definition - 1);
      return this.#isNull(at) ? at + 4 : Fit.NONE;
    }
    const { code } = node;
    if (code === STRUCT) return this.#object(node, at, repetition);
    if (code === LIST) return this.#list(node, at, repetition);
    node.buffer.level(repetition, node.definition);
    if (code === OTHER) return this.#rareScalar(node, at);
    if (code !== STRING) return this.#number(node, at);
    return first === QUOTE
      ? this.#string(node, at)
      : this.#rareScalar(node, at);
  }

  #object(node: ColumnNode, at: number, repetition: number): number {
    const bytes = this.bytes, number = ++this.#objectCount;
    if (bytes[at++] !== OPEN_OBJECT) return Fit.NONE;
    if (bytes[at] <= SPACE) at = afterBlanks(bytes, at);
    let previous: ColumnNode | null = null, count = 0;
    const hasFields = bytes[at] !== CLOSE_OBJECT;
    while (hasFields) {
      let child: ColumnNode | null = previous === null
        ? node.first
        : previous.next;
      if (child !== null && this.#hasLabel(at, child)) {
        at += child.labelBytes;
      } else {
        if (bytes[at] !== QUOTE) return Fit.NONE;
        const start = at;
        at = stringEnd(bytes, at);
        child = node.byField.get(this.#text(start, at)) ?? null;
        if (previous === null) node.first = child ?? node.first;
        else previous.next = child ?? previous.next;
      }
      if (bytes[at] <= SPACE) at = afterBlanks(bytes, at);
      if (bytes[at++] !== COLON) return Fit.NONE;
      if (bytes[at] === SPACE) at++;
      if (bytes[at] <= SPACE) at = afterBlanks(bytes, at);
      if (child === null) at = this.#valueWithoutColumn(at);
      else {
        if (child.seenIn === number) return Fit.NONE;
        child.seenIn = number;
        previous = child;
        count++;
        at = this.#value(child, at, repetition);
      }
      if (at < 0) return at;
      if (bytes[at] <= SPACE) at = afterBlanks(bytes, at);
      if (bytes[at] === CLOSE_OBJECT) break;
      if (bytes[at++] !== COMMA) return Fit.NONE;
      if (bytes[at] === SPACE) at++;
      if (bytes[at] <= SPACE) at = afterBlanks(bytes, at);
    }
    if (count < node.children.length) {
      for (const child of node.children) {
        if (child.seenIn !== number) child.skip(repetition, node.definition);
      }
    }
    return at + 1;
  }

  /** An array or a map. */
  #list(node: ColumnNode, at: number, repetition: number): number {
    const bytes = this.bytes, item = node.children[0];
    const keys = node.type.kind === "MAP" ? new Set<string>() : null;
    const open = keys === null ? OPEN_ARRAY : OPEN_OBJECT, close = open + 2;
    if (bytes[at++] !== open) return Fit.NONE;
    if (bytes[at] <= SPACE) at = afterBlanks(bytes, at);
    if (bytes[at] === close) {
      node.skip(repetition, node.definition);
      return at + 1;
    }
    for (;; repetition = item.repetition) {
      if (keys !== null) {
        const end = stringEnd(bytes, at), key = this.#text(at, end);
        at = afterBlanks(bytes, end);
        if (bytes[at] !== COLON || keys.has(key) || !key.isWellFormed()) {
          return Fit.NONE;
        }
        keys.add(key);
        node.buffer.level(repetition, node.definition + 1);
        node.buffer.bytes(encodeUtf8(key));
        at = afterBlanks(bytes, at + 1);
      }
      at = this.#value(item, at, repetition);
      if (at < 0) return at;
      if (bytes[at] <= SPACE) at = afterBlanks(bytes, at);
      if (bytes[at] === close) return at + 1;
      if (bytes[at++] !== COMMA) return Fit.NONE;
      if (bytes[at] <= SPACE) at = afterBlanks(bytes, at);
    }
  }

  #string(node: ColumnNode, start: number): number {
    const { buffer } = node, bytes = this.bytes, end = this.#end;
    if (start >= end) return Fit.NONE;
    buffer.reserve(end - start + 8);
    const source = this.view, { data, view } = buffer;
    const first = buffer.sizeBytes + 4;
    let at = start + 1, to = first, bits = 0;
    // Four bytes at a time, while none is a quote, a backslash or a control character.
    for (; at + 4 <= end; at += 4, to += 4) {
      const word = source.getInt32(at, true);
      const quotes = word ^ 0x22222222, backslashes = word ^ 0x5c5c5c5c;
      const marks = quotes - 0x01010101 | backslashes - 0x01010101 |
        word - 0x20202020;
      if ((marks & ~word & 0x80808080) !== 0) break;
      view.setInt32(to, word, true);
      bits |= word;
    }
    for (;; at++) {
      const byte = bytes[at];
      if (at >= end || byte < SPACE) return Fit.NONE;
      if (byte === QUOTE) break;
      if (byte === BACKSLASH) return this.#rareScalar(node, start);
      data[to++] = byte;
      bits |= byte;
    }
    if ((bits & 0x80808080) !== 0 && !isUtf8(data.subarray(first, to))) {
      return Fit.NONE;
    }
    view.setInt32(first - 4, to - first, true);
    buffer.sizeBytes = to;
    return this.#span(start, at + 1);
  }

  /** Takes the numbers that have few digits, no exponent, and the shortest spelling. */
  #number(node: ColumnNode, start: number): number {
    const bytes = this.bytes, isNegative = bytes[start] === MINUS;
    const digitsAt = isNegative ? start + 1 : start;
    let at = digitsAt, value = 0, digit = 0, placeCount = 0;
    for (; (digit = bytes[at] - ZERO) >= 0 && digit < 10; at++) {
      value = 10 * value + digit;
    }
    let isPlain = at > digitsAt &&
      (bytes[digitsAt] !== ZERO || at === digitsAt + 1);
    if (bytes[at] === POINT && node.code === DOUBLE) {
      for (at++; (digit = bytes[at] - ZERO) >= 0 && digit < 10; at++) {
        value = 10 * value + digit;
        placeCount++;
      }
      isPlain &&= placeCount > 0 && placeCount <= 6 && bytes[at - 1] !== ZERO;
    }
    if (
      !isPlain || at - digitsAt > EXACT_DIGITS || bytes[at] === POINT ||
      (bytes[at] | SPACE) === 0x65 || isNegative && value === 0
    ) return this.#rareScalar(node, start);
    if (isNegative) value = -value;
    if (node.code === BIGINT) node.buffer.int64(value);
    else node.buffer.double(value / POWERS[placeCount]);
    return this.#span(start, at);
  }

  #rareScalar({ type, buffer }: ColumnNode, start: number): number {
    const bytes = this.bytes, end = valueEnd(bytes, start);
    if (end > this.#end) return Fit.NONE;
    const text = sliceText(bytes, start, end), isString = text[0] === '"';
    if (
      type.kind === "JSON" ||
      // A schema's value without a single type.
      type.kind === "STRING" && !isString && this.#hasSchema && !type.time
    ) {
      JSON.parse(text);
      buffer.bytes(bytes, start, end);
      return this.#span(start, end);
    }
    switch (type.kind) {
      case "BOOLEAN":
        if (text !== "true" && text !== "false") return Fit.NONE;
        buffer.boolean(text === "true");
        return this.#span(start, end);
      case "DOUBLE": {
        const value = this.#hasSchema && /^"(NaN|-?Infinity)"$/.test(text)
          ? Number(text.slice(1, -1))
          : exactDouble(text);
        if (value === null) return Fit.NONE;
        buffer.double(value);
        return String(value) === text ? this.#span(start, end) : end;
      }
      case "STRING": {
        const value: string = JSON.parse(text);
        if (!isString || !value.isWellFormed()) return Fit.NONE;
        if (type.time === undefined) {
          buffer.bytes(encodeUtf8(value));
          return quoted(value) === text ? this.#span(start, end) : end;
        }
        if (!this.#hasSchema) return Fit.NONE;
        const { convert } = encodingOf({ name: "", type }, true);
        buffer.bigint(convert(value) as bigint);
        return end;
      }
      case "BYTES":
        if (!isString || !this.#hasSchema) return Fit.NONE;
        buffer.bytes(decodeBase64(JSON.parse(text)));
        return end;
    }
    const value = exactUnscaled(text, type.kind === "DECIMAL" ? type.scale : 0);
    const isTime = type.kind !== "BIGINT" && type.kind !== "DECIMAL";
    if (value === null || isTime && !this.#hasSchema) return Fit.NONE;
    if (!isInRange(value, type)) return Fit.NONE;
    buffer.bigint(value);
    return type.kind === "BIGINT" && String(value) === text
      ? this.#span(start, end)
      : end;
  }

  /** Nulls and empty containers say nothing about a field's type, and lose nothing without a column. */
  #valueWithoutColumn(at: number): number {
    if (this.#isNull(at)) return at + 4;
    const end = valueEnd(this.bytes, at);
    const value = JSON.parse(decodeUtf8(this.bytes.subarray(at, end)));
    return isEmpty(value) ? end : Fit.NEW_FIELD;
  }

  #isNull(at: number): boolean {
    return at + 4 <= this.#end && this.view.getInt32(at) === 0x6e756c6c;
  }

  #hasLabel(at: number, { label, labelBytes }: ColumnNode): boolean {
    return at + labelBytes <= this.#end &&
      isSame(this.view, at, label, 0, labelBytes);
  }

  #text(start: number, end: number): string {
    const bytes = this.bytes;
    if (bytes[start] !== QUOTE) throw new SyntaxError("expected a string");
    for (let at = start; at < end; at++) {
      if (bytes[at] < SPACE) throw new SyntaxError("a control character");
    }
    return stringValue(bytes, start, end);
  }

  #span(start: number, end: number): number {
    this.spans[this.spansLength++] = start;
    return this.spans[this.spansLength++] = end;
  }
}

/** The JSON of a value that was read from a column, for a span of `JsonColumns`. */
export function scalarText(type: ColumnType, value: unknown): string {
  return type.kind === "STRING" ? quoted(value as string) : String(value);
}

export function isSame(
  a: DataView,
  aAt: number,
  b: DataView,
  bAt: number,
  count: number,
): boolean {
  let i = 0;
  for (; i + 4 <= count; i += 4) {
    if (a.getInt32(aAt + i, true) !== b.getInt32(bAt + i, true)) return false;
  }
  for (; i < count; i++) {
    if (a.getUint8(aAt + i) !== b.getUint8(bAt + i)) return false;
  }
  return true;
}

/** Unlike `skipBlanks`, it stops at the control characters that JSON forbids. */
function afterBlanks(bytes: Uint8Array, at: number): number {
  for (;; at++) {
    const byte = bytes[at];
    if (byte !== SPACE && byte !== 9 && byte !== 10 && byte !== 13) return at;
  }
}

function isEmpty(value: unknown): boolean {
  return typeof value === "object" &&
    (value === null || Object.values(value).every(isEmpty));
}

function isInRange(value: bigint, type: ColumnType): boolean {
  const size = value < 0n ? -value : value;
  switch (type.kind) {
    case "DECIMAL":
      return size < powerOfTen(type.precision);
    case "TIMESTAMP":
      return size <= TIME_MS_MAX;
    case "DATE":
      return size <= TIME_MS_MAX / DAY_MS;
    case "TIME":
      return value >= 0n && value < DAY_MS;
    default:
      return BigInt.asIntN(64, value) === value;
  }
}
