// Recognizes what an application has made of the selected records, in topics whose format is its own. Pure.
//
//   by key    the key, inside any window, is the customer: all its records belong to her
//   as a copy the record has a selected record's timestamp, and its key or its value too; or it has that
//             timestamp and a private text; or it names the customer, and has the longest text of a selected record
//
// A number can also be an order or a product, so it counts only with a timestamp or the name of its field.

import {
  decodeLatin1,
  decodeUtf8,
  encodeLatin1,
} from "../../platform/base/bytes.ts";
import { crc32c } from "../../platform/base/crc32c.ts";
import { varlongSize, writeVarlong } from "../../platform/base/varint.ts";
import {
  FRAME_BYTES,
  likelySchemaId,
} from "../../processing/schemas/framing.ts";
import type { PrintedRecord } from "../cli/formats/printed_record.ts";
import { latin1Of, PrivateTexts, textsIn } from "./private_texts.ts";
import { keysWithin } from "./wrapped_keys.ts";

/** The one value that a selection compares with, as in `--key ada` or `--where 'value.customer == 42'`. */
export interface Identity {
  readonly text: string;
  /** Whether it is the whole key of the selected records. */
  readonly isKey: boolean;
  /** What is compared, unless it is the whole key: `value.customer.id`. */
  readonly field?: string;
}

type Compared = Pick<PrintedRecord, "timestampMs" | "key" | "value">;

const BRACE = 0x7b;
const LONG_BYTES = 8;
const RIVALS_MAX = 1_000_000;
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
  return field === "key"
    ? { text, isKey: true }
    : { text, isKey: false, field };
}

/** A number may be the id of a customer in one topic, and of a product in the next. */
export function isNumeric(text: string): boolean {
  return /^-?\d+$/.test(text);
}

export class Footprint {
  readonly privateTexts = new PrivateTexts();
  /** Whether a selected value has a schema, so that its copies may not be JSON. */
  hasEncodedValues = false;
  readonly #identity: Identity | null;
  /** The spellings of the identity as a key, as latin1. */
  readonly #keys = new Set<string>();
  /** The same after the id of a schema, which differs between topics. */
  readonly #payloads = new Set<string>();
  /** Finds the identity as an item of JSON, in latin1. */
  readonly #mention: RegExp | null = null;
  /** The names in the identity's field, in upper case as SQL writes them. */
  readonly #path: readonly string[] = [];
  readonly #timestamps = new Set<number>();
  /** Those of the records that are not selected, but have the same number. */
  readonly #rivalTimestamps = new Set<number>();
  /** Each is a timestamp, with a key or with a value's checksum. */
  readonly #timedKeys = new Set<string>();
  readonly #timedValues = new Set<string>();
  /** The checksum of the longest JSON string in each value. */
  readonly #texts = new Set<number>();
  readonly #isNumber: boolean;
  readonly #keyedTopics = new Set<string>();

