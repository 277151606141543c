// The flag that names the separator of CSV files.

import { UsageError } from "../usage_error.ts";
import type { FlagRows } from "./flags.ts";

export const delimiterFlags = {
  delimiter: {
    kind: "text",
    value: "CHARACTER",
    doc:
      "Separator between the cells of a CSV file, such as ; or \\t (default: detected)",
  },
} as const satisfies FlagRows;

/** @throws {UsageError} If the flag's value cannot separate cells. */
export function delimiterOf(
  flags: { readonly delimiter: string | undefined },
): string | undefined {
  const text = flags.delimiter?.replace(/^(\\t|tab)$/, "\t");
  if (text === undefined || /^[^"\r\n\P{ASCII}]$/u.test(text)) return text;
  throw new UsageError(
    `--delimiter: expected one ASCII character, such as ';' or '\\t', got ${
      JSON.stringify(text)
    }`,
  );
}
