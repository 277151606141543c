// Makes a record of a row's JSON object, with the key and the timestamp from its fields.

import { encodeUtf8 } from "../../platform/base/bytes.ts";
import { newBytes } from "../../platform/base/new_bytes.ts";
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
import { PrintBuffer } from "../cli/print_buffer.ts";
import type { InputRecord } from "../cli/formats/printed_record.ts";

export interface FieldFlags {
  readonly "key-field": string | undefined;
  readonly "timestamp-field": string | undefined;
  readonly keyForm: KeyForm;
  /** Whether the value's schema rejects a field. The fields of the key and the timestamp are then left out. */
  readonly isRejected?: (name: string) => boolean;
}

/**
 * What becomes of the key's field: `plain` has no quotes, and `json text` has them also around a
 * number. A list names the fields of the record that the key's schema describes.
 */
export type KeyForm =
  | "plain"
  | "json"
  | "json text"
  | readonly { readonly name: string; readonly isText: boolean }[];

const [QUOTE, COMMA, BACKSLASH, OPEN_OBJECT] = [0x22, 0x2c, 0x5c, 0x7b];
const [OPEN_ARRAY, CLOSE_OBJECT] = [0x5b, 0x7d];
const NAMES_SHOWN_MAX = 20;

/** The result takes a valid object, and throws a `RecordError` if a field is missing or unusable. */
export function rowRecords(
  flags: FieldFlags,
  nowMs: number,
): (json: Uint8Array) => InputRecord {
  const { "key-field": keyName, "timestamp-field": timeName } = flags;
  const keyOf = keyName === undefined
    ? null
    : keyReader(keyFieldNames(flags), flags.keyForm);
  const time = timeName === undefined
    ? null
    : new RowField("--timestamp-field", timeName);
  const valueOf = withoutFields(
    [...keyFieldNames(flags), ...timeName === undefined ? [] : [timeName]]
      .filter((name) => flags.isRejected?.(name)),
  );
  return (json) => ({
    timestampMs: time?.find(json).timestampMs(json, nowMs),
    key: keyOf?.(json) ?? null,
    value: valueOf?.(json) ?? json,
    headers: NO_HEADERS,
  });
}

function keyFieldNames({ "key-field": given, keyForm }: FieldFlags): string[] {
  if (given === undefined) return [];
  return typeof keyForm !== "string" && keyForm.length > 1
    ? given.split(",")
    : [given];
}

/** The result removes the fields from an object, which is valid until the next call. `null` without names. */
function withoutFields(
  names: readonly string[],
): ((json: Uint8Array) => Uint8Array) | null {
  if (names.length === 0) return null;
  const out = new PrintBuffer();
  return (json) => {
    out.sizeBytes = 0;
    out.byte(OPEN_OBJECT);
    eachField(json, skipBlanks(json, 0), (nameAt, nameEnd, _, end) => {
      if (names.includes(stringValue(json, nameAt, nameEnd))) return;
      if (out.sizeBytes > 1) out.byte(COMMA);
      const target = out.reserve(end - nameAt);
      for (let at = nameAt; at < end; at++) target[out.sizeBytes++] = json[at];
    });
    out.byte(CLOSE_OBJECT);
    return new Uint8Array(out.view.buffer, 0, out.sizeBytes);
  };
}

/** A key that is a record comes from a field with an object, or from a field for each of its own. */
function keyReader(
  names: readonly string[],
  form: KeyForm,
): (json: Uint8Array) => Uint8Array {
  const isRecord = typeof form !== "string";
  const fields = names.map((name) => new RowField("--key-field", name));
  if (form === "plain") return (json) => fields[0].find(json).bytes(json);
  const members = !isRecord ? [] : names.map((name, index) => {
    const member = form.length === 1
      ? form[0]
      : form.find((each) => each.name === name);
    const start = `${index === 0 ? "{" : ","}${
      JSON.stringify(member?.name ?? name)
    }:`;
    return { start: encodeUtf8(start), isText: member?.isText ?? false };
  });
  const out = new PrintBuffer();
  return (json) => {
    out.sizeBytes = 0;
    const first = fields[0].find(json);
    if (!isRecord || fields.length === 1 && first.isObject(json)) {
      first.writeTo(out, json, form === "json text");
    } else {
      for (let index = 0; index < fields.length; index++) {
        out.bytes(members[index].start);
        (index === 0 ? first : fields[index].find(json)).writeTo(
          out,
          json,
          members[index].isText,
        );
      }
      out.byte(CLOSE_OBJECT);
    }
    return new Uint8Array(out.view.buffer, 0, out.sizeBytes);
  };
}

/** Microseconds or nanoseconds since 1970 as milliseconds, unless the digits may also be a date. */
function withoutMicros(text: string): string {
  return /^(?!(19|20)\d\d(0[1-9]|1[0-2])[0-3]\d[0-2]\d[0-5]\d[0-5])\d{16}(\d{3})?$/
      .test(text)
    ? text.slice(0, 13)
    : text;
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
  bytes(json: Uint8Array): Uint8Array {
    const start = this.#start, end = this.#end;
    if (json[start] !== QUOTE) return json.subarray(start, end);
    // A short copy is cheaper than `subarray`.
    const bytes = newBytes(end - start - 2);
    for (let at = 0; at < bytes.length; at++) {
      if ((bytes[at] = json[start + 1 + at]) === BACKSLASH) {
        return encodeUtf8(stringValue(json, start, end));
      }
    }
    return bytes;
  }

  /** Adds the value as JSON. @param isText If so, a number or a boolean gets quotes. */
  writeTo(out: PrintBuffer, json: Uint8Array, isText: boolean): void {
    const first = json[this.#start];
    const needsQuotes = isText && first !== QUOTE && first !== OPEN_OBJECT &&
      first !== OPEN_ARRAY;
    const target = out.reserve(this.#end - this.#start + 2);
    if (needsQuotes) target[out.sizeBytes++] = QUOTE;
    for (let at = this.#start; at < this.#end; at++) {
      target[out.sizeBytes++] = json[at];
    }
    if (needsQuotes) target[out.sizeBytes++] = QUOTE;
  }

  isObject(json: Uint8Array): boolean {
    return json[this.#start] === OPEN_OBJECT;
  }

  timestampMs(json: Uint8Array, nowMs: number): number {
    const text = (json[this.#start] === QUOTE ? stringValue : sliceText)(
      json,
      this.#start,
      this.#end,
    );
    const reading = readMoment(withoutMicros(text), nowMs);
    if ("timestampMs" in reading && reading.timestampMs >= 0) {
      return reading.timestampMs;
    }
    throw this.#error(
      `${JSON.stringify(text.slice(0, 60))}: ${
        "reason" in reading ? reading.reason : "this is before 1970"
      }; write 2026-12-17T11:00:00Z, or a count from seconds to nanoseconds since 1970`,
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
