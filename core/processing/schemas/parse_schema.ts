// Parses a schema of any format.

import { AvroSchema } from "./avro/avro.ts";
import { SchemaError, shortened } from "./errors.ts";
import { JsonSchema } from "./json/json_schema.ts";
import { ProtobufSchema } from "./protobuf/protobuf.ts";
import type {
  ParseOptions,
  Schema,
  SchemaKind,
  SchemaSource,
} from "./schema.ts";
import { checkSchemaSize } from "./schema_size.ts";

const FORMATS = {
  AVRO: { name: "Avro schema", Parsed: AvroSchema },
  PROTOBUF: { name: "Protobuf schema", Parsed: ProtobufSchema },
  JSON: { name: "JSON Schema", Parsed: JsonSchema },
};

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
    return new Parsed(source, options);
  } catch (cause) {
    const { message } = cause as Error;
    const reason = /call stack/.test(message)
      ? "its types are nested too deeply, or refer to each other in a loop"
      : shortened(message.replaceAll(/\s+/g, " "), 300);
    throw new SchemaError(`invalid ${name}: ${reason}`, { cause });
  }
}
