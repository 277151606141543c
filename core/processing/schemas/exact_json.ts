// JSON whose numbers keep all their digits: 64-bit integers and decimals do not fit a double.

import { decodeUtf8Lossy } from "../../platform/base/bytes.ts";

/** A JSON number that a JavaScript number would print differently. */
export class ExactNumber {
  constructor(readonly text: string) {}
}

export type JsonMap = { readonly [name: string]: unknown };

const STRING_OR_NUMBER =
  /"[^"\\]*(?:\\.[^"\\]*)*"|-?(?:0|[1-9]\d*)(?:\.\d+)?(?:[eE][+-]?\d+)?/g;
/** Matches every number that may not survive a conversion, and few strings. */
const MAY_BE_INEXACT =
  /(?:^|[:,[])\s*-?\d(?:[\d.]{15}|\d*\.\d*0(?!\d)|[\d.]*[eE]|\.0{6})/;
const MARKER = "\0number";

/**
 * Parses JSON as `JSON.parse` does, except for numbers that would change.
 *
 * @param exact Converts the text of such a number.
 * @param isRounded Selects further numbers of 16 or more digits, although they print the same.
 * @throws {SyntaxError} If the text is not JSON.
 */
export function parseExactJson(
  text: string,
  exact: (text: string) => unknown = (text) => new ExactNumber(text),
  isRounded?: (text: string) => boolean,
): unknown {
  // First, so that a syntax error has its position in the original text.
  const parsed = JSON.parse(text);
  if (!MAY_BE_INEXACT.test(text)) return parsed;
  const marked = text.replace(
    STRING_OR_NUMBER,
    (token) =>
      token[0] === '"' ||
        (String(Number(token)) === token && !isRounded?.(token))
        ? token
        : `{${JSON.stringify(MARKER)}:"${token}"}`,
  );
  if (marked.length === text.length) return parsed;
  return JSON.parse(
    marked,
    (_, value) =>
      typeof value?.[MARKER] === "string" ? exact(value[MARKER]) : value,
  );
}

/** Whether a value is a JSON object, as opposed to an array, a number or bytes. */
export function isJsonMap(value: unknown): value is JsonMap {
  return typeof value === "object" && value !== null && !Array.isArray(value) &&
    !(value instanceof ExactNumber) && !(value instanceof Uint8Array) &&
    !(value instanceof Date);
}

/** Writes compact JSON. Unlike `JSON.stringify`, it accepts a bigint and an `ExactNumber`. */
export function exactJsonText(value: unknown, sortsKeys = false): string {
  if (value instanceof ExactNumber) return value.text;
  if (typeof value === "bigint") return String(value);
  if (Array.isArray(value)) {
    return `[${value.map((item) => exactJsonText(item, sortsKeys)).join(",")}]`;
  }
  if (!isJsonMap(value)) return JSON.stringify(value) ?? "null";
  const names = Object.keys(value).filter((name) => value[name] !== undefined);
  const members = (sortsKeys ? names.sort() : names).map((name) =>
    `${JSON.stringify(name)}:${exactJsonText(value[name], sortsKeys)}`
  );
  return `{${members.join(",")}}`;
}

/** How deeply the arrays and objects of a JSON text are nested, found without recursion. */
export function jsonDepth(text: string): number {
  return jsonShape(text).depth;
}

/** The nesting of a JSON text, and its number of values. An empty array or object counts twice. */
export function jsonShape(text: string): { depth: number; valueCount: number } {
  let [depth, deepest, valueCount] = [0, 0, 1];
  for (let at = 0; at < text.length; at++) {
    const char = text[at];
    if (char === '"') {
      while (++at < text.length && text[at] !== '"') {
        if (text[at] === "\\") at++;
      }
    } else if (char === "{" || char === "[") {
      deepest = Math.max(deepest, ++depth);
      valueCount++;
    } else if (char === "}" || char === "]") depth--;
    else if (char === ",") valueCount++;
  }
  return { depth: deepest, valueCount };
}

/** Parses a JSON object or array; `null` for anything else. */
export function jsonObject(
  text: string | Uint8Array | null,
): JsonMap | null {
  try {
    const json = JSON.parse(
      text instanceof Uint8Array ? decodeUtf8Lossy(text) : text ?? "null",
    );
    return typeof json === "object" ? json : null;
  } catch {
    return null;
  }
}
