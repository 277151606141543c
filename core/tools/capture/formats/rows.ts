// The default format, in which a compacted topic equals its table. A value is the row, with the JSON
// types of PostgreSQL's `to_jsonb`.

import { encodeUtf8 } from "../../../platform/base/bytes.ts";
import type { ValueType } from "../../../platform/host/postgres.ts";
import type { RecordHeader } from "../../../platform/record/record.ts";
import type { Tuple } from "../messages.ts";
import { formatLsn } from "../sql_text.ts";
import {
  type Format,
  type Layout,
  type OutputRecord,
  type Provenance,
  type TableEncoder,
  topicName,
  withOldValues,
} from "./format.ts";
import {
  asArray,
  asBoolean,
  asNumber,
  asString,
  membersOf,
  ObjectWriter,
  type ToJson,
} from "./values.ts";

type Operation = "read" | "insert" | "update" | "delete" | "truncate";

const CONVERTERS: ReadonlyMap<string, ToJson> = new Map<string, ToJson>([
  ...["int2", "int4", "int8", "float4", "float8", "numeric"].map((name) =>
    [name, asNumber] as const
  ),
  ["bool", asBoolean],
  // A line break in JSON is outside its strings.
  ["json", (text) => text.replace(/[\r\n]/g, " ")],
  ["jsonb", (text) => text],

  ["timestamp", (text) => `"${text.replace(" ", "T")}"`],
  [
    "timestamptz",
    (text) => `"${text.replace(" ", "T").replace("+00", "+00:00")}"`,
  ],
]);

function converterOf({ name, isEnum, element }: ValueType): ToJson {
  if (element !== null) return asArray(element, converterOf(element));
  return !isEnum && CONVERTERS.get(name) || asString;
}

/** @param prefix The first part of each topic's name. */
export function rowFormat(prefix: string | undefined): Format {
  // The records of one transaction share their headers.
  let shared: {
    from?: Provenance;
    operation?: Operation;
    headers: RecordHeader[];
  } = { headers: [] };
  const recordOf = (
    key: string,
    value: string | null,
    operation: Operation,
    from: Provenance,
  ): OutputRecord => {
    if (shared.from !== from || shared.operation !== operation) {
      const headers = [
        { key: "op", value: encodeUtf8(operation) },
        shared.from === from
          ? shared.headers[1]
          : { key: "lsn", value: encodeUtf8(formatLsn(from.commitLsn)) },
      ];
      shared = { from, operation, headers };
    }
    return { key, value, headers: shared.headers };
  };

  const encoderOf = ({ columns, key }: Layout): TableEncoder => {
    const converters = columns.map(({ type }) => converterOf(type));
    const jsonOf = (row: Tuple, index: number): string =>
      row[index] === null ? "null" : converters[index](row[index]!);
    const rows = new ObjectWriter(columns, [...columns.keys()]),
      keys = new ObjectWriter(columns, key);
    const keyOf = (row: Tuple): string =>
      key.length === 1 ? row[key[0]]! : keys.write(row, jsonOf);
    const lacksKey = (row: Tuple | null): boolean =>
      row !== null && key.some((index) => typeof row[index] !== "string");
    const completed = (row: Tuple, previous: string | null): string | null => {
      const members = membersOf(previous ?? "{}");
      if (
        row.some((text, index) =>
          text === undefined &&
          (members.get(columns[index].name) ?? "null") === "null"
        )
      ) return null;
      return rows.write(
        row,
        (_, index) =>
          row[index] === undefined
            ? members.get(columns[index].name)!
            : jsonOf(row, index),
      );
    };
    return {
      copied: (row, from) =>
        recordOf(keyOf(row), rows.write(row, jsonOf), "read", from),
      changed: (change, from, previous) => {
        const { kind, before } = change;
        const after = kind === "delete" ? null : withOldValues(change);
        if (lacksKey(before) || lacksKey(after)) return null;
        if (after === null) {
          return [recordOf(keyOf(before!), null, "delete", from)];
        }
        const newKey = keyOf(after),
          oldKey = before === null ? newKey : keyOf(before);
        const value = after.includes(undefined)
          ? completed(after, previous(oldKey))
          : rows.write(after, jsonOf);
        if (value === null) return null;
        return oldKey === newKey ? [recordOf(newKey, value, kind, from)] : [
          recordOf(oldKey, null, "delete", from),
          recordOf(newKey, value, "insert", from),
        ];
      },
    };
  };

  return {
    isTable: true,
    topicOf: ({ schema, name }) =>
      topicName(
        ...prefix === undefined ? [] : [prefix],
        ...schema === "public" ? [] : [schema],
        name,
      ),
    encoderOf,
    removed: (_table, key, from, cause) => [recordOf(key, null, cause, from)],
    rowOf: (value) => value,
  };
}
