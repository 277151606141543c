// The output of Kafka's OffsetsMessageFormatter: the committed offsets in `__consumer_offsets`.

import { encodeUtf8 } from "../../core/platform/base/bytes.ts";
import { jsonText } from "../../core/tools/cli/formats/json_text.ts";
import { codecFor } from "../../core/platform/wire/kafka/codec.ts";
import { toJson } from "../../core/platform/wire/kafka/json.ts";
import {
  offsetCommitKey,
  offsetCommitValue,
} from "../../core/platform/wire/kafka/messages/group_records.ts";
import type {
  Infer,
  MessageSchema,
} from "../../core/platform/wire/kafka/schema.ts";
import { Reader } from "../../core/platform/wire/reader.ts";
import type { MessageFormat } from "./_message_format.ts";

const NOTHING = new Uint8Array(0);

/** Both the key and the value are a version, followed by a message. */
function decode<S extends MessageSchema>(schema: S, bytes: Uint8Array) {
  const reader = new Reader(bytes);
  const version = reader.int16();
  const [first, last] = schema.versions;
  if (version < first || version > last) return null;
  const message = codecFor(schema, version, { exact: true }).decode(reader);
  return { version, message: message as Infer<S> };
}

/** `null` for a record that is not a committed offset. */
function commitOf(record: Parameters<MessageFormat>[0]) {
  const key = record.key && decode(offsetCommitKey, record.key);
  if (key === null) return null;
  const value = record.value && decode(offsetCommitValue, record.value);
  if (value === null && record.value !== null) {
    throw new Error(
      `the record at offset ${record.offset} has an unknown version`,
    );
  }
  return { key, value };
}

/** A JSON object for each commit. As in Kafka 4.4, nothing separates the objects. */
export const offsetsFormat: MessageFormat = (record) => {
  const commit = commitOf(record);
  if (commit === null) return NOTHING;
  const { key, value } = commit;
  return encodeUtf8(jsonText({
    key: {
      type: key.version,
      data: toJson(offsetCommitKey, key.version, key.message),
    },
    value: value &&
      {
        version: value.version,
        data: toJson(offsetCommitValue, value.version, value.message),
      },
  }));
};

/** A line for each commit, as the class in GroupMetadataManager printed it until Kafka 3.9. */
export const offsetsTextFormat: MessageFormat = (record) => {
  const commit = commitOf(record);
  if (commit === null) return NOTHING;
  const { group, topic, partition } = commit.key.message;
  const key = `[${group},${topic},${partition}]`;
  if (commit.value === null) return encodeUtf8(`${key}::NULL\n`);
  const { offset, leaderEpoch, metadata, commitTimestamp, expireTimestamp } =
    commit.value.message;
  const epoch = leaderEpoch < 0 ? "Optional.empty" : `Optional[${leaderEpoch}]`;
  const expiry = expireTimestamp < 0 ? "None" : `Some(${expireTimestamp})`;
  return encodeUtf8(
    `${key}::OffsetAndMetadata(offset=${offset}, leaderEpoch=${epoch}, metadata=${metadata}, commitTimestamp=${commitTimestamp}, expireTimestamp=${expiry})\n`,
  );
};
