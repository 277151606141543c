// Parses a schema of any format.

import { isStackOverflow } from "../../platform/host/engine_errors.ts";
import { type Clock, giveWay } from "../../platform/host/host.ts";
import { AvroSchema } from "./avro/avro.ts";
import { SchemaError, shortened } from "./errors.ts";
import { JsonSchema } from "./json/json_schema.ts";
import { ProtobufSchema } from "./protobuf/protobuf.ts";
import type {
  ParseOptions,
  Schema,
  SchemaKind,
  SchemaSource,
  ValidatorOptions,
} from "./schema.ts";
import { checkSchemaSize, checkSourceSize } from "./schema_size.ts";

const FORMATS = {
  AVRO: { name: "Avro schema", Parsed: AvroSchema, sample: '"int"' },
  PROTOBUF: {
    name: "Protobuf schema",
    Parsed: ProtobufSchema,
    sample: "message M {}",
  },
  JSON: { name: "JSON Schema", Parsed: JsonSchema, sample: "{}" },
};

const loadedKinds = new Set<SchemaKind>();

/** Loads a format's libraries in a turn of their own, which takes as long as a large schema. */
export function loadFormat(
  kind: SchemaKind,
  options: ValidatorOptions,
  clock: Clock,
): Promise<void> {
  if (Object.hasOwn(FORMATS, kind) && !loadedKinds.has(kind)) {
    loadedKinds.add(kind);
    const source = { kind, text: FORMATS[kind].sample, references: new Map() };
    parseSchema(source).validator(options);
  }
  return giveWay(clock);
}

/** @throws {SchemaError} If the schema is invalid or exceeds a limit. */
export function parseSchema(
  source: SchemaSource & { readonly kind: SchemaKind },
  options: ParseOptions = {},
): Schema {
  if (!Object.hasOwn(FORMATS, source.kind)) {
    throw new SchemaError(`unknown schema type ${shortened(`${source.kind}`)}`);
  }
  const { name, Parsed } = FORMATS[source.kind];
  try {
    if (options.isStrict) checkSchemaSize(source.kind, source.text);
    if (options.isBounded) checkSourceSize(source.kind, source);
    return new Parsed(source, options);
  } catch (cause) {
    const { message } = cause as Error;
    const reason = isStackOverflow(cause)
      ? "its types are nested too deeply, or refer to each other in a loop"
      : shortened(message.replaceAll(/\s+/g, " "), 300);
    throw new SchemaError(`invalid ${name}: ${reason}`, { cause });
  }
}
