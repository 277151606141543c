// What a schema wants of the cells of a CSV file, which are all text.

import { AvroSchema } from "../../processing/schemas/avro/avro.ts";
import { fieldsOf, kindOf } from "../../processing/schemas/avro/avro_types.ts";
import { timeTypeOf } from "../../processing/schemas/avro/logical_types.ts";
import { PLAIN_SCHEMA } from "../../processing/schemas/columns/language.ts";
import { parseSchema } from "../../processing/schemas/parse_schema.ts";
import type { RegisteredSchema } from "../../processing/schemas/store.ts";
import { formatOfKind } from "../../processing/sql/formats/registry.ts";
import {
  isNumber,
  isTime,
  isTimeText,
} from "../../processing/values/sql_type.ts";
import type { CellKind, CellKinds } from "./row_formats.ts";

/** @param messageName See `--message`. */
export function cellKindsOf(
  source: RegisteredSchema,
  messageName: string | undefined,
): CellKinds {
  const columns = formatOfKind(source.kind).language.columnsOf(source, {
    ...PLAIN_SCHEMA,
    fullName: messageName ?? null,
    isExact: true,
  });
  const kinds = new Map(columns.map(({ name, type }): [string, CellKind] => [
    name,
    // A time is a count or ISO 8601 text, which passes as it is.
    isNumber(type) || isTime(type) || isTimeText(type)
      ? "number"
      : type.kind === "BOOLEAN"
      ? "boolean"
      : "text",
  ]));
  const schema = parseSchema(source);
  if (schema instanceof AvroSchema && kindOf(schema.type) === "record") {
    for (const field of fieldsOf(schema.type)) {
      if (kindOf(field.type) === "string" && field.default === undefined) {
        kinds.set(field.name, "required text");
      }
      const branches = kindOf(field.type) === "union"
        ? field.type.types
        : [field.type];
      if (
        kinds.get(field.name) === "number" &&
        branches.some((type) => timeTypeOf(type)?.form === "timestamp")
      ) kinds.set(field.name, "timestamp");
    }
  }
  return kinds;
}
