// How much input to buffer for one record, before it is certain that the record is too large.

import type { TakeLimit } from "../cli/formats/byte_scanner.ts";
import type { BytesForm } from "../cli/formats/record_format.ts";
import type { TopicLimit } from "./bulk_producer.ts";
import { CHUNK_BYTES } from "./input_chunks.ts";

const BACKSLASH = 0x5c;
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
 * An encoded record is longer than its bytes. So when the input exceeds `recordBytesMax`, the limit
 * rises, but only as far as the encoding and the topic could need.
 *
 * @param findTopicLimit Resolves to `null` if the limit is unknown, or applies after compression.
 */
export function inputLimit(
  recordBytesMax: number,
  forms: readonly BytesForm[] = [],
  findTopicLimit?: () => Promise<TopicLimit | null>,
): TakeLimit {
  const onExceeded: TakeLimit["onExceeded"] = async (unread) => {
    const expansion = forms.includes("json") && unread.includes(BACKSLASH)
      ? ESCAPE_EXPANSION
      : Math.max(1, ...forms.map((form) => EXPANSION[form]));
    const ofTopic = expansion > 1 && await findTopicLimit?.();
    const [bytes, setting] = ofTopic && ofTopic.bytes < recordBytesMax
      ? [ofTopic.bytes, `the topic's ${ofTopic.key}=${ofTopic.bytes}`]
      : [
        recordBytesMax,
        `max.request.size=${recordBytesMax} (raise it with -X max.request.size=N)`,
      ];
    const limit = limitOf(Math.ceil(expansion * bytes));
    return unread.length <= limit.sizeBytes
      ? limit
      : `has no terminator after ${limit.sizeBytes} bytes, so it is larger than ${setting}`;
  };
  // The margin is for separators and field names.
  const limitOf = (bytes: number): TakeLimit => ({
    sizeBytes: bytes + CHUNK_BYTES,
    onExceeded,
  });
  return limitOf(recordBytesMax);
}
