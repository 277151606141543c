// The JSON that Debezium's PostgreSQL connector writes for each type, with its default settings and
// Kafka Connect's `JsonConverter`.
//
// Source: Debezium's manual, "PostgreSQL connector", "Data type mappings", and its records.

import { decodeHex, encodeBase64 } from "../../../platform/base/bytes.ts";
import { formatJavaDouble } from "../../../platform/base/java_double.ts";
import { DAY_MS } from "../../../platform/base/units.ts";
import type { ValueType } from "../../../platform/host/postgres.ts";
import {
  asArray,
  asBoolean,
  asMap,
  asNumber,
  asString,
  type ToJson,
} from "./values.ts";

const UNAVAILABLE = "__debezium_unavailable_value";
const DAYS_PER_MONTH = 365.25 / 12;
const STRING_TYPES = new Set(
  `text varchar bpchar char name citext uuid json jsonb xml ltree tsvector inet cidr macaddr macaddr8
  int4range int8range numrange daterange tsrange tstzrange`.split(/\s+/),
);

export interface DebeziumType {
  readonly toJson: ToJson;
  /** Stands for a `NOT NULL` column that the old row of a delete lacks. */
  readonly zero: string;
  /** Stands for a large value that an update has not changed. */
  readonly unavailable: string;
}

