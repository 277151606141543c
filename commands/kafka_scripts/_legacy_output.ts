// Selects the output for a flag or class that Kafka 4 lacks. Scripts written for kq parse
// Kafka 4's output there, and older scripts parse their own release's, so the user decides.

import type { CommandContext } from "../../core/tools/cli/command.ts";
import { UsageError } from "../../core/tools/cli/usage_error.ts";

const VARIABLE = "KQ_LEGACY_OUTPUT";

/** Whether to print as Kafka 2.8 does. Names the variable if the user has not decided. */
export function wantsLegacyOutput(
  { process: own, note }: CommandContext,
): boolean {
  const value = own.env(VARIABLE);
  if (!value) {
    note(
      `note: this is Kafka 4's output; set ${VARIABLE}=true for that of Kafka 2.8, or false to hide this note`,
    );
  } else if (value !== "true" && value !== "false") {
    throw new UsageError(
      `${VARIABLE}: expected true or false, got ${JSON.stringify(value)}`,
    );
  }
  return value === "true";
}
