// Reads that only describe a change. They must not fail it, nor hold it up for long.

import type { Admin } from "../../client/admin.ts";
import { asError } from "../../client/client_error.ts";
import { withDeadline } from "../../platform/host/deadline.ts";

/** The result of `read`, or its error. It gets half of the command's timeout. */
export async function bestEffort<T>(
  { cluster }: Admin,
  read: () => T | Promise<T>,
): Promise<T | Error> {
  const timeoutMs = cluster.settings.apiTimeoutMs / 2;
  try {
    return await withDeadline(
      cluster.host.clock,
      timeoutMs,
      Promise.resolve(read()),
      () => new Error(`no result within ${timeoutMs} ms (half of the timeout)`),
    );
  } catch (error) {
    return asError(error);
  }
}
