// What a table makes of a record's key and value, given what its topic holds.

import { decodeUtf8, encodeUtf8Pooled } from "../../../platform/base/bytes.ts";
import type { RegisteredSchema } from "../../../processing/schemas/store.ts";
import { ExitCode, exitCodeOf } from "../../cli/exit_code.ts";
import type { Decoded, Side } from "../../cli/formats/content_types.ts";
import { ExitError } from "../../cli/usage_error.ts";
import type { TopicContents } from "../../registry/topic_contents.ts";
import type { KeptRecord } from "../kept_records.ts";
import { type ColumnType, SCALARS } from "./columns.ts";
import type { SchemaValues } from "./schema_values.ts";

/** A value whose type a flag or a schema declares. */
export interface TypedValue {
  /** `null` for JSON, whose fields are inferred. The same object for all values of one type. */
  readonly type: ColumnType | null;
  /** `stored`: the record's own bytes. `text`: other bytes for a text column. `sql`: as SQL reads a schema. */
  readonly form: "stored" | "text" | "sql";
  readonly bytes: Uint8Array;
}

export interface RecordContent {
  /** The key as text, if that differs from the stored bytes. */
  readonly key: Uint8Array | null;
  /** `null` if nothing declares the value's type; a string is why it cannot be decoded. */
  readonly value: TypedValue | string | null;
}

const AS_STORED: RecordContent = { key: null, value: null };
const PLAIN_TYPES: Readonly<Record<string, ColumnType | null>> = {
  json: null,
  text: SCALARS.STRING,
  hex: SCALARS.STRING,
  bytes: SCALARS.BYTES,
  float: SCALARS.DOUBLE,
  double: SCALARS.DOUBLE,
};

export class RecordContents {
  readonly #hasFlags: boolean;
  #schemas: SchemaValues | null = null;
  /** The subjects that this user is known to be allowed to read. */
  readonly #visible = new Set<string>();

  constructor(private readonly contents: TopicContents) {
    const { key, value } = contents.declared;
    this.#hasFlags = (key ?? value) !== undefined;
  }

  declared(side: Side): string | undefined {
    return this.contents.declared[side];
  }

  /** @returns A promise only if something must be looked up first. It fails only if the registry does. */
  of(record: KeptRecord): RecordContent | Promise<RecordContent> {
    const { bytes, keyAt, valueAt } = record;
    // A schema's frame begins with a zero.
    return !this.#hasFlags && (record.keySize <= 0 || bytes[keyAt] !== 0) &&
        (record.valueSize <= 0 || bytes[valueAt] !== 0)
      ? AS_STORED
      : this.#decoded(record);
  }

  #decoded(record: KeptRecord): RecordContent | Promise<RecordContent> {
    const again = () => this.#decoded(record);
    const key = this.contents.decode(record, "key");
    if (key instanceof Promise) return key.then(again);
    const value = this.contents.decode(record, "value");
    if (value instanceof Promise) return value.then(again);
    const failed = key?.problem !== undefined
      ? "key"
      : value?.problem !== undefined
      ? "value"
      : null;
    if (failed !== null && !this.#visible.has(`${record.topic}-${failed}`)) {
      return this.#requireVisible(record.topic, failed).then(again);
    }
    if (this.#schemas === null && (value as Decoded | null)?.schema) {
      return import("./schema_values.ts").then(({ SchemaValues }) => {
        this.#schemas ??= new SchemaValues();
        return again();
      });
    }
    return {
      key: key === null || key.problem !== undefined ? null : keyText(key),
      value: value === null
        ? null
        : value.problem ?? this.#typed(value as Decoded, record),
    };
  }

  /** Without this check, a missing permission would leave all records undecoded, in files that are never rewritten. */
  async #requireVisible(topic: string, side: Side): Promise<void> {
    await this.contents.of(topic, side).catch((error) => {
      if (exitCodeOf(error) === ExitCode.NOT_FOUND) return;
      throw new ExitError(
        exitCodeOf(error),
        `cannot look up the schemas of the ${side}s of ${topic}: ${error.message}; if they have no schema, pass --${side}-type`,
      );
    });
    this.#visible.add(`${topic}-${side}`);
  }

  #typed(
    { type, bytes, schema }: Decoded,
    record: KeptRecord,
  ): TypedValue | string {
    if (schema !== undefined) return this.#ofSchema(schema, record);
    // Kafka's own records are decoded without a schema.
    if (type === "schema") return { type: null, form: "sql", bytes };
    const isStored = type === "json" || type === "text" || type === "bytes";
    const text = type === "float" || type === "double" ? decodeUtf8(bytes) : "";
    return {
      type: type in PLAIN_TYPES ? PLAIN_TYPES[type] : SCALARS.BIGINT,
      form: isStored ? "stored" : type === "hex" ? "text" : "sql",
      bytes: /^(NaN|-?Infinity)$/.test(text)
        ? encodeUtf8Pooled(`"${text}"`)
        : bytes,
    };
  }

  #ofSchema(schema: RegisteredSchema, record: KeptRecord): TypedValue | string {
    try {
      return { ...this.#schemas!.decode(schema, record.value!), form: "sql" };
    } catch (error) {
      return (error as Error).message;
    }
  }
}

/** A schema's string loses its quotes. */
function keyText({ type, bytes }: Decoded): Uint8Array | null {
  if (type === "json" || type === "text" || type === "bytes") return null;
  return type === "schema" && bytes[0] === 0x22
    ? encodeUtf8Pooled(JSON.parse(decodeUtf8(bytes)))
    : bytes;
}
