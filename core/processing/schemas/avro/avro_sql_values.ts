// Reads Avro's scalars for the SQL column that they go to, whose type may come from another
// version of the schema.

import { decimalText, powerOfTen } from "../../values/decimal.ts";
import { preciseText } from "../../values/iso_time.ts";
import { exactInteger, unresolved } from "../column_parts.ts";
import { UnresolvedError } from "../errors.ts";
import { doubleJson, fromTwosComplement } from "../scalars.ts";
import type { Column } from "../schema.ts";
import type { AvroInput } from "./avro_input.ts";
import { attributesOf, type AvroType, kindOf } from "./avro_types.ts";
import {
  decimalTypeOf,
  timeJson,
  type TimeType,
  timeTypeOf,
} from "./logical_types.ts";

type Read = (input: AvroInput) => string;

const DAY_SECONDS = 86_400n;
const SQL_TIMES: Readonly<Record<string, TimeType>> = {
  DATE: { form: "date", digits: 0 },
  TIME: { form: "time", digits: 3 },
  TIMESTAMP: { form: "timestamp", digits: 3 },
};
/** The range of a JavaScript date. */
const SECONDS_MAX = 8.64e12;

/** @returns `null` if the value needs no conversion. */
export function columnReader(
  writer: AvroType,
  reader: AvroType,
  column: Column,
): Read | null {
  const kind = kindOf(writer);
  if (kind === "int" || kind === "long") {
    // Avro's promotion to a fraction may round. A fraction in another event type may not.
    const isChecked = column.type.kind === "DOUBLE" &&
      kindOf(reader) === "long";
    return timeReader(writer, reader, column) ??
      (isChecked ? (input) => exactInteger(`${input[kind]()}`, column) : null);
  }
  const { type, isExact } = column;
  const isInteger = type.kind === "INT" || type.kind === "BIGINT";
  if (kind === "float" || kind === "double") {
    if (!isExact || !isInteger) return null;
    return (input) => {
      const value = input[kind]();
      if (Number.isInteger(value)) return doubleJson(value, "sql");
      throw unresolved(String(value), column);
    };
  }
  const decimal = decimalTypeOf(writer) ??
    (type.kind === "DECIMAL" ? decimalTypeOf(reader) : null);
  if (
    decimal === null || kind !== "bytes" && kind !== "fixed" ||
    type.kind === "BYTES"
  ) return null;
  const scale = type.kind === "DECIMAL"
    ? type.scale
    : isInteger
    ? 0
    : decimal.scale;
  const step = powerOfTen(isExact ? Math.max(0, decimal.scale - scale) : 0);
  return (input) => {
    const unscaled = fromTwosComplement(
      input.bytes(kind === "fixed" ? writer.size : undefined),
    );
    const text = decimalText(unscaled, decimal.scale);
    if (unscaled % step === 0n) return text;
    throw unresolved(text, column);
  };
}

function timeReader(
  writer: AvroType,
  reader: AvroType,
  column: Column,
): Read | null {
  const from = timeTypeOf(writer) ?? timeTypeOf(reader);
  if (from === null) return null;
  const { type: { kind }, isExact } = column;
  if (kind === "STRING") {
    return isExact
      ? (input) => timeText(BigInt(input.long()), from, column)
      : null;
  }
  const to = SQL_TIMES[kind] ?? timeTypeOf(reader);
  if (to === null) return null;
  if ((from.form === "time") !== (to.form === "time")) {
    const [was, is] = [writer, reader].map((type) =>
      attributesOf(type).logicalType ?? kind
    );
    return () => {
      throw new UnresolvedError(
        `was written as ${was}, which cannot be read as ${is}`,
      );
    };
  }
  const [fromNanos, toNanos] = [from, to].map(nanosPerUnit);
  if (fromNanos === toNanos) return null;
  return (input) => {
    const count = BigInt(input.long());
    const rest = (count * fromNanos % toNanos + toNanos) % toNanos;
    if (rest !== 0n && isExact) throw unresolved(timeJson(count, from), column);
    return String((count * fromNanos - rest) / toNanos);
  };
}

function nanosPerUnit({ form, digits }: TimeType): bigint {
  return powerOfTen(9 - digits) * (form === "date" ? DAY_SECONDS : 1n);
}

function timeText(count: bigint, from: TimeType, { type }: Column): string {
  const nanos = count * nanosPerUnit(from);
  const isTimestamp = from.form === "date"
    ? "time" in type
    : from.form !== "time";
  return isTimestamp && Math.abs(Number(nanos) / 1e9) <= SECONDS_MAX
    ? `"${preciseText(nanos, 9)}"`
    : timeJson(count, from);
}
