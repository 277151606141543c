// Converts records between their form in a case and their form in a topic.

import type { Catalog } from "../../../core/processing/sql/engine/catalog.ts";
import type { TopicRecord } from "../../../core/processing/sql/engine/record_reader.ts";
import {
  joinWindowedKey,
  splitWindowedKey,
} from "../../../core/processing/sql/engine/windowed_keys.ts";
import type {
  SideFormat,
  Source,
} from "../../../core/processing/sql/plan/source.ts";
import { castTo } from "../../../core/processing/values/cast.ts";
import {
  isSchemaFormat,
  messageReader,
  type SchemaFormat,
  schemaOptions,
} from "../../../core/processing/sql/formats/registry.ts";
import { jsonWriter } from "../../../core/processing/values/json_text.ts";
import type { Field } from "../../../core/processing/values/sql_type.ts";
import type { Case, CaseRecord } from "./case_file.ts";
import { type Comparing, differs } from "./compare.ts";
import { exactText, type Json, NumberText, parseExact } from "./numbers.ts";

const encoder = new TextEncoder();
const decoder = new TextDecoder();

function sourceOf(topic: string, catalog: Catalog): Source | undefined {
  return [...catalog.sources.values()].find((source) => source.topic === topic);
}

export function toTopicRecord(
  record: CaseRecord,
  offset: number,
  catalog: Catalog,
): TopicRecord {
  const source = sourceOf(record.topic, catalog);
  const side = (value: Json | undefined, format: "key" | "value") =>
    source === undefined ? encoder.encode(exactText(value ?? null)) : toBytes(
      value ?? null,
      source[format],
      format === "key" ? source.keys : source.values,
    );
  let key = side(record.key, "key");
  if (key !== null && record.window !== undefined) {
    const { start, end, type } = record.window;
    const ms = (time: Json) => Number((time as NumberText).text);
    const kind = type.toLowerCase() === "session" ? "SESSION" : "TUMBLING";
    key = joinWindowedKey({ key, startMs: ms(start), endMs: ms(end) }, kind);
  }
  return {
    key,
    value: side(record.value, "value"),
    timestampMs: Number(record.timestamp?.text ?? 0),
    headers: (record.headers ?? []).map(({ KEY, VALUE }) => ({
      key: KEY,
      value: VALUE === null ? null : Uint8Array.fromBase64(VALUE),
    })),
    partition: 0,
    offset,
  };
}

function toBytes(
  value: Json,
  side: SideFormat,
  columns: readonly Field[],
): Uint8Array | null {
  if (value === null) return null;
  if (isSchemaFormat(side.format)) return toMessage(value, side, columns);
  switch (side.format.name) {
    case "JSON":
      return encoder.encode(exactText(value));
    case "KAFKA": {
      const [column] = columns;
      const text = typeof value === "string" ? value : exactText(value);
      const own = column === undefined
        ? text
        : column.type.kind === "STRING"
        ? text
        : castTo({ kind: "STRING" }, column.type)!(text);
      const { format } = side;
      return format.writer(columns, side)([own]);
    }
    default:
      return encoder.encode(
        typeof value === "string" ? value : exactText(value),
      );
  }
}

/** Encodes with the topic's existing schema, or with that of the columns. */
function toMessage(
  value: Json,
  side: SideFormat,
  columns: readonly Field[],
): Uint8Array | null {
  const format = side.format as SchemaFormat;
  const { schemas } = side;
  const options = schemaOptions(format, side);
  const given = schemas!.writeId === null
    ? schemas!.store.latest(schemas!.subject)
    : schemas!.store.byId(schemas!.writeId);
  const text = given?.text ?? format.language.schemaOf(columns, options);
  const references = given?.references ?? new Map();
  const codec = format.language.codecOf({ text, references }, options);
  const message = codec.fromJson(encoder.encode(exactText(value)));
  if (!format.isFramed) return message;
  const id = given?.id ?? schemas!.store.register(
    `${schemas!.subject}-inputs`,
    format.language.kind,
    text,
  );
  const bytes = new Uint8Array(5 + message.length);
  new DataView(bytes.buffer).setInt32(1, id);
  bytes.set(message, 5);
  return bytes;
}

