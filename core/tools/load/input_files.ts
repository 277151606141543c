// The inputs of `produce`: files, which can be read twice, and pipes, which cannot.

import { encodeHex } from "../../platform/base/bytes.ts";
import { fileChunks, type ReadChunk } from "../../platform/base/read_chunk.ts";
import {
  type File,
  HostError,
  type ReadOnlyFile,
} from "../../platform/host/host.ts";
import type { ByteSource } from "../../processing/sql/parquet/leaf.ts";
import type { CommandContext } from "../cli/command.ts";
import { ExitCode } from "../cli/exit_code.ts";
import { ExitError, UsageError } from "../cli/usage_error.ts";
import { pipeChunks, stdinChunks } from "../records/input_chunks.ts";

export class InputFile {
  /** `null` for standard input. */
  readonly path: string | null;
  /** How far the latest reading of a regular file has come. */
  positionBytes = 0;
  readonly #context: CommandContext;
  #pipe: ReadChunk | null;
  #closePipe: (() => void) | undefined;
  #file: File | null = null;
  #saved: ReadOnlyFile | null = null;

  /**
   * @param path `-` for standard input.
   * @param isReadTwice If not, standard input is always read as a pipe.
   */
  constructor(context: CommandContext, path: string, isReadTwice: boolean) {
    this.#context = context;
    this.path = path === "-" ? null : path;
    if (isReadTwice && (path === "-" || path === "/dev/stdin")) {
      this.#saved = context.process.takeStdinFile?.() ?? null;
    }
    const pipe = path === "-" ? null : context.process.openPipe?.(path);
    this.#closePipe = pipe?.close;
    this.#pipe = this.#saved !== null
      ? null
      : path === "-"
      ? lazily(() => stdinChunks(context))
      : pipe
      ? lazily(() => pipeChunks(context, pipe.read))
      : null;
  }

  get name(): string {
    return this.path ?? "standard input";
  }

  get isPipe(): boolean {
    return this.#pipe !== null;
  }

  /** The file if it has no path: standard input, or what `save` has written. */
  get saved(): ReadOnlyFile | null {
    return this.#saved;
  }

  /** `saved`, for a reader of Parquet. */
  savedSource(): ByteSource {
    const saved = this.#saved!;
    return {
      name: this.name,
      sizeBytes: saved.size(),
      read(position, sizeBytes) {
        const bytes = new Uint8Array(sizeBytes);
        return Promise.resolve(
          bytes.subarray(0, saved.readAt(bytes, position)),
        );
      },
    };
  }

  /** `NaN` if it is not known. */
  get sizeBytes(): number {
    try {
      return this.isPipe ? NaN : this.#saved?.size() ??
        this.#context.host.disk.stat(this.path!)?.sizeBytes ?? NaN;
    } catch {
      return NaN; // Opening the file reports the reason.
    }
  }

  /**
   * A file from its start, or the rest of a pipe.
   *
   * @throws {UsageError} If the file cannot be opened.
   */
  chunks(): ReadChunk {
    if (this.#pipe !== null) return this.#pipe;
    const file = this.#saved ?? (this.#file ??= this.#open());
    return fileChunks((target, position) => {
      const size = file.readAt(target, position);
      this.positionBytes = position + size;
      return size;
    });
  }

  /** Replaces the input by a temporary file with these bytes. It has no name, so even `kill -9` leaves nothing. */
  async save(read: ReadChunk): Promise<void> {
    const { host, process, interrupted } = this.#context;
    const folder = process.env("TMPDIR") || process.env("TEMP") || "/tmp";
    const path = `${folder}/kq-input-${encodeHex(host.randomBytes(16))}`;
    const file = host.disk.open(path, "secret");
    try {
      host.disk.remove(path);
      for (let size = 0, chunk; (chunk = await read()) !== null;) {
        file.writeAt(chunk, size);
        size += chunk.length;
      }
      if (interrupted.aborted) throw new ExitError(ExitCode.INTERRUPTED);
    } catch (error) {
      file.close();
      throw error;
    }
    [this.#saved, this.#pipe] = [file, null];
  }

  /** Closes a regular file until it is read again, since a command line may name thousands. */
  release(): void {
    this.#file?.close();
    this.#file = null;
  }

  [Symbol.dispose](): void {
    this.release();
    this.#saved?.close();
    this.#closePipe?.();
  }

  #open(): File {
    try {
      return this.#context.host.disk.open(this.path!, "read");
    } catch (error) {
      if (error instanceof HostError) throw new UsageError(error.message);
      throw error;
    }
  }
}

function lazily(open: () => ReadChunk): ReadChunk {
  let read: ReadChunk | undefined;
  return () => (read ??= open())();
}
