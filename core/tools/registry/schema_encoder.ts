// Encodes JSON with a schema, in the framing of registry serializers.

import { decodeUtf8 } from "../../platform/base/bytes.ts";
import { newBytes } from "../../platform/base/new_bytes.ts";
import { parseExactJson } from "../../processing/schemas/exact_json.ts";
import { framed } from "../../processing/schemas/framing.ts";
import { parseSchema } from "../../processing/schemas/parse_schema.ts";
import type { CodecOptions } from "../../processing/schemas/schema.ts";
import type { RegisteredSchema } from "../../processing/schemas/store.ts";
import { rejectSchemaFile } from "./schema_lookups.ts";
import type { ContentEncoder } from "./content_access.ts";

/**
 * @param path The file of `--schema`, if the schema is from there.
 * @param register Returns the schema's id.
 */
export function schemaEncoder(
  schema: RegisteredSchema,
  options: Pick<CodecOptions, "messageName" | "compilePattern">,
  path: string | undefined,
  register: () => Promise<number>,
): ContentEncoder {
  let { id } = schema;
  const isNew = id === 0;
  try {
    if (isNew) parseSchema(schema, { isStrict: true });
  } catch (error) {
    rejectSchemaFile(path, error);
  }
  const payloadOf = parseSchema(schema, {
    isBounded: options.compilePattern !== undefined,
  }).encoder({
    style: "plain",
    isFramed: true,
    ...options,
  });
  const encodeValue = (value: unknown) =>
    framed(id, payloadOf(value), newBytes);
  const encode = (input: Uint8Array): Uint8Array => {
    try {
      return encodeValue(parseExactJson(decodeUtf8(input)));
    } catch (error) {
      throw new Error(
        `it does not match schema ${isNew ? path : id}: ${
          (error as Error).message
        }`,
      );
    }
  };
  return {
    content: { type: "schema", schema },
    encode,
    encodeText(input) {
      try {
        return encode(input);
      } catch (asJson) {
        try {
          return encodeValue(decodeUtf8(input));
        } catch {
          throw asJson;
        }
      }
    },
    async register() {
      id = await register();
    },
  };
}
