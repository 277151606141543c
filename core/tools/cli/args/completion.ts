// Computes shell completions from the table of commands: commands, flags, choice
// values, and names from the cluster.

import type { AnyCommand, CommandTable } from "../command.ts";
import {
  allFlags,
  type FlagRow,
  type FlagRows,
  type NameKind,
} from "./flags.ts";
import { flagNames } from "./parse_args.ts";
import { printable } from "../formats/rows.ts";

export interface Candidate {
  readonly word: string;
  /** `""` if there is no description. */
  readonly doc: string;
}

/** A command line's flags by their long names, with their values as typed. */
export type TypedFlags = readonly (readonly [name: string, text: string])[];

/** Lists names from the cluster that the flags select. */
type NameSource = (
  kind: NameKind,
  flags: TypedFlags,
) => Promise<readonly string[]>;

/** The kind of name to complete, by the name of an argument, a flag or its value. */
const KINDS: readonly (readonly [RegExp, NameKind])[] = [
  [/^topics?($|[:,])/i, "topic"],
  [/^group$/i, "group"],
  [/^transactional-id$/i, "txn"],
  [/^user$/i, "user"],
  [/^brokers?(-id|-list)?$/i, "broker"],
];

/** @param words The words after the program's name; the last one is being typed. */
export async function candidatesOf(
  words: readonly string[],
  table: CommandTable,
  names: NameSource,
): Promise<Candidate[]> {
  const typed = words.at(-1) ?? "";
  const before = words.slice(words[0] === "help" ? 1 : 0, -1);
  const found = nextCommandWords(before, table);
  for (const count of [2, 1]) {
    const name = before.slice(0, count).join(" ");
    const entry = table.find((entry) => entry.name === name);
    if (entry === undefined) continue;
    const { default: command } = await entry.load();
    const rest = before.slice(count);
    return fitting([...found, ...await inCommand(command, rest, typed, names)]);
  }
  return fitting(found);

  // Shells would interpret a control character in a candidate.
  function fitting(all: Candidate[]): Candidate[] {
    return all.filter(({ word }) =>
      word !== "" && word.startsWith(typed) && printable(word) === word
    );
  }
}

function nextCommandWords(
  before: readonly string[],
  table: CommandTable,
): Candidate[] {
  const start = before.map((word) => `${word} `).join("");
  const words = table.filter(({ name }) => name.startsWith(start))
    .map(({ name }) => name.slice(start.length).split(" ")[0]);
  return [...new Set(words)].map((word) => ({
    word,
    doc: table.find(({ name }) => name === start + word)?.summary ?? "",
  }));
}

async function inCommand(
  command: AnyCommand,
  before: readonly string[],
  typed: string,
  names: NameSource,
): Promise<Candidate[]> {
  const rows = allFlags(command.flags);
  const { flags, given, open } = scan(before, rows);
  const values = async (
    start: string,
    label: string,
    row?: Pick<FlagRow, "of" | "value" | "complete">,
  ) => {
    const [, kind] =
      KINDS.find(([pattern]) =>
        pattern.test(label) || pattern.test(row?.value ?? "")
      ) ?? [];
    const words = row?.of ??
      await row?.complete?.({
        args: given,
        names: (kind) => names(kind, flags),
      }) ?? (kind ? await names(kind, flags) : []);
    const isList = row?.value?.endsWith(",…") && typed.includes(",");
    const kept = isList ? typed.replace(/[^,]*$/, "") : start;
    return words.map((word) => ({ word: kept + word, doc: "" }));
  };
  if (open !== null) return await values("", open, rows[open]);
  if (/^--[^=]+=/.test(typed)) {
    const [shown] = typed.split("=");
    const name = longName(shown, rows);
    return await values(`${shown}=`, name, rows[name]);
  }
  if (typed.startsWith("-")) {
    return Object.entries(rows).map(([name, row]) => ({
      word: flagNames(name, row)[0],
      doc: row.doc,
    }));
  }
  const { args } = command;
  const argument = args[given.length] ?? args.find(({ many }) => many);
  const isBroker = argument?.name === "ID" && /broker/i.test(argument.doc);
  return await values("", isBroker ? "broker" : argument?.name ?? "", argument);
}

/** Parses an incomplete line; `open` is the flag that still needs its value. */
function scan(words: readonly string[], rows: FlagRows) {
  const flags: [string, string][] = [];
  const given: string[] = [];
  let open: string | null = null;
  for (const word of words) {
    const flag = /^(--[^=]+|-[^-\d])=?(.*)$/s.exec(word);
    if (open !== null) {
      flags.push([open, word]);
      open = null;
    } else if (flag === null) { if (word !== "--") given.push(word); }
    else {
      const name = longName(flag[1], rows);
      if (flag[2] !== "") flags.push([name, flag[2]]);
      else if (rows[name]?.kind !== "switch") open = name;
    }
  }
  return { flags, given, open };
}

function longName(shown: string, rows: FlagRows): string {
  return Object.keys(rows)
    .find((name) => flagNames(name, rows[name]).includes(shown)) ??
    shown.replace(/^-+/, "");
}
