// Converts a row's JSON to Avro without building objects, which is several times as fast as
// `AvroEncoder`. It handles the common forms of values itself, and gives the others to that encoder.

import { encodeUtf8 } from "../../platform/base/bytes.ts";
import { utcMs } from "../../platform/base/iso_date.ts";
import { KIB } from "../../platform/base/units.ts";
import { writeVarint, writeVarlong } from "../../platform/base/varint.ts";
import { AvroEncoder } from "../../processing/schemas/avro/avro_encoder.ts";
import {
  type AvroField,
  type AvroType,
  fieldsOf,
  kindOf,
  symbolsOf,
} from "../../processing/schemas/avro/avro_types.ts";
import {
  type TimeType,
  timeTypeOf,
} from "../../processing/schemas/avro/logical_types.ts";
import { SchemaMismatchError } from "../../processing/schemas/errors.ts";
import { parseExactJson } from "../../processing/schemas/exact_json.ts";
import {
  skipBlanks,
  sliceText,
  valueEnd,
} from "../../processing/values/json_scan.ts";
import { withAvroTimes } from "./schema_times.ts";

/** Writes the value that begins here. @returns The position after it, or `UNUSUAL`. */
type Write = (json: Uint8Array, at: number) => number;

const UNUSUAL = -1;
/** A typed array ignores writes beyond its end, so the size is checked only once. */
const OUTPUT_BYTES = 256 * KIB;
/** A double holds this many digits, and their power of ten, exactly. */
const DIGITS_MAX = 15;
/** Deeper values are left to the encoder, which also ends a recursive type. */
const DEPTH_MAX = 4;
const [SPACE, QUOTE, PLUS, COMMA, MINUS, POINT, ZERO, COLON] = encodeUtf8(
  ' "+,-.0:',
);
const [OPEN_ARRAY, BACKSLASH, OPEN_OBJECT, CLOSE_ARRAY] = encodeUtf8("[\\{]");
const [LETTER_E, LETTER_F, LETTER_N, LETTER_T, CAPITAL_T, CAPITAL_Z] =
  encodeUtf8("efntTZ");
const LOWER_CASE_BIT = 0x20;

export class AvroTranscoder {
  readonly #out = new Uint8Array(OUTPUT_BYTES);
  readonly #view = new DataView(this.#out.buffer);
  readonly #encoder = new AvroEncoder();
  readonly #writers = new Map<AvroType, Write>();
  readonly #write: Write;
  readonly #frameBytes: number;
  #size = 0;
  /** What `#readNumber` has found. */
  #number = 0;

  /** @param frame Precedes each result. */
  constructor(type: AvroType, frame: Uint8Array) {
    this.#out.set(frame);
    this.#frameBytes = frame.length;
    this.#write = this.#writerOf(type, 0);
  }

  /**
   * @param json Valid JSON.
   * @returns The bytes, valid until the next call; `null` if the value is large or does not match.
   */
  transcode(json: Uint8Array): Uint8Array | null {
    this.#size = this.#frameBytes;
    try {
      this.#write(json, skipBlanks(json, 0));
    } catch (error) {
      if (error instanceof SchemaMismatchError || error instanceof RangeError) {
        return null;
      }
      throw error;
    }
    return this.#size > OUTPUT_BYTES
      ? null
      : new Uint8Array(this.#view.buffer, 0, this.#size);
  }

  /** The result handles any value. */
  #writerOf(type: AvroType, depth: number): Write {
    const known = this.#writers.get(type);
    if (known !== undefined) return known;
    const common = depth > DEPTH_MAX ? null : this.#commonWriterOf(type, depth);
    const write: Write = (json, at) => {
      const size = this.#size;
      const end = common === null ? UNUSUAL : common(json, at);
      if (end !== UNUSUAL) return end;
      this.#size = size;
      return this.#writeUnusual(type, json, at);
    };
    this.#writers.set(type, write);
    return write;
  }

