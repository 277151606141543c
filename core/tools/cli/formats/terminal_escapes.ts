// Keeps the control characters in names and records from acting on a terminal.

import { decodeUtf8Lossy, encodeUtf8 } from "../../../platform/base/bytes.ts";
import { escapeMatches } from "../../../platform/base/escapes.ts";

/** All but tabs and line feeds, and the characters that reorder the text after them. */
export const CONTROLS: RegExp =
  /(?![\t\n])[\p{Cc}\u202a-\u202e\u2066-\u2069]/gu;
/** Tables have their own colors and cursor moves, and escape these characters in each cell. */
const TABLE_CONTROLS = new RegExp(`(?![\\x1b\\r])${CONTROLS.source}`, "gu");

/** What to escape in a command's output; `null` if it prints data as it is. */
export function controlsOf(
  commandName: string,
  format: unknown,
): RegExp | null {
  if (/^kafka-(?!console-|run-class)/.test(commandName)) return CONTROLS;
  if (/(csv|json|yaml|name)$/i.test(String(format))) return CONTROLS;
  return /^(table|wide|TABULAR)$/.test(String(format)) ? TABLE_CONTROLS : null;
}

/** As `escapeMatches`, for UTF-8. */
export function escapeBytes(bytes: Uint8Array, characters: RegExp): Uint8Array {
  return encodeUtf8(escapeMatches(decodeUtf8Lossy(bytes), characters));
}
