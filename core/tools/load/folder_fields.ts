// Spark and Hive leave a field out of a part file, and put it into the file's path, as in `region=eu/`.
// This gives it back to the rows. The reader of Parquet does that for the folders below a named one.

import { encodeUtf8 } from "../../platform/base/bytes.ts";
import type { Disk } from "../../platform/host/host.ts";
import { withSlashes } from "../../platform/host/paths.ts";
import {
  eachField,
  skipBlanks,
  stringValue,
} from "../../processing/values/json_scan.ts";
import {
  folderValues,
  isIntegerFolder,
} from "../../processing/sql/parquet/hive_folders.ts";
import { PrintBuffer } from "../cli/print_buffer.ts";
import type { InputFile } from "./input_files.ts";
import type { CellKind, RowOptions } from "./row_formats.ts";

/** Takes a valid object. Its result is valid until the next call. */
export type AddFields = (json: Uint8Array) => Uint8Array;

const [COMMA, CLOSE_OBJECT] = [0x2c, 0x7d];
const BARE: Readonly<Record<CellKind, RegExp | null>> = {
  text: null,
  number: /^-?(0|[1-9]\d*)(\.\d+)?(e[+-]?\d+)?$/i,
  boolean: /^(true|false)$/,
};

/**
 * A row gets the fields that its schema has. A row of Parquet gets every field that its schema
 * allows, as it does when the folder is named. Files without such fields have no entry.
 */
export function folderFields(
  disk: Disk,
  files: readonly InputFile[],
  { input, kindInSchema, isRejected }: RowOptions,
): Map<InputFile, AddFields> {
  const folders = files.map(({ path }) =>
    folderValues(path?.includes("=") ? namedFolders(disk, path) : "")
  );
  const kinds = new Map<string, CellKind | undefined>();
  for (const name of new Set(folders.flatMap((each) => [...each.keys()]))) {
    const inferred = isIntegerFolder(name, folders) ? "number" : "text";
    kinds.set(
      name,
      kindInSchema?.(name) ??
        (input === "parquet" && !isRejected?.(name) ? inferred : undefined),
    );
  }
  const adders = new Map<InputFile, AddFields>();
  const out = new PrintBuffer();
  for (const [index, file] of files.entries()) {
    const members = new Map<string, Uint8Array>();
    for (const [name, text] of folders[index]) {
      const kind = kinds.get(name);
      if (kind === undefined) continue;
      const value = text && BARE[kind]?.test(text)
        ? text
        : JSON.stringify(text);
      members.set(name, encodeUtf8(`${JSON.stringify(name)}:${value}`));
    }
    if (members.size > 0) {
      adders.set(file, (json) => withMembers(out, json, members));
    }
  }
  return adders;
}

/** The part of a path that names folders without a wildcard, up to its last slash. */
function namedFolders(disk: Disk, path: string): string {
  const isUrl = path.startsWith("s3://");
  const name = isUrl ? path.replace(/\?.*/s, "") : withSlashes(path);
  const isFolder = isUrl
    ? !/\*|\.(parquet|parq)$/i.test(name)
    : disk.stat(path)?.isDirectory;
  return isFolder ? `${name}/` : name.replace(/[^/]*(\*.*)?$/s, "");
}

/** A field of the row itself wins. */
function withMembers(
  out: PrintBuffer,
  json: Uint8Array,
  members: ReadonlyMap<string, Uint8Array>,
): Uint8Array {
  const own: string[] = [];
  eachField(
    json,
    skipBlanks(json, 0),
    (at, end) => own.push(stringValue(json, at, end)),
  );
  out.sizeBytes = 0;
  out.bytes(json.subarray(0, json.lastIndexOf(CLOSE_OBJECT)));
  for (const [name, member] of members) {
    if (own.includes(name)) continue;
    if (own.push(name) > 1) out.byte(COMMA);
    out.bytes(member);
  }
  out.byte(CLOSE_OBJECT);
  return new Uint8Array(out.view.buffer, 0, out.sizeBytes);
}
