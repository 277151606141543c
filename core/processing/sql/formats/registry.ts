// AVRO, JSON_SR and PROTOBUF: a zero byte and the schema's id precede the value, whose
// schema is in a registry. PROTOBUF_NOSR is PROTOBUF without them.
//
// Source: Confluent's documentation, "Wire format".

import { decodeUtf8, encodeUtf8 } from "../../../platform/base/bytes.ts";
import type { SideFormat } from "../plan/source.ts";
import { avro } from "../../schemas/columns/avro_columns.ts";
import type {
  Codec,
  SchemaLanguage,
  SchemaOptions,
} from "../../schemas/columns/language.ts";
import { jsonSchema } from "../../schemas/columns/json_schema_columns.ts";
import { protobuf } from "../../schemas/columns/protobuf_columns.ts";
import {
  isSameSource,
  NO_REFERENCES,
  type RegisteredSchema,
  type SchemaKind,
} from "../../schemas/store.ts";
import { type Field, type SqlType, typeText } from "../../values/sql_type.ts";
import {
  type Format,
  type FormatOptions,
  RecordError,
  type SideSchemas,
  UnknownSchemaError,
  UnresolvedRecordError,
} from "./format.ts";
import { FRAME_BYTES, framed, schemaIdOf } from "../../schemas/framing.ts";
import { json } from "./json.ts";
import { UnresolvedError } from "../../schemas/errors.ts";

export { schemaIdOf };

/** A format whose values a schema describes. */
export interface SchemaFormat extends Format {
  readonly language: SchemaLanguage;
  readonly isFramed: boolean;
}

export function isSchemaFormat(format: Format): format is SchemaFormat {
  return "language" in format;
}

export function schemaOptions(
  { isFramed }: SchemaFormat,
  { isBare, schemas }: FormatOptions,
): SchemaOptions {
  return {
    isBare,
    isFramed,
    fullName: schemas?.fullName ?? null,
    nullable: schemas?.nullable ?? "NONE",
  };
}

/** Returns a function that decodes a record's bytes to JSON, whichever schema wrote it. */
export function messageReader(
  format: SchemaFormat,
  columns: readonly Field[],
  options: FormatOptions,
): (bytes: Uint8Array) => string {
  const { language, isFramed, name } = format;
  const own = schemaOptions(format, options);
  if (!isFramed) {
    const text = language.schemaOf(columns, own);
    const codec = language.codecOf({ text, references: NO_REFERENCES }, own);
    return (bytes) => codec.toJson(bytes);
  }
  const { schemas } = options;
  const isExact = schemas?.readers !== undefined;
  const type: SqlType | undefined = options.isBare
    ? columns[0]?.type
    : { kind: "STRUCT", fields: columns };
  const column = columns.length === 0 ? undefined : { type, isExact };
  const codecs = new WeakMap<RegisteredSchema, Codec>();
  return (bytes) => {
    const id = schemaIdOf(bytes);
    if (id === null) {
      if (isExact && bytes[0] === 0x7b) return decodeUtf8(bytes);
      throw new RecordError(`no ${name}: the schema's id is missing`);
    }
    const schema = schemas?.store.ofRecord(id, schemas.subject) ?? null;
    if (schema === null) {
      const message = `the registry has no schema ${id}`;
      throw isExact && id > 0
        ? new UnknownSchemaError(message)
        : new RecordError(message);
    }
    let codec = codecs.get(schema);
    if (codec === undefined) {
      const reader = readerOf(schema, schemas!);
      codec = (isExact ? formatOfKind(schema.kind).language : language).codecOf(
        schema,
        { ...own, fullName: null, column },
        reader?.kind === schema.kind && !isSameSource(reader, schema)
          ? reader
          : null,
      );
      codecs.set(schema, codec);
    }
    return codec.toJson(bytes.subarray(FRAME_BYTES));
  };
}

/** The version that the records of a schema are resolved to. */
function readerOf(
  { id }: RegisteredSchema,
  { store, subject, writeId, readers }: SideSchemas,
): RegisteredSchema | null {
  // A version that is newer than the query is resolved to its first event type, if the names match.
  if (readers !== undefined) {
    return readers.get(id) ?? readers.values().next().value ?? null;
  }
  return writeId === null ? store.latest(subject) : store.byId(writeId);
}

/** Registers the schema of a topic's columns, which its records will name. */
export function registerColumns(
  columns: readonly Field[],
  side: SideFormat,
): void {
  const { format, schemas } = side;
  if (!isSchemaFormat(format) || !format.isFramed || !schemas) return;
  if (columns.length === 0 || schemas.writeId !== null) return;
  const text = format.language.schemaOf(columns, schemaOptions(format, side));
  schemas.store.register(schemas.subject, format.language.kind, text);
}

