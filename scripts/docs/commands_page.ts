// The command reference, from the rows that also generate `--help`.

import { commands } from "../../commands/mod.ts";
import { helpParts } from "../../core/tools/cli/args/help.ts";
import { code, escapeText, page, table } from "./markdown.ts";

/** A flag that this many commands share is listed once. */
const COMMON_FLAG_MIN = 30;

type Row = readonly [name: string, meaning: string];

function rowTable(rows: readonly Row[]): string {
  if (rows.length === 0) return "";
  return table(
    ["argument or flag", "meaning"],
    rows.map(([name, text]) => [code(name.trim()), escapeText(text)]),
  );
}

/** The text of docs/reference/commands.md. */
export async function commandsPage(): Promise<string> {
  const loaded = await Promise.all(commands.map(async (entry) => {
    const { default: command } = await entry.load();
    return { ...entry, ...command, ...helpParts(entry.name, command) };
  }));
  const uses = Map.groupBy(
    loaded.flatMap(({ flags }) => flags),
    (row) => row.join(),
  );
  const isCommon = (row: Row) =>
    uses.get(row.join())!.length >= COMMON_FLAG_MIN;
  const longName = ([heading]: Row) =>
    code(/--[\w-]+|-\w/.exec(heading.replace(/^-\w, /, ""))![0]);
  return page("Command reference", [
    "`kq COMMAND --help` prints the same. [The command line](command-line.md) explains output formats, exit codes and profiles.",
    table(
      ["command", "what it does"],
      commands.map((
        { name, summary },
      ) => [
        `[kq ${name}](#kq-${name.replaceAll(" ", "-")})`,
        escapeText(summary),
      ]),
    ),
    "## Common flags",
    rowTable([...uses.values()].map(([row]) => row).filter(isCommon)),
    ...loaded.flatMap((
      { name, summary, usage, details, args, flags, examples },
    ) => [
      `## kq ${name}`,
      `${escapeText(summary)}.`,
      ["```text", usage, ...details === "" ? [] : ["", details], "```"]
        .join("\n"),
      rowTable([...args, ...flags.filter((row) => !isCommon(row))]),
      `[Common flags](#common-flags): ${
        flags.filter(isCommon).map(longName).join(", ")
      }.`,
      ["```sh", ...examples, "```"].join("\n"),
    ]),
  ]);
}
