// Makes a record of a row's JSON object, with the key and the timestamp from its fields.

import { encodeUtf8 } from "../../platform/base/bytes.ts";
import { didYouMean } from "../../platform/config/did_you_mean.ts";
import { NO_HEADERS } from "../../platform/record/record.ts";
import { RecordError } from "../../processing/sql/formats/format.ts";
import {
  eachField,
  isNull,
  skipBlanks,
  sliceText,
  stringEnd,
  stringValue,
  valueEnd,
} from "../../processing/values/json_scan.ts";
import { readMoment } from "../cli/expressions/time_expression.ts";
import type { InputRecord } from "../cli/formats/printed_record.ts";

export interface FieldFlags {
  readonly "key-field": string | undefined;
  readonly "timestamp-field": string | undefined;
  /** The key is JSON for a schema, so text keeps its quotes. */
  readonly isKeyEncoded: boolean;
}

const [QUOTE, COMMA, BACKSLASH, OPEN_OBJECT] = [0x22, 0x2c, 0x5c, 0x7b];
const NAMES_SHOWN_MAX = 20;

/** The result takes a valid object, and throws a `RecordError` if a field is missing or unusable. */
export function rowRecords(
  flags: FieldFlags,
  nowMs: number,
): (json: Uint8Array) => InputRecord {
  const [key, time] = (["key-field", "timestamp-field"] as const).map((flag) =>
    flags[flag] === undefined ? null : new RowField(`--${flag}`, flags[flag])
  );
  return (json) => ({
    timestampMs: time?.find(json).timestampMs(json, nowMs),
    key: key?.find(json).bytes(json, flags.isKeyEncoded) ?? null,
    value: json,
    headers: NO_HEADERS,
  });
}

class RowField {
  readonly #quotedName: Uint8Array;
  /** The range of the value that was found last. */
  #start = 0;
  #end = 0;

  /** @param name Of a field; or else a path, such as `customer.id`. */
  constructor(readonly flag: string, readonly name: string) {
    this.#quotedName = encodeUtf8(JSON.stringify(name));
  }

  find(json: Uint8Array): this {
    const start = skipBlanks(json, 0);
    if (
      !this.#findPlain(json, start) && !this.#findPath(json, start, this.name)
    ) {
      const names: string[] = [];
      eachField(
        json,
        start,
        (at, end) => names.push(stringValue(json, at, end)),
      );
      throw this.#error(
        `the row has no such field${
          didYouMean(this.name, names) ||
          `; it has ${names.slice(0, NAMES_SHOWN_MAX).join(", ") || "none"}`
        }`,
      );
    }
    if (isNull(json, this.#start, this.#end)) {
      throw this.#error("the field is empty");
    }
    return this;
  }

  /** Text without its quotes, and any other value as JSON. */
  bytes(json: Uint8Array, keepsQuotes: boolean): Uint8Array {
    const start = this.#start, end = this.#end;
    if (keepsQuotes || json[start] !== QUOTE) return json.subarray(start, end);
    for (let at = start; at < end; at++) {
      if (json[at] === BACKSLASH) {
        return encodeUtf8(stringValue(json, start, end));
      }
    }
    return json.subarray(start + 1, end - 1);
  }

  timestampMs(json: Uint8Array, nowMs: number): number {
    const text = (json[this.#start] === QUOTE ? stringValue : sliceText)(
      json,
      this.#start,
      this.#end,
    );
    const reading = readMoment(text, nowMs);
    if ("timestampMs" in reading && reading.timestampMs >= 0) {
      return reading.timestampMs;
    }
    throw this.#error(
      `${JSON.stringify(text.slice(0, 60))}: ${
        "reason" in reading ? reading.reason : "this is before 1970"
      }; write 2026-12-17T11:00:00Z, or seconds or milliseconds since 1970`,
    );
  }

  /** The usual case, without decoding any name. */
  #findPlain(json: Uint8Array, start: number): boolean {
    const name = this.#quotedName;
    for (let at = skipBlanks(json, start + 1); json[at] === QUOTE;) {
      let size = 0;
      while (size < name.length && json[at + size] === name[size]) size++;
      const colon = skipBlanks(json, stringEnd(json, at));
      this.#start = skipBlanks(json, colon + 1);
      this.#end = valueEnd(json, this.#start);
      if (size === name.length) return true;
      at = skipBlanks(json, this.#end);
      if (json[at] === COMMA) at = skipBlanks(json, at + 1);
    }
    return false;
  }

  #findPath(json: Uint8Array, object: number, path: string): boolean {
    let isFound = false;
    eachField(json, object, (nameAt, nameEnd, start, end) => {
      if (isFound) return;
      const name = stringValue(json, nameAt, nameEnd);
      [this.#start, this.#end] = [start, end];
      isFound = name === path ||
        json[start] === OPEN_OBJECT && path.startsWith(`${name}.`) &&
          this.#findPath(json, start, path.slice(name.length + 1));
    });
    return isFound;
  }

  #error(problem: string): RecordError {
    return new RecordError(`${this.flag} ${this.name}: ${problem}`);
  }
}
