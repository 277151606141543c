// Encodes records as Parquet files with the columns of one table.

import type { TopicPartition } from "../../../client/metadata.ts";
import { encodeUtf8, isUtf8 } from "../../../platform/base/bytes.ts";
import { MIB } from "../../../platform/base/units.ts";
import type { Threads } from "../../../platform/host/threads.ts";
import type { ColumnBuffer } from "../../../processing/sql/parquet/column_buffer.ts";
import { ColumnWriter } from "../../../processing/sql/parquet/column_writer.ts";
import { skipBlanks } from "../../../processing/values/json_scan.ts";
import { jsonBytes } from "../../cli/formats/record_json.ts";
import type { KeptRecord } from "../kept_records.ts";
import {
  accepts,
  type ColumnType,
  recordColumns,
  sqlFieldsOf,
  type Table,
} from "./columns.ts";
import { Fit, JsonColumns, TIME_MS_MAX } from "./json_columns.ts";
import type { RecordContent, TypedValue } from "./record_contents.ts";
import {
  METADATA_KEY,
  SpellingWriter,
  type TableMetadata,
} from "./spellings.ts";
import { isJsonObject } from "./table_sample.ts";

/** A row group ends at either limit, which bounds the memory of the buffers. */
const GROUP_INPUT_BYTES = 16 * MIB;
const GROUP_CELL_COUNT = 4_000_000;

const RECORD_BUFFERS = [
  "topic",
  "partition",
  "offset",
  "timestamp",
  "key",
  "headerKey",
  "headerValue",
  "tombstone",
  "raw",
] as const;

export class TableRows {
  readonly #writer: ColumnWriter;
  readonly #buffers: Record<typeof RECORD_BUFFERS[number], ColumnBuffer>;
  readonly #json: JsonColumns;
  readonly #spellings = new SpellingWriter();
  readonly #accepted = new WeakMap<ColumnType, boolean>();
  readonly #groupRowCountMax: number;
  #topic: Uint8Array = new Uint8Array(0);
  #partition = 0;
  #rowCount = 0;
  #inputBytes = 0;

