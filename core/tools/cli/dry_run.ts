// Reports a dry run.

import type { CommandContext } from "./command.ts";

/** @param change What the command would do, such as `create user alice`. */
export function noteDryRun(
  { note }: Pick<CommandContext, "note">,
  change: string,
): void {
  note(`dry run: would ${change}`);
}
