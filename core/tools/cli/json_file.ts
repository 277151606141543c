// Reads a JSON file supplied by the user.

import { UsageError } from "./usage_error.ts";

/** @throws {UsageError} If the text is not a JSON object; the message names the file. */
export function parseObject(
  text: string,
  name: string,
): { readonly [key: string]: unknown } {
  let value: unknown;
  try {
    value = JSON.parse(text);
  } catch (error) {
    throw new UsageError(
      `${name}: is not valid JSON: ${(error as Error).message}`,
    );
  }
  if (typeof value === "object" && value !== null && !Array.isArray(value)) {
    return value as { [key: string]: unknown };
  }
  throw new UsageError(
    `${name}: expected an object in JSON, got ${
      JSON.stringify(value).slice(0, 100)
    }`,
  );
}
