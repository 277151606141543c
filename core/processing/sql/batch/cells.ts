// Stores SQL values in SQLite cells without loss, so that SQLite's equality and order are
// those of the values.

import type { Cell } from "../../../platform/host/scratch_database.ts";
import {
  DOUBLE,
  ROUNDED,
  type SqlType,
  type Value,
} from "../../values/sql_type.ts";

interface CellCodec {
  encode(value: Value): Cell;
  decode(cell: Cell): Value;
}

/** The most digits of a DECIMAL that is stored as an integer. */
const INTEGER_DIGITS_MAX = 18;

// The runtime truncates a string at NUL, so NUL is escaped in a way that keeps the order.
// deno-lint-ignore no-control-regex -- see above
const NEEDS_ESCAPE = /[\0\x01]/;

const strings: CellCodec = {
  encode: (value) =>
    value !== null && NEEDS_ESCAPE.test(value as string)
      ? (value as string).replaceAll("\x01", "\x01\x03").replaceAll(
        "\0",
        "\x01\x02",
      )
      : value as string | null,
  decode: (cell) =>
    (cell as string | null)?.includes("\x01")
      ? (cell as string).replaceAll("\x01\x02", "\0").replaceAll(
        "\x01\x03",
        "\x01",
      )
      : cell,
};

const unchanged: CellCodec = {
  encode: (value) => value as Cell,
  decode: (cell) => cell,
};

function codec(
  encode: CellCodec["encode"],
  decode: CellCodec["decode"],
): CellCodec {
  return {
    encode: (value) => value === null ? null : encode(value),
    decode: (cell) => cell === null ? null : decode(cell),
  };
}

const complement = (digits: string) =>
  digits.replaceAll(/\d/g, (digit) => `${9 - Number(digit)}`);

/** A sign letter, the number of digits, and the digits; complemented below zero. */
const wideDecimals = codec(
  (value) => {
    const number = value as bigint;
    const digits = String(number < 0n ? -number : number);
    const text = String(digits.length).padStart(5, "0") + digits;
    return number < 0n ? `N${complement(text)}` : `P${text}`;
  },
  (cell) => {
    const digits = (cell as string).slice(6);
    return (cell as string)[0] === "N"
      ? -BigInt(complement(digits))
      : BigInt(digits);
  },
);

export function cellCodec(type: SqlType): CellCodec {
  if (type === ROUNDED) {
    const { encode } = cellCodec(DOUBLE);
    return { encode, decode: (cell) => cell === "NaN" ? NaN : cell };
  }
  switch (type.kind) {
    case "BOOLEAN":
      return codec(Number, Boolean);
    case "INT":
    case "DATE":
    case "TIME":
    case "TIMESTAMP":
      return codec((value) => value as number, Number);
    case "DOUBLE":
      // SQLite turns NaN into NULL. As text it sorts after all numbers.
      return codec(
        (value) => value !== value ? "NaN" : value as number,
        Number,
      );
    case "DECIMAL":
      return type.precision <= INTEGER_DIGITS_MAX ? unchanged : wideDecimals;
    case "BIGINT":
    case "BYTES":
      return unchanged;
    case "STRING":
      return strings;
    default:
      return codec(
        (value) => packed(value),
        (cell) => unpacked(cell as string),
      );
  }
}

/** Any value as JSON text. Strings carry a tag for what JSON cannot express. */
export function packed(value: Value): string {
  return JSON.stringify(value, (_key, inner) => {
    if (typeof inner === "string") return `s${inner}`;
    if (typeof inner === "bigint") return `i${inner}`;
    if (typeof inner === "number" && !Number.isFinite(inner)) {
      return `d${inner}`;
    }
    if (inner instanceof Uint8Array) return `b${inner.toHex()}`;
    return inner instanceof Map ? { entries: [...inner] } : inner;
  });
}

export function unpacked(text: string): Value {
  return JSON.parse(text, (_key, inner) => {
    if (typeof inner !== "string") {
      return Array.isArray(inner?.entries) ? new Map(inner.entries) : inner;
    }
    const rest = inner.slice(1);
    if (inner[0] === "s") return rest;
    if (inner[0] === "i") return BigInt(rest);
    return inner[0] === "d" ? Number(rest) : Uint8Array.fromHex(rest);
  });
}
