// A failed fsync is final, whatever the error: pages that never reached the disk may
// have been marked clean. So "no space" from an fsync must not be treated like a write
// that can be retried.

import { HostError } from "./host.ts";

/**
 * Runs an fsync.
 *
 * @throws {HostError} Never of a transient kind.
 */
export async function finalSync(sync: () => Promise<void>): Promise<void> {
  try {
    await sync();
  } catch (error) {
    if (
      !(error instanceof HostError) || !["noSpace", "busy"].includes(error.kind)
    ) throw error;
    throw new HostError("io", error.message, { cause: error });
  }
}
