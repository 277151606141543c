// Reads HTTP bodies as text, whole or by lines, always with a size limit.

import { concatBytes, decodeUtf8Lossy } from "../base/bytes.ts";

const BYTES_MAX = 16 * 1024 * 1024;

export class TooLongError extends Error {
  constructor(limit = BYTES_MAX, unit = "bytes") {
    super(`more than ${limit} ${unit} in one piece; send less at a time`);
  }
}

export async function bodyText(
  body: AsyncIterable<Uint8Array>,
  bytesMax: number = BYTES_MAX,
): Promise<string> {
  const chunks: Uint8Array[] = [];
  let sizeBytes = 0;
  for await (const chunk of body) {
    chunks.push(chunk);
    sizeBytes += chunk.length;
    if (sizeBytes > bytesMax) throw new TooLongError(bytesMax);
  }
  return decodeUtf8Lossy(concatBytes(chunks));
}

/** Yields the lines that arrived together, without empty ones. */
export async function* bodyLines(
  body: AsyncIterable<Uint8Array>,
): AsyncGenerator<string[]> {
  const decoder = new TextDecoder();
  let rest = "";
  for await (const chunk of body) {
    const lines = (rest + decoder.decode(chunk, { stream: true })).split("\n");
    rest = lines.pop()!;
    yield lines.filter((line) => line.trim() !== "");
    if (rest.length > BYTES_MAX) throw new TooLongError();
  }
  if (rest.trim() !== "") yield [rest];
}
