// Reads a small file whole, such as a configuration or a list of offsets.

import { concatBytes } from "../../platform/base/bytes.ts";
import { type Host, HostError } from "../../platform/host/host.ts";
import {
  pipeContents,
  rememberPipe,
} from "../../platform/host/pipe_contents.ts";

/** A larger file is not a hand-written one: `/dev/zero`, or records. */
export const WHOLE_FILE_BYTES_MAX = 256 * 1024 * 1024;

const CHUNK_BYTES = 64 * 1024;

/**
 * Reads until end of file, because a pipe does not report its size.
 *
 * @throws {HostError} Naming the path.
 */
export function readWholeFile(host: Host, path: string): Uint8Array {
  const known = pipeContents.get(path);
  if (known !== undefined) return known;
  const file = host.disk.open(path, "read");
  const chunks: Uint8Array[] = [];
  let position = 0;
  try {
    for (;;) {
      const chunk = new Uint8Array(CHUNK_BYTES);
      const count = file.readAt(chunk, position);
      if (count === 0) break;
      chunks.push(chunk.subarray(0, count));
      position += count;
      const isKnownTooLarge = position === CHUNK_BYTES &&
        (host.disk.stat(path)?.sizeBytes ?? 0) > WHOLE_FILE_BYTES_MAX;
      if (isKnownTooLarge || position > WHOLE_FILE_BYTES_MAX) {
        throw new HostError(
          "other",
          `Cannot take "${path}": more than ${WHOLE_FILE_BYTES_MAX} bytes`,
        );
      }
    }
    const bytes = concatBytes(chunks);
    if (file.isPipe) rememberPipe(path, bytes);
    return bytes;
  } finally {
    file.close();
  }
}
