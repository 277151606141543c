// Type conversions: explicit (CAST) and implicit.

import { fitBigint, fitInt } from "./integers.ts";
import { hasRounded } from "./rounded.ts";
import { decodeBase64 } from "../../platform/base/bytes.ts";
import {
  decimalOf,
  decimalToDouble,
  fitDecimal,
  powerOfTen,
  readDecimal,
  widerDecimal,
} from "./decimal.ts";
import { parseDate, parseTime, parseTimestamp } from "./iso_time.ts";
import { doubleText, textOf } from "./java_text.ts";
import {
  BIGINT,
  type DecimalType,
  DOUBLE,
  type Field,
  inheritRounded,
  isNumber,
  isTimeText,
  preciseDigits,
  ROUNDED,
  sameType,
  type SqlType,
  TIME_TEXT,
  type Value,
} from "./sql_type.ts";

/** Returns `null` for a value that the other type cannot hold. */
type Cast = (value: Value) => Value;

const DAY_MS = 86_400_000;
const WIDTH: { readonly [kind: string]: number } = {
  INT: 0,
  BIGINT: 1,
  DECIMAL: 2,
  DOUBLE: 3,
};

const same: Cast = (value) => value;

/** Is called with each value inside an ARRAY, MAP or STRUCT that a cast has turned into NULL. */
type OnFailedItem = (item: Value) => void;

/** The explicit CAST; `null` if there is no conversion between the types. */
export function castTo(
  from: SqlType,
  to: SqlType,
  onFailedItem?: OnFailedItem,
): Cast | null {
  if (from === to || sameType(from, to) && !hasRounded(from)) return same;
  const cast = castValue(from, to, onFailedItem);
  return cast === null ? null : (value) => value === null ? null : cast(value);
}

/**
 * The implicit widening of a narrower type to a wider one: INT, BIGINT, DECIMAL, DOUBLE,
 * also inside ARRAY, MAP and STRUCT.
 */
export function widenTo(from: SqlType, to: SqlType): Cast | null {
  return isWider(from, to) ? castTo(from, to) : null;
}

function isWider(from: SqlType, to: SqlType): boolean {
  if (sameType(from, to)) return true;
  if (isNumber(from) && isNumber(to)) {
    if (to.kind === "DECIMAL") {
      const own = decimalOf(from);
      return own !== null && sameType(widerDecimal(own, to), to);
    }
    return WIDTH[from.kind] < WIDTH[to.kind];
  }
  if (from.kind === "ARRAY" && to.kind === "ARRAY") {
    return isWider(from.item, to.item);
  }
  if (from.kind === "MAP" && to.kind === "MAP") {
    return isWider(from.key, to.key) && isWider(from.value, to.value);
  }
  if (from.kind === "STRUCT" && to.kind === "STRUCT") {
    return from.fields.every(({ name, type }) => {
      const own = to.fields.find((field) => field.name === name);
      return own !== undefined && isWider(type, own.type);
    });
  }
  return false;
}

function castValue(
  from: SqlType,
  to: SqlType,
  onFailedItem?: OnFailedItem,
): Cast | null {
  if (to.kind === "STRING") return from.kind === "BYTES" ? null : textOf(from);
  if (preciseDigits(from) !== null && to.kind === "TIME") {
    return (value) => parseTime((value as string).split("T")[1]);
  }
  if (from.kind === "STRING") return fromText(to);
  if (isNumber(from) && isNumber(to)) return numberCast(from, to);
  switch (`${from.kind} ${to.kind}`) {
    case "TIMESTAMP DATE":
      return (value) => Math.floor(value as number / DAY_MS);
    case "TIMESTAMP TIME":
      return (value) => ((value as number) % DAY_MS + DAY_MS) % DAY_MS;
    case "DATE TIMESTAMP":
      return (value) => value as number * DAY_MS;
  }
  if (from.kind === "ARRAY" && to.kind === "ARRAY") {
    const item = itemCast(from.item, to.item, onFailedItem);
    return item && ((value) => (value as readonly Value[]).map(item));
  }
  if (from.kind === "MAP" && to.kind === "MAP") {
    const key = itemCast(from.key, to.key, onFailedItem);
    const item = itemCast(from.value, to.value, onFailedItem);
    return key && item && ((value) =>
      new Map(
        [...value as ReadonlyMap<Value, Value>].map((
          [name, inner],
        ) => [key(name), item(inner)]),
      ));
  }
  return from.kind === "STRUCT" && to.kind === "STRUCT"
    ? structCast(from.fields, to.fields, onFailedItem)
    : null;
}

