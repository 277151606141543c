// Lossless JSON for records: valid UTF-8 is text, other bytes are base64, `null`
// differs from empty, and headers keep their order and duplicates.
//
//   {"topic":"a","partition":0,"offset":7,"timestamp":1700000000000,
//    "timestampType":"CreateTime","leaderEpoch":0,"key":null,
//    "value":{"base64":"/w=="},"headers":[{"key":"h","value":"x"}]}

import {
  decodeBase64,
  decodeUtf8,
  decodeUtf8Lossy,
  encodeBase64,
  encodeUtf8,
  isUtf8,
} from "../../../platform/base/bytes.ts";
import { type Int64, toInt64 } from "../../../platform/base/int64.ts";
import {
  eachField,
  skipBlanks,
  stringValue,
} from "../../../processing/values/json_scan.ts";
import { didYouMean } from "../../../platform/config/did_you_mean.ts";
import {
  type InputRecord,
  type PrintedHeader,
  type PrintedRecord,
  withContent,
} from "./printed_record.ts";
import { UsageError } from "../usage_error.ts";
import { tokenOf, writeToken } from "./token.ts";
import { writeJsonBytes } from "./quoted_bytes.ts";
import type { RecordWriter } from "./record_writer.ts";
import type { Place } from "./input_place.ts";
import { JsonObjectParser, JsonString, type JsonValue } from "./json_bytes.ts";

/** The JSON representation of bytes. */
export type JsonBytes = string | { readonly base64: string } | null;

/** A record as one JSON object. */
interface JsonRecord {
  readonly topic: string;
  readonly partition: number;
  readonly offset: number;
  readonly timestamp: Int64;
  readonly timestampType: string;
  readonly leaderEpoch: number;
  readonly key: JsonBytes;
  readonly value: JsonBytes;
  readonly headers: readonly {
    readonly key: string;
    readonly value: JsonBytes;
  }[];
}

/** Text if the bytes are UTF-8, otherwise base64. */
export function jsonBytes(bytes: Uint8Array | null): JsonBytes {
  if (bytes === null) return null;
  try {
    return decodeUtf8(bytes);
  } catch {
    return { base64: encodeBase64(bytes) };
  }
}

export function recordToJson(record: PrintedRecord): JsonRecord {
  return {
    topic: record.topic,
    partition: record.partition,
    offset: record.offset,
    timestamp: record.wideTimestampMs ?? record.timestampMs,
    timestampType: record.timestampType,
    leaderEpoch: record.leaderEpoch,
    key: jsonBytes(record.key),
    value: jsonBytes(record.value),
    headers: record.headers.map(({ key, value }) => ({
      key,
      value: jsonBytes(value),
    })),
  };
}

const TIMESTAMP = tokenOf(',"timestamp":');
const VALUE = tokenOf(',"value":');
const HEADERS = tokenOf(',"headers":[');

/** Writes the object as text, which `recordFromJson` reads. */
export function jsonRecordWriter(): RecordWriter {
  // The fields that the records of a batch share are formatted once.
  let shared: PrintedRecord | null = null;
  let beforeOffset = tokenOf(""), beforeKey = tokenOf("");
  return (out, record) => {
    const { topic, partition, timestampType, leaderEpoch, headers } = record;
    if (
      shared === null || shared.topic !== topic ||
      shared.partition !== partition ||
      shared.timestampType !== timestampType ||
      shared.leaderEpoch !== leaderEpoch
    ) {
      shared = withContent(record, null, null);
      beforeOffset = tokenOf(
        `{"topic":${JSON.stringify(topic)},"partition":${partition},"offset":`,
      );
      beforeKey = tokenOf(
        `,"timestampType":"${timestampType}","leaderEpoch":${leaderEpoch},"key":`,
      );
    }
    writeToken(out, beforeOffset);
    out.decimal(record.offset);
    writeToken(out, TIMESTAMP);
    out.decimal(record.wideTimestampMs ?? record.timestampMs);
    writeToken(out, beforeKey);
    writeJsonBytes(out, record.key);
    writeToken(out, VALUE);
    writeJsonBytes(out, record.value);
    writeToken(out, HEADERS);
    for (let i = 0; i < headers.length; i++) {
      out.text(i === 0 ? '{"key":' : ',{"key":');
      writeJsonBytes(out, encodeUtf8(headers[i].key));
      writeToken(out, VALUE);
      writeJsonBytes(out, headers[i].value);
      out.text("}");
    }
    const { decoded } = record;
    out.text(decoded ? `],"decoded":${JSON.stringify(decoded)}}` : "]}");
  };
}

const FIELDS = [
  "topic",
  "partition",
  "offset",
  "timestamp",
  "timestampType",
  "leaderEpoch",
  "key",
  "value",
  "headers",
];

const parser = new JsonObjectParser([...FIELDS, "decoded"]);

/**
 * Parses the output of `recordToJson`. Offset, leader epoch and timestamp type are
 * skipped, because the broker assigns them. So is the topic, which the command line names.
 *
 * @param place The line's name in errors.
 * @returns `null` for a blank line. The bytes are valid until the next call.
 * @throws {UsageError} If the line is not a valid record.
 */
