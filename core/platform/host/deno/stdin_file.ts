// Standard input as a regular file (`< FILE`), which can be read more than once.

import type { ReadOnlyFile } from "../host.ts";
import { skipToEnd } from "../linux/posix.ts";
import { hostError } from "./error.ts";

const STDIN_FD = 0;

/** See `Process.takeStdinFile`. */
export function takeStdinFile(): ReadOnlyFile | null {
  const { fstatSync, readSync } = process.getBuiltinModule("node:fs");
  let start: number | null = null;
  try {
    // A script may have read some lines already.
    if (fstatSync(STDIN_FD).isFile()) start = skipToEnd(STDIN_FD);
  } catch {
    // Reading it as a stream reports the reason.
  }
  return start === null ? null : {
    size: () => fstatSync(STDIN_FD).size - start,
    readAt(target, position) {
      try {
        return readSync(STDIN_FD, target, 0, target.length, start + position);
      } catch (error) {
        throw hostError("read standard input", error);
      }
    },
    close() {},
  };
}
