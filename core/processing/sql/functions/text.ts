// Functions of STRING, some of them of BYTES, too.

import {
  concatBytes,
  encodeHex,
  encodeUtf8,
} from "../../../platform/base/bytes.ts";
import { hash } from "../../../platform/base/hash.ts";
import { reencode } from "./bytes.ts";
import type { FunctionRow } from "./table.ts";

type Sequence = string | Uint8Array;

function slice(x: Sequence, start: number, end?: number): Sequence {
  return x.slice(start, end);
}

/** From 1; negative counts from the end, and 0 acts as 1. */
function substring(x: Sequence, from: number, length?: number): Sequence {
  const start = from < 0 ? Math.max(x.length + from, 0) : Math.max(from - 1, 0);
  return length === undefined
    ? slice(x, start)
    : slice(x, start, start + Math.max(length, 0));
}

/** The maximum length of a padded or repeated string. */
const LENGTH_MAX = 1 << 26;

/** `null` if the length is invalid or the padding is empty. */
function padding(x: Sequence, length: number, pad: Sequence): Sequence | null {
  if (length < 0 || pad.length === 0) return null;
  if (length > LENGTH_MAX) throw new Error(`${length} is too long`);
  const missing = Math.max(length - x.length, 0);
  if (typeof pad === "string") {
    return pad.repeat(Math.ceil(missing / pad.length)).slice(0, missing);
  }
  return Uint8Array.from({ length: missing }, (_, at) => pad[at % pad.length]);
}

function joined(parts: readonly Sequence[]): Sequence {
  return typeof parts[0] === "string"
    ? parts.join("")
    : concatBytes(parts as Uint8Array[]);
}

function pad(isLeft: boolean) {
  return (x: Sequence, length: number, by: Sequence): Sequence | null => {
    const added = padding(x, length, by);
    if (added === null) return null;
    const kept = slice(x, 0, length);
    return joined(isLeft ? [added, kept] : [kept, added]);
  };
}

function joinedWith(separator: Sequence, parts: readonly Sequence[]) {
  const all = parts.flatMap((part, index) =>
    index === 0 ? [part] : [separator, part]
  );
  return all.length === 0 ? slice(separator, 0, 0) : joined(all);
}

function present(parts: readonly (Sequence | null)[]): Sequence[] {
  return parts.filter((part) => part !== null);
}

/** 1-based; 0 if not found. A negative start searches backwards. */
function instr(text: string, part: string, start = 1, count = 1): number {
  let at = start > 0 ? start - 1 : text.length + start;
  for (let found = 0; found < count; found++) {
    if (found > 0) at += start > 0 ? 1 : -1;
    if (at < 0 || start === 0) return 0;
    at = start > 0 ? text.indexOf(part, at) : text.lastIndexOf(part, at);
    if (at < 0) return 0;
  }
  return at + 1;
}

function splitBytes(x: Uint8Array, delimiter: Uint8Array): Uint8Array[] {
  if (x.length === 0) return [x];
  const parts: Uint8Array[] = [];
  let start = 0;
  for (let at = 0; at <= x.length - delimiter.length; at++) {
    if (delimiter.length === 0) {
      if (at < x.length) parts.push(x.slice(at, at + 1));
      start = x.length;
      continue;
    }
    if (delimiter.every((byte, index) => x[at + index] === byte)) {
      parts.push(x.slice(start, at));
      start = at + delimiter.length;
      at = start - 1;
    }
  }
  if (delimiter.length > 0) parts.push(x.slice(start));
  return parts;
}

/** The same function for texts and for bytes. */
function forBoth(
  signature: string,
  does: string,
  row: Omit<FunctionRow, "signature" | "does">,
): FunctionRow[] {
  return [
    { signature, does, ...row },
    { signature: signature.replaceAll(/\bSTRING\b/g, "BYTES"), ...row },
  ];
}

