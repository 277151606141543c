// Records that wait in memory for their files, packed into reused pages.
//
//   record = offset:float64 timestamp:float64 leaderEpoch:int32 flags:uint8 [wideTimestamp:int64]
//            key:bytes value:bytes headerCount:int32 { key:bytes value:bytes }
//   bytes  = size:int32 data        a size of -1 is null

import { decodeUtf8, encodeUtf8 } from "../../platform/base/bytes.ts";
import { NO_HEADERS } from "../../platform/record/record.ts";
import type {
  PrintedHeader,
  PrintedRecord,
} from "../cli/formats/printed_record.ts";
import { PAGE_BYTES, type PagePool } from "../sinks/page_pool.ts";

const FIXED_BYTES = 33;
/** The entry of a record in a list of addresses. */
const ADDRESS_BYTES = 8;
const TIMESTAMP_TYPES = [
  "CreateTime",
  "LogAppendTime",
  "NoTimestampType",
] as const;
const Flag = {
  TYPE: 3,
  WIDE: 4,
  MARKED: 8,
  key: 16,
  value: 32,
} as const;

interface Page {
  readonly bytes: Uint8Array;
  readonly view: DataView;
}

export class KeptRecords {
  count = 0;
  sizeBytes = 0;
  topic = "";
  partition = 0;
  readonly pages: Page[] = [];
  #pagesBytes = 0;
  #at = PAGE_BYTES;

  constructor(private readonly pool: PagePool) {}

  get memoryBytes(): number {
    return this.#pagesBytes + ADDRESS_BYTES * this.count;
  }

  /** @returns The record's address, for `KeptRecord.at`. */
  add(record: PrintedRecord): number {
    const { key, value, headers, timestampMs, decoded } = record;
    const wide = timestampMs > Number.MAX_SAFE_INTEGER
      ? record.wideTimestampMs
      : undefined;
    const headerParts = headers.length === 0
      ? null
      : headers.flatMap(({ key, value }) => [encodeUtf8(key), value]);
    let sizeBytes = FIXED_BYTES + (key?.length ?? 0) + (value?.length ?? 0);
    let flags = TIMESTAMP_TYPES.indexOf(record.timestampType);
    if (wide !== undefined) {
      sizeBytes += 8;
      flags |= Flag.WIDE;
    }
    if (decoded !== undefined) {
      for (const side of decoded) flags |= Flag[side];
      flags |= Flag.MARKED;
    }
    if (headerParts !== null) {
      for (const part of headerParts) sizeBytes += 4 + (part?.length ?? 0);
    }
    if (this.#at + sizeBytes > PAGE_BYTES) this.#addPage(sizeBytes);
    if (this.count++ === 0) {
      this.topic = record.topic;
      this.partition = record.partition;
    }
    const page = this.pages[this.pages.length - 1], { view } = page;
    const start = this.#at;
    view.setFloat64(start, record.offset, true);
    view.setFloat64(start + 8, timestampMs, true);
    view.setInt32(start + 16, record.leaderEpoch, true);
    view.setUint8(start + 20, flags);
    let at = start + 21;
    if (wide !== undefined) {
      view.setBigInt64(at, wide, true);
      at += 8;
    }
    at = writeBytes(page, writeBytes(page, at, key), value);
    view.setInt32(at, headers.length, true);
    at += 4;
    if (headerParts !== null) {
      for (const part of headerParts) at = writeBytes(page, at, part);
    }
    this.#at = at;
    this.sizeBytes += sizeBytes;
    return (this.pages.length - 1) * PAGE_BYTES + start;
  }

  release(): void {
    for (const page of this.pages.splice(0)) {
      if (page.bytes.length === PAGE_BYTES) this.pool.give(page.bytes);
    }
  }

  /** A larger record gets a page of its own size. */
  #addPage(sizeBytes: number): void {
    const bytes = sizeBytes > PAGE_BYTES
      ? new Uint8Array(sizeBytes)
      : this.pool.take();
    const view = new DataView(bytes.buffer, bytes.byteOffset, bytes.length);
    this.pages.push({ bytes, view });
    this.#pagesBytes += bytes.length;
    this.#at = 0;
  }
}

function writeBytes(page: Page, at: number, data: Uint8Array | null): number {
  page.view.setInt32(at, data === null ? -1 : data.length, true);
  if (data === null) return at + 4;
  page.bytes.set(data, at + 4);
  return at + 4 + data.length;
}

/** Presents kept records one at a time. The key and the value can also be read in place, from `bytes`. */
export class KeptRecord implements PrintedRecord {
  readonly topic: string;
  readonly partition: number;
  offset = 0;
  timestampMs = 0;
  bytes: Uint8Array;
  keyAt = 0;
  /** -1 for null. */
  keySize = 0;
  valueAt = 0;
  valueSize = 0;
  readonly #pages: readonly Page[];
  #view: DataView;
  #start = 0;
  #flags = 0;

  constructor({ topic, partition, pages }: KeptRecords) {
    this.topic = topic;
    this.partition = partition;
    this.#pages = pages;
    this.bytes = pages[0].bytes;
    this.#view = pages[0].view;
  }

  at(address: number): this {
    const { bytes, view } = this.#pages[Math.floor(address / PAGE_BYTES)];
    const start = this.#start = address & (PAGE_BYTES - 1);
    this.bytes = bytes;
    this.#view = view;
    this.offset = view.getFloat64(start, true);
    this.timestampMs = view.getFloat64(start + 8, true);
    this.#flags = bytes[start + 20];
    this.keyAt = start + (this.#flags & Flag.WIDE ? 33 : 25);
    this.keySize = view.getInt32(this.keyAt - 4, true);
    this.valueAt = this.keyAt + Math.max(this.keySize, 0) + 4;
    this.valueSize = view.getInt32(this.valueAt - 4, true);
    return this;
  }

  get wideTimestampMs(): bigint | undefined {
    return this.#flags & Flag.WIDE
      ? this.#view.getBigInt64(this.#start + 21, true)
      : undefined;
  }

  get timestampType(): PrintedRecord["timestampType"] {
    return TIMESTAMP_TYPES[this.#flags & Flag.TYPE];
  }

  get leaderEpoch(): number {
    return this.#view.getInt32(this.#start + 16, true);
  }

  get decoded(): PrintedRecord["decoded"] {
    return this.#flags & Flag.MARKED
      ? (["key", "value"] as const).filter((side) => this.#flags & Flag[side])
      : undefined;
  }

  get key(): Uint8Array | null {
    return this.#part(this.keyAt, this.keySize);
  }

  get value(): Uint8Array | null {
    return this.#part(this.valueAt, this.valueSize);
  }

  get headers(): readonly PrintedHeader[] {
    let at = this.valueAt + Math.max(this.valueSize, 0);
    const length = this.#view.getInt32(at, true);
    return length === 0 ? NO_HEADERS : this.#headers(at += 4, length);
  }

  #headers(at: number, length: number): PrintedHeader[] {
    const next = (): Uint8Array | null => {
      const size = this.#view.getInt32(at, true),
        part = this.#part(at + 4, size);
      at += 4 + Math.max(size, 0);
      return part;
    };
    return Array.from(
      { length },
      () => ({ key: decodeUtf8(next()!), value: next() }),
    );
  }

  #part(at: number, size: number): Uint8Array | null {
    return size < 0 ? null : this.bytes.subarray(at, at + size);
  }
}