function itemCast(
  from: SqlType,
  to: SqlType,
  onFailedItem?: OnFailedItem,
): Cast | null {
  const cast = castTo(from, to, onFailedItem);
  if (cast === null || onFailedItem === undefined) return cast;
  return (item) => {
    const result = cast(item);
    if (result === null && item !== null) onFailedItem(item);
    return result;
  };
}

/** Matches fields by name; missing ones are NULL. */
function structCast(
  from: readonly Field[],
  to: readonly Field[],
  onFailedItem?: OnFailedItem,
): Cast | null {
  const casts: Cast[] = [];
  for (const { name, type } of to) {
    const index = from.findIndex((field) => field.name === name);
    if (index < 0) {
      casts.push(() => null);
      continue;
    }
    const cast = itemCast(from[index].type, type, onFailedItem);
    if (cast === null) return null;
    casts.push((value) => cast((value as readonly Value[])[index]));
  }
  return (value) => casts.map((cast) => cast(value));
}

function fromText(to: SqlType): Cast | null {
  const read = textReader(to);
  return read && ((value) => read((value as string).trim()));
}

function textReader(to: SqlType): ((text: string) => Value) | null {
  switch (to.kind) {
    case "BOOLEAN":
      return readBoolean;
    case "INT":
      return (text) => wholeOf(text, 32, Number);
    case "BIGINT":
      return (text) => wholeOf(text, 64, (value) => value);
    case "DOUBLE":
      return readDouble;
    case "DECIMAL":
      return (text) => {
        const decimal = readDecimal(text);
        return decimal && fitDecimal(decimal, to);
      };
    case "DATE":
      return parseDate;
    case "TIME":
      return parseTime;
    case "TIMESTAMP":
      return parseTimestamp;
    case "BYTES":
      return (text) => {
        try {
          return decodeBase64(text);
        } catch {
          return null;
        }
      };
    default:
      return null;
  }
}

/** Any prefix of `true` or `yes` is true; everything else is false. */
function readBoolean(text: string): boolean {
  const lower = text.toLowerCase();
  return lower !== "" && ("true".startsWith(lower) || "yes".startsWith(lower));
}

function readDouble(text: string): number | null {
  if (/^[+-]?(\d+\.?\d*|\.\d+)([eE][+-]?\d+)?$/.test(text)) return Number(text);
  return /^[+-]?(NaN|Infinity)$/.test(text) ? Number(text) : null;
}

function wholeOf(
  text: string,
  bits: number,
  make: (value: bigint) => Value,
): Value {
  if (!/^[+-]?\d+$/.test(text)) return null;
  const value = BigInt(text.replace("+", ""));
  return BigInt.asIntN(bits, value) === value ? make(value) : null;
}

function numberCast(from: SqlType, to: SqlType): Cast {
  if (from === ROUNDED) {
    const [double, whole] = [castTo(DOUBLE, to)!, castTo(BIGINT, to)!];
    return (value) => typeof value === "number" ? double(value) : whole(value);
  }
  if (from.kind === "DOUBLE") return fromDouble(to);
  if (from.kind === "DECIMAL") return fromDecimal(from, to);
  // INT or BIGINT.
  switch (to.kind) {
    case "INT":
      return (value) => fitInt(Number(value));
    case "BIGINT":
      return (value) => BigInt(value as number);
    case "DOUBLE":
      return (value) => Number(value);
    default: {
      const decimal = to as DecimalType;
      return (value) =>
        fitDecimal(
          { unscaled: BigInt(value as number | bigint), scale: 0 },
          decimal,
        );
    }
  }
}

