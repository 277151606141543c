// The one rule for harm that a change does besides what the user named.
//
// A command looks for such harm before it changes anything, and prints a warning with the details.
// A check that cannot run counts as having found its harm. Then a terminal gets a question, and
// any other caller needs a flag. Kafka's scripts print the warnings, and do not apply the rule.

import type { FlagRow } from "./args/flags.ts";
import type { CommandContext } from "./command.ts";
import { requireConfirmation } from "./confirmation.ts";
import { ExitCode } from "./exit_code.ts";
import { ExitError, UsageError } from "./usage_error.ts";

/** Each text completes "this change may …". */
export type Harm =
  | "delete records for good"
  | "select the wrong records"
  | "bring back erased records"
  | "write records that expire at once"
  | "write records that consumers cannot decode"
  | "make records undecodable for good"
  | "take a row for the header"
  | "send numbers as text"
  | "skip unread records"
  | "leave records behind"
  | "send records twice"
  | "send records to a misspelled topic"
  | "copy records with a different result"
  | "misplace keys"
  | "widen access"
  | "lock out the nodes"
  | "fill the disks"
  | "stop the metadata quorum";

export interface Harms {
  readonly found: readonly Harm[];
  /** The flag that accepts them: `force` if the command needs `--yes` or `--execute` anyway. */
  readonly flag: "yes" | "force";
}

export interface HarmFlags {
  readonly "dry-run": boolean;
  readonly yes?: boolean;
  /** It also accepts what `--yes` would. */
  readonly force?: boolean;
}

/** The row of `--yes` for a command that asks only before harm. */
export function acceptingFlag(
  harm: string,
): FlagRow & { readonly kind: "switch" } {
  return { kind: "switch", short: "y", doc: `Continue even if ${harm}` };
}

/**
 * Applies the rule. A dry run only names the flag that the change needs.
 *
 * @param unchanged What the error says about the state, if an earlier step has changed something.
 * @throws {UsageError} If `--yes` is missing, as for any other confirmation.
 * @throws {ExitError} If `--force` is missing, or the user declines.
 */
export async function confirmHarms(
  context: CommandContext,
  flags: HarmFlags,
  { found, flag }: Harms,
  unchanged: string = "nothing was changed",
): Promise<void> {
  if (found.length === 0 || flags.force || flags[flag]) return;
  const effect = `may ${[...new Set(found)].join(", and ")}`;
  if (flags["dry-run"]) {
    context.preview?.noteHarms(found, flag);
    return context.note(`note: this change needs --${flag}: it ${effect}`);
  }
  if (context.process.stdinIsTerminal) {
    const question = `This change ${effect}. Continue?`;
    return await requireConfirmation(context, false, question);
  }
  context.stopIfIncomplete();
  const message =
    `${unchanged}, because this change ${effect}; to accept that, add --${flag}`;
  throw flag === "yes"
    ? new UsageError(message)
    : new ExitError(ExitCode.REFUSED, message);
}
