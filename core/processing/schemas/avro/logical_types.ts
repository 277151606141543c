// Avro's logical types in JSON: decimals as exact numbers, dates and times in ISO 8601.

import { decimalText, powerOfTen, rescale } from "../../values/decimal.ts";
import {
  type DateParts,
  isoDateParts,
  isoTimeParts,
  timestampOf,
} from "../../../platform/base/iso_date.ts";
import { dateText, pad } from "../../values/iso_time.ts";
import { SchemaMismatchError } from "../errors.ts";
import { mismatch, toDecimal, toTwosComplement } from "../scalars.ts";
import type { JsonStyle } from "../schema.ts";
import { attributesOf, type AvroType, kindOf } from "./avro_types.ts";

export interface DecimalType {
  readonly precision: number;
  readonly scale: number;
}

const PRECISION_MAX = 1000;

/** `null` for other types, and for an invalid decimal, which the specification says to ignore. */
export function decimalTypeOf(type: AvroType): DecimalType | null {
  const { logicalType, precision = 64, scale = 0 } = attributesOf(type) as
    & Partial<DecimalType>
    & { logicalType?: string };
  const isValid = logicalType === "decimal" &&
    ["bytes", "fixed"].includes(kindOf(type)) &&
    [precision, scale].every(Number.isInteger) &&
    scale >= 0 && scale <= precision && precision <= PRECISION_MAX;
  return isValid ? { precision, scale } : null;
}

/** @param sizeBytes The size of a `fixed`. */
export function decimalBytes(
  value: unknown,
  { precision, scale }: DecimalType,
  sizeBytes: number | undefined,
  style: JsonStyle,
): Uint8Array {
  const given = toDecimal(value);
  const unscaled = rescale(given.unscaled, given.scale, scale);
  const text = decimalText(given.unscaled, given.scale);
  if (
    style !== "sql" && rescale(unscaled, scale, given.scale) !== given.unscaled
  ) {
    throw new SchemaMismatchError(
      `${text} has more than ${scale} decimal places`,
    );
  }
  const bytes = toTwosComplement(unscaled);
  const isTooLarge = (unscaled < 0n ? -unscaled : unscaled) >=
      powerOfTen(precision) || bytes.length > (sizeBytes ?? Infinity);
  if (isTooLarge) {
    throw new SchemaMismatchError(`${text} has more than ${precision} digits`);
  }
  if (sizeBytes === undefined) return bytes;
  const padded = new Uint8Array(sizeBytes).fill(unscaled < 0n ? 0xff : 0);
  padded.set(bytes, sizeBytes - bytes.length);
  return padded;
}

export interface TimeType {
  readonly form: "date" | "time" | "timestamp" | "local-timestamp";
  /** The decimal places of a second. */
  readonly digits: number;
}

const DAY_SECONDS = 86_400;
/** The days of the years 1 to 9999. */
const [FIRST_DAY, LAST_DAY] = [-719_162, 2_932_896];
const DIGITS: Readonly<Record<string, number>> = {
  millis: 3,
  micros: 6,
  nanos: 9,
};

export function timeTypeOf(type: AvroType): TimeType | null {
  const name = String(attributesOf(type).logicalType);
  const isInt = name === "date" || name === "time-millis";
  if (kindOf(type) !== (isInt ? "int" : "long")) return null;
  if (name === "date") return { form: name, digits: 0 };
  const match = /^(time|timestamp|local-timestamp)-(millis|micros|nanos)$/
    .exec(name);
  return match &&
    { form: match[1] as TimeType["form"], digits: DIGITS[match[2]] };
}

/** The JSON of a date or time. A value outside the calendar or the day stays a number. */
export function timeJson(
  value: number | bigint,
  { form, digits }: TimeType,
): string {
  if (form === "date") {
    const isInRange = value >= FIRST_DAY && value <= LAST_DAY;
    return isInRange ? `"${dateText(Number(value))}"` : String(value);
  }
  const unit = 10 ** digits;
  const rest = typeof value === "number"
    ? value % unit
    : Number(value % BigInt(unit));
  const whole = typeof value === "number"
    ? (value - rest) / unit
    : Number(value / BigInt(unit));
  const seconds = rest < 0 ? whole - 1 : whole;
  const day = Math.floor(seconds / DAY_SECONDS);
  if (form === "time" ? day !== 0 : day < FIRST_DAY || day > LAST_DAY) {
    return String(value);
  }
  const ofDay = seconds - day * DAY_SECONDS;
  const time = `${pad(Math.floor(ofDay / 3600), 2)}:${
    pad(Math.floor(ofDay / 60) % 60, 2)
  }:${pad(ofDay % 60, 2)}.${pad(rest < 0 ? rest + unit : rest, digits)}`;
  if (form === "time") return `"${time}"`;
  return `"${dateText(day)}T${time}${form === "timestamp" ? "Z" : ""}"`;
}

/** What each form requires of a text, and how an error says that. */
const FORMS: Readonly<
  Record<TimeType["form"], readonly [(parts: DateParts) => boolean, string]>
> = {
  "date": [
    ({ day, hour, zone }) => !!day && !hour && !zone,
    "a date such as 2024-05-01",
  ],
  "time": [() => true, "a time such as 09:30:05.007"],
  "timestamp": [
    ({ minute, zone }) => !!minute && !!zone,
    "a timestamp with a zone, such as 2024-05-01T09:30:05Z",
  ],
  "local-timestamp": [
    ({ minute, zone }) => !!minute && !zone,
    "a timestamp without a zone, such as 2024-05-01T09:30:05",
  ],
};

/** The number that stands for a date or time in ISO 8601. */
export function parseTime(text: string, { form, digits }: TimeType): bigint {
  const [hasForm, expected] = FORMS[form];
  const parts = (form === "time" ? isoTimeParts : isoDateParts)(text);
  const ms = timestampOf(parts);
  if (parts === null || ms === null || !hasForm(parts)) {
    throw mismatch(expected, text);
  }
  const seconds = Math.floor(ms / 1000);
  if (form === "date") return BigInt(seconds / DAY_SECONDS);
  const fraction = (parts.fraction ?? "").replace(/0+$/, "");
  if (fraction.length > digits) {
    throw mismatch(`at most ${digits} decimal places of a second`, text);
  }
  return BigInt(seconds) * powerOfTen(digits) +
    BigInt(fraction.padEnd(digits, "0"));
}
