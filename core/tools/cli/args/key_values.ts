// Parses flags whose values are `KEY=VALUE`.

import { UsageError } from "../usage_error.ts";

/** Parses a flag's `KEY=VALUE` items, in order. */
export function parsePairs(
  flag: string,
  items: readonly string[],
): [key: string, value: string][] {
  return items.map((item) => {
    const end = item.indexOf("=");
    const key = item.slice(0, end).trim();
    if (end < 1 || key === "") {
      throw new UsageError(
        `${flag}: expected KEY=VALUE, got ${JSON.stringify(item)}`,
      );
    }
    return [key, item.slice(end + 1)];
  });
}

/** Parses a flag's `KEY=VALUE` items; if a key appears twice, the last value wins. */
export function parseKeyValues(
  flag: string,
  items: readonly string[],
): Map<string, string> {
  return new Map(parsePairs(flag, items));
}
