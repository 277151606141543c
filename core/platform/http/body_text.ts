// Reads HTTP bodies as text, whole or by lines, always with a size limit.

import { concatBytes, decodeUtf8Lossy } from "../base/bytes.ts";
import { utf8Decoder } from "../base/decode_text.ts";

const BYTES_MAX = 16 * 1024 * 1024;

export class TooLongError extends Error {
  constructor(limit = BYTES_MAX, unit = "bytes") {
    super(`more than ${limit} ${unit} in one piece; send less at a time`);
  }
}

/** @param decode The default suits a response, which may be a proxy's error page in any encoding. */
export async function bodyText(
  body: AsyncIterable<Uint8Array>,
  bytesMax: number = BYTES_MAX,
  decode: (bytes: Uint8Array) => string = decodeUtf8Lossy,
): Promise<string> {
  const chunks: Uint8Array[] = [];
  let sizeBytes = 0;
  for await (const chunk of body) {
    chunks.push(chunk);
    sizeBytes += chunk.length;
    if (sizeBytes > bytesMax) throw new TooLongError(bytesMax);
  }
  return decode(concatBytes(chunks));
}

/** Yields the lines that arrived together, without empty ones. @throws {EncodingError} */
export async function* bodyLines(
  body: AsyncIterable<Uint8Array>,
): AsyncGenerator<string[]> {
  const decode = utf8Decoder();
  let rest = "";
  for await (const chunk of body) {
    const lines = (rest + decode(chunk)).split("\n");
    rest = lines.pop()!;
    yield lines.filter((line) => line.trim() !== "");
    if (rest.length > BYTES_MAX) throw new TooLongError();
  }
  rest += decode(null);
  if (rest.trim() !== "") yield [rest];
}

/** The same body, which fails with the signal's reason, also while it waits for a chunk. */
export async function* bodyUntil(
  body: AsyncIterable<Uint8Array>,
  signal: AbortSignal,
): AsyncGenerator<Uint8Array> {
  const chunks = body[Symbol.asyncIterator]();
  let interrupt = (_reason: unknown): void => {};
  const onAbort = (): void => interrupt(signal.reason);
  signal.addEventListener("abort", onAbort);
  try {
    for (;;) {
      signal.throwIfAborted();
      const { done, value } = await new Promise<IteratorResult<Uint8Array>>(
        (resolve, reject) => {
          interrupt = reject;
          chunks.next().then(resolve, reject);
        },
      );
      if (done) return;
      yield value;
    }
  } finally {
    signal.removeEventListener("abort", onAbort);
    // It would wait for the chunk that is still expected.
    chunks.return?.().catch(() => {});
  }
}
