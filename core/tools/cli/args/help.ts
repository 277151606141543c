// Generates the help of kq and of each command from their rows.

import type { AnyCommand, CommandEntry, CommandTable } from "../command.ts";
import {
  allFlags,
  connectionFlags,
  type FlagRow,
  type FlagRows,
  generalFlags,
} from "./flags.ts";
import {
  KAFKA_SCRIPTS_LINE,
  nounGroups,
  nounOf,
  TITLE,
} from "./command_groups.ts";
import { plainPermissions } from "../permissions.ts";
import { wrapLines, wrapParagraphs } from "./paragraphs.ts";

const SHARED_FLAGS: FlagRows = { ...connectionFlags, ...generalFlags };
/** On a narrower terminal, descriptions keep this width. */
const DESCRIPTION_WIDTH_MIN = 30;

/** The help of one command: the examples first, and the flags that most commands have last. */
export function commandHelp(
  { name, summary }: CommandEntry,
  command: AnyCommand,
  table: CommandTable,
  lineWidth: number,
): string {
  const { usage, details, args, flags } = helpParts(name, command);
  const sections = [summary, `Usage:\n  ${usage}`];
  const title = command.examples.length === 1 ? "Example" : "Examples";
  sections.push(
    `${title}:\n${command.examples.map((line) => `  ${line}`).join("\n")}`,
  );
  if (details !== "") sections.push(details);
  const rows = Object.entries(allFlags(command.flags));
  let current = "Flags";
  const { "Global flags": global = [], ...own } = Object.groupBy(
    flags,
    (_, index) => {
      const [flag, row] = rows[index];
      current = row.heading ?? current;
      return SHARED_FLAGS[flag] === row ? "Global flags" : current;
    },
  );
  const verbs = table.filter((entry) => entry.name.startsWith(`${name} `));
  const lists = {
    "Arguments": args,
    "Commands": verbs.map(({ name, summary }) => [name, summary] as const),
    ...own,
    "Global flags": global,
  };
  for (const [heading, rows] of Object.entries(lists)) {
    if (rows.length === 0) continue;
    sections.push(`${heading}:\n${twoColumns(rows, lineWidth)}`);
  }
  return `${sections.join("\n\n")}\n`;
}

/** A command's usage and the descriptions of its arguments and flags; also used for man pages. */
export function helpParts(name: string, command: AnyCommand) {
  const words = command.args.map((row) => {
    const word = row.many ? `${row.name}...` : row.name;
    return row.optional ? `[${word}]` : word;
  });
  const flags = allFlags(command.flags);
  return {
    usage: ["kq", name, ...words, "[flags]"].join(" "),
    details: detailsOf(command),
    args: command.args.map(({ name, doc, flag }) =>
      [name, flag === undefined ? doc : `${doc} (also --${flag})`] as const
    ),
    flags: Object.entries(flags).map(([flag, row]) =>
      [flagHeading(flag, row), flagText(row)] as const
    ),
  };
}

function detailsOf({ details, noUndo, permissions }: AnyCommand): string {
  const needs = permissions &&
    plainPermissions(permissions);
  return [
    details,
    noUndo && `This command has no undo: ${noUndo}.`,
    needs && `Permissions: ${needs}.`,
  ].flatMap((text) => text ? [wrapParagraphs(text)] : []).join("\n\n");
}

/** The help of all commands under headings, or of those that begin with a word. */
export function tableHelp(
  table: CommandTable,
  group: string | null,
  lineWidth: number,
): string {
  const section = (heading: string, entries: CommandTable): string =>
    `${heading}:\n${
      twoColumns(entries.map(({ name, summary }) => [name, summary]), lineWidth)
    }`;
  const sections = group === null
    ? nounGroups(table).map(([heading, nouns]) =>
      section(
        heading,
        nouns.flatMap((noun) =>
          table.filter(({ name }) => nounOf(name) === noun)
        ),
      )
    )
    : [
      section(
        "Commands",
        table.filter(({ name }) => name.startsWith(`${group} `)),
      ),
    ];
  const usage = group === null ? "COMMAND" : `${group} COMMAND`;
  return [
    TITLE,
    `Usage:\n  kq ${usage} [arguments] [flags]`,
    ...group === null ? [KAFKA_SCRIPTS_LINE] : [],
    ...sections,
    `\`kq ${usage} --help\` shows a command's flags and an example.\n`,
  ].join("\n\n");
}

function flagHeading(name: string, row: FlagRow): string {
  const short = row.short === undefined ? "    " : `-${row.short}, `;
  const long = name.length === 1 ? "" : `--${name}`;
  const value = row.kind === "switch" ? "" : ` ${row.value ?? valueWord(row)}`;
  return (long === "" ? `-${row.short}` : short + long) + value;
}

function valueWord(row: FlagRow): string {
  if (row.kind === "choice") return row.of!.join("|");
  if (row.kind === "duration") return "TIME";
  return row.kind === "text" ? "TEXT" : "N";
}

function flagText(row: FlagRow): string {
  const notes: string[] = [];
  if (row.kind === "choice" && row.value !== undefined) {
    notes.push(row.of!.join(", "));
  }
  if (row.default !== undefined) notes.push(`default ${row.default}`);
  if (row.many) notes.push("repeatable");
  if (row.also !== undefined) {
    notes.push(`also ${row.also.map((other) => `--${other}`).join(", ")}`);
  }
  return notes.length === 0 ? row.doc : `${row.doc} (${notes.join("; ")})`;
}

/** Names and their descriptions, which wrap at `lineWidth`. */
export function twoColumns(
  rows: readonly (readonly [string, string])[],
  lineWidth = Infinity,
): string {
  const width = Math.min(
    lineWidth < 100 ? 26 : 32,
    Math.max(0, ...rows.map(([left]) => left.length)),
  );
  const indent = " ".repeat(width + 4);
  const textWidth = Math.max(DESCRIPTION_WIDTH_MIN, lineWidth - indent.length);
  return rows.map(([left, right]) =>
    (left.length > width
      ? `  ${left}\n${indent}`
      : `  ${left.padEnd(width)}  `) +
    wrapLines(right, textWidth).join(`\n${indent}`)
  ).join("\n");
}
