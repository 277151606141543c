// 16-byte ids, which are 22 characters of base64url in decoded messages. The last
// conversion is cached in both directions: a response repeats the id of its request,
// and so does the next request.

import { decodeBase64Url, encodeBase64Url } from "../../base/bytes.ts";
import type { Reader } from "../reader.ts";
import { EncodeError, type Writer } from "../writer.ts";
import { ZERO_UUID } from "./schema.ts";

const UUID_BYTES = 16;
const ZEROES = new Uint8Array(UUID_BYTES);

const lastBytes = new Uint8Array(UUID_BYTES);
let lastText = ZERO_UUID;

export function readUuid(reader: Reader): string {
  const { bytes, position } = reader;
  reader.skip(UUID_BYTES);
  let isSame = true;
  for (let index = 0; index < UUID_BYTES; index++) {
    isSame &&= lastBytes[index] === bytes[position + index];
    lastBytes[index] = bytes[position + index];
  }
  return isSame ? lastText : lastText = encodeBase64Url(lastBytes);
}

/** @param path For error texts. */
export function writeUuid(writer: Writer, text: string, path: string): void {
  if (text === lastText) return writer.raw(lastBytes);
  if (text.length !== ZERO_UUID.length) {
    throw new EncodeError(
      `Cannot write ${path}: "${text}" is no uuid of 22 characters`,
    );
  }
  writer.raw(text === ZERO_UUID ? ZEROES : decodeBase64Url(text));
}
