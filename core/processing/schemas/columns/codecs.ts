// Adapts a parsed schema to SQL, which exchanges values as JSON text.

import { decodeUtf8 } from "../../../platform/base/bytes.ts";
import { parseExactJson } from "../exact_json.ts";
import type { Schema } from "../schema.ts";
import type { Codec, SchemaOptions } from "./language.ts";

/** @param reader The schema whose defaults and aliases apply to decoded values. */
export function sqlCodec(
  schema: Schema,
  { isFramed, fullName, column }: SchemaOptions,
  reader: Schema | null = null,
): Codec {
  const options = {
    style: "sql",
    isFramed,
    messageName: fullName,
    reader,
    column,
  } as const;
  let encode: ((value: unknown) => Uint8Array) | undefined;
  return {
    toJson: schema.decoder(options),
    fromJson: (json) =>
      (encode ??= schema.encoder(options))(parseExactJson(decodeUtf8(json))),
  };
}
