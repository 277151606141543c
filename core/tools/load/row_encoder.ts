// Encodes the JSON of a row, or of its key, with a schema.

import { decodeUtf8, encodeUtf8Pooled } from "../../platform/base/bytes.ts";
import { AvroSchema } from "../../processing/schemas/avro/avro.ts";
import {
  exactJsonText,
  parseExactJson,
} from "../../processing/schemas/exact_json.ts";
import { FRAME_BYTES } from "../../processing/schemas/framing.ts";
import { parseSchema } from "../../processing/schemas/parse_schema.ts";
import type { RegisteredSchema } from "../../processing/schemas/store.ts";
import { hasType, isTimeText } from "../../processing/values/sql_type.ts";
import { AvroTranscoder } from "./avro_transcoder.ts";
import { typeOfSchema } from "./schema_fields.ts";
import { withAvroTimes, withTimes } from "./schema_times.ts";

type Encode = (json: Uint8Array) => Uint8Array;

/**
 * The result takes valid JSON, and its bytes are valid until the next call.
 *
 * @param encode The schema's own encoder. Its schema id must not change any more.
 */
export function rowEncoder(
  source: RegisteredSchema,
  messageName: string | undefined,
  encode: Encode,
): Encode {
  const converting = (convert: (value: unknown) => unknown): Encode => (json) =>
    encode(
      encodeUtf8Pooled(
        exactJsonText(convert(parseExactJson(decodeUtf8(json)))),
      ),
    );
  const schema = parseSchema(source);
  if (!(schema instanceof AvroSchema)) {
    const type = typeOfSchema(source, messageName);
    return hasType(type, isTimeText)
      ? converting((value) => withTimes(type, value))
      : encode;
  }
  const hasTimes = [source.text, ...source.references.values()].some((text) =>
    /timestamp-|"date"/.test(text)
  );
  const encodeAny = !hasTimes
    ? encode
    : converting((value) => withAvroTimes(schema.type, value));
  let transcoder: AvroTranscoder | undefined;
  return (json) => {
    const bytes = transcoder?.transcode(json) ?? encodeAny(json);
    transcoder ??= new AvroTranscoder(
      schema.type,
      bytes.subarray(0, FRAME_BYTES),
    );
    return bytes;
  };
}
