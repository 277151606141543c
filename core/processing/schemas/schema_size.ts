// Rejects a schema that would take too much time or memory, before a library parses it.

import { SchemaError } from "./errors.ts";
import {
  PATHS_LENGTH_MAX,
  PROTO_FIELDS_MAX,
  SCHEMA_LENGTH_MAX,
  SCHEMA_PARTS_MAX,
  SOURCE_LENGTH_MAX,
  SOURCE_PARTS_MAX,
} from "./limits.ts";
import { protoText } from "./protobuf/descriptors.ts";
import { withoutComments } from "./protobuf/proto_files.ts";
import type { SchemaKind, SchemaSource } from "./schema.ts";

const JSON_TOKEN = /"[^"\\]*(?:\\.[^"\\]*)*"?|\{/g;
const PROTO_TOKEN =
  /"[^"\\]*(?:\\.[^"\\]*)*"|'[^'\\]*(?:\\.[^'\\]*)*'|[\w.]+|[{}[\]=;"']/g;

/** @throws {SchemaError} If the schema exceeds a limit on its size. */
export function checkSchemaSize(kind: SchemaKind, text: string): void {
  if (text.length > SCHEMA_LENGTH_MAX) {
    throw new SchemaError(`it is longer than ${SCHEMA_LENGTH_MAX} characters`);
  }
  const partCount = kind === "PROTOBUF"
    ? countProto(text, PROTO_FIELDS_MAX).fieldCount
    : countObjects(text);
  if (partCount <= SCHEMA_PARTS_MAX) return;
  throw new SchemaError(
    `it has more than ${SCHEMA_PARTS_MAX} types and fields`,
  );
}

/** @throws {SchemaError} If a schema and its references are too large. */
export function checkSourceSize(kind: SchemaKind, source: SchemaSource): void {
  if (sourceLength(source) > SOURCE_LENGTH_MAX) {
    throw new SchemaError(
      `the schema and its references are longer than ${SOURCE_LENGTH_MAX} characters`,
    );
  }
  if (countParts(kind, source) <= SOURCE_PARTS_MAX) return;
  throw new SchemaError(
    `the schema and its references have more than ${SOURCE_PARTS_MAX} types, fields and enum values`,
  );
}

/** An estimate of the memory that a schema's validator holds. */
export function compiledBytes(kind: SchemaKind, source: SchemaSource): number {
  return 10 * sourceLength(source) + 1500 * countParts(kind, source);
}

function countParts(
  kind: SchemaKind,
  { text, references }: SchemaSource,
): number {
  return [text, ...references.values()].reduce(
    (sum, each) =>
      sum +
      (kind === "PROTOBUF"
        ? countProto(each, Infinity).partCount
        : countObjects(each)),
    0,
  );
}

function countObjects(json: string): number {
  return json.match(JSON_TOKEN)?.filter((token) => token === "{").length ?? 0;
}

function sourceLength({ text, references }: SchemaSource): number {
  return [...references.values()].reduce(
    (sum, { length }) => sum + length,
    text.length,
  );
}

/** @throws {SchemaError} If the files of a JSON Schema would compile to too much code. */
export function checkPathsLength(files: readonly unknown[]): void {
  const lengthBelow = (json: unknown, pathLength: number): number =>
    typeof json !== "object" || json === null
      ? pathLength
      : Object.entries(json).reduce(
        (sum, [key, value]) =>
          sum + lengthBelow(value, pathLength + encodedLength(key)),
        pathLength,
      );
  if (lengthBelow(files, 0) <= PATHS_LENGTH_MAX) return;
  throw new SchemaError(
    `the paths of its values are longer than ${PATHS_LENGTH_MAX} characters in total; shorten its names, or move nested objects to $defs`,
  );
}

/** A path is percent-encoded, which gives a character up to nine. */
function encodedLength(key: string): number {
  return 1 + key.length + 8 * key.replace(/[\w.$-]+/g, "").length;
}

/** @throws {SchemaError} If one message has more than `fieldsMax` fields. */
function countProto(
  text: string,
  fieldsMax: number,
): { fieldCount: number; partCount: number } {
  const code = withoutComments(protoText(text));
  // The counter of each open block: `null` for an enum, and its message's for a oneof.
  const open: ({ count: number } | null)[] = [];
  let [fieldCount, partCount, optionDepth] = [0, 0, 0];
  let [beforeLast, last] = ["", ""];
  for (const [token] of code.matchAll(PROTO_TOKEN)) {
    // The parser would search for the end again from each escaped quote.
    if (token === '"' || token === "'") {
      throw new SchemaError("a string has no closing quote");
    }
    if ((token === "{" || token === "=") && optionDepth <= 0) partCount++;
    const current = open.at(-1) ?? null;
    if (token === "{") {
      open.push(
        beforeLast === "enum"
          ? null
          : beforeLast === "oneof"
          ? current
          : { count: 0 },
      );
    } else if (token === "}") open.pop();
    else if (token === "[") optionDepth++;
    else if (token === "]") optionDepth--;
    else if (token === "=" && optionDepth <= 0 && current !== null) {
      fieldCount++;
      if (++current.count > fieldsMax) {
        throw new SchemaError(
          `a message has more than ${fieldsMax} fields`,
        );
      }
    }
    [beforeLast, last] = [last, token];
  }
  return { fieldCount, partCount };
}
