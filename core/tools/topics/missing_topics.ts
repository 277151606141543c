// Skips deleted topics, so that an undo still restores the others.

import type { Admin } from "../../client/admin.ts";
import type { FlagRows } from "../cli/args/flags.ts";
import type { CommandContext } from "../cli/command.ts";

export const skipMissingFlags = {
  "skip-missing": {
    kind: "switch",
    doc: "Skip topics that do not exist, with a warning",
  },
} as const satisfies FlagRows;

/** The topics that do not exist. Warns of each. */
export async function skippedTopics(
  { note }: CommandContext,
  admin: Admin,
  names: readonly string[],
): Promise<Set<string>> {
  const missing = (await admin.describeTopics([...new Set(names)]))
    .filter(({ error }) => error?.errorName === "UNKNOWN_TOPIC_OR_PARTITION")
    .map(({ name }) => name);
  for (const name of missing) {
    note(`warning: skipping topic ${name}, which does not exist`);
  }
  return new Set(missing);
}
