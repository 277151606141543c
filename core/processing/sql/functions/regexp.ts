// Functions with regular expressions, in Java's dialect as far as JavaScript has it.

import type { FunctionRow } from "./table.ts";

const cached = new Map<string, RegExp>();

/** Java's classes that JavaScript spells otherwise. */
const CLASSES: { readonly [name: string]: string } = {
  Alpha: "a-zA-Z",
  Digit: "0-9",
  Alnum: "a-zA-Z0-9",
  Upper: "A-Z",
  Lower: "a-z",
  Punct: "!-\\/:-@\\[-`{-~",
  Space: "\\s",
  XDigit: "0-9a-fA-F",
};

const ESCAPES: Readonly<Record<string, string>> = {
  "\\A": "(?<![^])",
  "\\z": "(?![^])",
  "\\Z": "(?=\\n?(?![^]))",
  "\\h": "[^\\S\\n\\r]",
  "\\R": "(?:\\r\\n|[\\n\\r])",
};

/** Possessive quantifiers become greedy ones, which differ only where those would fail. */
function fromJava(pattern: string): string {
  let isInClass = false;
  const literal = (text: string) =>
    text.replaceAll(
      /[ -/:-@[-`{-~]/g,
      (sign) => `\\x${sign.charCodeAt(0).toString(16)}`,
    );
  return pattern.replaceAll(
    /\\Q(.*?)(?:\\E|$)|\\[pP]\{(\w+)\}|\\.|[[\]]|[*+?}]\+/gs,
    (part, quoted?: string, name = "") => {
      if (quoted !== undefined) return literal(quoted);
      if (Object.hasOwn(CLASSES, name)) {
        if (part[1] === "P") return `[^${CLASSES[name]}]`;
        return isInClass ? CLASSES[name] : `[${CLASSES[name]}]`;
      }
      if (part[0] === "\\") {
        return /\W/.test(part[1]) ? literal(part[1]) : ESCAPES[part] ?? part;
      }
      if (part.length === 1) isInClass = part === "[";
      return isInClass ? part : part[0];
    },
  );
}

export function regexp(pattern: string): RegExp {
  let made = cached.get(pattern);
  if (made === undefined) {
    const flags = /^\(\?([ims]+)\)/.exec(pattern);
    const source = fromJava(pattern.slice(flags?.[0].length ?? 0));
    const isUnicode = /\\p\{/i.test(source);
    made = new RegExp(source, `g${flags?.[1] ?? ""}${isUnicode ? "u" : ""}`);
    // Patterns may come from records.
    if (cached.size > 1000) cached.clear();
    cached.set(pattern, made);
  }
  made.lastIndex = 0;
  return made;
}

/** `$1` as Java reads it; JavaScript's other special sequences stay literal. */
function replacement(text: string): (...found: unknown[]) => string {
  return (...found) =>
    text.replaceAll(
      /\\(.)|\$(\d)/g,
      (_all, escaped, group) => escaped ?? String(found[Number(group)] ?? ""),
    );
}

export const regexpFunctions: readonly FunctionRow[] = [
  {
    signature: "REGEXP_EXTRACT(STRING, STRING, INT?) STRING",
    does:
      "The first match of the pattern, given first, or a group of that match",
    f: (pattern: string, text: string, group = 0) =>
      regexp(pattern).exec(text)?.[group] ?? null,
  },
  {
    signature: "REGEXP_EXTRACT_ALL(STRING, STRING, INT?) ARRAY<STRING>",
    does: "All matches of the pattern, given first",
    f: (pattern: string, text: string, group = 0) => {
      const matches = [...text.matchAll(regexp(pattern))];
      return group >= matches[0]?.length
        ? null
        : matches.map((found) => found[group] ?? null);
    },
  },
  {
    signature: "REGEXP_REPLACE(STRING, STRING, STRING) STRING",
    does:
      "Replaces all matches of a pattern; `$1` is a group. A fourth argument has the flags g and i",
    f: (text: string, pattern: string, by: string) =>
      text.replace(regexp(pattern), replacement(by)),
  },
  {
    signature: "REGEXP_REPLACE(STRING, STRING, STRING, STRING) STRING",
    f: (text: string, pattern: string, by: string, flags: string) => {
      if (!/^[gi]*$/.test(flags)) throw new Error("the flags are g and i");
      const { source, flags: own } = regexp(pattern);
      const all = new Set(own.replace("g", "") + flags);
      return text.replace(
        new RegExp(source, [...all].join("")),
        replacement(by),
      );
    },
  },
  {
    signature: "REGEXP_SPLIT_TO_ARRAY(STRING, STRING) ARRAY<STRING>",
    does: "Splits at the matches of a pattern",
    f: (text: string, pattern: string) =>
      (regexp(pattern).test("") ? splitLikeJava : split)(text, regexp(pattern)),
  },
];

/** Unlike `String.split`, this leaves the pattern's groups out of the result. */
function split(text: string, pattern: RegExp): string[] {
  const parts: string[] = [];
  let start = 0;
  for (const { 0: found, index } of text.matchAll(pattern)) {
    if (found === "" && (index === start || index === text.length)) continue;
    parts.push(text.slice(start, index));
    start = index + found.length;
  }
  return [...parts, text.slice(start)];
}

/** For a pattern that matches the empty string. Java's `split` drops empty parts at the end. */
function splitLikeJava(text: string, pattern: RegExp): string[] {
  const parts: string[] = [];
  let start = 0;
  for (const { 0: found, index } of text.matchAll(pattern)) {
    if (found === "" && index === 0) continue;
    parts.push(text.slice(start, index));
    start = index + found.length;
  }
  if (start === 0) return [text];
  parts.push(text.slice(start));
  return parts.slice(0, parts.findLastIndex((part) => part !== "") + 1);
}
