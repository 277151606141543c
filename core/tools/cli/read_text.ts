// Reads text from a file that the user names, or from standard input for `-`.

import { concatBytes } from "../../platform/base/bytes.ts";
import { decodeText, EncodingError } from "../../platform/base/decode_text.ts";
import { HostError, type Pipe } from "../../platform/host/host.ts";
import type { CommandContext } from "./command.ts";
import { readWholeFile, WHOLE_FILE_BYTES_MAX } from "./read_whole_file.ts";
import { ExitError, UsageError } from "./usage_error.ts";
import type { Provisions } from "../../platform/config/providers.ts";
import { ExitCode } from "./exit_code.ts";
import {
  pipeContents,
  rememberPipe,
} from "../../platform/host/pipe_contents.ts";

/** The name of an input source in messages. */
export function sourceName(path: string): string {
  return path === "-" ? "standard input" : path;
}

/**
 * The text of a file or of standard input, whatever encoding it was saved in.
 *
 * @throws {UsageError} Naming the file, and the line if it is not valid text.
 */
export async function readText(
  context: CommandContext,
  path: string,
): Promise<string> {
  const bytes = path === "-"
    ? await readStandardInput(context)
    : await readFileOrPipe(context, path);
  return textOf(bytes, sourceName(path));
}

/**
 * The text of a file's bytes.
 *
 * @throws {UsageError} Naming the file and the line.
 */
export function textOf(bytes: Uint8Array, name: string): string {
  try {
    return decodeText(bytes);
  } catch (error) {
    if (!(error instanceof EncodingError)) throw error;
    throw new UsageError(`${name}:${error.line} ${error.message}`);
  }
}

/**
 * Reads a file that the command line names.
 *
 * @throws {UsageError} If it cannot be read.
 */
export function readNamedFile(
  { host }: CommandContext,
  path: string,
): Uint8Array {
  try {
    return readWholeFile(host, path);
  } catch (error) {
    if (error instanceof HostError) throw new UsageError(error.message);
    throw error;
  }
}

/**
 * As `readNamedFile`, for content that the command then applies.
 *
 * @throws {ExitError} If the command was interrupted, so that a pipe may have ended early.
 */
export async function readFileOrPipe(
  context: CommandContext,
  path: string,
): Promise<Uint8Array> {
  const pipe = context.process.openPipe?.(path);
  if (!pipe) return readNamedFile(context, path);
  try {
    const bytes = pipeContents.get(path) ??
      await readToEnd(context, pipe.read, path);
    rememberPipe(path, bytes);
    return bytes;
  } finally {
    pipe.close();
  }
}

/** All of standard input. Throws as `readFileOrPipe` does. */
export function readStandardInput(
  context: CommandContext,
): Promise<Uint8Array> {
  return readToEnd(
    context,
    (target) => context.process.readStdin(target),
    sourceName("-"),
  );
}

async function readToEnd(
  { interrupted }: CommandContext,
  read: Pipe["read"],
  name: string,
): Promise<Uint8Array> {
  const chunks: Uint8Array[] = [];
  const chunk = new Uint8Array(65_536);
  let sizeBytes = 0;
  for (;;) {
    const size = await read(chunk);
    if (interrupted.aborted) throw new ExitError(ExitCode.INTERRUPTED);
    if (size === null) return concatBytes(chunks);
    chunks.push(chunk.slice(0, size));
    sizeBytes += size;
    if (sizeBytes > WHOLE_FILE_BYTES_MAX) {
      throw new UsageError(
        `${name}: expected at most ${WHOLE_FILE_BYTES_MAX} bytes`,
      );
    }
  }
}

/** The sources that the `config.providers` of a command's configuration read from. */
export function provisionsOf(context: CommandContext): Provisions {
  return {
    readFile: (path) => readNamedFile(context, path),
    env: (name) => context.process.env(name),
  };
}