  constructor(identity: Identity | null) {
    this.#identity = identity;
    this.#isNumber = identity !== null && isNumeric(identity.text);
    if (identity === null) return;
    const { text } = identity, json = latin1Of(JSON.stringify(text));
    this.#path = identity.field?.toUpperCase().split(".").slice(1) ?? [];
    this.#keys.add(latin1Of(text)).add(json);
    // Avro writes a record with one field as it writes that field.
    this.#payloads.add(
      avroLong(BigInt(latin1Of(text).length)) + latin1Of(text),
    );
    if (isNumeric(text)) {
      for (const key of numberKeys(BigInt(text))) this.#keys.add(key);
      this.#payloads.add(avroLong(BigInt(text)));
    }
    this.#mention = new RegExp(
      RegExp.escape(json) +
        (isNumeric(text) ? `|[:,[]\\s*${text}\\s*[,}\\]]` : ""),
    );
  }

  /** Whether a selected topic is known to have the identity as its key. */
  isKeyIn(topic: string): boolean {
    return this.#identity?.isKey || this.#keyedTopics.has(topic);
  }

  /** Adds the identity as a selected topic stores it, for example with a schema. */
  addKey(key: Uint8Array): void {
    this.#keys.add(decodeLatin1(key));
    const payload = payloadOf(key);
    if (payload !== null) this.#payloads.add(payload);
  }

  /**
   * Adds a selected record.
   *
   * @param json Its value, decoded if it has a schema.
   */
  add(
    record: Compared & { readonly topic: string },
    json: Uint8Array | null = record.value,
  ): void {
    const { timestampMs, key, value } = record;
    this.hasEncodedValues ||= json !== value;
    if (this.#identity !== null) this.privateTexts.add(json);
    this.#timestamps.add(timestampMs);
    if (value !== null) {
      this.#timedValues.add(`${timestampMs} ${crc32c(value)}`);
    }
    const [text] = textsIn(json).sort((a, b) => b.length - a.length);
    if (text !== undefined) this.#texts.add(crc32c(encodeLatin1(text)));
    if (key === null) return;
    // A query that joins on a column has its type as the key.
    const stored = decodeLatin1(key);
    const numbers = isNumeric(stored) ? numberKeys(BigInt(stored)) : [];
    for (const each of [stored, ...numbers]) {
      this.#timedKeys.add(`${timestampMs} ${each}`);
    }
    // A condition on the key selects all records of that key.
    if (this.#identity?.isKey || this.#identity?.field?.startsWith("key")) {
      this.addKey(key);
    }
    if (this.hasKeyOf(record)) this.#keyedTopics.add(record.topic);
  }

  /** Adds a record of a selected topic that is not selected. */
  addOther(record: Compared): void {
    if (!this.#isNumber || this.#rivalTimestamps.size === RIVALS_MAX) return;
    if (this.#isMentionedIn(record.value) || this.hasKeyOf(record)) {
      this.#rivalTimestamps.add(record.timestampMs);
    }
  }

  /** Whether another customer's record with the same number may have caused this record. */
  isDisputed(record: Compared): boolean {
    return this.#hasRivalAt(record.timestampMs) &&
      !(this.hasTimestampOf(record) && this.#hasTextIn(record.value));
  }

  /** Applications give a result the timestamp of the record that has caused it. */
  hasTimestampOf({ timestampMs }: Compared): boolean {
    return this.#timestamps.has(timestampMs);
  }

  /** Whether a record's key is the identity, or has it as one of several columns. */
  hasKeyOf({ key }: Compared): boolean {
    if (key === null || this.#identity === null) return false;
    return keysWithin(key).some((inner) =>
      this.#keys.has(decodeLatin1(inner)) ||
      this.#payloads.has(payloadOf(inner) ?? "") ||
      inner[0] === BRACE && this.#isMentionedIn(inner) &&
        (!this.#isNumber || this.#path.length === 0 || this.#hasFieldIn(inner))
    );
  }

  /** Whether a value has the identity in its field, in whichever case the field's name is. */
  hasFieldOf({ value }: Compared): boolean {
    return this.#identity?.field?.startsWith("value") === true &&
      this.#hasFieldIn(value);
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
      if (hasKey && hasValue) return true;
      // Under the key 42, the number in the value may be that key again: the order 42 of another customer.
      const isProof = hasKey && !(this.#isNumber && this.hasKeyOf(record));
      if (isProof && this.#isMentionedIn(value)) return true;
      if (isTable || this.#identity === null) return false;
      if (hasValue) {
        return this.#identity.field?.startsWith("value") ||
          Buffer.from(value).includes(this.#identity.text);
      }
      if (this.isNamedIn(record)) return true;
      if (this.privateTexts.find(value) !== undefined) return true;
    }
    // The result of a join has the later of two timestamps, and may prefix a column with its stream: O_CUSTOMER.
    return !isTable && this.#isMentionedIn(value) && this.#hasTextIn(value) &&
      (!this.#isNumber || this.#timestamps.has(timestampMs) ||
        this.#hasFieldIn(value, true));
  }

  /** Whether a value has the identity as a JSON string. A number could be anything. */
  isNamedIn({ value }: Compared): boolean {
    return !this.#isNumber && this.#isMentionedIn(value);
  }

  #hasRivalAt(timestampMs: number): boolean {
    return this.#rivalTimestamps.size === RIVALS_MAX ||
      this.#rivalTimestamps.has(timestampMs);
  }

  #isMentionedIn(bytes: Uint8Array | null): boolean {
    return bytes !== null &&
      (this.#mention?.test(decodeLatin1(bytes)) ?? false);
  }

  #hasTextIn(value: Uint8Array | null): boolean {
    return textsIn(value).some((text) =>
      this.#texts.has(crc32c(encodeLatin1(text)))
    );
  }

  #hasFieldIn(json: Uint8Array | null, mayHavePrefix = false): boolean {
    if (this.#path.length === 0 || !this.#isMentionedIn(json)) return false;
    let found = [parseExactly(json!)];
    for (const wanted of this.#path) {
      found = found.flatMap((each) => Object.entries(each ?? {}))
        .filter(([name]) =>
          name.toUpperCase() === wanted ||
          mayHavePrefix && name.toUpperCase().endsWith(`_${wanted}`)
        ).map(([, value]) => value);
    }
    return found.includes(this.#identity!.text);
  }
}

/** JSON with each number as its text, so that a long keeps its digits; `null` if it is not JSON. */
function parseExactly(bytes: Uint8Array): unknown {
  const start = payloadOf(bytes) === null ? 0 : FRAME_BYTES;
  try {
    return JSON.parse(
      decodeUtf8(bytes.subarray(start)),
      (_, value, context?: { source?: string }) =>
        typeof value === "number" ? context!.source : value,
    );
  } catch {
    return null;
  }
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

function avroLong(number: bigint): string {
  if (BigInt.asIntN(8 * LONG_BYTES, number) !== number) return `${number}`;
  const bytes = new Uint8Array(varlongSize(number));
  writeVarlong(bytes, 0, number);
  return decodeLatin1(bytes);
}

function payloadOf(key: Uint8Array): string | null {
  // A long above 2^24 starts as a schema id does.
  return key.length !== LONG_BYTES && likelySchemaId(key) !== null
    ? decodeLatin1(key.subarray(FRAME_BYTES))
    : null;
}
