// The output of Kafka's OffsetsMessageFormatter: a JSON object for each committed offset in
// `__consumer_offsets`. As in Kafka 4.4, nothing separates the objects.

import { encodeUtf8 } from "../../core/platform/base/bytes.ts";
import { jsonText } from "../../core/tools/cli/formats/json_text.ts";
import { codecFor } from "../../core/platform/wire/kafka/codec.ts";
import { toJson } from "../../core/platform/wire/kafka/json.ts";
import {
  offsetCommitKey,
  offsetCommitValue,
} from "../../core/platform/wire/kafka/messages/group_records.ts";
import type { MessageSchema } from "../../core/platform/wire/kafka/schema.ts";
import { Reader } from "../../core/platform/wire/reader.ts";
import type { MessageFormat } from "./_message_format.ts";

const NOTHING = new Uint8Array(0);

/** Both the key and the value are a version, followed by a message. */
function decode(schema: MessageSchema, bytes: Uint8Array) {
  const reader = new Reader(bytes);
  const version = reader.int16();
  const [first, last] = schema.versions;
  if (version < first || version > last) return null;
  const message = codecFor(schema, version, { exact: true }).decode(reader);
  return { version, data: toJson(schema, version, message) };
}

export const offsetsFormat: MessageFormat = (record) => {
  const key = record.key && decode(offsetCommitKey, record.key);
  if (key === null) return NOTHING;
  const value = record.value && decode(offsetCommitValue, record.value);
  if (value === null && record.value !== null) {
    throw new Error(
      `the record at offset ${record.offset} has an unknown version`,
    );
  }
  return encodeUtf8(
    jsonText({ key: { type: key.version, data: key.data }, value }),
  );
};
