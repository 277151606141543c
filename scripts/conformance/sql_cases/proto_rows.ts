// Rows in Protocol Buffers, which cases give in its text format. Both sides become sorted
// lists of `path=value`, without zero values.

import { decodeBase64 } from "../../../core/platform/base/bytes.ts";
import { PLAIN_SCHEMA } from "../../../core/processing/schemas/columns/language.ts";
import { protobuf } from "../../../core/processing/schemas/columns/protobuf_columns.ts";
import { NO_REFERENCES } from "../../../core/processing/schemas/store.ts";
import { type Json, NumberText, parseExact } from "./numbers.ts";

type Fields = { readonly [name: string]: Json };

export function expectedProtoRow(item: Fields): Fields {
  if (typeof item.row !== "string") return item;
  const path: string[] = [];
  const leaves = item.row.trim().split("\n").flatMap((line) => {
    const [, name, value] = /^\s*(\w+)(?:: (.*)| \{)$/.exec(line) ?? [];
    if (value !== undefined) {
      return leaf([...path, name].join("."), parseExact(value));
    }
    if (name === undefined) path.pop();
    else path.push(name);
    return [];
  });
  return { row: leaves.sort() };
}

/** Decodes a server's response using only the schema in it. */
export function protoRows(response: string): Fields[] {
  const items = JSON.parse(response);
  // The text format has maps as lists of entries, and bytes as text.
  const text = items[0].header.protoSchema.replaceAll("Entry ", "Pair ")
    .replaceAll(" bytes ", " string ");
  const codec = protobuf.codecOf(
    { text, references: NO_REFERENCES },
    PLAIN_SCHEMA,
  );
  return items.map((item: { row?: { protobufBytes: string } }) =>
    item.row === undefined ? item : {
      row: leaf(
        "",
        parseExact(codec.toJson(decodeBase64(item.row.protobufBytes))),
      ).sort(),
    }
  );
}

function leaf(path: string, value: Json): string[] {
  if (value instanceof NumberText) {
    return Number(value.text) === 0 ? [] : [`${path}=${value.text}`];
  }
  if (!value) return [];
  if (Array.isArray(value)) return value.flatMap((item) => leaf(path, item));
  if (typeof value !== "object") return [`${path}=${value}`];
  return Object.entries(value).flatMap(([name, inner]) =>
    leaf(path === "" ? name : `${path}.${name}`, inner)
  );
}