  constructor(readonly table: Table, threads?: Threads) {
    const { buffers } = this.#writer = new ColumnWriter([
      ...recordColumns(table.key),
      ...sqlFieldsOf(table.columns),
    ], threads);
    this.#buffers = Object.fromEntries(
      RECORD_BUFFERS.map((name, index) => [name, buffers[index]]),
    ) as Record<typeof RECORD_BUFFERS[number], ColumnBuffer>;
    const others = buffers.slice(RECORD_BUFFERS.length);
    this.#json = new JsonColumns(table.columns, others);
    this.#groupRowCountMax = GROUP_CELL_COUNT / buffers.length;
  }

  get isGroupFull(): boolean {
    return this.#inputBytes >= GROUP_INPUT_BYTES ||
      this.#rowCount >= this.#groupRowCountMax;
  }

  /** Begins a file, and drops what is left of another. */
  begin({ topic, partition }: TopicPartition): void {
    this.#writer.begin();
    this.#spellings.take();
    this.#topic = encodeUtf8(topic);
    this.#partition = partition;
    this.#rowCount = this.#inputBytes = 0;
  }

  /** @returns A value of `Fit`. Unless it is `EXACT`, the record's value went whole into `_raw`. */
  add(record: KeptRecord, content: RecordContent): number {
    const { offset, timestamp, tombstone, raw } = this.#buffers;
    const { timestampMs, valueSize } = record, { root } = this.#json;
    this.#spellings.begin();
    offset.level(0, 1);
    offset.int64(record.offset);
    const isTime = timestampMs >= 0 && timestampMs <= TIME_MS_MAX;
    timestamp.level(0, isTime ? 1 : 0);
    if (isTime) timestamp.int64(timestampMs);
    else if (timestampMs > 0) {
      this.#spellings.timestamp(record.wideTimestampMs ?? timestampMs);
    }
    this.#addKey(record, content.key);
    this.#addHeaders(record);
    tombstone.level(0, 1);
    tombstone.boolean(valueSize < 0);
    let fit: number = Fit.EXACT;
    if (valueSize < 0) root.skip(0, 0);
    else fit = this.#addValue(record, content.value);
    raw.level(0, fit === Fit.EXACT ? 0 : 1);
    if (fit !== Fit.EXACT) {
      this.#dropValue();
      root.skip(0, 0);
      const { value } = content;
      raw.bytes(typeof value === "object" && value?.bytes || record.value!);
    }
    this.#rowCount++;
    this.#inputBytes += record.keySize + valueSize;
    return fit;
  }

  async endGroup(): Promise<void> {
    if (this.#rowCount === 0) return;
    const { topic, partition } = this.#buffers;
    topic.bytes(this.#topic);
    partition.int32(this.#partition);
    for (const each of [topic, partition]) each.repeat(this.#rowCount);
    await this.#writer.writeGroup(this.#rowCount, this.#spellings.take());
    this.#rowCount = this.#inputBytes = 0;
  }

  /** Ends the file after its last `endGroup`. The next file can begin before this has resolved. */
  finish(): Promise<Uint8Array> {
    return this.#writer.finish((spellings) => {
      const metadata: TableMetadata = { version: 1, ...this.table, spellings };
      return { [METADATA_KEY]: JSON.stringify(metadata) };
    });
  }

  #addKey(record: KeptRecord, decoded: Uint8Array | null): void {
    const { key } = this.#buffers, { bytes, keyAt, keySize } = record;
    key.level(0, keySize < 0 ? 0 : 1);
    if (keySize < 0) return;
    const end = keyAt + keySize;
    let bits = 0;
    for (let at = keyAt; at < end; at++) bits |= bytes[at];
    if (
      this.table.key === "BYTES" ||
      decoded === null && (bits < 0x80 || isUtf8(record.key!))
    ) return key.bytes(bytes, keyAt, end);
    key.bytes(decoded ?? encodeUtf8(JSON.stringify(jsonBytes(record.key))));
    this.#spellings.key(record.key!);
  }

  #addHeaders({ headers }: KeptRecord): void {
    const { headerKey, headerValue } = this.#buffers;
    if (headers.length === 0) {
      headerKey.level(0, 1);
      return headerValue.level(0, 1);
    }
    const { definitionMax } = headerKey;
    for (const [index, { key, value }] of headers.entries()) {
      const repetition = Math.min(index, 1);
      headerKey.level(repetition, definitionMax);
      headerKey.bytes(encodeUtf8(key));
      headerValue.level(repetition, definitionMax - (value === null ? 1 : 0));
      if (value !== null) headerValue.bytes(value);
    }
  }

  #addValue(record: KeptRecord, value: RecordContent["value"]): number {
    if (typeof value === "string") return Fit.NONE;
    if (value !== null && (value.type !== null || value.form !== "stored")) {
      if (value.form !== "stored") this.#spellings.value(record.value!);
      return this.#addTyped(value);
    }
    const json = this.#json, { bytes, valueAt } = record;
    const end = valueAt + record.valueSize;
    const fit = json.add(json.root, bytes, valueAt, end, false);
    if (fit === Fit.EXACT) {
      this.#spellings.template(json, valueAt, end);
      return fit;
    }
    if (json.root.children.length === 0) return Fit.NEW_FIELD;
    if (json.whole === undefined || isJsonObject(record.value!)) return fit;
    this.#dropValue();
    return this.#addWhole(record.value!, true);
  }

  #addTyped({ type, form, bytes }: TypedValue): number {
    const json = this.#json, { root, whole } = json;
    const isObject = type === null
      ? bytes[skipBlanks(bytes, 0)] === 0x7b
      : type.kind === "STRUCT";
    const node = isObject ? root : whole;
    if (node === undefined) return Fit.NEW_FIELD;
    if (form !== "sql") return this.#addWhole(bytes, form === "stored");
    if (type !== null) {
      if (!this.#accepted.has(type)) {
        this.#accepted.set(type, accepts(node.type, type));
      }
      if (!this.#accepted.get(type)) return Fit.NONE;
    }
    if (!isObject) this.#skipFields();
    return json.add(node, bytes, 0, bytes.length, true);
  }

  #addWhole(bytes: Uint8Array, isStored: boolean): number {
    const { type, buffer } = this.#json.whole!;
    const isText = type.kind === "STRING" && type.time === undefined;
    if (type.kind !== "BYTES" && !(isText && isUtf8(bytes))) return Fit.NONE;
    this.#skipFields();
    buffer.level(0, 1);
    buffer.bytes(bytes);
    if (isStored) this.#spellings.whole();
    return Fit.EXACT;
  }

  #skipFields(): void {
    const { root, whole } = this.#json;
    for (const child of root.children) if (child !== whole) child.skip(0, 0);
  }

  #dropValue(): void {
    for (const each of this.#json.root.buffers) each.truncate(this.#rowCount);
  }
}
