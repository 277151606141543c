// A message may name a flag that the page has no field for. The page then shows the whole command.

import type { CallFlags } from "../../platform/base/command_call.ts";
import type { CommandTable } from "../cli/command.ts";

/** Those of `names` that are flags of the job's command; `undefined` if none is. */
export async function namedFlags(
  table: CommandTable,
  words: readonly string[],
  names: ReadonlySet<string>,
): Promise<CallFlags | undefined> {
  if (names.size === 0) return undefined;
  const entry = table.find(({ name }) =>
    name.split(" ").every((word, index) => word === words[index])
  );
  const rows = Object.entries((await entry?.load())?.default.flags ?? {})
    .filter(([name]) => names.has(name));
  return rows.length === 0 ? undefined : Object.fromEntries(
    rows.map((
      [name, row],
    ) => [name, row.kind === "switch" || (row.value ?? name.toUpperCase())]),
  );
}