function fromDecimal({ scale }: DecimalType, to: SqlType): Cast {
  const one = powerOfTen(scale);
  switch (to.kind) {
    case "INT":
      return (value) => fitInt(Number(value as bigint / one));
    case "BIGINT":
      return (value) => fitBigint(value as bigint / one);
    case "DOUBLE":
      return (value) => decimalToDouble(value as bigint, scale);
    default: {
      const decimal = to as DecimalType;
      return (value) =>
        fitDecimal({ unscaled: value as bigint, scale }, decimal);
    }
  }
}

/** The fraction is truncated. */
function fromDouble(to: SqlType): Cast {
  switch (to.kind) {
    case "INT":
      return (value) => fitInt(Math.trunc(value as number));
    case "BIGINT":
      return (value) =>
        Number.isFinite(value)
          ? fitBigint(BigInt(Math.trunc(value as number)))
          : null;
    default: {
      const decimal = to as DecimalType;
      return (value) => {
        const read = readDecimal(doubleText(value as number));
        return read && fitDecimal(read, decimal);
      };
    }
  }
}

/** The narrowest type that both widen to; `null` if there is none. */
export function commonType(a: SqlType, b: SqlType): SqlType | null {
  if (isTimeText(a) || isTimeText(b)) return commonTimeText(a, b);
  if (sameType(a, b) && !hasRounded(b)) return a;
  if (isNumber(a) && isNumber(b)) {
    if (a.kind === "DOUBLE" || b.kind === "DOUBLE") return { kind: "DOUBLE" };
    if (a.kind !== "DECIMAL" && b.kind !== "DECIMAL") {
      return inheritRounded({ kind: "BIGINT" }, [a, b]);
    }
    if (a === ROUNDED || b === ROUNDED) return DOUBLE;
    return widerDecimal(decimalOf(a)!, decimalOf(b)!);
  }
  if (a.kind === "ARRAY" && b.kind === "ARRAY") {
    const item = commonType(a.item, b.item);
    return item && { kind: "ARRAY", item };
  }
  if (a.kind === "MAP" && b.kind === "MAP") {
    const key = commonType(a.key, b.key);
    const value = commonType(a.value, b.value);
    return key && value && { kind: "MAP", key, value };
  }
  if (a.kind !== "STRUCT" || b.kind !== "STRUCT") return null;
  const fields: Field[] = [];
  for (const field of a.fields) {
    const other = b.fields.find(({ name }) => name === field.name);
    const type = other === undefined
      ? field.type
      : commonType(field.type, other.type);
    if (type === null) return null;
    fields.push({ name: field.name, type });
  }
  const added = b.fields.filter(({ name }) =>
    !a.fields.some((field) => field.name === name)
  );
  return { kind: "STRUCT", fields: [...fields, ...added] };
}

function commonTimeText(a: SqlType, b: SqlType): SqlType | null {
  const [x, y] = [a, b].map((type) =>
    type.kind === "TIMESTAMP" ? 3 : preciseDigits(type)
  );
  if (x !== null && y !== null) return x >= y ? a : b;
  return a.kind === b.kind ? TIME_TEXT : null;
}

/** Like `castTo`, with the casts and the booleans of standard SQL. */
export function checkedCast(
  from: SqlType,
  to: SqlType,
  onFailedItem?: OnFailedItem,
): Cast | null {
  if (from.kind === "BOOLEAN" && isNumber(to)) {
    const widen = castTo({ kind: "INT" }, to)!;
    return (value) => value === null ? null : widen(Number(value));
  }
  if (isNumber(from) && to.kind === "BOOLEAN") {
    return (value) => value === null ? null : value != 0;
  }
  if (from.kind === "BIGINT" && to.kind === "TIMESTAMP") {
    return (value) => typeof value === "bigint" ? Number(value) : null;
  }
  if (from.kind === "STRING" && to.kind === "BOOLEAN") {
    return (value) => {
      const text = (value as string | null)?.trim() ?? "";
      if (/^(t|true|y|yes|1)$/i.test(text)) return true;
      return /^(f|false|n|no|0)$/i.test(text) ? false : null;
    };
  }
  return castTo(from, to, onFailedItem);
}