export function recordFromJson(
  line: Uint8Array,
  place: Place,
): InputRecord | null {
  let fields: readonly (JsonValue | undefined)[];
  try {
    fields = parser.parse(line);
  } catch {
    if (decodeUtf8Lossy(line).trim() === "") return null;
    throw new UsageError(`${place}: ${syntaxProblem(line)}`);
  }
  const { unknownName } = parser;
  if (unknownName !== null) {
    throw new UsageError(
      `${place}: unknown field ${JSON.stringify(unknownName)}${
        unknownFieldHint(unknownName)
      }`,
    );
  }
  const {
    0: topic,
    1: partition,
    3: timestamp,
    6: key = null,
    7: value,
    8: headers = [],
    9: decoded,
  } = fields;
  if (value === undefined) {
    throw new UsageError(
      `${place}: expected a record with a value (null for a tombstone)`,
    );
  }
  if (topic !== undefined && !(topic instanceof JsonString)) {
    throw wrong(place, "topic", "a name");
  }
  const isWide = typeof timestamp === "bigint" && timestamp > 0 &&
    toInt64(timestamp) === timestamp;
  return {
    partition: optionalWhole(partition, place, "partition"),
    timestampMs: isWide
      ? Number(timestamp)
      : optionalWhole(timestamp, place, "timestamp"),
    wideTimestampMs: isWide ? timestamp : undefined,
    key: isJson(key) ? memberText(line, "key") : bytesOf(key, place, "key"),
    value: isJson(value)
      ? memberText(line, "value")
      : bytesOf(value, place, "value"),
    headers: headersOf(headers, place),
    decoded: decoded === undefined ? undefined : sidesOf(decoded, place),
  };
}

function sidesOf(value: JsonValue, place: Place): ("key" | "value")[] {
  return (Array.isArray(value) ? value : [null]).map((item) => {
    const side = item instanceof JsonString && decodeUtf8(item.bytes());
    if (side === "key" || side === "value") return side;
    throw wrong(place, "decoded", 'a list of "key" and "value"');
  });
}

/** Whether a key or value stands for its own JSON text. */
function isJson(value: JsonValue): boolean {
  return value instanceof Map
    ? value.size !== 1 || !value.has("base64")
    : value !== null && !(value instanceof JsonString);
}

/** A member of a valid object, as it is written. */
function memberText(line: Uint8Array, name: string): Uint8Array {
  let text = line;
  eachField(line, skipBlanks(line, 0), (nameAt, nameEnd, start, end) => {
    if (stringValue(line, nameAt, nameEnd) === name) {
      text = line.subarray(start, end);
    }
  });
  return text;
}

/** Converts a line of `kcat -J`, whose headers are one list of names and values. */
const FROM_KCAT =
  "{partition, timestamp: .ts, key, value: .payload, headers: [.headers // [] | range(0; length; 2) as $i | {key: .[$i], value: .[$i+1]}]}";

function unknownFieldHint(name: string): string {
  if (name === "tstype") {
    return `; convert the output of kcat -J with jq -c '${FROM_KCAT}'`;
  }
  return didYouMean(name, FIELDS) ||
    `; there are ${
      FIELDS.join(", ")
    }; to send each line as a value, use -i jsonl`;
}

/** Why a line is not a JSON object. */
function syntaxProblem(line: Uint8Array): string {
  if (!isUtf8(line)) {
    return "is not valid UTF-8, which JSON requires: save it as UTF-8";
  }
  try {
    JSON.parse(decodeUtf8(line));
    return "expected a JSON object with a record";
  } catch (error) {
    return `is not valid JSON: ${(error as Error).message}`;
  }
}

function wrong(place: Place, field: string, expected: string): UsageError {
  return new UsageError(`${place}: ${field}: expected ${expected}`);
}

function optionalWhole(
  value: unknown,
  place: Place,
  field: string,
): number | undefined {
  if (value === undefined) return undefined;
  if (!Number.isSafeInteger(value)) {
    throw wrong(place, field, "a whole number");
  }
  // -1 is how a record without timestamp was printed.
  return (value as number) < 0 ? undefined : value as number;
}

function bytesOf(
  value: JsonValue,
  place: Place,
  field: string,
): Uint8Array | null {
  if (value === null) return null;
  if (value instanceof JsonString) return value.bytes();
  const base64 = value instanceof Map && value.size === 1 &&
    value.get("base64");
  if (!(base64 instanceof JsonString)) {
    throw wrong(place, field, 'a text, {"base64": …} or null');
  }
  try {
    return decodeBase64(decodeUtf8(base64.bytes()));
  } catch {
    throw wrong(place, field, "base64");
  }
}

function headersOf(value: JsonValue, place: Place): PrintedHeader[] {
  const expected = 'a list of {"key": …, "value": …}';
  if (!Array.isArray(value)) throw wrong(place, "headers", expected);
  // Optimized `map` returns another kind of array, for which V8 would recompile the producer.
  const headers: PrintedHeader[] = [];
  for (const header of value) {
    if (!(header instanceof Map)) throw wrong(place, "headers", expected);
    const key = header.get("key");
    if (!(key instanceof JsonString)) throw wrong(place, "headers", expected);
    headers.push({
      key: decodeUtf8(key.bytes()),
      value: bytesOf(header.get("value") ?? null, place, "headers"),
    });
  }
  return headers;
}
