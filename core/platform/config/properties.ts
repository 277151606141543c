// Parses Java's `.properties` format: one `key=value` per line, with the location of
// each.
//
// A key ends at the first `=`, `:` or blank that no backslash precedes. A line that
// begins with `#` or `!` is a comment. A backslash at the end of a line joins the next
// one, without its leading blanks; otherwise it escapes one character, `\t` `\n` `\f`
// `\r`, or `\uXXXX`. If a key appears twice, the last value wins, because users and
// container scripts append to files.
//
// Source: the Java documentation of `java.util.Properties.load`; compared with it in
// testdata/config/java-properties.jsonl.gz. Unlike there, a line that is UTF-8 is
// read as that, and only another as ISO 8859-1: what people type is what they get.
// So is a file of UTF-16 that says so.

import { decodeLatin1, decodeUtf8, encodeLatin1 } from "../base/bytes.ts";
import { asUtf8, EncodingError } from "../base/decode_text.ts";
import {
  ConfigError,
  type ConfigPosition,
  formatPosition,
} from "./config_error.ts";
import { escapeMatches } from "../base/escapes.ts";

/** Texts by key, and where each was written. */
export interface Properties {
  readonly texts: Map<string, string>;
  readonly positions: Map<string, ConfigPosition>;
}

/** A file's settings, with warnings about likely mistakes. */
interface ParsedProperties extends Properties {
  /**
   * Likely mistakes, one line each: settings that are repeated with another value, and
   * values in quotes, which become part of the value.
   */
  readonly doubts: readonly string[];
}

/**
 * Parses a whole file.
 *
 * @param source How errors name the file.
 * @throws {ConfigError} If it is UTF-16 without a byte order mark, or a `\u` is not
 * followed by four digits; with file and line.
 */
export function parseProperties(
  bytes: Uint8Array,
  source: string,
): ParsedProperties {
  const texts = new Map<string, string>();
  const positions = new Map<string, ConfigPosition>();
  const doubts: string[] = [];
  for (const { line, text } of logicalLines(decodeLines(bytes, source))) {
    const position = { source, line };
    const { key, value } = parseEntry(text, position);
    const earlier = positions.get(key);
    if (earlier !== undefined && texts.get(key) !== value) {
      doubts.push(
        `${formatPosition(earlier)} ${key}: overridden by line ${line}`,
      );
    }
    if (/^(["'\u201c\u201d]).+["'\u201c\u201d]$/.test(value.trim())) {
      doubts.push(
        `${formatPosition(position)} ${key}: the quotes are part of its value`,
      );
    }
    texts.set(key, value);
    positions.set(key, position);
  }
  return { texts, positions, doubts };
}

/**
 * The lines of a `.properties` file.
 *
 * @throws {ConfigError} If it is invalid UTF-16, or lacks the byte order mark of that.
 */
export function decodeLines(bytes: Uint8Array, source: string): string[] {
  try {
    // No byte of a multi-byte UTF-8 character is a line terminator.
    return decodeLatin1(asUtf8(bytes)).split(/\r\n|\r|\n/).map(decodeLine);
  } catch (error) {
    if (!(error instanceof EncodingError)) throw error;
    throw new ConfigError(error.message, {
      position: { source, line: error.line },
    });
  }
}

function decodeLine(line: string): string {
  // deno-lint-ignore no-control-regex
  if (/^[\x00-\x7f]*$/.test(line)) return line;
  try {
    return decodeUtf8(encodeLatin1(line));
  } catch {
    return line;
  }
}

interface LogicalLine {
  /** The first of its lines, from 1. */
  readonly line: number;
  /** Without leading blanks, and never empty. */
  readonly text: string;
}

function* logicalLines(lines: readonly string[]): Iterable<LogicalLine> {
  for (let index = 0; index < lines.length; index++) {
    const line = index + 1;
    let text = withoutIndent(lines[index]);
    if (text === "" || text[0] === "#" || text[0] === "!") continue;
    // A line with only a backslash joins nothing to what follows.
    while (isContinued(text)) {
      text = text.slice(0, -1);
      if (text === "" || index + 1 === lines.length) break;
      text += withoutIndent(lines[++index]);
    }
    if (text !== "") yield { line, text };
  }
}

function withoutIndent(line: string): string {
  return line.replace(/^[ \t\f]+/, "");
}

// An odd number of backslashes ends in one that nothing escapes.
function isContinued(text: string): boolean {
  return /\\*$/.exec(text)![0].length % 2 === 1;
}

/** Matching a much longer key overflows the stack. */
const KEY_MAX_LENGTH = 1_000_000;

function parseEntry(
  text: string,
  position: ConfigPosition,
): { key: string; value: string } {
  const keyEnd =
    /^(?:\\.|[^\\=: \t\f])*/s.exec(text.slice(0, KEY_MAX_LENGTH + 2))![0]
      .length;
  if (keyEnd > KEY_MAX_LENGTH) {
    throw new ConfigError(
      `expected KEY=VALUE, got a key of more than ${KEY_MAX_LENGTH} characters; check that this is the right file`,
      { position },
    );
  }
  const rest = text.slice(keyEnd);
  const separatorSize = /^[ \t\f]*[=:]?[ \t\f]*/.exec(rest)![0].length;
  return {
    key: unescape(text.slice(0, keyEnd), position),
    value: unescape(rest.slice(separatorSize), position),
  };
}

const ESCAPES: { readonly [letter: string]: string } = {
  t: "\t",
  n: "\n",
  f: "\f",
  r: "\r",
};

function unescape(text: string, position: ConfigPosition): string {
  return text.replace(/\\(u([0-9a-fA-F]{0,4})|.?)/gs, (whole, after, hex) => {
    if (hex === undefined) return ESCAPES[after] ?? after;
    if (hex.length === 4) return String.fromCharCode(parseInt(hex, 16));
    throw new ConfigError(
      `expected four hexadecimal digits after \\u, got ${
        JSON.stringify(whole)
      }`,
      { position },
    );
  });
}

/** Settings as the lines of a `.properties` file, in ASCII. */
export function propertyLines(texts: ReadonlyMap<string, string>): string[] {
  const escaped = (text: string, special: RegExp) =>
    escapeMatches(
      text.replace(special, "\\$&"),
      /[^ -~]/g,
    );
  return [...texts].map(([key, text]) =>
    `${escaped(key, /[\\ :=#!]/g)}=${escaped(text, /\\|^ /g)}`
  ).sort();
}
