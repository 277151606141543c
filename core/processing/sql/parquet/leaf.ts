// Reads one primitive column of a row group, a page at a time. hyparquet decodes the pages. Its own
// readers hold a whole row group, and round decimals and timestamps.

import type { ColumnMetaData, SchemaTree } from "hyparquet";
import { parquetHeader } from "hyparquet/column";
import {
  decompressPage,
  readDataPage,
  readDataPageV2,
} from "hyparquet/datapage";
import { readPlain } from "hyparquet/plain";
import type { Value } from "../../values/sql_type.ts";
import { checkCrc, DECOMPRESSORS } from "./codecs.ts";
import type { Scalar } from "./scalars.ts";

/** A file or an object. */
export interface ByteSource {
  readonly name: string;
  readonly sizeBytes: number;
  /** The caller may detach a result that fills its whole buffer. */
  read(position: number, sizeBytes: number): Promise<Uint8Array>;
}

interface Page {
  readonly count: number;
  /** Both are empty if the column has no such levels. */
  readonly definitionLevels: ArrayLike<number>;
  readonly repetitionLevels: ArrayLike<number>;
  /** Returns the next physical value, or index into the dictionary; `undefined` at the end. */
  readonly next: () => unknown;
  readonly dictionary: readonly Value[] | null;
  /** What `next` reads from. It is released after the last value. */
  readonly memory: readonly ArrayBufferView[];
}

const READ_BYTES = 512 * 1024;
const LARGE_BYTES = 2 * READ_BYTES;
/** A page header may hold long statistics. */
const HEADER_BYTES_MAX = 16 * 1024;
const PAGE_BYTES_MAX = 512 * 1024 * 1024;
const NO_PAGE: Page = {
  count: 0,
  definitionLevels: [],
  repetitionLevels: [],
  next: () => undefined,
  dictionary: null,
  memory: [],
};

/**
 * Frees the memory of a large page at once. The garbage collector would keep the pages of several
 * row groups, and DuckDB writes a whole row group as one page.
 */
function release({ buffer, byteLength }: ArrayBufferView): void {
  if (byteLength >= LARGE_BYTES && byteLength === buffer.byteLength) {
    (buffer as ArrayBuffer).transfer(0);
  }
}

const readerOf = (bytes: Uint8Array) => ({
  view: new DataView(bytes.buffer, bytes.byteOffset, bytes.length),
  offset: 0,
});

export class Leaf {
  #chunk!: ChunkReader;
  #page = NO_PAGE;
  #queue: Page[] = [];
  #index = 0;

  /** The rows that begin in the decoded pages and have not been requested yet. */
  #rowCount = 0;

  /** @param path From the root of the schema to the column. */
  constructor(
    readonly path: readonly SchemaTree[],
    private readonly isRepeated: boolean,
    readonly scalar: Scalar,
  ) {}

