// Functions of JSON in a STRING. Numbers keep the digits they are written with.

import { encodeUtf8 } from "../../../platform/base/bytes.ts";
import {
  compactText,
  eachField,
  eachItem,
  isNull,
  skipBlanks,
  stringValue,
  valueEnd,
} from "../../values/json_scan.ts";
import { jsonWriter } from "../../values/json_text.ts";
import type { Value } from "../../values/sql_type.ts";
import type { FunctionRow } from "./table.ts";

/** A value, as its position in the bytes of the text. */
interface Place {
  readonly bytes: Uint8Array;
  readonly start: number;
  readonly end: number;
}

/** The value at the start of a text; anything after it is ignored. */
function whole(text: string): Place {
  const bytes = encodeUtf8(text);
  const start = skipBlanks(bytes, 0);
  return { bytes, start, end: valueEnd(bytes, start) };
}

function isArray({ bytes, start }: Place): boolean {
  return bytes[start] === 0x5b;
}

function isObject({ bytes, start }: Place): boolean {
  return bytes[start] === 0x7b;
}

/** Strings without their quotes; other values as they are written. */
function textOf({ bytes, start, end }: Place): string | null {
  if (isNull(bytes, start, end)) return null;
  return bytes[start] === 0x22
    ? stringValue(bytes, start, end)
    : compactText(bytes, start, end);
}

function itemsOf(array: Place): Place[] {
  const { bytes } = array;
  const items: Place[] = [];
  eachItem(bytes, array.start, (start, end) => {
    items.push({ bytes, start, end });
  });
  return items;
}

function fieldsOf(object: Place): Map<string, Place> {
  const { bytes } = object;
  const fields = new Map<string, Place>();
  eachField(bytes, object.start, (nameAt, nameEnd, start, end) => {
    fields.set(stringValue(bytes, nameAt, nameEnd), { bytes, start, end });
  });
  return fields;
}

const STEP = /\.([^.\[\]]+)|\[(\d+)\]|\['([^']+)'\]/y;

/** `$.a[0].b` as names and indexes; `null` for a path that cannot match. */
function stepsOf(path: string): (string | number)[] | null {
  if (path[0] !== "$") {
    throw new Error(`a path begins with $, not ${JSON.stringify(path)}`);
  }
  const steps: (string | number)[] = [];
  let at = 1;
  while (at < path.length) {
    STEP.lastIndex = at;
    const found = STEP.exec(path);
    if (found === null) return null;
    steps.push(
      found[2] === undefined ? found[1] ?? found[3] : Number(found[2]),
    );
    at = STEP.lastIndex;
  }
  return steps;
}

function extract(text: string, path: string): string | null {
  const steps = stepsOf(path);
  if (steps === null) return null;
  let place: Place | undefined = whole(text);
  for (const step of steps) {
    if (typeof step === "number") {
      place = isArray(place) ? itemsOf(place)[step] : undefined;
    } else place = isObject(place) ? fieldsOf(place).get(step) : undefined;
    if (place === undefined) return null;
  }
  return textOf(place);
}

function isJson(text: string): boolean {
  try {
    JSON.parse(text);
    return true;
  } catch {
    return false;
  }
}

/** As PostgreSQL's `||`: objects merge, arrays join, others become items. */
function concat(a: unknown, b: unknown): unknown {
  const isPlain = (value: unknown) =>
    typeof value === "object" && value !== null && !Array.isArray(value);
  if (isPlain(a) && isPlain(b)) return { ...a as object, ...b as object };
  return [a, b].flatMap((value) => Array.isArray(value) ? value : [value]);
}

export const jsonFunctions: readonly FunctionRow[] = [
  {
    signature: "EXTRACTJSONFIELD(STRING, STRING) STRING",
    does: "The value at a path such as '$.a[0].b'",
    f: extract,
  },
  {
    signature: "IS_JSON_STRING(STRING) BOOLEAN",
    does: "Whether a string is valid JSON",
    takesNull: true,
    f: (text: string | null) => text !== null && isJson(text),
  },
  {
    signature: "JSON_ARRAY_CONTAINS(STRING, T) BOOLEAN",
    does: "Whether a value is among the items of a JSON array",
    takesNull: true,
    make: ([, type]) => {
      const write = jsonWriter(type);
      return (text: string | null, value: Value) => {
        if (text === null) return false;
        const array = whole(text);
        if (!isArray(array)) return false;
        const wanted = write(value);
        return itemsOf(array).some(({ bytes, start, end }) =>
          compactText(bytes, start, end) === wanted
        );
      };
    },
  },
  {
    signature: "JSON_ARRAY_LENGTH(STRING) INT",
    does: "Number of items of a JSON array",
    f: (text: string) => {
      const array = whole(text);
      return isArray(array) ? itemsOf(array).length : null;
    },
  },
  {
    signature: "JSON_CONCAT(STRING...) STRING",
    does:
      "Merges objects, concatenates arrays, and collects other values in an array",
    f: (...texts: string[]) => {
      const values = texts.map((text) => JSON.parse(text));
      return JSON.stringify(values.reduce(concat));
    },
  },
  {
    signature: "JSON_ITEMS(STRING) ARRAY<STRING>",
    does: "The items of a JSON array as JSON",
    f: (text: string) => {
      const array = whole(text);
      return isArray(array)
        ? itemsOf(array).map(({ bytes, start, end }) =>
          compactText(bytes, start, end)
        )
        : null;
    },
  },
  {
    signature: "JSON_KEYS(STRING) ARRAY<STRING>",
    does: "The names of a JSON object's fields",
    f: (text: string) => {
      const object = whole(text);
      return isObject(object) ? [...fieldsOf(object).keys()] : null;
    },
  },
  {
    signature: "JSON_RECORDS(STRING) MAP<STRING, STRING>",
    does: "The fields of a JSON object",
    f: (text: string) => {
      const object = whole(text);
      if (!isObject(object)) return null;
      return new Map(
        [...fieldsOf(object)].map(([name, place]) => [name, textOf(place)]),
      );
    },
  },
  {
    signature: "TO_JSON_STRING(T) STRING",
    does: "Any value as JSON",
    takesNull: true,
    make: ([type]) => jsonWriter(type, { timesAsText: true }),
  },
];
