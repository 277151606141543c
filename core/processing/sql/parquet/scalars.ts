// The SQL types of Parquet's primitive columns, and the conversion of their physical values.
//
// Source: Apache Parquet format, "Logical Type Definitions".

import type { SchemaElement } from "hyparquet";
import { parseFloat16 } from "hyparquet/convert";
import { decodeUtf8, encodeHex } from "../../../platform/base/bytes.ts";
import { floatJson, fromTwosComplement } from "../../schemas/scalars.ts";
import { preciseText, timestampText } from "../../values/iso_time.ts";
import {
  BIGINT,
  BOOLEAN,
  BYTES,
  DOUBLE,
  INT,
  preciseTimestamp,
  type SqlType,
  STRING,
  TIMESTAMP,
  UINT64,
  type Value,
} from "../../values/sql_type.ts";

export interface Scalar {
  readonly type: SqlType;
  // deno-lint-ignore no-explicit-any -- the column's physical type decides it
  readonly convert: (value: any) => Value;
  /** Whether `convert` also takes the column's statistics, which then bound its values in SQL's order. */
  readonly isOrdered?: boolean;
  /** Whether `convert` only decodes UTF-8. */
  readonly isText?: boolean;
}

export type ScalarOf = (element: SchemaElement) => Scalar;

/** Of a column that has only nulls, as pandas writes it. It fits the type in any other file. Test for it by identity. */
export const ONLY_NULLS: SqlType = { kind: "INT" };

const DIGITS: Readonly<Record<string, 3 | 6 | 9>> = {
  MILLIS: 3,
  MICROS: 6,
  NANOS: 9,
};
/** How the format stores these logical types. */
const PHYSICAL_TYPES: Readonly<Record<string, readonly string[]>> = {
  TIMESTAMP: ["INT64"],
  TIME: ["INT32", "INT64"],
  DATE: ["INT32"],
  UUID: ["FIXED_LEN_BYTE_ARRAY", "BYTE_ARRAY"],
  FLOAT16: ["FIXED_LEN_BYTE_ARRAY"],
  INTERVAL: ["FIXED_LEN_BYTE_ARRAY"],
};
const JULIAN_DAY_OF_1970 = 2_440_588n;
const DAY_NANOS = 86_400_000_000_000n;
/** The range of a JavaScript date. */
const SECONDS_MAX = 8.64e12;

const plain = (type: SqlType): Scalar => ({
  type,
  convert: (value) => value,
  isOrdered: true,
});

export function scalarOf(element: SchemaElement): Scalar {
  const { type, converted_type: converted = "", logical_type: logical } =
    element;
  const [older, unit] = converted.split("_");
  const meaning = logical?.type ?? older;
  if (PHYSICAL_TYPES[meaning]?.includes(type!) === false) {
    throw new Error(
      `column ${element.name} stores ${meaning} as ${type}, which is not supported`,
    );
  }
  const digits = DIGITS[logical && "unit" in logical ? logical.unit : unit];
  if (meaning === "TIMESTAMP") {
    return timestampOf(
      digits,
      logical?.type !== "TIMESTAMP" || logical.isAdjustedToUTC,
    );
  }
  if (meaning === "UINT" || logical?.type === "INTEGER" && !logical.isSigned) {
    if (type === "INT64") {
      return {
        type: UINT64,
        convert: (value) => BigInt.asUintN(64, value),
        isOrdered: true,
      };
    }
    if ((logical?.type === "INTEGER" ? logical.bitWidth : Number(unit)) < 32) {
      return plain(INT);
    }
    return {
      type: BIGINT,
      convert: (value) => BigInt(value >>> 0),
      isOrdered: true,
    };
  }
  switch (meaning) {
    case "NULL":
      return plain(ONLY_NULLS);
    case "DATE":
      return plain({ kind: "DATE" });
    case "TIME":
      return digits === 3 ? plain({ kind: "TIME" }) : {
        type: STRING,
        convert: (count) => preciseText(count, digits).slice(11),
      };
    case "DECIMAL": {
      const { precision = 38, scale = 0 } = logical?.type === "DECIMAL"
        ? logical
        : element;
      return {
        type: { kind: "DECIMAL", precision, scale },
        convert: (value) =>
          value instanceof Uint8Array
            ? fromTwosComplement(value)
            : BigInt(value),
      };
    }
    case "FLOAT16":
      return { type: DOUBLE, convert: (bytes) => parseFloat16(bytes)! };
    case "INTERVAL":
      return { type: STRING, convert: durationText };
    case "UUID":
      return {
        type: STRING,
        convert: (bytes) =>
          encodeHex(bytes).replace(/^(.{8})(.{4})(.{4})(.{4})/, "$1-$2-$3-$4-"),
      };
    case "STRING":
    case "UTF8":
    case "ENUM":
    case "JSON":
      return {
        type: STRING,
        convert: (bytes) => decodeUtf8(bytes),
        isOrdered: type === "BYTE_ARRAY",
        isText: true,
      };
  }
  switch (type) {
    case "BOOLEAN":
      return { type: BOOLEAN, convert: Boolean };
    case "INT32":
      return plain(INT);
    case "INT64":
      return plain(BIGINT);
    case "FLOAT":
    case "DOUBLE":
      return plain(DOUBLE);
    case "INT96": {
      const { type, convert } = timestampOf(9, false);
      return {
        type,
        convert(value: bigint) {
          const day = value >> 64n;
          // Spark overflows for years beyond 287,564.
          if (day < 0n) throw new Error("an INT96 timestamp is out of range");
          return convert(
            (day - JULIAN_DAY_OF_1970) * DAY_NANOS + BigInt.asIntN(64, value),
          );
        },
      };
    }
    default:
      // A copy, so that a value that a query keeps does not keep its page.
      return { type: BYTES, convert: (bytes) => new Uint8Array(bytes) };
  }
}

/**
 * As `scalarOf`, for values that are printed, and not computed with. A 32-bit float keeps its own
 * digits, such as 19.99, and a timestamp without a zone stays without one.
 */
export function printedScalarOf(element: SchemaElement): Scalar {
  const { type, logical_type: logical } = element;
  if (type === "FLOAT") {
    return {
      type: DOUBLE,
      convert: (value) =>
        Number.isFinite(value) ? Number(floatJson(value, "plain")) : value,
    };
  }
  const scalar = scalarOf(element);
  const isLocal = logical?.type === "TIMESTAMP" && !logical.isAdjustedToUTC;
  return scalar.type !== TIMESTAMP || !isLocal ? scalar : {
    type: preciseTimestamp(6, false),
    convert: (count) => timestampText(scalar.convert(count) as number),
  };
}

/** An ISO 8601 duration, from unsigned counts of months, days and milliseconds. */
function durationText(bytes: Uint8Array): string {
  const view = new DataView(bytes.buffer, bytes.byteOffset, bytes.length);
  const [months, days, ms] = [0, 4, 8].map((at) => view.getUint32(at, true));
  return `P${months}M${days}DT${ms / 1000}S`;
}

function timestampOf(digits: 3 | 6 | 9, isUtc: boolean): Scalar {
  const countMax = SECONDS_MAX * 10 ** digits;
  return {
    type: digits === 3 ? TIMESTAMP : preciseTimestamp(digits, isUtc),
    convert(count: bigint) {
      if (Math.abs(Number(count)) > countMax) {
        throw new Error(`the timestamp ${count} is out of range`);
      }
      return digits === 3 ? Number(count) : preciseText(count, digits);
    },
    isOrdered: true,
  };
}
