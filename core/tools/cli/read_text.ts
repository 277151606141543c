// Reads text from a file that the user names, or from standard input for `-`.

import { concatBytes } from "../../platform/base/bytes.ts";
import { decodeText, EncodingError } from "../../platform/base/decode_text.ts";
import { HostError } from "../../platform/host/host.ts";
import type { CommandContext } from "./command.ts";
import { readWholeFile, WHOLE_FILE_BYTES_MAX } from "./read_whole_file.ts";
import { UsageError } from "./usage_error.ts";
import type { Provisions } from "../../platform/config/providers.ts";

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
    : readNamedFile(context, path);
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

async function readStandardInput(
  context: CommandContext,
): Promise<Uint8Array> {
  const chunks: Uint8Array[] = [];
  let sizeBytes = 0;
  for (;;) {
    const chunk = new Uint8Array(65_536);
    const size = await context.process.readStdin(chunk);
    if (size === null) return concatBytes(chunks);
    chunks.push(chunk.subarray(0, size));
    sizeBytes += size;
    if (sizeBytes > WHOLE_FILE_BYTES_MAX) {
      throw new UsageError(
        `standard input: expected at most ${WHOLE_FILE_BYTES_MAX} bytes`,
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
