// Converts between protobufjs messages and ProtoJSON, the form that the commands and serdes use.

import type { Type } from "protobufjs";
import { encodeBase64 } from "../../../platform/base/bytes.ts";
import { SchemaMismatchError, shortened } from "../errors.ts";
import { ExactNumber, isJsonMap } from "../exact_json.ts";
import libraries from "../libraries.cjs";
import { addWellKnownFile } from "./built_in_files.ts";
import { isFreeForm, isMessage } from "./proto_json.ts";

let structFile: Type["root"] | undefined;

/**
 * The type to convert a message with. If the schema is struct.proto itself, that is the library's
 * definition, because the library finds the fields of a Value only by its own names for them.
 */
export function codecType(type: Type): Type {
  if (!isFreeForm(type)) return type;
  if (structFile === undefined) {
    structFile = new (libraries.protobufjs().Root)();
    addWellKnownFile(structFile, "google/protobuf/struct.proto");
    structFile.resolveAll();
  }
  return structFile.lookupType(type.fullName);
}

const ANY_CONTENTS = [
  "duration",
  "empty",
  "field_mask",
  "struct",
  "timestamp",
  "wrappers",
];

/**
 * Lets an `Any` hold a type that the schema does not import. A well-known type has its usual JSON,
 * and an unknown one is `{"@type": URL, "value": BASE64}`.
 */
export function allowAnyType(root: Type["root"]): void {
  if (root.lookup(".google.protobuf.Any") === null) return;
  const { Root, Type, Field, Writer } = libraries.protobufjs();
  const known = new Root();
  for (const name of ANY_CONTENTS) {
    addWellKnownFile(known, `google/protobuf/${name}.proto`);
  }
  const opaque = new Type("Opaque").add(new Field("value", 1, "bytes"));
  known.add(opaque).resolveAll();
  opaque.setup();
  opaque.decode = (value) => opaque.create({ value });
  opaque.encode = (message) =>
    Object.assign(Writer.create(), {
      finish: () =>
        (message as { value?: Uint8Array }).value ?? new Uint8Array(),
    });
  // ProtoJSON finds the content's type with this method.
  root.lookupType = (name) =>
    [root, known].map((each) => each.lookup(`.${name}`)).find((type) =>
      type instanceof Type
    ) ?? opaque;
}

/** @throws {SchemaMismatchError} If the message has no JSON form, such as a timestamp out of range. */
export function toProtoJson(type: Type, message: object): string {
  try {
    return JSON.stringify(libraries.protoJson().toJson(type, message));
  } catch (error) {
    throw asMismatch(error);
  }
}

/** The value of a scalar field without presence when ProtoJSON omits it; `undefined` for other paths. */
export function implicitValue(
  type: Type,
  [name, ...rest]: readonly string[],
): unknown {
  const field = type.fieldsArray.find(({ jsonName }) => jsonName === name);
  // Well-known types have JSON forms of their own.
  if (field === undefined || type.fullName.startsWith(".google.protobuf.")) {
    return undefined;
  }
  const { resolvedType } = field, isCollection = field.repeated || field.map;
  if (isMessage(resolvedType)) {
    return implicitValue(resolvedType, isCollection ? rest.slice(1) : rest);
  }
  if (isCollection || field.hasPresence || rest.length > 0) return undefined;
  if (resolvedType !== null) return resolvedType.valuesById[0];
  if (field.type === "string" || field.type === "bytes") return "";
  return field.type === "bool" ? false : 0;
}

/** @throws {SchemaMismatchError} */
export function fromProtoJson(type: Type, value: unknown): object {
  try {
    return libraries.protoJson().fromJson(type, plainJson(value)) as object;
  } catch (error) {
    throw asMismatch(error);
  }
}

/** The errors of protobufjs begin with a field's full name, and may quote a whole value. */
export function asMismatch(error: unknown): SchemaMismatchError {
  const { message } = error as Error;
  return new SchemaMismatchError(shortened(message.replace(/^\./, ""), 300));
}

/** ProtoJSON takes strings for what JSON lacks: 64-bit integers, bytes, times, NaN and infinities. */
function plainJson(value: unknown): unknown {
  if (value instanceof Uint8Array) return encodeBase64(value);
  if (value instanceof Date) return value.toISOString();
  if (value instanceof ExactNumber) {
    return /^-?\d+$/.test(value.text) ? value.text : Number(value.text);
  }
  if (typeof value === "bigint") {
    return Number.isSafeInteger(Number(value)) ? Number(value) : String(value);
  }
  if (typeof value === "number" && !Number.isFinite(value)) {
    return String(value);
  }
  if (Array.isArray(value)) return value.map(plainJson);
  if (!isJsonMap(value)) return value ?? null;
  return Object.fromEntries(
    Object.entries(value).filter(([, member]) => member !== undefined)
      .map(([name, member]) => [name, plainJson(member)]),
  );
}
