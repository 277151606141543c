// Encodes Parquet files from column buffers, with the schema and the footer of `ParquetEncoder`. It is
// for callers that can fill the buffers without creating a value for each cell.

import type { SchemaElement } from "hyparquet";
import { ByteWriter, ParquetWriter } from "hyparquet-writer";
import { compress } from "../../../platform/compress/codecs.ts";
import type { Field } from "../../values/sql_type.ts";
import { ColumnBuffer } from "./column_buffer.ts";
import { encodingOf } from "./parquet_writer.ts";

type ColumnChunk = ParquetWriter["row_groups"][number]["columns"][number];

const ZSTD = { level: 1 } as const;
/** A smaller page gains less from compression than the call costs. */
const COMPRESSED_BYTES_MIN = 512;
const [DATA_PAGE, PLAIN, RLE] = [0, 0, 3];
const [NEXT_INT32, SECOND_NEXT_STRUCT] = [0x15, 0x2c];
const END_OF_BOTH = new Uint8Array(2);

/** Writes one file after another. TIMESTAMP columns are marked as instants. */
export class ColumnWriter {
  /** The primitive columns, in the order of the schema. */
  readonly buffers: ColumnBuffer[] = [];
  readonly #schema: SchemaElement[];
  #bytes: ByteWriter = new ByteWriter();
  #writer!: ParquetWriter;
  #page: Uint8Array = new Uint8Array(0);

  constructor(columns: readonly Field[]) {
    const elements = columns.flatMap((each) => encodingOf(each, true).elements);
    this.#schema = [
      { name: "root", num_children: columns.length },
      ...elements,
    ];
    let index = 0;
    const walk = (above: string[], definition: number, repetition: number) => {
      const element = elements[index++], path = [...above, element.name];
      if (element.repetition_type !== "REQUIRED") definition++;
      if (element.repetition_type === "REPEATED") repetition++;
      for (let left = element.num_children ?? 0; left > 0; left--) {
        walk(path, definition, repetition);
      }
      if (element.type === undefined) return;
      this.buffers.push(
        new ColumnBuffer(element, path, definition, repetition),
      );
    };
    while (index < elements.length) walk([], 0, 0);
  }

  /** Begins a file, and drops what is left of another. */
  begin(): void {
    for (const buffer of this.buffers) buffer.clear();
    this.#bytes.index = this.#bytes.offset = 0;
    this.#writer = new ParquetWriter(
      { writer: this.#bytes, schema: this.#schema } as ConstructorParameters<
        typeof ParquetWriter
      >[0],
    );
  }

  /** Empties the buffers into a row group. */
  writeGroup(rowCount: number): void {
    const columns = this.buffers.map((buffer) => this.#writeChunk(buffer));
    const sum = (name: `total_${"un" | ""}compressed_size`) =>
      columns.reduce((sum, { meta_data }) => sum + meta_data![name], 0n);
    this.#writer.num_rows += BigInt(rowCount);
    this.#writer.row_groups.push({
      columns,
      num_rows: BigInt(rowCount),
      total_byte_size: sum("total_uncompressed_size"),
      total_compressed_size: sum("total_compressed_size"),
    });
  }

  /** Adds bytes that are no part of a column, which other readers skip. @returns Their position. */
  writeBlock(bytes: Uint8Array): number {
    this.#bytes.appendBytes(bytes);
    return this.#bytes.offset - bytes.length;
  }

  /** @returns The file, which is valid until the next `begin`. */
  finish(metadata: Readonly<Record<string, string>>): Uint8Array {
    this.#writer.kvMetadata = Object.entries(metadata).map((
      [key, value],
    ) => ({ key, value }));
    this.#writer.finish();
    return this.#bytes.getBytes();
  }

  #writeChunk(buffer: ColumnBuffer): ColumnChunk {
    if (this.#page.length < buffer.pageBytesMax) {
      this.#page = new Uint8Array(2 * buffer.pageBytesMax);
    }
    const page = this.#page.subarray(0, buffer.writePage(this.#page));
    const isCompressed = page.length >= COMPRESSED_BYTES_MIN;
    const stored = isCompressed ? compress("zstd", page, ZSTD) : page;
    const start = this.#bytes.offset;
    this.#writePageHeader(page.length, stored.length, buffer.entryCount);
    const headerBytes = this.writeBlock(stored) - start;
    const chunk: ColumnChunk = {
      file_offset: BigInt(start),
      meta_data: {
        type: buffer.element.type!,
        encodings: ["PLAIN", "RLE"],
        path_in_schema: [...buffer.path],
        codec: isCompressed ? "ZSTD" : "UNCOMPRESSED",
        num_values: BigInt(buffer.entryCount),
        total_uncompressed_size: BigInt(headerBytes + page.length),
        total_compressed_size: BigInt(headerBytes + stored.length),
        data_page_offset: BigInt(start),
        statistics: buffer.statistics(),
      },
    };
    buffer.clear();
    return chunk;
  }

  /** A `PageHeader` with its `DataPageHeader`, in Thrift's compact protocol. */
  #writePageHeader(
    sizeBytes: number,
    storedBytes: number,
    entryCount: number,
  ): void {
    const bytes = this.#bytes;
    const nextFields = (...values: number[]): void => {
      for (const value of values) {
        bytes.appendUint8(NEXT_INT32);
        bytes.appendVarInt(2 * value);
      }
    };
    nextFields(DATA_PAGE, sizeBytes, storedBytes);
    bytes.appendUint8(SECOND_NEXT_STRUCT);
    nextFields(entryCount, PLAIN, RLE, RLE);
    bytes.appendBytes(END_OF_BOTH);
  }
}
