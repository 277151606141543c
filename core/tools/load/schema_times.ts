// Rewrites the timestamps of a row in the form that its schema takes. psql, pandas and Spark write
// them with a space, without a zone, or as a date alone. pandas writes a date as its midnight.

import { isoDateParts, timestampOf } from "../../platform/base/iso_date.ts";
import {
  type AvroField,
  type AvroType,
  fieldsOf,
  kindOf,
} from "../../processing/schemas/avro/avro_types.ts";
import { timeTypeOf } from "../../processing/schemas/avro/logical_types.ts";
import { isJsonMap } from "../../processing/schemas/exact_json.ts";
import { isTimeText, type SqlType } from "../../processing/values/sql_type.ts";

const RFC_3339 = /^\d{4}-\d\d-\d\dT\d\d:\d\d:\d\d(\.\d+)?(Z|[+-]\d\d:\d\d)$/i;
const MIDNIGHT = /(?<=^\d{4}-\d\d-\d\d)[T ]00:00:00(\.0+)?(Z|\+00(:00)?)?$/;

/**
 * A date or a timestamp in RFC 3339. As for `--timestamp-field`, a time without a zone is in UTC.
 * Any other value stays as it is.
 *
 * @param isLocal If so, no zone is added.
 */
function standardTime(value: unknown, isLocal: boolean): unknown {
  if (typeof value !== "string" || RFC_3339.test(value)) return value;
  const parts = isoDateParts(value);
  if (parts?.day === undefined || timestampOf(parts) === null) return value;
  const [month, day, hour, minute, second] = [
    parts.month,
    parts.day,
    parts.hour,
    parts.minute,
    parts.second,
  ]
    .map((digits = "") => digits.padStart(2, "0"));
  const offset = /^([+-]\d\d):?(\d\d)?$/.exec(parts.zone ?? "");
  const zone = offset !== null
    ? `${offset[1]}:${offset[2] ?? "00"}`
    : isLocal && parts.zone === undefined
    ? ""
    : "Z";
  const fraction = parts.fraction === undefined ? "" : `.${parts.fraction}`;
  return `${parts.year}-${month}-${day}T${hour}:${minute}:${second}${fraction}${zone}`;
}

const recordFields = new WeakMap<AvroType, AvroField[]>();

/** It changes the value's objects and arrays in place. */
export function withAvroTimes(type: AvroType, value: unknown): unknown {
  switch (kindOf(type)) {
    case "union": {
      const branches = type.types.filter((each) => kindOf(each) !== "null");
      return branches.length === 1 ? withAvroTimes(branches[0], value) : value;
    }
    case "record":
      return withFields(
        value,
        recordFields.getOrInsertComputed(type, fieldsOf),
        withAvroTimes,
      );
    case "array":
      return withItems(value, type.itemsType, withAvroTimes);
    case "map":
      return withItems(value, type.valuesType, withAvroTimes);
    default: {
      const form = typeof value === "string" ? timeTypeOf(type)?.form : null;
      if (form === "date") return (value as string).replace(MIDNIGHT, "");
      return form?.endsWith("timestamp")
        ? standardTime(value, form !== "timestamp")
        : value;
    }
  }
}

/** As `withAvroTimes`, for the SQL type of a Protobuf or JSON schema. */
export function withTimes(type: SqlType, value: unknown): unknown {
  if (type.kind === "STRUCT") return withFields(value, type.fields, withTimes);
  if (type.kind === "ARRAY") return withItems(value, type.item, withTimes);
  if (type.kind === "MAP") return withItems(value, type.value, withTimes);
  return isTimeText(type) ? standardTime(value, false) : value;
}

type Convert<T> = (type: T, value: unknown) => unknown;

function withFields<T>(
  value: unknown,
  fields: readonly { readonly name: string; readonly type: T }[],
  convert: Convert<T>,
): unknown {
  if (!isJsonMap(value)) return value;
  const members = value as Record<string, unknown>;
  for (const { name, type } of fields) {
    if (Object.hasOwn(members, name)) {
      members[name] = convert(type, members[name]);
    }
  }
  return value;
}

function withItems<T>(value: unknown, type: T, convert: Convert<T>): unknown {
  if (!Array.isArray(value) && !isJsonMap(value)) return value;
  const items = value as Record<string, unknown>;
  for (const key of Object.keys(items)) items[key] = convert(type, items[key]);
  return value;
}
