// Parses JSON values into SQL types directly from their bytes, so that numbers lose no
// digits.

import { decodeBase64 } from "../../../platform/base/bytes.ts";
import { fitDecimal, readDecimal } from "../../values/decimal.ts";
import {
  type Field,
  type SqlType,
  typeText,
  type Value,
} from "../../values/sql_type.ts";
import {
  compactText,
  eachField,
  eachItem,
  isNull,
  JsonError,
  sliceText,
  stringValue,
} from "../../values/json_scan.ts";

/** Reads the value between two positions. */
export type ReadJson = (
  bytes: Uint8Array,
  start: number,
  end: number,
) => Value;

const QUOTE = 0x22;

/** @throws {JsonError} From the returned function, for a value that the type does not accept. */
export function jsonReader(type: SqlType): ReadJson {
  const read = readerOf(type);
  return (bytes, start, end) =>
    isNull(bytes, start, end) ? null : read(bytes, start, end);
}

function readerOf(type: SqlType): ReadJson {
  const misfit = (text: string) =>
    new JsonError(
      `${JSON.stringify(text.slice(0, 60))} is no ${typeText(type)}`,
    );
  /** The text without its quotes, if it has any. */
  const bare = (bytes: Uint8Array, start: number, end: number) =>
    bytes[start] === QUOTE
      ? stringValue(bytes, start, end).trim()
      : sliceText(bytes, start, end);
  switch (type.kind) {
    case "BOOLEAN":
      return (bytes, start, end) => {
        const text = bare(bytes, start, end);
        if (/^true$/i.test(text)) return true;
        if (/^false$/i.test(text)) return false;
        throw misfit(text);
      };
    case "INT":
    case "DATE":
    case "TIME":
      return (bytes, start, end) => {
        const whole = smallWhole(bytes, start, end);
        if (whole !== null) return whole;
        const value = wholeOf(bare(bytes, start, end));
        if (value === null || BigInt.asIntN(32, value) !== value) {
          throw misfit(bare(bytes, start, end));
        }
        return Number(value);
      };
    case "BIGINT":
    case "TIMESTAMP": {
      const isTime = type.kind === "TIMESTAMP";
      return (bytes, start, end) => {
        const whole = smallWhole(bytes, start, end);
        if (whole !== null) return isTime ? whole : BigInt(whole);
        const value = wholeOf(bare(bytes, start, end));
        if (value === null || BigInt.asIntN(64, value) !== value) {
          throw misfit(bare(bytes, start, end));
        }
        return isTime ? Number(value) : value;
      };
    }
    case "DOUBLE":
      return (bytes, start, end) => {
        const plain = plainDouble(bytes, start, end);
        if (!Number.isNaN(plain)) return plain;
        const text = bare(bytes, start, end);
        const value = Number(text);
        if (text === "" || Number.isNaN(value) && text !== "NaN") {
          throw misfit(text);
        }
        return value;
      };
    case "DECIMAL":
      return (bytes, start, end) => {
        const text = bare(bytes, start, end);
        const decimal = readDecimal(text);
        const value = decimal && fitDecimal(decimal, type);
        if (value === null) throw misfit(text);
        return value;
      };
    case "STRING":
      // The text of any value.
      return (bytes, start, end) =>
        bytes[start] === QUOTE
          ? stringValue(bytes, start, end)
          : compactText(bytes, start, end);
    case "BYTES":
      return (bytes, start, end) => {
        const text = bare(bytes, start, end);
        try {
          return decodeBase64(text);
        } catch {
          throw misfit(text);
        }
      };
    case "ARRAY": {
      const readItem = jsonReader(type.item);
      return (bytes, start) => {
        const items: Value[] = [];
        eachItem(bytes, start, (at, end) => {
          items.push(readItem(bytes, at, end));
        });
        return items;
      };
    }
    case "MAP": {
      const readItem = jsonReader(type.value);
      return (bytes, start) => {
        const map = new Map<Value, Value>();
        eachField(bytes, start, (nameAt, nameEnd, at, end) => {
          const name = stringValue(bytes, nameAt, nameEnd);
          map.set(name, readItem(bytes, at, end));
        });
        return map;
      };
    }
    case "STRUCT":
      return structReader(type.fields);
  }
}

/** Names match in any case; the first one counts. */
function structReader(fields: readonly Field[]): ReadJson {
  const readers = fields.map((field) => jsonReader(field.type));
  const indexes = new Map(
    fields.map(({ name }, index) => [name.toUpperCase(), index]),
  );
  // An exact match wins over one that differs in case.
  const exact = new Map(fields.map(({ name }, index) => [name, index]));
  return (bytes, start) => {
    const values: Value[] = fields.map(() => null);
    const seen = new Set<number>();
    eachField(bytes, start, (nameAt, nameEnd, at, end) => {
      const name = stringValue(bytes, nameAt, nameEnd);
      const index = exact.get(name) ?? indexes.get(name.toUpperCase());
      if (index === undefined || seen.has(index)) return;
      seen.add(index);
      values[index] = readers[index](bytes, at, end);
    });
    return values;
  };
}

/** Parses up to nine plain digits, the usual case, without creating a string. */
function smallWhole(
  bytes: Uint8Array,
  start: number,
  end: number,
): number | null {
  const isNegative = bytes[start] === 0x2d;
  let at = isNegative ? start + 1 : start;
  if (end - at > 9 || at === end) return null;
  let value = 0;
  for (; at < end; at++) {
    const digit = bytes[at] - 0x30;
    if (digit < 0 || digit > 9) return null;
    value = value * 10 + digit;
  }
  return isNegative ? -value : value;
}

/** A fraction is truncated. */
function wholeOf(text: string): bigint | null {
  if (/^[+-]?\d+$/.test(text)) return BigInt(text.replace("+", ""));
  const decimal = readDecimal(text);
  return decimal && decimal.unscaled / 10n ** BigInt(decimal.scale);
}

/** Up to 15 digits and their power of ten are exact, so that one division rounds right; NaN for others. */
function plainDouble(bytes: Uint8Array, start: number, end: number): number {
  const first = bytes[start] === 0x2d ? start + 1 : start;
  if (end === first || end - first > 15) return NaN;
  let digits = 0;
  let divisor = 0;
  for (let at = first; at < end; at++) {
    const digit = bytes[at] - 0x30;
    if (digit >= 0 && digit <= 9) {
      digits = digits * 10 + digit;
      divisor *= 10;
    } else if (bytes[at] === 0x2e && divisor === 0 && at > first) divisor = 1;
    else return NaN;
  }
  return (first === start ? digits : -digits) / (divisor || 1);
}

/** For a column inferred as an integer from a sample: a fraction in another record is not silently truncated. */
export function guessedReader({ name, type }: Field): ReadJson {
  const read = jsonReader(type);
  if (type.kind !== "BIGINT") return read;
  return (bytes, start, end) => {
    const text = smallWhole(bytes, start, end) === null
      ? sliceText(bytes, start, end)
      : "";
    if (Math.abs(Number(text)) % 1 > 0) {
      throw new JsonError(`${text} is no BIGINT; declare ${name} as DOUBLE`);
    }
    return read(bytes, start, end);
  };
}