export const textFunctions: readonly FunctionRow[] = [
  ...forBoth(
    "CONCAT(STRING...) STRING",
    "Concatenates the arguments; skips NULLs",
    {
      takesNull: true,
      make: (_types, { kind }) => (...parts: (Sequence | null)[]) =>
        joined([kind === "BYTES" ? new Uint8Array(0) : "", ...present(parts)]),
    },
  ),
  ...forBoth(
    "CONCAT_WS(STRING, STRING...) STRING",
    "Concatenates with the first argument as the separator; skips NULLs",
    {
      takesNull: true,
      f: (separator: Sequence | null, ...parts: (Sequence | null)[]) =>
        separator === null ? null : joinedWith(separator, present(parts)),
    },
  ),
  {
    signature: "LEN(STRING) INT",
    does: "Number of characters, or of bytes",
    f: (x: string) => x.length,
  },
  { signature: "LEN(BYTES) INT", f: (x: Uint8Array) => x.length },
  ...forBoth(
    "LPAD(STRING, INT, STRING) STRING",
    "Pads on the left, or truncates, to a length",
    { f: pad(true) },
  ),
  ...forBoth(
    "RPAD(STRING, INT, STRING) STRING",
    "Pads on the right, or truncates, to a length",
    { f: pad(false) },
  ),
  ...forBoth(
    "SUBSTRING(STRING, INT, INT?) STRING",
    "The substring at a position (from 1, or from -1 at the end), with an optional length",
    { f: substring },
  ),
  {
    signature: "SPLIT(STRING, STRING) ARRAY<STRING>",
    does: "Splits at a delimiter",
    f: (text: string, delimiter: string) =>
      text === "" ? [""] : text.split(delimiter),
  },
  { signature: "SPLIT(BYTES, BYTES) ARRAY<BYTES>", f: splitBytes },
  {
    signature: "SPLIT_TO_MAP(STRING, STRING, STRING) MAP<STRING, STRING>",
    does:
      "Parses `a:1;b:2` into a MAP, given the entry and key-value delimiters",
    f: (text: string, entry: string, inner: string) => {
      if (entry === "" || inner === "") return null;
      return new Map(
        text.split(entry).flatMap((part) => {
          const [key, ...rest] = part.split(inner);
          return rest.length === 0 ? [] : [[key, rest[0]] as const];
        }),
      );
    },
  },
  {
    signature: "UCASE(STRING) STRING",
    does: "In upper case",
    f: (text: string) => text.toUpperCase(),
  },
  {
    signature: "LCASE(STRING) STRING",
    does: "In lower case",
    f: (text: string) => text.toLowerCase(),
  },
  {
    signature: "TRIM(STRING) STRING",
    does: "Removes leading and trailing whitespace",
    f: (text: string) => text.trim(),
  },
  {
    signature: "INITCAP(STRING) STRING",
    does: "Capitalizes each word, with its other letters in lower case",
    takesNull: true,
    f: (text: string | null) =>
      text === null
        ? null
        : text.toLowerCase().replaceAll(/(^|\s)(\S)/g, (all) =>
          all.toUpperCase()),
  },
  {
    signature: "REPLACE(STRING, STRING, STRING) STRING",
    does: "Replaces every occurrence of the second argument with the third",
    f: (text: string, from: string, to: string) =>
      text.replaceAll(from, () => to),
  },
  {
    signature: "MD5(STRING) STRING",
    does: "The MD5 sum, in hex",
    f: (text: string) => encodeHex(hash("MD5", encodeUtf8(text))),
  },
  {
    signature: "CHR(INT) STRING",
    does: "The character for a code point, or for an escape such as '\\u0041'",
    f: (code: number) =>
      code < 0 || code > 0x10ffff ? null : String.fromCodePoint(code),
  },
  {
    signature: "CHR(STRING) STRING",
    f: (text: string) =>
      /^(\\u[0-9a-fA-F]{4})+$/.test(text) ? JSON.parse(`"${text}"`) : null,
  },
  {
    signature: "INSTR(STRING, STRING, INT?, INT?) INT",
    does:
      "The position of a substring from 1, or 0; optionally takes a start and an occurrence number",
    takesNull: true,
    f: (
      text: string | null,
      part: string | null,
      start?: number,
      count?: number,
    ) =>
      text === null || part === null
        ? 0
        : instr(text, part, start ?? undefined, count ?? undefined),
  },
  {
    signature: "ELT(INT, STRING...) STRING",
    does: "The nth string of the list",
    takesNull: true,
    f: (place: number | null, ...texts: (string | null)[]) =>
      place === null ? null : texts[place - 1] ?? null,
  },
  {
    signature: "FIELD(STRING, STRING...) INT",
    does: "The position of the first argument among the others, or 0",
    takesNull: true,
    f: (text: string | null, ...texts: (string | null)[]) =>
      text === null ? 0 : texts.indexOf(text) + 1,
  },
  {
    signature: "UUID() STRING",
    does: "A random UUID, or the UUID for 16 given bytes",
    make: (_types, _result, { random }) => () => {
      const bytes = Uint8Array.from({ length: 16 }, () => random() * 256);
      bytes[6] = bytes[6] & 0x0f | 0x40;
      bytes[8] = bytes[8] & 0x3f | 0x80;
      return uuidText(bytes);
    },
  },
  {
    signature: "UUID(BYTES) STRING",
    f: (bytes: Uint8Array) => bytes.length === 16 ? uuidText(bytes) : null,
  },
  {
    signature: "ENCODE(STRING, STRING, STRING) STRING",
    does: "Converts between the encodings hex, utf8, ascii and base64",
    f: reencode,
  },
];

function uuidText(bytes: Uint8Array): string {
  const hex = [...bytes].map((byte) => byte.toString(16).padStart(2, "0"))
    .join("");
  return hex.replace(/(.{8})(.{4})(.{4})(.{4})(.{12})/, "$1-$2-$3-$4-$5");
}