/** Converts a topic's bytes to the form that cases use. */
function toJson(
  bytes: Uint8Array | null,
  side: SideFormat,
  columns: readonly Field[],
): Json {
  if (bytes === null) return null;
  if (isSchemaFormat(side.format)) {
    return parseExact(messageReader(side.format, columns, side)(bytes));
  }
  switch (side.format.name) {
    case "JSON":
      return parseExact(decoder.decode(bytes));
    case "KAFKA": {
      const reader = side.format.reader(columns, side);
      reader.open(bytes);
      return parseExact(jsonWriter(columns[0].type)(reader.read(0)));
    }
    default:
      return decoder.decode(bytes);
  }
}

/** @returns The difference from the expected output; `null` if there is none. */
export function checkOutputs(
  test: Case,
  catalog: Catalog,
  topics: ReadonlyMap<string, readonly TopicRecord[]>,
): string | null {
  const isExact =
    test.properties.get("use.exact.numeric.comparison") !== "false";
  const expected = Map.groupBy(test.outputs, ({ topic }) => topic);
  for (const [topic, records] of expected) {
    const source = sourceOf(topic, catalog);
    if (source === undefined) return `no statement writes ${topic}`;
    // Formats with types have no digits to compare.
    const comparing: Comparing = {
      isExact: isExact && !isSchemaFormat(source.value.format),
    };
    const actual = topics.get(topic) ?? [];
    const shown = (record: TopicRecord) =>
      `${
        exactText(toJson(keyOf(record, source).key, source.key, source.keys))
      }=${exactText(toJson(record.value, source.value, source.values))}`;
    for (const [index, record] of records.entries()) {
      if (index >= actual.length) break;
      const reason = differentRecord(actual[index], record, source, comparing);
      if (reason !== null) return `${topic} record ${index}: ${reason}`;
    }
    if (actual.length !== records.length) {
      const list = actual.slice(0, 5).map(shown).join("; ");
      return `${topic} has ${actual.length} records, not ${records.length}: ${list}`;
    }
  }
  return null;
}

function keyOf({ key }: TopicRecord, { window }: Source) {
  if (window === null || key === null) return { key, startMs: 0, endMs: 0 };
  return splitWindowedKey(key, window);
}

function differentRecord(
  actual: TopicRecord,
  expected: CaseRecord,
  source: Source,
  comparing: Comparing,
): string | null {
  const { key, startMs, endMs } = keyOf(actual, source);
  const keyReason = expected.key === undefined ? null : differs(
    toJson(key, source.key, source.keys),
    expected.key,
    comparing,
    "key",
  );
  if (keyReason !== null) return keyReason;
  const valueReason = differs(
    toJson(actual.value, source.value, source.values),
    expected.value ?? null,
    comparing,
  );
  if (valueReason !== null) return valueReason;
  const { timestamp, window, headers = [] } = expected;
  if (
    timestamp !== undefined && Number(timestamp.text) !== actual.timestampMs
  ) {
    return `its time is ${actual.timestampMs}, not ${timestamp.text}`;
  }
  if (window !== undefined) {
    const wanted = `${exactText(window.start)}–${exactText(window.end)}`;
    const own = `${startMs}–${endMs}`;
    if (own !== wanted) return `its window is ${own}, not ${wanted}`;
  }
  const own = actual.headers.map(({ key, value }) =>
    `${key}=${value === null ? "" : value.toBase64()}`
  );
  const wanted = headers.map(({ KEY, VALUE }) => `${KEY}=${VALUE ?? ""}`);
  return own.join() === wanted.join()
    ? null
    : `its headers are ${own.join()}, not ${wanted.join()}`;
}
