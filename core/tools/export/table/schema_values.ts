// Decodes a value as SQL does, with the types that hold all values of its own schema unchanged.

import { encodeUtf8Pooled } from "../../../platform/base/bytes.ts";
import { PLAIN_SCHEMA } from "../../../processing/schemas/columns/language.ts";
import { FRAME_BYTES } from "../../../processing/schemas/framing.ts";
import { parseSchema } from "../../../processing/schemas/parse_schema.ts";
import type { Schema } from "../../../processing/schemas/schema.ts";
import type { RegisteredSchema } from "../../../processing/schemas/store.ts";
import { formatOfKind } from "../../../processing/sql/formats/registry.ts";
import { type ColumnType, declaredType } from "./columns.ts";

interface Decoder {
  readonly type: ColumnType | null;
  readonly toJson: (payload: Uint8Array) => string;
}

interface Known {
  readonly schema: Schema;
  /** By the name of a Protobuf message. */
  readonly decoders: Map<string | null, Decoder>;
}

export class SchemaValues {
  readonly #known = new WeakMap<RegisteredSchema, Known>();

  /** @throws {Error} If the value does not match its schema. */
  decode(
    source: RegisteredSchema,
    framed: Uint8Array,
  ): { type: ColumnType | null; bytes: Uint8Array } {
    let known = this.#known.get(source);
    if (known === undefined) {
      known = { schema: parseSchema(source), decoders: new Map() };
      this.#known.set(source, known);
    }
    const payload = framed.subarray(FRAME_BYTES);
    const name = source.kind === "PROTOBUF"
      ? known.schema.recordName(payload)
      : null;
    let decoder = known.decoders.get(name);
    if (decoder === undefined) {
      known.decoders.set(name, decoder = decoderOf(source, name));
    }
    const bytes = encodeUtf8Pooled(decoder.toJson(payload));
    return { type: decoder.type, bytes };
  }
}

function decoderOf(source: RegisteredSchema, fullName: string | null): Decoder {
  const { language } = formatOfKind(source.kind);
  const options = { ...PLAIN_SCHEMA, isFramed: true, isExact: true, fullName };
  const fields = language.columnsOf(source, { ...options, isBare: true });
  const type = source.kind === "PROTOBUF"
    ? { kind: "STRUCT", fields } as const
    : fields[0].type;
  const column = { type, isExact: true };
  const { toJson } = language.codecOf(source, { ...options, column });
  // Such a JSON Schema may describe objects without naming their fields.
  const isOpen = source.kind === "JSON" && type.kind === "STRING" ||
    type.kind === "STRUCT" && type.fields.length === 0;
  return { type: isOpen ? null : declaredType(type), toJson };
}
