// Rejects a schema that would take too long to parse. The libraries need quadratic time for wide
// messages and unions, and quadratic memory for long names above many subschemas.

import { SchemaError } from "./errors.ts";
import {
  PATHS_LENGTH_MAX,
  PROTO_FIELDS_MAX,
  SCHEMA_LENGTH_MAX,
  SCHEMA_PARTS_MAX,
  SOURCE_LENGTH_MAX,
} from "./limits.ts";
import { protoText } from "./protobuf/descriptors.ts";
import { withoutComments } from "./protobuf/proto_files.ts";
import type { SchemaKind, SchemaSource } from "./schema.ts";

const JSON_TOKEN = /"[^"\\]*(?:\\.[^"\\]*)*"|\{/g;
const PROTO_TOKEN = /"(?:[^"\\\n]|\\.)*"|'(?:[^'\\\n]|\\.)*'|[\w.]+|[{}[\]=;]/g;

/** @throws {SchemaError} If the schema exceeds a limit on its size. */
export function checkSchemaSize(kind: SchemaKind, text: string): void {
  if (text.length > SCHEMA_LENGTH_MAX) {
    throw new SchemaError(`it is longer than ${SCHEMA_LENGTH_MAX} characters`);
  }
  const partCount = kind === "PROTOBUF"
    ? countProtoFields(withoutComments(protoText(text)))
    : text.match(JSON_TOKEN)?.filter((token) => token === "{").length ?? 0;
  if (partCount <= SCHEMA_PARTS_MAX) return;
  throw new SchemaError(
    `it has more than ${SCHEMA_PARTS_MAX} types and fields`,
  );
}

/** @throws {SchemaError} If a schema and its references are too long. */
export function checkSourceLength(source: SchemaSource): void {
  if (sourceLength(source) <= SOURCE_LENGTH_MAX) return;
  throw new SchemaError(
    `the schema and its references are longer than ${SOURCE_LENGTH_MAX} characters`,
  );
}

export function sourceLength({ text, references }: SchemaSource): number {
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

/** @throws {SchemaError} If one message has too many. */
function countProtoFields(code: string): number {
  // The counter of each open block: `null` for an enum, and its message's for a oneof.
  const open: ({ count: number } | null)[] = [];
  let [total, optionDepth] = [0, 0];
  let [beforeLast, last] = ["", ""];
  for (const [token] of code.matchAll(PROTO_TOKEN)) {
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
      total++;
      if (++current.count > PROTO_FIELDS_MAX) {
        throw new SchemaError(
          `a message has more than ${PROTO_FIELDS_MAX} fields`,
        );
      }
    }
    [beforeLast, last] = [last, token];
  }
  return total;
}
