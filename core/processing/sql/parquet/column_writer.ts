// Encodes Parquet files from column buffers, with the schema and the footer of `ParquetEncoder`. It is
// for callers that can fill the buffers without creating a value for each cell.

import type { SchemaElement } from "hyparquet";
import { ByteWriter, ParquetWriter } from "hyparquet-writer";
import { sum } from "../../../platform/base/sum.ts";
import { compress } from "../../../platform/compress/codecs.ts";
import type { Threads } from "../../../platform/host/threads.ts";
import type { Field } from "../../values/sql_type.ts";
import { ColumnBuffer } from "./column_buffer.ts";
import { encodingOf } from "./parquet_writer.ts";

type ColumnChunk = ParquetWriter["row_groups"][number]["columns"][number];

/** A block's position in its file, its stored size, and its size. */
export type BlockPlace = readonly [number, number, number];

interface OpenFile {
  readonly bytes: ByteWriter;
  readonly writer: ParquetWriter;
  readonly blocks: BlockPlace[];
}

/** The only page of a column chunk. */
interface Page {
  readonly buffer: ColumnBuffer;
  readonly content: Uint8Array;
  readonly entryCount: number;
  readonly statistics: ReturnType<ColumnBuffer["statistics"]>;
}

const ZSTD_LEVEL = 1;
/** A smaller page gains less from compression than the call costs. */
const COMPRESSED_BYTES_MIN = 512;
const [DATA_PAGE, PLAIN, RLE] = [0, 0, 3];
const [NEXT_INT32, SECOND_NEXT_STRUCT] = [0x15, 0x2c];
const END_OF_BOTH = new Uint8Array(2);

/**
 * Writes one file after another. A row group is compressed on other threads, if there are any, while
 * the caller fills the buffers again. TIMESTAMP columns are marked as instants.
 */
export class ColumnWriter {
  /** The primitive columns, in the order of the schema. */
  readonly buffers: ColumnBuffer[] = [];
  readonly #schema: SchemaElement[];
  #file!: OpenFile;
  /** The content of the last row group, until `#written` has resolved. */
  #memory: Uint8Array = new Uint8Array(0);
  #written: Promise<void> = Promise.resolve();

  constructor(
    columns: readonly Field[],
    private readonly threads?: Pick<Threads, "compressZstd">,
  ) {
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
    const bytes = new ByteWriter();
    const writer = new ParquetWriter(
      { writer: bytes, schema: this.#schema } as ConstructorParameters<
        typeof ParquetWriter
      >[0],
    );
    this.#file = { bytes, writer, blocks: [] };
  }

  /**
   * Empties the buffers into a row group.
   *
   * @param block Bytes that are no part of a column, which other readers skip. They follow the group, compressed.
   */
  async writeGroup(rowCount: number, block: Uint8Array): Promise<void> {
    await this.#written;
    const sizeBytes = block.length +
      sum(this.buffers.map(({ pageBytesMax }) => pageBytesMax));
    if (this.#memory.length < sizeBytes) {
      this.#memory = new Uint8Array(2 * sizeBytes);
    }
    const memory = this.#memory;
    memory.set(block);
    let at = block.length;
    const pages = this.buffers.map((buffer): Page => {
      const start = at, { entryCount } = buffer;
      at += buffer.writePage(memory.subarray(start));
      const content = memory.subarray(start, at);
      const statistics = buffer.statistics();
      buffer.clear();
      return { buffer, content, entryCount, statistics };
    });
    const copy = memory.subarray(0, block.length);
    this.#written = this.#addGroup(this.#file, rowCount, pages, copy);
  }

  /** The next file can begin before this has resolved. */
  async finish(
    metadataOf: (blocks: readonly BlockPlace[]) => Record<string, string>,
  ): Promise<Uint8Array> {
    const { bytes, writer, blocks } = this.#file;
    await this.#written;
    writer.kvMetadata = Object.entries(metadataOf(blocks)).map((
      [key, value],
    ) => ({ key, value }));
    writer.finish();
    return bytes.getBytes();
  }

  async #addGroup(
    { bytes, writer, blocks }: OpenFile,
    rowCount: number,
    pages: readonly Page[],
    block: Uint8Array,
  ): Promise<void> {
    const [storedBlock, ...stored] = await Promise.all([
      this.#compressed(block),
      ...pages.map(({ content }) =>
        content.length < COMPRESSED_BYTES_MIN
          ? content
          : this.#compressed(content)
      ),
    ]);
    const columns = pages.map((page, at) =>
      writeChunk(bytes, page, stored[at])
    );
    const total = (name: `total_${"un" | ""}compressed_size`) =>
      columns.reduce((sum, { meta_data }) => sum + meta_data![name], 0n);
    writer.num_rows += BigInt(rowCount);
    writer.row_groups.push({
      columns,
      num_rows: BigInt(rowCount),
      total_byte_size: total("total_uncompressed_size"),
      total_compressed_size: total("total_compressed_size"),
    });
    blocks.push([bytes.offset, storedBlock.length, block.length]);
    bytes.appendBytes(storedBlock);
  }

  async #compressed(bytes: Uint8Array): Promise<Uint8Array> {
    return await this.threads?.compressZstd?.(bytes, ZSTD_LEVEL) ??
      compress("zstd", bytes, { level: ZSTD_LEVEL });
  }
}

/** @param stored The page's content itself, or its compressed form. */
function writeChunk(
  bytes: ByteWriter,
  { buffer, content, entryCount, statistics }: Page,
  stored: Uint8Array,
): ColumnChunk {
  const start = bytes.offset;
  writePageHeader(bytes, content.length, stored.length, entryCount);
  const headerBytes = bytes.offset - start;
  bytes.appendBytes(stored);
  return {
    file_offset: BigInt(start),
    meta_data: {
      type: buffer.element.type!,
      encodings: ["PLAIN", "RLE"],
      path_in_schema: [...buffer.path],
      codec: stored === content ? "UNCOMPRESSED" : "ZSTD",
      num_values: BigInt(entryCount),
      total_uncompressed_size: BigInt(headerBytes + content.length),
      total_compressed_size: BigInt(headerBytes + stored.length),
      data_page_offset: BigInt(start),
      statistics,
    },
  };
}

/** A `PageHeader` with its `DataPageHeader`, in Thrift's compact protocol. */
function writePageHeader(
  bytes: ByteWriter,
  sizeBytes: number,
  storedBytes: number,
  entryCount: number,
): void {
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