  open(source: ByteSource, chunk: ColumnMetaData): void {
    this.#chunk = new ChunkReader(source, chunk, this);
    [this.#page, this.#queue] = [NO_PAGE, []];
    this.#index = this.#rowCount = 0;
  }

  /** Decodes the pages of the next rows, so that they can be read synchronously. */
  async load(rowCount: number): Promise<void> {
    // A repeated value may continue on the next page.
    while (this.#rowCount < rowCount + Number(this.isRepeated)) {
      const page = await this.#chunk.nextPage();
      if (page === null) break;
      if (page.count > 0) this.#queue.push(page);
      for (let index = 0; index < page.count; index++) {
        if (!this.isRepeated || page.repetitionLevels[index] === 0) {
          this.#rowCount++;
        }
      }
    }
    if ((this.#rowCount -= rowCount) < 0) {
      throw new Error("a column has fewer rows than its row group");
    }
    if (this.#page === NO_PAGE) this.#page = this.#queue.shift() ?? NO_PAGE;
  }

  get definitionLevel(): number {
    return this.#page.definitionLevels[this.#index];
  }

  /** 0 at the end of the column. */
  get repetitionLevel(): number {
    return this.#page === NO_PAGE
      ? 0
      : this.#page.repetitionLevels[this.#index];
  }

  /** Reads a value that is present. */
  take(): Value {
    const { next, dictionary } = this.#page;
    const stored = next();
    const value = dictionary === null ? stored : dictionary[stored as number];
    if (value === undefined) throw new Error("a page lacks values");
    const result = dictionary === null
      ? this.scalar.convert(value)
      : value as Value;
    this.skip();
    return result;
  }

  /**
   * As `take`, but first offers a byte array that no dictionary holds to `use`, which saves its conversion.
   *
   * @returns `undefined` if `use` has accepted the bytes.
   */
  takeBytes(use: (bytes: Uint8Array) => boolean): Value | undefined {
    if (this.#page.dictionary !== null) return this.take();
    const stored = this.#page.next();
    if (stored === undefined) throw new Error("a page lacks values");
    const value = use(stored as Uint8Array)
      ? undefined
      : this.scalar.convert(stored);
    this.skip();
    return value;
  }

  /** Passes over a NULL or an empty list. */
  skip(): void {
    if (++this.#index < this.#page.count) return;
    this.#page.memory.forEach(release);
    this.#page = this.#queue.shift() ?? NO_PAGE;
    this.#index = 0;
  }
}

class ChunkReader {
  #position: number;
  readonly #end: number;
  #valuesLeft: number;
  /** The bytes from `#position` on that have been read. */
  #ahead: Uint8Array = new Uint8Array();
  #dictionary: Value[] = [];

  constructor(
    private readonly source: ByteSource,
    private readonly chunk: ColumnMetaData,
    private readonly leaf: Leaf,
  ) {
    const offsets = [chunk.dictionary_page_offset, chunk.data_page_offset].map(
      Number,
    ).filter((offset) => offset > 0);
    this.#position = Math.min(...offsets);
    this.#end = this.#position + Number(chunk.total_compressed_size);
    this.#valuesLeft = Number(chunk.num_values);
  }

  /** `null` after the last one. */
  async nextPage(): Promise<Page | null> {
    const { chunk: { type, codec }, leaf: { path, scalar } } = this;
    const { element } = path.at(-1)!;
    /** The buffer of the current page, before and then after decompression. */
    let memory: Uint8Array;
    const compressors = DECOMPRESSORS[codec] && {
      [codec](bytes: Uint8Array, sizeBytes: number): Uint8Array {
        const content = DECOMPRESSORS[codec](bytes, sizeBytes);
        release(memory);
        return memory = content;
      },
    };
    const decoder = {
      type,
      codec,
      element,
      schemaPath: path,
      compressors,
    } as unknown as Parameters<typeof readDataPage>[2];
    while (this.#valuesLeft > 0) {
      const reader = readerOf(await this.#peek(HEADER_BYTES_MAX));
      const header = parquetHeader(reader);
      const {
        compressed_page_size: storedBytes,
        uncompressed_page_size: sizeBytes,
      } = header;
      if (
        !(storedBytes >= 0 &&
          Math.max(storedBytes, sizeBytes) <= PAGE_BYTES_MAX)
      ) {
        throw new Error(
          "a page header is corrupt, or its page exceeds 512 MiB",
        );
      }
      const end = reader.offset + storedBytes;
      const stored = (await this.#peek(end)).subarray(reader.offset, end);
      if (stored.length < storedBytes) {
        throw new Error("the file ends inside a page");
      }
      // A large buffer belongs to its page alone.
      memory = this.#ahead;
      this.#ahead = memory.length < LARGE_BYTES
        ? memory.subarray(end)
        : new Uint8Array(memory.subarray(end));
      this.#position += end;
      checkCrc(stored, header.crc);
      const content = () =>
        decompressPage(stored, sizeBytes, codec, compressors);
      if (header.type === "DICTIONARY_PAGE") {
        const values = readPlain(
          readerOf(content()),
          type,
          header.dictionary_page_header!.num_values,
          element.type_length,
        );
        this.#dictionary = Array.from(
          values as ArrayLike<unknown>,
          (value) => scalar.convert(value),
        );
        release(memory);
      } else if (header.type !== "INDEX_PAGE") {
        const isFirstFormat = header.type === "DATA_PAGE";
        const { num_values: count, encoding } = isFirstFormat
          ? header.data_page_header!
          : header.data_page_header_v2!;
        this.#valuesLeft -= count;
        if (isFirstFormat && encoding === "PLAIN" && type === "BYTE_ARRAY") {
          return {
            count,
            dictionary: null,
            ...byteArrayPage(content(), header.data_page_header!, decoder),
            memory: [memory],
          };
        }
        const { definitionLevels = [], repetitionLevels = [], dataPage } =
          isFirstFormat
            ? readDataPage(content(), header.data_page_header!, decoder)
            : readDataPageV2(stored, header, decoder);
        const dictionary = encoding.endsWith("_DICTIONARY")
          ? this.#dictionary
          : null;
        // Numbers that are not aligned in the page have been copied.
        const isCopy = ArrayBuffer.isView(dataPage) &&
          dataPage.buffer !== memory.buffer;
        if (isCopy) release(memory);
        let index = 0;
        return {
          count,
          definitionLevels,
          repetitionLevels,
          next: () => dataPage[index++],
          dictionary,
          memory: [isCopy ? dataPage : memory],
        };
      }
    }
    return null;
  }

  /** At least the next `sizeBytes`, unless the file ends before. */
  async #peek(sizeBytes: number): Promise<Uint8Array> {
    const restBytes = this.source.sizeBytes - this.#position;
    if (this.#ahead.length < Math.min(sizeBytes, restBytes)) {
      const wantedBytes = Math.max(
        sizeBytes,
        Math.min(READ_BYTES, this.#end - this.#position),
      );
      this.#ahead = await this.source.read(
        this.#position,
        Math.min(wantedBytes + HEADER_BYTES_MAX, restBytes),
      );
    }
    return this.#ahead;
  }
}

/**
 * Reads plain byte arrays one at a time. DuckDB puts a whole row group into one page, and the
 * library would make an object of each value at once.
 */
function byteArrayPage(
  ...[bytes, header, decoder]: Parameters<typeof readDataPage>
): Omit<Page, "count" | "dictionary" | "memory"> {
  // As booleans, the values cost next to nothing. Only the levels are used.
  const { definitionLevels = [], repetitionLevels = [] } = readDataPage(
    bytes,
    header,
    { ...decoder, type: "BOOLEAN" },
  );
  const { view } = readerOf(bytes);
  // A view of the buffer is cheaper than `subarray`.
  const { buffer, byteOffset } = bytes;
  let at = 0;
  const next = () => {
    if (at + 4 > bytes.length) return undefined;
    const start = at + 4;
    at = start + view.getUint32(at, true);
    return at > bytes.length
      ? undefined
      : new Uint8Array(buffer, byteOffset + start, at - start);
  };
  // Each kind of levels that the column has comes first, also after its length.
  const path: readonly SchemaTree[] = decoder.schemaPath;
  const types = path.slice(1).map(({ element }) => element.repetition_type);
  if (types.includes("REPEATED")) next();
  if (types.some((type) => type !== "REQUIRED")) next();
  return { definitionLevels, repetitionLevels, next };
}
