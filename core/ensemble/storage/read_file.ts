// Reads whole files from a data directory, and detects entries that are named like such
// files but are something else.

import { type Disk, type File, HostError } from "../../platform/host/host.ts";

/** A whole file. */
export function readFile(disk: Disk, path: string): Uint8Array {
  const file: File = disk.open(path, "read");
  try {
    const bytes = new Uint8Array(file.size());
    const size = file.readAt(bytes, 0);
    return bytes.subarray(0, size);
  } finally {
    file.close();
  }
}

/**
 * A file that is named like a snapshot or a log, and has an unknown format: continuing
 * without it could lose its data.
 */
export class UnknownFormError extends HostError {
  constructor(
    path: string,
    /** What is wrong with the file. */
    readonly reason = "is in a form that kq does not know",
  ) {
    super(
      "io",
      `"${path}" ${reason}, and continuing without it could lose changes; ` +
        "unpack it, or move it elsewhere if it is not needed",
    );
  }
}

/**
 * Rejects a file that does not begin with the header of its kind.
 *
 * A crash can leave a header that is short, or has zeroes in place of some or all of its
 * bytes: such a file is corrupt, which is handled elsewhere.
 *
 * @throws {UnknownFormError}
 */
export function rejectUnknownForm(
  bytes: Uint8Array,
  beginning: readonly number[],
  path: string,
): void {
  const start = bytes.subarray(0, beginning.length);
  if (start.some((byte, at) => byte !== beginning[at] && byte !== 0)) {
    throw new UnknownFormError(path);
  }
}
