// Converts the text of PostgreSQL's values to JSON: the parts that both formats need.

import type { ValueType } from "../../../platform/host/postgres.ts";

/** From the text of a value that is not null to JSON. */
export type ToJson = (text: string) => string;

export const asString: ToJson = (text) => JSON.stringify(text);
export const asBoolean: ToJson = (text) => text === "t" ? "true" : "false";

/** With all its digits. JSON has no `NaN` and no `Infinity`, so these become strings. */
export const asNumber: ToJson = (text) =>
  text.charCodeAt(text.length - 1) <= 57 ? text : `"${text}"`;

/** Converts an array of any number of dimensions. JSON has no place for a lower bound other than 1. */
export function asArray({ delimiter }: ValueType, element: ToJson): ToJson {
  return (text) => {
    let json = "";
    for (let at = text.indexOf("{"); at < text.length;) {
      const letter = text[at];
      if (letter === "{" || letter === "}" || letter === delimiter) {
        json += letter === "{" ? "[" : letter === "}" ? "]" : ",";
        at++;
      } else if (letter === '"') {
        const end = endOfQuoted(text, at);
        json += element(unquoted(text.slice(at, end)));
        at = end;
      } else {
        const start = at;
        while (at < text.length && text[at] !== "}" && text[at] !== delimiter) {
          at++;
        }
        const item = text.slice(start, at);
        json += item === "NULL" ? "null" : element(item);
      }
    }
    return json;
  };
}

/** An `hstore` as an object. */
export const asMap: ToJson = (text) => {
  const members: string[] = [];
  for (let at = 0; at < text.length;) {
    const start = endOfQuoted(text, at) + "=>".length;
    const isNull = text[start] !== '"';
    const end = isNull ? start + "NULL".length : endOfQuoted(text, start);
    const value = isNull ? "null" : asString(unquoted(text.slice(start, end)));
    members.push(
      `${asString(unquoted(text.slice(at, start - "=>".length)))}:${value}`,
    );
    at = end + ", ".length;
  }
  return `{${members.join()}}`;
};

/** The position after a text in double quotes, in which a backslash escapes a character. */
function endOfQuoted(text: string, start: number): number {
  let at = start + 1;
  while (at < text.length && text[at] !== '"') at += text[at] === "\\" ? 2 : 1;
  return at + 1;
}

function unquoted(text: string): string {
  return text.slice(1, -1).replace(/\\(.)/gs, "$1");
}

/** The JSON of each member of an object that has no spaces between its members. No number is parsed. */
export function membersOf(json: string): Map<string, string> {
  const members = new Map<string, string>();
  for (let at = 1; json[at] === '"';) {
    const start = endOfQuoted(json, at) + 1, end = endOfValue(json, start);
    members.set(JSON.parse(json.slice(at, start - 1)), json.slice(start, end));
    at = end + 1;
  }
  return members;
}

/** The position of the comma or the brace after a member's value. */
export function endOfValue(json: string, start: number): number {
  let at = start;
  for (let depth = 0; at < json.length;) {
    const letter = json[at];
    if (depth === 0 && (letter === "," || letter === "}")) break;
    if (letter === "{" || letter === "[") depth++;
    else if (letter === "}" || letter === "]") depth--;
    at = letter === '"' ? endOfQuoted(json, at) : at + 1;
  }
  return at;
}

/** Writes some columns of a row as an object. */
export class ObjectWriter {
  readonly #labels: readonly string[];

  /** @param indexes The columns to write, in this order. */
  constructor(
    columns: readonly { readonly name: string }[],
    private readonly indexes: readonly number[],
  ) {
    this.#labels = indexes.map((index, place) =>
      `${place === 0 ? "" : ","}${asString(columns[index].name)}:`
    );
  }

  write<Row>(row: Row, jsonOf: (row: Row, index: number) => string): string {
    let json = "{";
    for (let place = 0; place < this.indexes.length; place++) {
      json += this.#labels[place] + jsonOf(row, this.indexes[place]);
    }
    return json + "}";
  }
}
