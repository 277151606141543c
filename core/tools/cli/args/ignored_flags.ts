// Flags that a command accepts, but cannot apply together with its other flags.
//
// If the result is right without the flag, the command warns. If it would delete or grant more
// than was asked, or omit a requested change, it fails before it changes anything.

import type { CommandContext } from "../command.ts";
import { UsageError } from "../usage_error.ts";

export type FlagName<F> = keyof F & string;

/** Those of `names` that are on the command line. A flag with a default always counts. */
export function givenFlags<F, K extends FlagName<F>>(
  flags: F,
  names: readonly K[],
): K[] {
  return names.filter((name) =>
    [flags[name]].flat().some((value) => value !== undefined && value !== false)
  );
}

/** @param condition Such as `with --list` or `without --set`. */
export function warnIgnored<F, K extends FlagName<F>>(
  { note }: Pick<CommandContext, "note">,
  flags: F,
  names: readonly K[],
  condition: string,
): void {
  for (const name of givenFlags(flags, names)) {
    note(
      `warning: ${
        name.length === 1 ? "-" : "--"
      }${name} has no effect ${condition}`,
    );
  }
}

/**
 * @param condition Such as `with --delete`.
 * @param advice What would go wrong, and the right command.
 * @throws {UsageError} If one of the flags is given.
 */
export function rejectFlags<F, K extends FlagName<F>>(
  flags: F,
  names: readonly K[],
  condition: string,
  advice: string,
): void {
  const [name] = givenFlags(flags, names);
  if (name === undefined) return;
  throw new UsageError(`--${name} cannot be used ${condition}: ${advice}`);
}
