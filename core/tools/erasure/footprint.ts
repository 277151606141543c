// Recognizes what an application has made of the selected records, in topics whose format is its own. Pure.
//
//   by key    the key, inside any window, is the customer: all its records belong to her
//   as a copy the record has a selected record's timestamp, and its key or its value too; or it names
//             the customer, and has the longest text of a selected record

import {
  decodeLatin1,
  encodeLatin1,
  encodeUtf8,
} from "../../platform/base/bytes.ts";
import { crc32c } from "../../platform/base/crc32c.ts";
import {
  FRAME_BYTES,
  likelySchemaId,
} from "../../processing/schemas/framing.ts";
import type { PrintedRecord } from "../cli/formats/printed_record.ts";
import { keysWithin } from "./wrapped_keys.ts";

/** The one value that a selection compares with, as in `--key ada` or `--where 'value.customer == 42'`. */
export interface Identity {
  readonly text: string;
  /** Whether it is the whole key of the selected records. */
  readonly isKey: boolean;
}

type Compared = Pick<PrintedRecord, "timestampMs" | "key" | "value">;

const LONG_BYTES = 8;
const TEXT_LENGTH_MIN = 8;
const EQUALITY =
  /^\s*(key|(?:key|value|header)[.[][^\s=!<>]+)\s*==?\s*("(?:[^"\\]|\\.)*"|'[^']*'|[^\s"'()]+)\s*$/;

/** `null` unless the conditions are a single equality. */
export function identityOf(
  { key, where, grep }: {
    readonly key: string | undefined;
    readonly where: readonly string[];
    readonly grep: readonly string[];
  },
): Identity | null {
  if (grep.length > 0 || where.length !== (key === undefined ? 1 : 0)) {
    return null;
  }
  if (key !== undefined) return { text: key, isKey: true };
  const [, field, literal] = EQUALITY.exec(where[0]) ?? [];
  if (literal === undefined || /^(null|true|false)$/.test(literal)) return null;
  const text = literal.startsWith('"')
    ? JSON.parse(literal)
    : literal.replace(/^'(.*)'$/s, "$1");
  return { text, isKey: field === "key" };
}

/** A number may be the id of a customer in one topic, and of a product in the next. */
export function isNumeric(text: string): boolean {
  return /^-?\d+$/.test(text);
}

export class Footprint {
  readonly #identity: Identity | null;
  /** The spellings of the identity as a key, as latin1. */
  readonly #keys = new Set<string>();
  /** The same after the id of a schema, which differs between topics. */
  readonly #payloads = new Set<string>();
  /** Finds the identity as an item of JSON, in latin1. */
  readonly #mention: RegExp | null = null;
  readonly #timestamps = new Set<number>();
  /** Each is a timestamp, with a key or with a value's checksum. */
  readonly #timedKeys = new Set<string>();
  readonly #timedValues = new Set<string>();
  /** The `#textId` of the longest JSON string in each value. */
  readonly #texts = new Set<string>();
  #isSourceKey: boolean;