  #writeUnusual(type: AvroType, json: Uint8Array, at: number): number {
    const end = valueEnd(json, at);
    const value = withAvroTimes(type, parseExactJson(sliceText(json, at, end)));
    this.#append(this.#encoder.encode(type, value, "plain"));
    return end;
  }

  #append(bytes: Uint8Array): void {
    this.#out.set(bytes, this.#size);
    this.#size += bytes.length;
  }

  #commonWriterOf(type: AvroType, depth: number): Write | null {
    const kind = kindOf(type), out = this.#out;
    switch (kind) {
      case "boolean":
        return (json, at) => {
          if (json[at] !== LETTER_T && json[at] !== LETTER_F) return UNUSUAL;
          out[this.#size++] = json[at] === LETTER_T ? 1 : 0;
          return at + (json[at] === LETTER_T ? 4 : 5);
        };
      case "int":
      case "long": {
        const time = timeTypeOf(type);
        const writeTime = time === null || time.form === "time"
          ? null
          : this.#timeWriter(time);
        return (json, at) => {
          if (json[at] === QUOTE) return writeTime?.(json, at) ?? UNUSUAL;
          const end = this.#readNumber(json, at), number = this.#number;
          const fits = kind === "int"
            ? number === (number | 0)
            : Number.isInteger(number);
          if (end === UNUSUAL || !fits) return UNUSUAL;
          this.#size = writeVarlong(out, this.#size, number);
          return end;
        };
      }
      case "float":
      case "double":
        return (json, at) => {
          let end = this.#readNumber(json, at), number = this.#number;
          if (end === UNUSUAL) {
            number = Number(sliceText(json, at, end = valueEnd(json, at)));
            if (!Number.isFinite(Math.fround(number))) return UNUSUAL;
          }
          if (kind === "float") this.#view.setFloat32(this.#size, number, true);
          else this.#view.setFloat64(this.#size, number, true);
          this.#size += kind === "float" ? 4 : 8;
          return end;
        };
      case "string":
        return (json, at) => {
          if (json[at] !== QUOTE) return UNUSUAL;
          let end = ++at;
          for (; json[end] !== QUOTE; end++) {
            if (json[end] === BACKSLASH) return UNUSUAL;
          }
          let size = writeVarint(out, this.#size, end - at);
          while (at < end) out[size++] = json[at++];
          this.#size = size;
          return end + 1;
        };
      case "enum": {
        const symbols = symbolsOf(type).map(jsonBytes);
        return (json, at) => {
          const index = indexOfText(symbols, json, at, 0);
          if (index < 0) return UNUSUAL;
          this.#size = writeVarint(out, this.#size, index);
          return at + symbols[index].length;
        };
      }
      case "union": {
        const ofNull = type.types.findIndex((each) => kindOf(each) === "null");
        if (type.types.length !== 2 || ofNull < 0) return null;
        const write = this.#writerOf(type.types[1 - ofNull], depth);
        return (json, at) => {
          const isNull = json[at] === LETTER_N;
          this.#size = writeVarint(
            out,
            this.#size,
            isNull ? ofNull : 1 - ofNull,
          );
          return isNull ? at + 4 : write(json, at);
        };
      }
      case "array":
        return this.#arrayWriter(this.#writerOf(type.itemsType, depth + 1));
      case "record":
        return this.#recordWriter(fieldsOf(type), depth);
      default:
        return null;
    }
  }

  #arrayWriter(write: Write): Write {
    return (json, start) => {
      if (json[start] !== OPEN_ARRAY) return UNUSUAL;
      const first = skipBlanks(json, start + 1);
      let count = 0, at = first;
      for (; json[at] !== CLOSE_ARRAY; count++) {
        at = nextMember(json, valueEnd(json, at));
      }
      if (count > 0) this.#size = writeVarint(this.#out, this.#size, count);
      for (at = first; count > 0; count--) {
        at = nextMember(json, write(json, at));
      }
      this.#out[this.#size++] = 0;
      return at + 1;
    };
  }

  #recordWriter(fields: readonly AvroField[], depth: number): Write {
    const names = fields.map(({ name }) => jsonBytes(name));
    const writers = fields.map(({ type }) => this.#writerOf(type, depth + 1));
    /** The bytes of each field that a row has lacked. */
    const defaults: Uint8Array[] = [];
    /** Where the values begin that came before their turn, and otherwise 0. */
    const starts = new Int32Array(fields.length);
    /** The field that came first, and the one after each field, in the previous row. */
    const successors = new Int32Array(fields.length + 1);
    return (json, start) => {
      if (json[start] !== OPEN_OBJECT) return UNUSUAL;
      for (let index = 0; index < starts.length; index++) starts[index] = 0;
      let at = skipBlanks(json, start + 1), next = 0;
      for (let index = -1; json[at] === QUOTE; at = nextMember(json, at)) {
        index = successors[index + 1] = indexOfText(
          names,
          json,
          at,
          Math.max(0, successors[index + 1]),
        );
        if (index < next || starts[index] !== 0) return UNUSUAL;
        at = skipBlanks(json, skipBlanks(json, at + names[index].length) + 1);
        at = index === next
          ? writers[next++](json, at)
          : valueEnd(json, starts[index] = at);
      }
      for (; next < fields.length; next++) {
        if (starts[next] !== 0) writers[next](json, starts[next]);
        else this.#append(defaults[next] ??= this.#defaultOf(fields[next]));
      }
      return at + 1;
    };
  }

  #defaultOf({ type, default: value = null }: AvroField): Uint8Array {
    return this.#encoder.encode(type, value, "default");
  }

  /** Reads a short number without an exponent into `#number`. */
  #readNumber(json: Uint8Array, start: number): number {
    const first = json[start] === MINUS ? start + 1 : start;
    let digits = 0, divisor = 0, at = first;
    for (; at < json.length; at++) {
      const digit = json[at] - ZERO;
      if (digit >= 0 && digit <= 9) {
        digits = digits * 10 + digit;
        divisor *= 10;
      } else if (json[at] === POINT) divisor = 1;
      else if ((json[at] | LOWER_CASE_BIT) === LETTER_E) return UNUSUAL;
      else break;
    }
    this.#number = (first === start ? digits : -digits) / (divisor || 1);
    return at === first || at - first > DIGITS_MAX ? UNUSUAL : at;
  }

  /** For a date, or a timestamp in UTC or without a zone, with all its digits: `2027-01-05 10:00:00.25+00`. */
  #timeWriter({ form, digits }: TimeType): Write {
    const unit = 10 ** digits;
    let lastDate = NaN, lastDay = NaN;
    return (json, quote) => {
      const at = quote + 1;
      if (json[at + 4] !== MINUS || json[at + 7] !== MINUS) return UNUSUAL;
      const year = 100 * twoDigits(json, at) + twoDigits(json, at + 2);
      const month = twoDigits(json, at + 5), day = twoDigits(json, at + 8);
      if (lastDate !== (lastDate = (year * 100 + month) * 100 + day)) {
        lastDay = (utcMs(year, month, day) ?? NaN) / 86_400_000;
      }
      let count = lastDay, end = at + 10;
      if (form !== "date") {
        const hour = twoDigits(json, at + 11),
          minute = twoDigits(json, at + 14),
          second = twoDigits(json, at + 17);
        if (
          json[end] !== CAPITAL_T && json[end] !== SPACE ||
          json[at + 13] !== COLON || json[at + 16] !== COLON ||
          hour > 23 || minute > 59 || second > 59
        ) return UNUSUAL;
        count = (((count * 24 + hour) * 60 + minute) * 60 + second) * unit;
        if (!(Math.abs(count) < Number.MAX_SAFE_INTEGER - unit)) return UNUSUAL;
        end = at + 19;
        if (json[end] === POINT && isDigit(json[end + 1])) {
          for (let scale = unit; isDigit(json[++end]) && scale > 1;) {
            count += (json[end] - ZERO) * (scale /= 10);
          }
        }
        if (form === "timestamp") end = afterUtc(json, end);
      }
      if (json[end] !== QUOTE || Number.isNaN(count)) return UNUSUAL;
      this.#size = writeVarlong(this.#out, this.#size, count);
      return end + 1;
    };
  }
}

