// JSON that keeps every digit of 64-bit integers, as Java's tools print them.

// Not yet in the standard library's types.
const { rawJSON } = JSON as unknown as { rawJSON: (text: string) => unknown };

/** `JSON.stringify()`, with bigints as integers. */
export function jsonText(value: unknown, indent?: number): string {
  return JSON.stringify(
    value,
    (_key, item) => typeof item === "bigint" ? rawJSON(String(item)) : item,
    indent,
  );
}
