// `-o parquet`: writes rows to standard output, to a file, or to a folder of files. A file appears
// only when it is complete, and the files of a folder are deleted if the command fails.

import { concatBytes } from "../../platform/base/bytes.ts";
import { MIB } from "../../platform/base/units.ts";
import { ParquetEncoder } from "../../processing/sql/parquet/parquet_writer.ts";
import type { Field, Row } from "../../processing/values/sql_type.ts";
import type { CommandContext } from "../cli/command.ts";
import { UsageError } from "../cli/usage_error.ts";
import { openBucket, PARQUET_FILE } from "./parquet_location.ts";
import { folderOf } from "../../platform/host/paths.ts";

/** An object is written in one request, so it is held in memory. */
const PART_BYTES = 16 * MIB;
const OBJECT_BYTES_MAX = 64 * MIB;

/** Where the bytes of one or more files go. */
interface Sink {
  write(bytes: Uint8Array): Promise<void> | void;
  /** Completes the current file under this path or key. */
  complete(name: string): Promise<void>;
  remove(name: string): Promise<void> | void;
  close(): void;
}

export class ParquetOutput {
  /** `null` between two files. */
  #encoder: ParquetEncoder | null;
  #sizeBytes = 0;
  #rowCount = 0;
  readonly #names: string[] = [];
  /** Makes the file names in a folder differ from those of other runs. */
  readonly #run: string;
  #isComplete = false;

  /** @param to A file or folder, local or in S3; by default, standard output. */
  static async open(
    context: CommandContext,
    to: string | undefined,
    columns: readonly Field[],
    isUtc = false,
  ): Promise<ParquetOutput> {
    const newEncoder = () => new ParquetEncoder(columns, isUtc);
    if (to === undefined) {
      return new ParquetOutput(context, outputSink(context), null, newEncoder);
    }
    if (!to.startsWith("s3://")) {
      if (to.includes("://")) {
        throw new UsageError("--output-to takes a path or an s3:// URL");
      }
      return new ParquetOutput(context, fileSink(context, to), to, newEncoder);
    }
    const { store, key } = await openBucket(context, to);
    let parts: Uint8Array[] = [];
    const sink: Sink = {
      write(bytes) {
        parts.push(bytes.slice());
        if (
          parts.reduce((sum, { length }) => sum + length, 0) <= OBJECT_BYTES_MAX
        ) return;
        throw new UsageError(
          "one object takes at most 64 MiB; give --output-to a folder, such as s3://BUCKET/orders/",
        );
      },
      complete(name) {
        const bytes = concatBytes(parts);
        parts = [];
        return store.put(name, bytes);
      },
      remove: (name) => store.delete(name),
      close: () => store.close(),
    };
    return new ParquetOutput(context, sink, key, newEncoder);
  }

  private constructor(
    private readonly context: CommandContext,
    private readonly sink: Sink,
    private readonly path: string | null,
    private readonly newEncoder: () => ParquetEncoder,
  ) {
    const { clock, random } = context.host;
    const time = new Date(clock.wallMs()).toISOString().replaceAll(
      /[-:]|\.\d+/g,
      "",
    );
    this.#run = `${time}-${Math.floor(random() * 2 ** 32).toString(16)}`;
    this.#encoder = newEncoder();
  }

  get #isFolder(): boolean {
    return this.path !== null && !PARQUET_FILE.test(this.path);
  }

  async print(rows: readonly Row[]): Promise<void> {
    for (const row of rows) {
      const wait = this.add(row);
      if (wait !== undefined) await wait;
    }
  }

  /** @returns What to wait for before the next row, if anything. */
  add(row: Row): Promise<void> | undefined {
    this.#rowCount++;
    const bytes = (this.#encoder ??= this.newEncoder()).add(row);
    return bytes === null ? undefined : this.#write(bytes);
  }

  async #write(bytes: Uint8Array): Promise<void> {
    await this.sink.write(bytes);
    if (this.#isFolder && (this.#sizeBytes += bytes.length) >= PART_BYTES) {
      await this.#completeFile();
    }
  }

  async end(): Promise<void> {
    if (this.#encoder !== null) await this.#completeFile();
    this.#isComplete = true;
    if (this.path !== null) {
      this.context.note(
        `wrote ${this.#rowCount} rows to ${this.#names.length} Parquet file(s)`,
      );
    }
  }

  /** Must be called at the end. Unless `end` has succeeded, it deletes the files that were written. */
  async close(): Promise<void> {
    for (const name of this.#isComplete ? [] : this.#names) {
      try {
        await this.sink.remove(name);
      } catch (error) {
        this.context.note(
          `cannot delete ${name}, which is part of an incomplete result: ${
            (error as Error).message
          }`,
        );
      }
    }
    this.sink.close();
  }

  async #completeFile(): Promise<void> {
    await this.sink.write(this.#encoder!.finish());
    [this.#encoder, this.#sizeBytes] = [null, 0];
    const part = `part-${this.#run}-${
      String(this.#names.length).padStart(5, "0")
    }.parquet`;
    const name = this.#isFolder
      ? this.path!.replace(/([^/])\/*$/, "$1/") + part
      : this.path ?? "";
    await this.sink.complete(name);
    this.#names.push(name);
  }
}

function outputSink({ out }: CommandContext): Sink {
  if (out.isTerminal) {
    throw new UsageError(
      "-o parquet is binary; redirect it, or use --output-to",
    );
  }
  return {
    write: (bytes) => out.bytes(bytes),
    complete: () => out.flush(),
    remove() {},
    close() {},
  };
}

function fileSink(
  { host: { disk, random } }: CommandContext,
  to: string,
): Sink {
  const folder = PARQUET_FILE.test(to) ? folderOf(to) : to;
  const temporary = `${folder}/.kq-${
    Math.floor(random() * 2 ** 32).toString(16)
  }.tmp`;
  disk.makeDirectory(folder, "public");
  let file: ReturnType<typeof disk.open> | null = null;
  return {
    write(bytes) {
      file ??= disk.open(temporary, "create");
      file.writeAt(bytes, file.size());
    },
    async complete(name) {
      await file!.sync();
      disk.rename(temporary, name);
      file!.close();
      file = null;
    },
    remove: (name) => disk.remove(name),
    close() {
      file?.close();
      if (file !== null) disk.remove(temporary);
    },
  };
}