  constructor(identity: Identity | null) {
    this.#identity = identity;
    this.#isSourceKey = identity?.isKey ?? false;
    if (identity === null) return;
    const { text } = identity, json = latin1Of(JSON.stringify(text));
    this.#keys.add(latin1Of(text)).add(json);
    if (isNumeric(text)) {
      for (const key of numberKeys(BigInt(text))) this.#keys.add(key);
    }
    this.#mention = new RegExp(
      RegExp.escape(json) +
        (isNumeric(text) ? `|[:,[]\\s*${text}\\s*[,}\\]]` : ""),
    );
  }

  /** Whether the selected topics have the identity as their key. */
  get isSourceKey(): boolean {
    return this.#isSourceKey;
  }

  /** Adds the identity as a selected topic stores it, for example with a schema. */
  addKey(key: Uint8Array): void {
    this.#keys.add(decodeLatin1(key));
    const payload = payloadOf(key);
    if (payload !== null) this.#payloads.add(payload);
  }

  /** Adds a selected record. */
  add({ timestampMs, key, value }: Compared): void {
    this.#timestamps.add(timestampMs);
    if (value !== null) {
      this.#timedValues.add(`${timestampMs} ${crc32c(value)}`);
    }
    const [text] = textsIn(value).sort((a, b) => b.length - a.length);
    if (text !== undefined) this.#texts.add(this.#textId(timestampMs, text));
    if (key === null) return;
    this.#timedKeys.add(`${timestampMs} ${decodeLatin1(key)}`);
    if (this.#identity?.isKey) this.addKey(key);
    else this.#isSourceKey ||= this.#keys.has(decodeLatin1(key));
  }

  /** Applications give a result the timestamp of the record that has caused it. */
  hasTimestampOf({ timestampMs }: Compared): boolean {
    return this.#timestamps.has(timestampMs);
  }

  /** Whether a record's key is the identity, or has it as one of several text columns. */
  hasKeyOf({ key }: Compared): boolean {
    if (key === null || this.#identity === null) return false;
    const isText = !isNumeric(this.#identity.text);
    return keysWithin(key).some((inner) => {
      const text = decodeLatin1(inner);
      return this.#keys.has(text) ||
        this.#payloads.size > 0 && this.#payloads.has(payloadOf(inner) ?? "") ||
        isText && text.startsWith("{") && this.#mention!.test(text);
    });
  }

  /**
   * Whether a record is a copy of a selected one.
   *
   * @param isTable Whether it is a row of a table, which under another key also holds the data of others.
   */
  hasCopy(record: Compared, isTable: boolean): boolean {
    const { timestampMs, key, value } = record;
    if (value === null) return false;
    if (this.#timestamps.has(timestampMs)) {
      const hasValue = this.#timedValues.has(`${timestampMs} ${crc32c(value)}`);
      const hasKey = key !== null &&
        keysWithin(key).some((inner) =>
          this.#timedKeys.has(`${timestampMs} ${decodeLatin1(inner)}`)
        );
      if (hasKey) return hasValue || this.#isMentionedIn(value);
      if (isTable || this.#identity === null) return false;
      if (hasValue) return Buffer.from(value).includes(this.#identity.text);
      if (this.isNamedIn(record)) return true;
    }
    return !isTable && this.#isMentionedIn(value) &&
      textsIn(value).some((text) =>
        this.#texts.has(this.#textId(timestampMs, text))
      );
  }

  /** Whether a value has the identity as a JSON string. A number could be anything. */
  isNamedIn({ value }: Compared): boolean {
    return value !== null && this.#identity !== null &&
      !isNumeric(this.#identity.text) && this.#isMentionedIn(value);
  }

  /** The result of a join has the later of two timestamps. A number is too common to count without the time. */
  #textId(timestampMs: number, text: string): string {
    const isNumber = isNumeric(this.#identity?.text ?? "");
    return `${isNumber ? timestampMs : ""} ${crc32c(encodeLatin1(text))}`;
  }

  #isMentionedIn(value: Uint8Array): boolean {
    return this.#mention?.test(decodeLatin1(value)) ?? false;
  }
}

/** The strings of a JSON value that are long enough to tell records apart, without the names of fields. */
function textsIn(value: Uint8Array | null): string[] {
  if (value === null) return [];
  return decodeLatin1(value).matchAll(/("(?:[^"\\]|\\.)*")\s*(:?)/g)
    .filter(([, text, colon]) => colon === "" && text.length >= TEXT_LENGTH_MIN)
    .map(([, text]) => text).toArray();
}

function latin1Of(text: string): string {
  return decodeLatin1(encodeUtf8(text));
}

/** As Java's long and int. */
function numberKeys(number: bigint): string[] {
  return [LONG_BYTES, 4].filter((size) =>
    BigInt.asIntN(8 * size, number) === number
  ).map((size) => {
    const bytes = Buffer.alloc(LONG_BYTES);
    bytes.writeBigInt64BE(number);
    return decodeLatin1(bytes.subarray(LONG_BYTES - size));
  });
}

function payloadOf(key: Uint8Array): string | null {
  // A long above 2^24 starts as a schema id does.
  return key.length !== LONG_BYTES && likelySchemaId(key) !== null
    ? decodeLatin1(key.subarray(FRAME_BYTES))
    : null;
}
