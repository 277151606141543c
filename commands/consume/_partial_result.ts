// How `consume` ends when it could not read everything.

import type { CommandContext } from "../../core/tools/cli/command.ts";
import { ExitCode } from "../../core/tools/cli/exit_code.ts";
import type { ExitError } from "../../core/tools/cli/usage_error.ts";

/**
 * The exit code of a read whose records have been printed.
 *
 * @throws {ExitError} `incomplete`, unless `--allow-partial` turns it into a warning.
 */
export function exitCodeOfRead(
  context: CommandContext,
  incomplete: ExitError | null,
  allowsPartial: boolean,
): number {
  if (context.interrupted.aborted) return ExitCode.INTERRUPTED;
  if (incomplete === null) return ExitCode.DONE;
  if (!allowsPartial) throw incomplete;
  context.note(incomplete.message);
  return ExitCode.DONE;
}

/** SIGTERM is the normal end of a read that has no other. A read with an end is incomplete instead. */
export function exitCodeAfterSignal(
  { interrupted }: CommandContext,
  code: number,
  { hasEnd, countMax }: { readonly hasEnd: boolean; readonly countMax: number },
): number {
  const isClean = code === ExitCode.INTERRUPTED &&
    interrupted.reason === "SIGTERM" && !hasEnd && countMax === Infinity;
  return isClean ? ExitCode.DONE : code;
}
