// The command reference, from the rows that also generate `--help`.

import { commands } from "../../commands/mod.ts";
import { helpParts } from "../../core/tools/cli/args/help.ts";
import { code, escapeText, page, table } from "./markdown.ts";

/** Holds a page for each noun, and nothing else. */
export const COMMANDS_FOLDER = "docs/reference/commands";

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

function nounOf(commandName: string): string {
  return commandName.split(" ")[0];
}

/** @param pageOf The link to a command's page; empty for the same page. */
function commandTable(
  entries: readonly { name: string; summary: string }[],
  pageOf: (name: string) => string,
): string {
  return table(
    ["command", "what it does"],
    entries.map(({ name, summary }) => [
      `[kq ${name}](${pageOf(name)}#kq-${name.replaceAll(" ", "-")})`,
      escapeText(summary),
    ]),
  );
}

/** The text of the index and of each noun's page, by path. */
export async function commandPages(): Promise<Record<string, string>> {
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
  const index = page("Command reference", [
    "`kq COMMAND --help` prints the same. [The command line](command-line.md) explains output formats, exit codes and profiles.",
    commandTable(commands, (name) => `commands/${nounOf(name)}.md`),
    "## Common flags",
    rowTable([...uses.values()].map(([row]) => row).filter(isCommon)),
  ]);
  const section = (
    { name, summary, usage, details, args, flags, examples }:
      typeof loaded[number],
  ): string[] => [
    `## kq ${name}`,
    `${escapeText(summary)}.`,
    ["```text", usage, ...details === "" ? [] : ["", details], "```"]
      .join("\n"),
    rowTable([...args, ...flags.filter((row) => !isCommon(row))]),
    `[Common flags](../commands.md#common-flags): ${
      flags.filter(isCommon).map(longName).join(", ")
    }.`,
    ["```sh", ...examples, "```"].join("\n"),
  ];
  const pages: Record<string, string> = { [`${COMMANDS_FOLDER}.md`]: index };
  for (const [noun, verbs] of Map.groupBy(loaded, ({ name }) => nounOf(name))) {
    pages[`${COMMANDS_FOLDER}/${noun}.md`] = page(
      `Command reference: ${noun}`,
      [
        "See also the [list of all commands](../commands.md).",
        verbs.length > 1 ? commandTable(verbs, () => "") : "",
        ...verbs.flatMap(section),
      ],
    );
  }
  return pages;
}
