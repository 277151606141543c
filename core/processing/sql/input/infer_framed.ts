// The columns of a topic whose records name their schemas: for each event type, those of its
// newest version among the records, widened to hold the values of its older versions.

import type { AvroSchema } from "../../schemas/avro/avro.ts";
import { namesMatch } from "../../schemas/avro/avro_types.ts";
import { PLAIN_SCHEMA } from "../../schemas/columns/language.ts";
import { SchemaError, SchemaMismatchError } from "../../schemas/errors.ts";
import { FRAME_BYTES } from "../../schemas/framing.ts";
import { parseSchema } from "../../schemas/parse_schema.ts";
import type { Registry } from "../../schemas/registry/registry.ts";
import type { Schema } from "../../schemas/schema.ts";
import type { RegisteredSchema } from "../../schemas/store.ts";
import {
  inUpperCase,
  mergeFields,
  widerType,
} from "../../values/merge_types.ts";
import {
  DATE_TEXT,
  type Field,
  isTime,
  isTimeText,
  type SqlType,
} from "../../values/sql_type.ts";
import { json } from "../formats/json.ts";
import { formatOfKind, schemaIdOf } from "../formats/registry.ts";
import type { SideFormat, Source } from "../plan/source.ts";
import type { Schemas } from "../registry/schemas.ts";
import { SqlError } from "../sql_error.ts";
import {
  inferSource,
  isJsonObject,
  keyName,
  type Sample,
} from "./infer_columns.ts";

/** A schema that some records have. A .proto file counts once for each message that they hold. */
interface Version {
  readonly source: RegisteredSchema;
  readonly schema: Schema;
  readonly messageName: string | null;
}

interface Side {
  readonly columns: readonly Field[];
  readonly form: SideFormat;
}

/**
 * As `inferSource`, with the columns of the registry for each side that it knows.
 *
 * @param isExact False gives the columns of `CREATE STREAM`, which can be written with the topic's schema.
 */
export async function inferFramed(
  name: string,
  topic: string,
  samples: readonly Sample[],
  schemas: Schemas,
  isExact = true,
): Promise<Source> {
  schemas.expire();
  const [key, value] = [
    await inferSide("key", topic, samples, schemas, isExact),
    await inferSide("value", topic, samples, schemas, isExact),
  ];
  const plain = inferSource(name, topic, samples);
  const source = value === null ? plain : {
    ...plain,
    keys: plain.keys.map((key) => ({ ...key, name: keyName(value.columns) })),
    values: value.columns,
    value: value.form,
  };
  const isFree = key?.columns.every((column) =>
    !source.values.some((other) => other.name === column.name)
  );
  return key !== null && isFree
    ? { ...source, keys: key.columns, key: key.form }
    : source;
}

async function inferSide(
  side: "key" | "value",
  topic: string,
  samples: readonly Sample[],
  schemas: Schemas,
  isExact: boolean,
): Promise<Side | null> {
  const subject = `${topic}-${side}`;
  const present = samples.flatMap((sample) => sample[side] ?? []);
  const framed = present.filter((bytes) => (schemaIdOf(bytes) ?? 0) > 0);
  if (framed.length === 0) return null;
  // A number or binary data may begin like a frame.
  const isCertain = side === "value" && 2 * framed.length > present.length;
  const ids = await schemas.registry().then((registry) => registry.ids(subject))
    .catch((error): number[] => {
      if (2 * framed.length > present.length) throw error;
      return [];
    });
  if (!isCertain && !framed.some((bytes) => ids.includes(schemaIdOf(bytes)!))) {
    return null;
  }
  const versions = await newestFirst(
    await versionsOf(framed, subject, schemas),
    ids,
    await schemas.registry(),
  );
  if (versions.length === 0) return null;
  const types = eventTypes(isExact ? versions : versions.slice(0, 1));
  const [{ source: newest, messageName }] = versions;
  const format = formatOfKind(newest.kind);
  const isUnwrapped = side === "key" && format.wraps !== "always";
  const columnsOf = ({ source, messageName: fullName }: Version) =>
    inUpperCase(
      formatOfKind(source.kind).language.columnsOf(source, {
        ...PLAIN_SCHEMA,
        isBare: isUnwrapped,
        fullName,
        isExact,
      }),
    );
  const evolved = types.map((own) =>
    own.map(columnsOf).reduce((a, b) =>
      mergeFields(a, b, {
        addsFields: own[0].source.kind === "JSON",
        others: evolvedType,
      })
    )
  );
  let columns = evolved.reduce((a, b) =>
    mergeFields(a, b, { addsFields: true, others: widerType })
  );
  const objects = side === "key" || !isExact ? [] : present.flatMap((bytes) => {
    const isJsonSchema = versions.some(({ source }) =>
      source.kind === "JSON" && source.id === schemaIdOf(bytes)
    );
    return [isJsonSchema ? bytes.subarray(FRAME_BYTES) : bytes].filter(
      isJsonObject,
    );
  });
  const seen = inferSource(
    topic,
    topic,
    objects.map((value) => ({ key: null, value })),
  );
  if (seen.value.format === json) {
    const described = newest.kind === "JSON" && evolved.every(([first]) =>
        first?.name === "ROWVAL"
      )
      ? []
      : columns;
    if (described[0]?.name !== "ROWVAL") {
      columns = mergeFields(described, seen.values, {
        addsFields: true,
        others: observedType,
      });
    }
  }
  const isSingle = columns.length === 1 && columns[0].name === "ROWVAL";
  const readers = new Map(
    types.flatMap((own) =>
      own.map(({ source }) => [source.id, own[0].source] as const)
    ),
  );
  return {
    columns: isSingle && side === "key"
      ? [{ ...columns[0], name: "ROWKEY" }]
      : columns,
    form: {
      format,
      isBare: isSingle && format.wraps !== "always",
      delimiter: ",",
      schemas: {
        store: schemas.store,
        subject,
        fullName: messageName,
        writeId: null,
        // A query that copies these columns to a Protobuf topic must not turn NULL into zero.
        nullable: isExact && side === "value" ? "OPTIONAL" : "NONE",
        ...isExact && { readers },
      },
    },
  };
}

