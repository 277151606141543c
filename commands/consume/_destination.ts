// Where `consume` sends records in place of standard output: to files, or to a command.

import { GIB, MIB, MINUTE_MS } from "../../core/platform/base/units.ts";
import { parseRate } from "../../core/tools/cli/expressions/rate_expression.ts";
import { UsageError } from "../../core/tools/cli/usage_error.ts";
import type { TimeFolders } from "../../core/tools/export/file_names.ts";
import type { GivenFlags } from "./_flags.ts";

export interface FileDestination {
  readonly name: "--output-dir";
  readonly location: string;
  /** `null` if the command line names none. */
  readonly format: string | null;
  readonly timeFolders: TimeFolders | null;
  readonly sizeBytes: number;
  readonly ageMs: number;
}

export interface CommandDestination {
  readonly name: "a command after --";
  readonly words: readonly string[];
  readonly countMax: number;
  readonly ageMs: number;
}

export type Destination = FileDestination | CommandDestination;

/** Smaller sizes are most likely meant as a number of records, or lack their unit. */
const FILE_BYTES_MIN = 1000;
/** A file is held in memory, and written in one request. */
const FILE_BYTES_MAX = GIB;

/** @returns `null` for standard output. @throws {UsageError} If a flag does not fit the destination. */
export function destinationOf(
  flags: GivenFlags,
  words: readonly string[],
  isByHand: boolean,
): Destination | null {
  const location = flags["output-dir"], hasCommand = words.length > 0;
  for (
    const [flag, isMet, need] of [
      ["file-size", location !== undefined, "--output-dir"],
      ["file-age", location !== undefined, "--output-dir"],
      ["folder-by", location !== undefined, "--output-dir"],
      ["batch-size", hasCommand, "a command after --"],
      ["batch-age", hasCommand, "a command after --"],
      ["dead-letter-topic", hasCommand, "a command after --"],
      ["reject-code", hasCommand, "a command after --"],
      ["job-timeout", hasCommand, "a command after --"],
      ["max-backoff", hasCommand, "a command after --"],
    ] as const
  ) {
    if ([flags[flag] ?? []].flat().length === 0 || isMet) continue;
    throw new UsageError(`--${flag} needs ${need}`);
  }
  if (location === undefined && !hasCommand) return null;
  const destination: Destination = location === undefined
    ? {
      name: "a command after --",
      words,
      countMax: flags["batch-size"] ?? 10_000,
      ageMs: flags["batch-age"] ?? 1000,
    }
    : {
      name: "--output-dir",
      location,
      format: flags.output ?? (flags.format === undefined ? null : "text"),
      timeFolders: flags["folder-by"] ?? null,
      sizeBytes: fileSizeOf(flags["file-size"]),
      ageMs: flags["file-age"] ?? 10 * MINUTE_MS,
    };
  const conflict = Object.entries({
    "--share": flags.share,
    "--no-commit": flags["no-commit"],
    "--count": flags.count,
    "--last": flags.last !== undefined,
    "--by-time": flags["by-time"],
    "--output-to": flags["output-to"] !== undefined,
    ...location !== undefined && {
      "a command after --": hasCommand,
      // The file that a crash has interrupted must get all its records again.
      "--max-messages": flags["max-messages"] !== undefined,
    },
  }).find(([, isGiven]) => isGiven);
  if (conflict !== undefined) {
    throw new UsageError(
      `${conflict[0]} and ${destination.name} are mutually exclusive`,
    );
  }
  if (location !== undefined && isByHand) {
    throw new UsageError(
      "--output-dir needs whole topics, because only the group's assignment keeps two runs from writing the same records",
    );
  }
  return destination;
}

function fileSizeOf(text: string | undefined): number {
  const sizeBytes = text === undefined ? 16 * MIB : parseRate(text) ?? 0;
  if (sizeBytes >= FILE_BYTES_MIN && sizeBytes <= FILE_BYTES_MAX) {
    return sizeBytes;
  }
  throw new UsageError(
    `--file-size: expected a size from 1kB to 1GiB, such as 64MB, got ${
      JSON.stringify(text)
    }`,
  );
}
