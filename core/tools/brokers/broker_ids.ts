// Broker ids given by the user.

import { UsageError } from "../cli/usage_error.ts";

/**
 * Parses `1,2,3` and removes duplicates.
 *
 * @throws {UsageError} The message names the flag or argument.
 */
export function parseBrokerIds(flag: string, text: string): number[] {
  const ids = text.split(",").map((id) => {
    if (/^\d{1,9}$/.test(id.trim())) return Number(id);
    throw new UsageError(
      `${flag}: expected comma-separated broker ids, got ` +
        `${JSON.stringify(text)}`,
    );
  });
  return [...new Set(ids)];
}