async function versionsOf(
  framed: readonly Uint8Array[],
  subject: string,
  schemas: Schemas,
): Promise<Version[]> {
  const versions: Version[] = [];
  for (const [id, own] of Map.groupBy(framed, (bytes) => schemaIdOf(bytes)!)) {
    const source = await schemas.ofRecord(id, subject);
    if (source === null) continue;
    try {
      const schema = parseSchema(source);
      const names = source.kind === "PROTOBUF"
        ? own.flatMap((bytes) => messageNameOf(schema, bytes))
        : [null];
      for (const messageName of new Set(names)) {
        versions.push({ source, schema, messageName });
      }
    } catch (error) {
      throw error instanceof SchemaError
        ? new SqlError(`schema ${id} of ${subject}: ${error.message}`)
        : error;
    }
  }
  return versions;
}

/** None for a corrupt record, which the query counts when it reads it. */
function messageNameOf(schema: Schema, bytes: Uint8Array): string[] {
  try {
    return [schema.recordName(bytes.subarray(FRAME_BYTES))];
  } catch (error) {
    if (error instanceof SchemaMismatchError) return [];
    throw error;
  }
}

/**
 * Orders by version, not by id: another subject may have registered a schema first. Under the
 * record name strategies the versions are those of other subjects. Deleted versions come last.
 */
async function newestFirst(
  versions: readonly Version[],
  ids: readonly number[],
  registry: Registry,
): Promise<Version[]> {
  const ranks = new Map<number, number>();
  for (const { source: { id } } of versions.length > 1 ? versions : []) {
    const [other] = ids.length > 0 ? [] : await registry.subjects(id);
    ranks.set(
      id,
      (other === undefined ? ids : await registry.ids(other)).lastIndexOf(id),
    );
  }
  return versions.toSorted(({ source: a }, { source: b }) =>
    ranks.get(b.id)! - ranks.get(a.id)! || b.id - a.id
  );
}

/** Groups versions by their record or message, and keeps their order. */
function eventTypes(versions: readonly Version[]): Version[][] {
  const types: Version[][] = [];
  for (const version of versions) {
    const own = types.find(([newest]) => isSameType(newest, version));
    if (own === undefined) types.push([version]);
    else own.push(version);
  }
  return types;
}

function isSameType(newer: Version, older: Version): boolean {
  if (newer.source.kind !== older.source.kind) return false;
  if (newer.source.kind !== "AVRO") {
    return newer.messageName === older.messageName;
  }
  const [reader, writer] = [newer, older].map(({ schema }) =>
    (schema as AvroSchema).type
  );
  return reader.name === undefined || writer.name === undefined
    ? reader.name === writer.name
    : namesMatch(reader, writer);
}

/** The newer version's type, where the decoders convert the older one's values to it. */
function evolvedType(newer: SqlType, older: SqlType): SqlType {
  const both = (test: (type: SqlType) => boolean) => test(newer) && test(older);
  const isInteger = ({ kind }: SqlType) => kind === "INT" || kind === "BIGINT";
  const isMoment = (type: SqlType) => isTime(type) || isTimeText(type);
  if (older.kind === "ARRAY" && newer.kind !== "STRUCT") return older;
  const isConverted = newer.kind === "STRUCT" || newer.kind === "ARRAY" ||
    isInteger(newer) && isMoment(older) ||
    isMoment(newer) && isInteger(older) ||
    newer.kind !== older.kind &&
      both(({ kind }) => kind === "BYTES" || kind === "STRING") ||
    newer.kind !== older.kind &&
      both(({ kind }) => kind === "BYTES" || kind === "DECIMAL");
  return isConverted ? newer : widerType(newer, older);
}

/** A schema's type, unless the records hold longer integers or unannounced times. */
function observedType(described: SqlType, seen: SqlType): SqlType {
  const isWider = described.kind === "BIGINT" && seen.kind === "DECIMAL" ||
    described.kind === "STRING" && !isTimeText(described) &&
      (isTimeText(seen) || seen === DATE_TEXT);
  return isWider ? seen : described;
}