function jsonBytes(text: string): Uint8Array {
  return encodeUtf8(JSON.stringify(text));
}

/** Which of the texts begins at this position; -1 if none. @param likely The index to try first. */
function indexOfText(
  texts: readonly Uint8Array[],
  json: Uint8Array,
  at: number,
  likely: number,
): number {
  for (let step = 0; step < texts.length; step++) {
    const index = (likely + step) % texts.length, text = texts[index];
    let size = 0;
    while (size < text.length && json[at + size] === text[size]) size++;
    if (size === text.length) return index;
  }
  return -1;
}

/** From the end of a value to the next name or item, or to the closing bracket. */
function nextMember(json: Uint8Array, end: number): number {
  const at = skipBlanks(json, end);
  return json[at] === COMMA ? skipBlanks(json, at + 1) : at;
}

function isDigit(byte: number): boolean {
  return byte >= ZERO && byte <= ZERO + 9;
}

/** NaN for anything else. */
function twoDigits(json: Uint8Array, at: number): number {
  return isDigit(json[at]) && isDigit(json[at + 1])
    ? 10 * (json[at] - ZERO) + json[at + 1] - ZERO
    : NaN;
}

/** Passes over `Z`, `+00` or `+00:00`. */
function afterUtc(json: Uint8Array, at: number): number {
  if (json[at] === CAPITAL_Z) return at + 1;
  if (json[at] !== PLUS || twoDigits(json, at + 1) !== 0) return at;
  return json[at + 3] === COLON && twoDigits(json, at + 4) === 0
    ? at + 6
    : at + 3;
}
