// Values as Java's toString shows them, which is how SQL turns them into STRING.

import { encodeBase64 } from "../../platform/base/bytes.ts";
import { dateText, timestampText, timeText } from "./iso_time.ts";
import { decimalText } from "./decimal.ts";
import { type Field, ROUNDED, type SqlType, type Value } from "./sql_type.ts";

/** `10.0`, `1.0E10`, `1.0E-4`: always a point, an exponent from 10^7 and below 10^-3. */
export function doubleText(value: number): string {
  if (!Number.isFinite(value)) return String(value);
  if (value === 0) return Object.is(value, -0) ? "-0.0" : "0.0";
  // Both languages give the shortest digits that read back as the same number,
  // except that Java has at least two for the smallest one.
  const size = Math.abs(value);
  if (size === 5e-324) return value < 0 ? "-4.9E-324" : "4.9E-324";
  if (size >= 1e-3 && size < 1e7) {
    const text = String(value);
    return text.includes(".") ? text : `${text}.0`;
  }
  const [digits, exponent] = value.toExponential().split("e");
  return `${digits.includes(".") ? digits : `${digits}.0`}E${Number(exponent)}`;
}

/** A function that shows values of a type; NULL inside others is `null`. */
export function textOf(type: SqlType): (value: Value) => string {
  const own = textOfValue(type);
  return (value) => value === null ? "null" : own(value);
}

function textOfValue(type: SqlType): (value: Value) => string {
  if (type === ROUNDED) {
    return (value) =>
      typeof value === "number" ? doubleText(value) : String(value);
  }
  switch (type.kind) {
    case "DOUBLE":
      return (value) => doubleText(value as number);
    case "DECIMAL":
      return (value) => decimalText(value as bigint, type.scale);
    case "BYTES":
      return (value) => encodeBase64(value as Uint8Array);
    case "DATE":
      return (value) => dateText(value as number);
    case "TIME":
      return (value) => timeText(value as number);
    case "TIMESTAMP":
      return (value) => timestampText(value as number);
    case "ARRAY": {
      const item = textOf(type.item);
      return (value) => `[${(value as readonly Value[]).map(item).join(", ")}]`;
    }
    case "MAP": {
      const keyText = textOf(type.key);
      const itemText = textOf(type.value);
      return (value) => {
        const entries = [...value as ReadonlyMap<Value, Value>].map((
          [key, item],
        ) => `${keyText(key)}=${itemText(item)}`);
        return `{${entries.join(", ")}}`;
      };
    }
    case "STRUCT":
      return structText(type.fields);
    default:
      return String;
  }
}

/** Fields without a value are left out. */
function structText(fields: readonly Field[]): (value: Value) => string {
  const texts = fields.map(({ type }) => textOf(type));
  return (value) => {
    const values = value as readonly Value[];
    const parts = fields.flatMap(({ name }, index) =>
      values[index] === null ? [] : [`${name}=${texts[index](values[index])}`]
    );
    return `Struct{${parts.join(",")}}`;
  };
}
