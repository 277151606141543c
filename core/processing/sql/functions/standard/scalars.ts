// String and number functions under the names that other SQL databases use, and the
// functions whose standard behavior differs from ksqlDB's.

import { compareCodePoints } from "../../../values/code_points.ts";
import { sameValue } from "../../../values/same_value.ts";
import { typeText, type Value } from "../../../values/sql_type.ts";
import { standardRounding } from "../math.ts";
import { withPatterns } from "../regexp.ts";
import type { FunctionRow } from "../table.ts";

const SURROGATE = /[\ud800-\udfff]/;
const REPEATED_LENGTH_MAX = 1 << 26;

function length(text: string): number {
  return SURROGATE.test(text) ? [...text].length : text.length;
}

/** `String.slice` in code points. */
function slice(text: string, start: number, end?: number): string {
  return SURROGATE.test(text)
    ? [...text].slice(start, end).join("")
    : text.slice(start, end);
}

function substring(text: string, from: number, count = Infinity): string {
  const start = from < 0 ? length(text) + from : from - 1;
  const end = start + count;
  return slice(
    text,
    Math.max(Math.min(start, end), 0),
    Math.max(start, end, 0),
  );
}

function position(text: string, part: string): number {
  const at = text.indexOf(part);
  return at < 0 ? 0 : length(text.slice(0, at)) + 1;
}

/** The result is NULL if the size is negative or the padding is empty. */
function pad(side: "left" | "right") {
  return (text: string, size: number, padding: string): string | null => {
    if (size < 0 || padding === "") return null;
    if (size > REPEATED_LENGTH_MAX) throw new Error(`${size} is too long`);
    const missing = size - length(text);
    if (missing <= 0) return slice(text, 0, size);
    const step = length(padding);
    const added = padding.repeat(Math.floor(missing / step)) +
      slice(padding, 0, missing % step);
    return side === "left" ? added + text : text + added;
  };
}

function trim(sides: "left" | "right" | "both") {
  return (text: string, characters = " ") => {
    const [all, removed] = [[...text], new Set(characters)];
    const isKept = (character: string) => !removed.has(character);
    const first = all.findIndex(isKept);
    if (first < 0) return "";
    return all.slice(
      sides === "right" ? 0 : first,
      sides === "left" ? all.length : all.findLastIndex(isKept) + 1,
    ).join("");
  };
}

/** Other names of existing functions. */
export const FUNCTION_ALIASES: Readonly<Record<string, string>> = {
  LOWER: "LCASE",
  UPPER: "UCASE",
  LENGTH: "LEN",
  CHAR_LENGTH: "LEN",
  SUBSTR: "SUBSTRING",
  STRING_SPLIT: "SPLIT",
  CEILING: "CEIL",
  POW: "POWER",
  NVL: "IFNULL",
  CARDINALITY: "ARRAY_LENGTH",
  ARRAY_TO_STRING: "ARRAY_JOIN",
  JSON_EXTRACT_STRING: "EXTRACTJSONFIELD",
  JSON_EXTRACT: "EXTRACTJSONFIELD",
  UNNEST: "EXPLODE",
};

