// A JSON document with a version and a checksum: one line of JSON, then one line with the
// CRC-32C of the first as 8 hex digits.

import { decodeUtf8Lossy, encodeUtf8 } from "../../platform/base/bytes.ts";
import { crc32c } from "../../platform/base/crc32c.ts";
import { CorruptFileError } from "../corrupt_file_error.ts";

const VERSION = 1;

export function encodeCheckedJson(fields: object): Uint8Array {
  const line = JSON.stringify({ version: VERSION, ...fields });
  return encodeUtf8(`${line}\n${checksumOf(line)}\n`);
}

/**
 * @param path For the error message.
 * @throws {CorruptFileError} If the checksum or the version is wrong.
 */
export function decodeCheckedJson<T>(path: string, bytes: Uint8Array): T {
  const [line, checksum] = decodeUtf8Lossy(bytes).split("\n");
  if (!line.startsWith("{") || checksum !== checksumOf(line)) {
    throw new CorruptFileError(path, "checksum does not match");
  }
  const { version, ...fields } = JSON.parse(line);
  if (version === VERSION) return fields;
  throw new CorruptFileError(path, `version is ${version}, need ${VERSION}`);
}

function checksumOf(line: string): string {
  return crc32c(encodeUtf8(line)).toString(16).padStart(8, "0");
}
