// How much input to buffer for one record, before it is certain that the record is too large.

import type { TakeLimit } from "../cli/formats/byte_scanner.ts";
import type { BytesForm } from "../cli/formats/record_format.ts";
import type { CommandContext } from "../cli/command.ts";
import { type TopicLimit, topicLimit } from "./bulk_producer.ts";
import { CHUNK_BYTES } from "./input_chunks.ts";
import { MIB } from "../../platform/base/units.ts";
import { withAdminOf } from "../connection/connect.ts";

/** Shorter input costs no lookup of the topic, and may be verbose, as with many headers. */
const FIRST_LIMIT_BYTES = 16 * MIB;
const BACKSLASH = 0x5c;
const LETTER_U = 0x75;
/** The most characters that encode one byte. JSON without escapes may hold base64. */
const EXPANSION: Readonly<Record<BytesForm, number>> = {
  raw: 1,
  base64: 4 / 3,
  json: 4 / 3,
  hex: 2,
};
/** As in `\u0000`. */
const ESCAPE_EXPANSION = 6;

/**
 * The limit starts low, and rises only as far as the encoding and the topic could need.
 *
 * @param findTopicLimit See `uncompressedLimit`.
 */
export function inputLimit(
  recordBytesMax: number,
  forms: readonly BytesForm[],
  findTopicLimit: () => Promise<TopicLimit | null>,
): TakeLimit {
  const textBytesMax = recordBytesMax *
    (forms.some((form) => form !== "raw") ? ESCAPE_EXPANSION : 1);
  const onExceeded: TakeLimit["onExceeded"] = async (unread) => {
    const expansion = Math.max(1, ...forms.map((form) => EXPANSION[form]));
    const ofTopic = await findTopicLimit();
    const [bytes, setting] = ofTopic && ofTopic.bytes < recordBytesMax
      ? [ofTopic.bytes, `the topic's ${ofTopic.key}=${ofTopic.bytes}`]
      : [
        recordBytesMax,
        `max.request.size=${recordBytesMax} (raise it with -X max.request.size=N)`,
      ];
    const extraBytes = forms.includes("json") ? escapeBytes(unread) : 0;
    const limit = limitOf(
      Math.min(
        Math.ceil(expansion * bytes) + extraBytes,
        ESCAPE_EXPANSION * bytes,
      ),
    );
    return unread.length <= limit.sizeBytes
      ? limit
      : `has no terminator after ${limit.sizeBytes} bytes, so it is larger than ${setting}`;
  };
  // The margin is for separators and field names.
  const limitOf = (bytes: number): TakeLimit => ({
    sizeBytes: bytes + CHUNK_BYTES,
    onExceeded,
  });
  return limitOf(Math.min(textBytesMax, FIRST_LIMIT_BYTES));
}

/** At most how much longer its escapes make a JSON text. */
function escapeBytes(text: Uint8Array): number {
  let sizeBytes = 0;
  for (let at = 0; at < text.length; at++) {
    if (text[at] !== BACKSLASH) continue;
    sizeBytes += text[++at] === LETTER_U ? ESCAPE_EXPANSION - 1 : 1;
  }
  return sizeBytes;
}

/** The topic's limit for a record; `null` if it is unknown, or applies only after compression. */
export async function uncompressedLimit(
  context: CommandContext,
  config: Map<string, string>,
  topic: string,
): Promise<TopicLimit | null> {
  if ((config.get("compression.type") ?? "none") !== "none") return null;
  return await withAdminOf(
    context,
    config,
    ({ cluster }) => topicLimit(cluster, topic),
  );
}