function messageOf(codec: Codec, json: Uint8Array, name: string): Uint8Array {
  try {
    return codec.fromJson(json);
  } catch (error) {
    throw new RecordError(`no ${name}: ${(error as Error).message}`);
  }
}

/** Columns as a schema spells them: JSON has the names in each record. */
function spelt(columns: readonly Field[], fields: readonly Field[]): Field[] {
  const text = ({ name, type }: Field) =>
    `${name} ${typeText(type)}`.toUpperCase();
  return columns.map((column) =>
    fields.find((field) => text(field) === text(column)) ?? column
  );
}

function make(
  name: string,
  language: SchemaLanguage,
  options: {
    readonly isFramed: boolean;
    readonly wraps: Format["wraps"];
    readonly whyNot?: Format["whyNot"];
  },
): SchemaFormat {
  const { isFramed, wraps } = options;
  const format: SchemaFormat = {
    name,
    language,
    isFramed,
    wraps,
    forKeys: true,
    forValues: true,
    whyNot: (columns, isKey) =>
      json.whyNot(columns, isKey) ?? options.whyNot?.(columns, isKey) ?? null,
    reader(columns, given) {
      const toJson = messageReader(format, columns, given);
      const { schemas } = given;
      const isExact = schemas?.readers !== undefined;
      const reader = json.reader(columns, { ...given, isGuessed: isExact });
      let id: number | null = null;
      const unresolved = (reason: string) =>
        new UnresolvedRecordError(
          `schema ${id} does not fit the query's columns: ${reason}`,
        );
      return {
        open(bytes) {
          id = schemaIdOf(bytes);
          let text: string;
          try {
            text = toJson(bytes);
          } catch (error) {
            if (error instanceof RecordError) throw error;
            if (error instanceof UnresolvedError) {
              throw unresolved(error.message);
            }
            throw new RecordError(`no ${name}: ${(error as Error).message}`);
          }
          reader.open(encodeUtf8(text));
        },
        read(column) {
          try {
            return reader.read(column);
          } catch (error) {
            // JSON may be invalid for its own schema. The other formats have been decoded with theirs.
            const isValid = isExact && id !== null &&
              schemas.store.ofRecord(id, schemas.subject)?.kind !== "JSON";
            throw isValid && error instanceof RecordError
              ? unresolved(`column ${columns[column].name}: ${error.message}`)
              : error;
          }
        },
      };
    },
    writer(columns, given) {
      const own = schemaOptions(format, given);
      const { schemas } = given;
      const chosen = schemas?.writeId === undefined || schemas.writeId === null
        ? null
        : schemas.store.byId(schemas.writeId);
      const text = chosen?.text ?? language.schemaOf(columns, own);
      const references = chosen?.references ?? NO_REFERENCES;
      const codec = language.codecOf({ text, references }, own);
      const write = json.writer(
        chosen?.kind === "JSON"
          ? spelt(columns, language.columnsOf(chosen, own))
          : columns,
        given,
      );
      let id = chosen?.id;
      return (row) => {
        if (given.isBare && row[0] === null) return null;
        const value = messageOf(codec, write(row)!, name);
        if (!isFramed) return value;
        // Registered with the first row, so that a format that is never written has no schema.
        id ??= schemas?.store.register(schemas.subject, language.kind, text) ??
          0;
        return framed(schemas?.currentId?.() ?? id, value);
      };
    },
  };
  return format;
}

export const registryFormats: readonly SchemaFormat[] = [
  make("AVRO", avro, {
    isFramed: true,
    wraps: "either",
    whyNot(columns) {
      const bad = columns.find(({ name }) => !/^[A-Za-z_]\w*$/.test(name));
      return bad === undefined
        ? null
        : `${bad.name}: names in Avro have letters, digits and _, and begin with no digit`;
    },
  }),
  make("JSON_SR", jsonSchema, { isFramed: true, wraps: "either" }),
  make("PROTOBUF", protobuf, { isFramed: true, wraps: "always" }),
  make("PROTOBUF_NOSR", protobuf, { isFramed: false, wraps: "always" }),
];

/** Whether a side's bytes begin with the id of a schema. */
export function isFramed(
  side: SideFormat,
): side is SideFormat & {
  readonly format: SchemaFormat;
  readonly schemas: SideSchemas;
} {
  return isSchemaFormat(side.format) && side.format.isFramed;
}

export function formatOfKind(kind: SchemaKind): SchemaFormat {
  return registryFormats.find(({ language }) => language.kind === kind)!;
}
