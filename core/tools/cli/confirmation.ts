// Asks the user to confirm a change.

import { decodeUtf8Lossy, encodeUtf8 } from "../../platform/base/bytes.ts";
import { withDeadline } from "../../platform/host/deadline.ts";
import type { Process } from "../../platform/host/host.ts";
import type { CommandContext } from "./command.ts";
import { ExitCode } from "./exit_code.ts";
import { ExitError, UsageError } from "./usage_error.ts";

const COUNTDOWN_SECONDS = 10;

/**
 * Asks for confirmation on a terminal; elsewhere `--yes` is required.
 *
 * @throws {ExitError} If the user declines, or if what the question names is incomplete.
 */
export async function requireConfirmation(
  context: CommandContext,
  yes: boolean,
  question: string,
): Promise<void> {
  context.stopIfIncomplete();
  if (yes) return;
  if (!context.process.stdinIsTerminal) {
    throw new UsageError(`${question} Confirm with --yes`);
  }
  if (await context.confirm(question)) return;
  throw new ExitError(ExitCode.REFUSED, "not confirmed");
}

/**
 * For a command whose `--force` meant only `--yes` in an earlier release, as it does in Kafka's
 * tools. It still lets a script continue.
 */
export async function confirmUnlessForced(
  context: CommandContext,
  { yes, force }: { readonly yes: boolean; readonly force: boolean },
  question: string,
): Promise<void> {
  await requireConfirmation(context, yes || force, question);
  if (force && !yes) await offerToCancel(context, question);
}

/** Whether `requireConfirmation` will ask the user. */
export function willPrompt(context: CommandContext, yes: boolean): boolean {
  return !yes && context.process.stdinIsTerminal;
}

/**
 * Asks a question that an earlier release did not ask, and that therefore must not stop a script.
 * A typed command waits for the answer. A script on a terminal counts down, and then continues.
 *
 * @throws {ExitError} If the user declines, or if what a typed command's question names is incomplete.
 */
export async function offerToCancel(
  context: CommandContext,
  question: string,
): Promise<void> {
  const { process, host: { clock } } = context;
  if (!process.stdinIsTerminal || !process.stderrIsTerminal) return;
  const { caller } = process;
  if (caller === "person") return requireConfirmation(context, false, question);
  if (caller === "background") return;
  context.note(question);
  const reading = readReply(process);
  for (let seconds = COUNTDOWN_SECONDS; seconds > 0; seconds--) {
    const left = `${seconds}`.padStart(2);
    process.writeStderr(
      encodeUtf8(`\rContinuing in ${left} s (--yes skips this wait) [y/n] `),
    );
    const reply = await withDeadline(clock, 1000, reading, () => null);
    if (reply === true) return;
    if (reply === false) {
      throw new ExitError(ExitCode.REFUSED, "not confirmed");
    }
  }
  context.note("");
}

/** Reads a line from the terminal. @returns Whether it is a yes; `null` at the end of the input. */
export async function readReply(process: Process): Promise<boolean | null> {
  const line = new Uint8Array(256);
  const size = await process.readStdin(line);
  if (size === null) return null;
  return /^y(es)?$/i.test(decodeUtf8Lossy(line.subarray(0, size)).trim());
}
