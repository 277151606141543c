// Frees large buffers at once. The garbage collector lets tens of megabytes of them pile
// up on each thread, and fresh memory costs page faults.

import { KIB } from "./units.ts";

/** Smaller buffers may share their memory, and are cheap to collect. */
const FREED_MIN_BYTES = 16 * KIB;

/** Frees the memory behind a view. The caller must own all of it; its views become empty. */
export function freeBuffer({ buffer }: Uint8Array): void {
  if (buffer.byteLength >= FREED_MIN_BYTES) {
    (buffer as ArrayBuffer).transfer(0);
  }
}