/** `null` for a type whose columns Debezium leaves out. */
export function debeziumType(
  type: ValueType,
  columnModifier: number,
): DebeziumType | null {
  const modifier = columnModifier === -1 ? type.modifier : columnModifier;
  const of = (
    toJson: ToJson,
    zero: string,
    unavailable = "null",
  ): DebeziumType => ({ toJson, zero: toJson(zero), unavailable });
  if (type.element !== null) {
    const element = debeziumType(type.element, modifier);
    return element &&
      of(
        asArray(type.element, element.toJson),
        "{}",
        unavailableArray(type.element, element),
      );
  }
  if (type.isEnum || STRING_TYPES.has(type.name)) {
    return of(asString, "", asString(UNAVAILABLE));
  }
  const isMilliseconds = modifier >= 0 && modifier <= 3;
  switch (type.name) {
    case "bool":
      return of(asBoolean, "f");
    case "int2":
    case "int4":
    case "int8":
    case "oid":
      return of(asNumber, "0");
    case "float4":
    case "float8":
      return of((text) => asNumber(formatJavaDouble(Number(text))), "0");
    case "numeric":
      return of(
        asDecimal(
          modifier === -1 ? null : ((modifier - 4 & 0x7ff) ^ 1024) - 1024,
        ),
        "0",
      );
    case "money":
      return of(
        (text) =>
          unscaledJson(
            BigInt(text.replace(/\D/g, "")) * (/[-(]/.test(text) ? -1n : 1n),
          ),
        "0",
      );
    case "bytea":
      return of(
        (text) => bytesJson(decodeHex(text.slice(2))),
        "\\x",
        `"${btoa(UNAVAILABLE)}"`,
      );
    case "bit":
    case "varbit":
      return of(modifier === 1 ? (text) => `${text === "1"}` : asBits, "");
    case "hstore":
      return of((text) => asString(asMap(text)), "", asString(UNAVAILABLE));
    case "date":
      return of(
        (text) =>
          text.endsWith("infinity")
            ? (text[0] === "-" ? "-2147472691" : "2146033979")
            : `${daysOf(text)}`,
        "1970-01-01",
      );
    case "time":
      return of(
        (text) => `${microsecondsOf(text) / (isMilliseconds ? 1000 : 1)}`,
        "00:00:00",
      );
    case "timetz":
      return of(asUtcTime, "00:00:00+00");
    case "timestamp":
      return of(
        (text) => asEpochTime(text, isMilliseconds),
        "1970-01-01 00:00:00",
      );
    case "timestamptz":
      return {
        toJson: (text) => asUtcTimestamp(text, modifier === -1 ? 6 : modifier),
        zero: '"1970-01-01T00:00:00Z"',
        unavailable: "null",
      };
    case "interval":
      return of(asInterval, "PT0S");
    case "point":
      return of(asPoint, "(0,0)");
    default:
      return null;
  }
}

function unavailableArray({ name }: ValueType, element: DebeziumType): string {
  if (name === "uuid") return '["b68a35a7-17ad-35b3-af2a-ae46edb4545a"]';
  if (name === "int4" || name === "int8") {
    return `[${Array.from(UNAVAILABLE, (letter) => letter.charCodeAt(0))}]`;
  }
  return element.unavailable === "null" ? "null" : `[${element.unavailable}]`;
}

function bytesJson(bytes: Uint8Array): string {
  return `"${encodeBase64(bytes)}"`;
}

/** The fewest bytes that hold an integer in two's complement, the highest first. */
function unscaledJson(value: bigint): string {
  const magnitude = (value < 0n ? ~value : value).toString(16);
  const byteCount = (magnitude.length + (magnitude[0] >= "8" ? 2 : 1)) >> 1;
  return bytesJson(
    decodeHex(
      BigInt.asUintN(8 * byteCount, value).toString(16).padStart(
        2 * byteCount,
        "0",
      ),
    ),
  );
}

/** @param scale The column's; `null` if each value has its own. */
function asDecimal(scale: number | null): ToJson {
  return (text) => {
    if (!/\d$/.test(text)) return "null";
    const [whole, decimals = ""] = text.split(".");
    let length = decimals.length;
    while (scale === null && decimals[length - 1] === "0") length--;
    const fraction = decimals.slice(0, length);
    const digits = BigInt(whole + fraction);
    if (scale === null) {
      return `{"scale":${fraction.length},"value":${unscaledJson(digits)}}`;
    }
    return unscaledJson(scale < 0 ? digits / 10n ** BigInt(-scale) : digits);
  };
}

/** The lowest byte first, without the zeros at the high end. */
function asBits(text: string): string {
  const bits = text.replace(/^0+/, "");
  return bytesJson(Uint8Array.from(
    { length: Math.ceil(bits.length / 8) },
    (_, index) =>
      parseInt(
        bits.slice(
          Math.max(bits.length - 8 * index - 8, 0),
          bits.length - 8 * index,
        ),
        2,
      ),
  ));
}

/** The year of a date, where 1 BC is 0, its month and its day. */
function dateOf(text: string): [number, number, number] {
  const dash = text.indexOf("-"), year = Number(text.slice(0, dash));
  return [
    text.endsWith("BC") ? 1 - year : year,
    Number(text.slice(dash + 1, dash + 3)),
    Number(text.slice(dash + 4, dash + 6)),
  ];
}

/** Days since 1970. The calendar repeats every 400 years, which keeps each year within the range of `Date`. */
function daysOf(text: string): number {
  const [year, month, day] = dateOf(text),
    cycles = Math.floor((year - 2000) / 400);
  return Date.UTC(year - 400 * cycles, month - 1, day) / DAY_MS +
    146_097 * cycles;
}

/** The time of day in a time or a timestamp. */
function microsecondsOf(text: string): number {
  const [, hours, minutes, seconds, fraction = ""] =
    /(\d\d):(\d\d):(\d\d)(?:\.(\d+))?/.exec(text)!;
  return ((Number(hours) * 60 + Number(minutes)) * 60 + Number(seconds)) * 1e6 +
    Number(fraction.padEnd(6, "0"));
}

function asEpochTime(text: string, isMilliseconds: boolean): string {
  if (text.endsWith("infinity")) {
    const [past, future] = isMilliseconds
      ? ["-9223372036832400000", "9223372036825200000"]
      : [`${-(2n ** 63n)}`, `${2n ** 63n - 1n}`];
    return text[0] === "-" ? past : future;
  }
  const microseconds = BigInt(daysOf(text)) * 86_400_000_000n +
    BigInt(microsecondsOf(text));
  return `${isMilliseconds ? microseconds / 1000n : microseconds}`;
}

function asUtcTimestamp(text: string, digitCount: number): string {
  const [, date, time, fraction = ""] =
    /(-\d\d-\d\d) ([\d:]+)(?:\.(\d+))?/.exec(text) ?? [];
  if (date === undefined) return `"${text}"`;
  const [year] = dateOf(text), digits = fraction.padEnd(digitCount, "0");
  const sign = year < 0 ? "-" : year > 9999 ? "+" : "";
  return `"${sign}${`${Math.abs(year)}`.padStart(4, "0")}${date}T${time}${
    digits === "" ? "" : "."
  }${digits}Z"`;
}

function asUtcTime(text: string): string {
  const [, time, fraction = "", sign, zone] = /^([\d:]+)(\.\d+)?([+-])(.*)$/
    .exec(text)!;
  const offsetUs = microsecondsOf(`${zone}:00:00`) * (sign === "-" ? -1 : 1);
  return `"${
    new Date((microsecondsOf(time) - offsetUs) / 1000).toISOString().slice(
      11,
      19,
    )
  }${fraction}Z"`;
}

/** Microseconds, from ISO 8601. */
function asInterval(text: string): string {
  const parts =
    /^P(?:(.+)Y)?(?:([^T]+)M)?(?:(.+)D)?(?:T(?:(.+)H)?(?:(.+)M)?(?:(.+)S)?)?$/
      .exec(text);
  if (parts === null) return "null";
  const [years, months, days, hours, minutes, seconds] = parts.slice(1).map((
    part,
  ) => Number(part ?? 0));
  const wholeMinutes =
    (((years * 12 + months) * DAYS_PER_MONTH + days) * 24 + hours) * 60 +
    minutes;
  return `${
    BigInt(Math.round(wholeMinutes * 60)) * 1_000_000n +
    BigInt(Math.round(seconds * 1e6))
  }`;
}

/** The coordinates, and the same in the "well-known binary" form. */
function asPoint(text: string): string {
  const [x, y] = text.slice(1, -1).split(",").map(Number);
  const binary = new DataView(
    Uint8Array.from({ length: 21 }, (_, index) => index < 2 ? 1 : 0).buffer,
  );
  binary.setFloat64(5, x, true);
  binary.setFloat64(13, y, true);
  const [xJson, yJson] = [x, y].map((each) => asNumber(formatJavaDouble(each)));
  return `{"x":${xJson},"y":${yJson},"wkb":${
    bytesJson(new Uint8Array(binary.buffer))
  },"srid":null}`;
}