export const commonTextFunctions: readonly FunctionRow[] = [
  { signature: "TRIM(STRING, STRING) STRING", f: trim("both") },
  {
    signature: "LTRIM(STRING, STRING?) STRING",
    does: "Removes spaces, or the given characters, from the start",
    f: trim("left"),
  },
  {
    signature: "RTRIM(STRING, STRING?) STRING",
    does: "Removes spaces, or the given characters, from the end",
    f: trim("right"),
  },
  {
    signature: "LEFT(STRING, INT) STRING",
    does: "The first n characters",
    f: (text: string, count: number) => slice(text, 0, count),
  },
  {
    signature: "RIGHT(STRING, INT) STRING",
    does: "The last n characters",
    f: (text: string, count: number) => count === 0 ? "" : slice(text, -count),
  },
  {
    signature: "STRPOS(STRING, STRING) INT",
    does: "The position of a substring from 1, or 0; also `POSITION(a IN b)`",
    f: position,
  },
  {
    signature: "CONTAINS(STRING, STRING) BOOLEAN",
    does: "Whether the string contains the substring",
    f: (text: string, part: string) => text.includes(part),
  },
  {
    signature: "STARTS_WITH(STRING, STRING) BOOLEAN",
    does: "Whether the string starts with the prefix",
    f: (text: string, part: string) => text.startsWith(part),
  },
  {
    signature: "ENDS_WITH(STRING, STRING) BOOLEAN",
    does: "Whether the string ends with the suffix",
    f: (text: string, part: string) => text.endsWith(part),
  },
  {
    signature: "SPLIT_PART(STRING, STRING, INT) STRING",
    does: "The nth part between delimiters, or ''",
    f: (text: string, delimiter: string, n: number) =>
      n === 0 ? "" : text.split(delimiter).at(n > 0 ? n - 1 : n) ?? "",
  },
  {
    signature: "REVERSE(STRING) STRING",
    does: "The characters in reverse order",
    f: (text: string) => [...text].reverse().join(""),
  },
  {
    signature: "REPEAT(STRING, INT) STRING",
    does: "The string repeated n times",
    f: (text: string, count: number) => {
      if (text.length * count > REPEATED_LENGTH_MAX) {
        throw new Error("the result is too long");
      }
      return text.repeat(Math.max(count, 0));
    },
  },
  {
    signature: "ASCII(STRING) INT",
    does: "The code point of the first character",
    f: (text: string) => text.codePointAt(0) ?? 0,
  },
  ...["REGEXP_MATCHES", "REGEXP_LIKE"].map((name): FunctionRow => ({
    signature: `${name}(STRING, STRING) BOOLEAN`,
    does: "Whether the pattern, given second, matches a part of the string",
    make: withPatterns((regexp) => (text: string, pattern: string) =>
      regexp(pattern).test(text)
    ),
  })),
];

export const listContains: FunctionRow = {
  signature: "LIST_CONTAINS(ARRAY<T>, T) BOOLEAN",
  does:
    "Like ARRAY_CONTAINS, but NULL for a NULL argument; also `x = ANY(array)`",
  f: (items: Value[], value: Value) =>
    items.some((item) => sameValue(item, value)),
};

export const typeOfFunction: FunctionRow = {
  signature: "TYPEOF(T) STRING",
  does: "The name of the argument's type",
  takesNull: true,
  make: ([type]) => () => typeText(type),
};

export const commonNumberFunctions: readonly FunctionRow[] = [
  {
    signature: "LOG10(DOUBLE) DOUBLE",
    does: "Base-10 logarithm",
    f: Math.log10,
  },
  { signature: "LOG2(DOUBLE) DOUBLE", does: "Base-2 logarithm", f: Math.log2 },
  {
    signature: "MOD(BIGINT, BIGINT) BIGINT",
    does: "The remainder of a division",
    f: (a: bigint, b: bigint) => a % b,
  },
  {
    signature: "MOD(DOUBLE, DOUBLE) DOUBLE",
    f: (a: number, b: number) => a % b,
  },
];

export const conditionalFunction: FunctionRow = {
  signature: "IF(BOOLEAN, T, T) T",
  does: "The second argument if the condition is true, otherwise the third",
  takesNull: true,
  f: (test: Value, then: Value, otherwise: Value) => test ? then : otherwise,
};

/** In bounded queries these are matched before ksqlDB's rows of the same name. */
export const standardOverrides: readonly FunctionRow[] = [
  { signature: "LEN(STRING) INT", f: length },
  { signature: "LEN(ARRAY<T>) INT", f: (items: Value[]) => items.length },
  { signature: "SUBSTRING(STRING, INT, INT?) STRING", f: substring },
  { signature: "INSTR(STRING, STRING) INT", f: position },
  { signature: "LPAD(STRING, INT, STRING) STRING", f: pad("left") },
  { signature: "RPAD(STRING, INT, STRING) STRING", f: pad("right") },
  {
    signature: "SPLIT(STRING, STRING) ARRAY<STRING>",
    f: (text: string, delimiter: string) =>
      text === "" ? [""] : delimiter === "" ? [...text] : text.split(delimiter),
  },
  {
    signature: "REPLACE(STRING, STRING, STRING) STRING",
    f: (text: string, from: string, to: string) =>
      from === "" ? text : text.replaceAll(from, () => to),
  },
  ...["LEAST", "GREATEST"].map((name): FunctionRow => ({
    signature: `${name}(STRING!, STRING!...) STRING`,
    takesNull: true,
    f: (...texts: (string | null)[]) =>
      texts.filter((text) => text !== null).sort(compareCodePoints).at(
        name === "LEAST" ? 0 : -1,
      ) ?? null,
  })),
  {
    signature: "CONCAT(STRING...) STRING",
    takesNull: true,
    f: (...parts: (string | null)[]) => parts.join(""),
  },
  ...standardRounding,
];
