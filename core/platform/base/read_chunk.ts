// Streams of bytes, read chunk by chunk.

import { concatBytes, NO_BYTES } from "./bytes.ts";

/** Returns the next bytes of a stream, which are valid until the next call; `null` at its end. */
export type ReadChunk = () => Promise<Uint8Array | null>;

/** Each chunk costs several promises, and a larger one would leave the CPU's cache. */
const FILE_CHUNK_BYTES = 256 * 1024;
/** Enough for a byte order mark, and for the signature of any file type. */
const HEAD_BYTES = 10;
const [LINE_FEED, RETURN] = [10, 13];

/** A file from its start. */
export function fileChunks(
  readAt: (target: Uint8Array, position: number) => number,
): ReadChunk {
  const chunk = new Uint8Array(FILE_CHUNK_BYTES);
  let position = 0;
  return () => {
    const size = readAt(chunk, position);
    position += size;
    return Promise.resolve(size === 0 ? null : chunk.subarray(0, size));
  };
}

/**
 * Lets the first bytes of a stream decide how it is read. It never waits beyond the end of a
 * line, which a person may have typed.
 *
 * @param choose Gets those bytes, and the whole stream, whose first chunk they are.
 */
export function byHead(
  read: ReadChunk,
  choose: (head: Uint8Array, whole: ReadChunk) => ReadChunk,
): ReadChunk {
  let chosen: ReadChunk | null = null;
  const start = async (): Promise<Uint8Array | null> => {
    let head: Uint8Array = NO_BYTES, isEnded = false;
    while (
      !isEnded && head.length < HEAD_BYTES && !head.includes(LINE_FEED) &&
      !head.includes(RETURN)
    ) {
      const chunk = await read();
      if (chunk === null) isEnded = true;
      else head = concatBytes([head, chunk]);
    }
    const unread = head.length > 0 ? [head] : [];
    chosen = choose(
      head,
      () =>
        unread.length > 0 || isEnded
          ? Promise.resolve(unread.pop() ?? null)
          : read(),
    );
    return await chosen();
  };
  return () => (chosen ?? start)();
}
