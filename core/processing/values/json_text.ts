// SQL's values as JSON text, numbers as Java writes them.

import { encodeBase64 } from "../../platform/base/bytes.ts";
import { decimalText } from "./decimal.ts";
import { dateText, timestampText, timeText } from "./iso_time.ts";
import { doubleText, textOf } from "./java_text.ts";
import { DOUBLE, ROUNDED, type SqlType, type Value } from "./sql_type.ts";

export type WriteJson = (value: Value) => string;

export interface JsonTextOptions {
  /** Times as ISO text, not as numbers. */
  readonly timesAsText?: boolean;
  /** With `timesAsText`: an instant ends in `Z`. */
  readonly marksUtc?: boolean;
  /** The fields of a struct have their names in the data. */
  readonly keepsSpelling?: boolean;
}

/** The characters that must be escaped in a JSON string; others are written as they are. */
// deno-lint-ignore no-control-regex -- they are what JSON escapes
const ESCAPED = /["\\\u0000-\u001f\ud800-\udfff]/;

export function quoted(text: string): string {
  return ESCAPED.test(text) ? JSON.stringify(text) : `"${text}"`;
}

export function jsonWriter(
  type: SqlType,
  options: JsonTextOptions = {},
): WriteJson {
  const write = writerOf(type, options);
  return (value) => value === null ? "null" : write(value);
}

function writerOf(type: SqlType, options: JsonTextOptions): WriteJson {
  if (type === ROUNDED) {
    const write = writerOf(DOUBLE, options);
    return (value) => typeof value === "number" ? write(value) : String(value);
  }
  switch (type.kind) {
    case "STRING":
      return options.marksUtc && type.time?.isUtc
        ? (value) => `"${value}Z"`
        : (value) => quoted(value as string);
    case "DOUBLE":
      return (value) => {
        const text = doubleText(value as number);
        return Number.isFinite(value) ? text : `"${text}"`;
      };
    case "DECIMAL":
      return (value) => decimalText(value as bigint, type.scale);
    case "BYTES":
      return (value) => `"${encodeBase64(value as Uint8Array)}"`;
    case "DATE":
    case "TIME":
    case "TIMESTAMP": {
      if (!options.timesAsText) return String;
      const text = type.kind === "DATE"
        ? dateText
        : type.kind === "TIME"
        ? timeText
        : timestampText;
      const zone = options.marksUtc && type.kind === "TIMESTAMP" ? "Z" : "";
      return (value) => `"${text(value as number)}${zone}"`;
    }
    case "ARRAY": {
      const write = jsonWriter(type.item, options);
      return (value) => `[${(value as readonly Value[]).map(write).join(",")}]`;
    }
    case "MAP": {
      const keyText = textOf(type.key);
      const write = jsonWriter(type.value, options);
      return (value) => {
        const entries = [...value as ReadonlyMap<Value, Value>].map((
          [key, item],
        ) => `${quoted(keyText(key))}:${write(item)}`);
        return `{${entries.join(",")}}`;
      };
    }
    case "STRUCT": {
      const parts = type.fields.map((field) => ({
        name: quoted(options.keepsSpelling && field.spelling || field.name),
        write: jsonWriter(field.type, options),
      }));
      return (value) => {
        const values = value as readonly Value[];
        const fields = parts.map(({ name, write }, index) =>
          `${name}:${write(values[index])}`
        );
        return `{${fields.join(",")}}`;
      };
    }
    default:
      return String;
  }
}
