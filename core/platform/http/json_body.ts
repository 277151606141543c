// Reads the JSON body of a request within limits that bound the cost of parsing it.

import { decodeText } from "../base/decode_text.ts";
import { MIB } from "../base/units.ts";
import { bodyText, TooLongError } from "./body_text.ts";

/** The size leaves room for a schema of 900,000 characters in which every one is escaped. */
export const JSON_BODY_LIMITS = {
  sizeBytes: 2 * MIB,
  values: 20_000,
  depth: 100,
} as const;

const [
  QUOTE,
  BACKSLASH,
  COMMA,
  OPEN_ARRAY,
  CLOSE_ARRAY,
  OPEN_OBJECT,
  CLOSE_OBJECT,
] = Array.from('"\\,[]{}', (each) => each.charCodeAt(0));

/**
 * @throws {TooLongError} If the body exceeds a limit. Its syntax is not checked.
 * @throws {EncodingError}
 */
export async function jsonBodyText(
  body: AsyncIterable<Uint8Array>,
): Promise<string> {
  const text = await bodyText(body, JSON_BODY_LIMITS.sizeBytes, decodeText);
  checkJsonShape(text);
  return text;
}

/** @throws {TooLongError} If the text has too many values or is nested too deeply. */
export function checkJsonShape(text: string): void {
  let [values, depth, isInString] = [1, 0, false];
  for (let at = 0; at < text.length; at++) {
    const code = text.charCodeAt(at);
    if (code === QUOTE) isInString = !isInString;
    else if (isInString) at += code === BACKSLASH ? 1 : 0;
    else if (code === CLOSE_ARRAY || code === CLOSE_OBJECT) depth--;
    else if (code === COMMA || code === OPEN_ARRAY || code === OPEN_OBJECT) {
      if (++values > JSON_BODY_LIMITS.values) {
        throw new TooLongError(JSON_BODY_LIMITS.values, "JSON values");
      }
      if (code !== COMMA && ++depth > JSON_BODY_LIMITS.depth) {
        throw new TooLongError(JSON_BODY_LIMITS.depth, "levels of nesting");
      }
    }
  }
}
