// Rewrites a command line that has other tools' spellings in kq's own. It is loaded only for
// a line that kq would otherwise reject, so no row can change what a valid line does.

import type { AnyCommand, CommandEntry, CommandTable } from "../../command.ts";
import { UsageError } from "../../usage_error.ts";
import { allFlags, type FlagRow } from "../flags.ts";
import { flagNames, isFlag, splitFlag } from "../parse_args.ts";
import {
  type CommandSpelling,
  type FlagSpelling,
  type Line,
  omit,
  type Spelling,
  type Tool,
} from "./spelling.ts";
import { CONFLICTS, SPELLINGS, TOOL_DEFAULTS } from "./table.ts";

export interface TypedLine {
  /** The connection flags before the command's name. */
  readonly leading: readonly string[];
  /** The other words. */
  readonly argv: readonly string[];
  /** The kq command that the first of them name, if any. */
  readonly entry?: CommandEntry;
}

export interface Translation {
  readonly words: readonly string[];
  /** The rows that were applied. */
  readonly rows: readonly Spelling[];
}

/** An argument, or a flag with its value. */
interface Item {
  readonly words: readonly string[];
  /** The flag as typed, and kq's long name for the same letters. Empty for an argument. */
  readonly names: readonly string[];
  readonly value?: string;
  readonly row?: FlagSpelling;
  readonly isUnknown?: boolean;
}

/** What a command accepts. */
interface Grammar {
  /** kq's flags, by each of their spellings. */
  readonly own: ReadonlyMap<string, OwnFlag>;
  readonly rows: readonly FlagSpelling[];
}

interface OwnFlag {
  readonly long: string;
  readonly takesValue: boolean;
}

const COMMAND_ROWS = SPELLINGS.filter((row) => "command" in row);
const FLAG_ROWS = SPELLINGS.filter((row) => "names" in row);

/**
 * @returns `null` if no row applies.
 * @throws {UsageError} If a part of the line means something else in the tool that it comes from.
 */
export async function translate(
  { leading, argv, entry }: TypedLine,
  table: CommandTable,
): Promise<Translation | null> {
  const renamed = findCommandRow(argv);
  const target = renamed === undefined
    ? entry
    : table.find(({ name }) => name === renamed.row.command);
  if (target === undefined) return null;
  const typedName = renamed?.words ?? target.name;
  const rest = [...leading, ...argv.slice(wordsOf(typedName).length)];
  const grammar = grammarOf(target.name, (await target.load()).default);
  const rowsOf = (items: readonly Item[]): Spelling[] =>
    [renamed, ...items].flatMap((item) => item?.row ?? []);
  // The first pass finds the tools, which decide how the ambiguous flags are read.
  const tools = new Set(
    rowsOf(scan(rest, grammar, new Set())).filter((row) => !("isAlias" in row))
      .map(({ tool }) => tool),
  );
  const items = scan(rest, grammar, tools);
  const rows = rowsOf(items);
  if (rows.length === 0) return null;
  const line = lineOf(typedName, items);
  // The value of an unknown flag would look like an argument, and the parser reports that flag.
  const conflict = items.some(({ isUnknown }) => isUnknown)
    ? undefined
    : CONFLICTS.find(({ tool, commands, when }) =>
      tools.has(tool) && commands.includes(target.name) && when(line)
    );
  if (conflict !== undefined) throw new UsageError(conflict.error);
  return {
    words: [
      ...wordsOf(target.name),
      ...renamed?.row.adds ?? [],
      ...TOOL_DEFAULTS.flatMap(({ tool, command, adds }) =>
        tools.has(tool) && command === target.name ? adds(line) : []
      ),
      ...items.flatMap((item) => translateItem(item, items, line)),
    ],
    rows,
  };
}

/** The name of the kq command that a line runs; empty if there is none. */
export function commandNameOf({ argv, entry }: TypedLine): string {
  return findCommandRow(argv)?.row.command ?? entry?.name ?? "";
}

/** The flags that a command takes in place of one of its own, with the long name of that flag. */
export function renamedFlags(
  name: string,
  command: AnyCommand,
): [spelling: string, long: string][] {
  const { own, rows } = grammarOf(name, command);
  return rows.flatMap(({ names, to }) =>
    typeof to === "string"
      ? names.map((each): [string, string] => [each, own.get(to)!.long])
      : []
  );
}

function wordsOf(name: string): string[] {
  return name === "" ? [] : name.split(" ");
}

function findCommandRow(
  argv: readonly string[],
): { row: CommandSpelling; words: string } | undefined {
  const end = argv.includes("--") ? argv.indexOf("--") : argv.length;
  const flags = argv.slice(0, end).filter(isFlag)
    .map((word) => splitFlag(word).shown);
  const startsWith = (name: string): boolean => {
    const words = wordsOf(name);
    return words.every((word, index) => word === argv[index]) &&
      (words.length > 1 || isFlag(argv[words.length] ?? "--none"));
  };
  for (const row of COMMAND_ROWS) {
    const words = row.words.find(startsWith);
    const hasFlags = [row.action, row.requires].every((flag) =>
      flag === undefined || flags.includes(flag)
    );
    if (words !== undefined && hasFlags) return { row, words };
  }
}

function grammarOf(name: string, { flags, args }: AnyCommand): Grammar {
  const own = new Map<string, OwnFlag>();
  for (const { flag } of args.filter(({ flag }) => flag !== undefined)) {
    own.set(`--${flag}`, { long: `--${flag}`, takesValue: true });
  }
  // As in the parser, the first flag with a spelling wins.
  for (const [key, row] of Object.entries<FlagRow>(allFlags(flags)).reverse()) {
    const names = flagNames(key, row);
    for (const each of names) {
      own.set(each, { long: names[0], takesValue: row.kind !== "switch" });
    }
  }
  const actions = COMMAND_ROWS.flatMap((
    { command, action, tool, example },
  ): FlagSpelling[] =>
    command === name && action !== undefined
      ? [{ tool, names: [action], to: omit, example }]
      : []
  );
  const rows = FLAG_ROWS.flatMap((row): FlagSpelling[] => {
    if (row.commands !== undefined) {
      return row.commands.includes(name) ? [row] : [];
    }
    const where = row.where ?? String(row.to);
    const isOffered = row.isAlias
      ? own.get(where)?.long === where
      : own.has(where) && !name.endsWith(".sh");
    const isTaken = row.value === undefined &&
      row.names.every((each) => own.has(each));
    return isOffered && !isTaken ? [row] : [];
  });
  return { own, rows: [...actions, ...rows] };
}

/** Splits the words into items as the parser does, and finds the row of each flag. */
function scan(
  words: readonly string[],
  grammar: Grammar,
  tools: ReadonlySet<Tool>,
): Item[] {
  const items: Item[] = [];
  const queue = [...words];
  for (let word = queue.shift(); word !== undefined; word = queue.shift()) {
    if (word === "--") {
      items.push({ words: [word], names: [word] });
      items.push(
        ...queue.splice(0).map((arg) => ({ words: [arg], names: [] })),
      );
    } else if (!isFlag(word)) {
      items.push({ words: [word], names: [] });
    } else {
      // Kafka's parser also accepts a long flag with one dash.
      const isLong = tools.has("Kafka") && word.length > 3 &&
        grammar.own.has(`-${word}`);
      items.push(takeFlag(isLong ? `-${word}` : word, queue, grammar, tools));
    }
  }
  return items;
}

/** Takes the flag's value from the queue, or puts back the rest of `-abc`. */
function takeFlag(
  word: string,
  queue: string[],
  { own, rows }: Grammar,
  tools: ReadonlySet<Tool>,
): Item {
  const { shown, inline } = splitFlag(word);
  const ownFlag = own.get(shown);
  const named = rows.filter(({ names }) => names.includes(shown));
  const isKnown = (text: string): boolean =>
    isFlag(text) &&
    (own.has(text) || rows.some(({ names }) => names.includes(text)));
  // An unset shell variable leaves the next flag where the value should be.
  const next = inline ?? (isKnown(queue[0] ?? "") ? undefined : queue[0]);
  const row = named.find((row) =>
    (!row.isAmbiguous || tools.has(row.tool)) &&
    (typeof row.to === "string"
      ? ownFlag === undefined
      : row.value === undefined
      ? (inline === null || shown.length === 2) &&
        !row.notBefore?.test(next ?? "")
      : next !== undefined && row.value.test(next))
  );
  const names = [shown, ...ownFlag === undefined ? [] : [ownFlag.long]];
  if (row === undefined && ownFlag === undefined) {
    return { words: [word], names, isUnknown: true };
  }
  const takesValue = row === undefined
    ? ownFlag!.takesValue
    : typeof row.to === "string"
    ? own.get(row.to)!.takesValue
    : row.value !== undefined;
  if (!takesValue && inline !== null && shown.length === 2) {
    queue.unshift(`-${inline}`);
    return { words: [shown], names, row };
  }
  if (!takesValue || inline !== null) {
    return { words: [word], names, row, value: inline ?? undefined };
  }
  // Only a flag that kq reads as typed may have another tool's flag as its value.
  const isStrict = named.length > 0 && !row?.isAlias;
  if (isStrict && next === undefined && row !== undefined) {
    throw new UsageError(`${shown} needs a value`);
  }
  const taken = queue.splice(0, isStrict && next === undefined ? 0 : 1);
  return { words: [word, ...taken], names, row, value: taken[0] };
}

function lineOf(words: string, items: readonly Item[]): Line {
  const find = (flags: readonly string[]) =>
    items.filter(({ names }) => names.some((name) => flags.includes(name)));
  return {
    words,
    args: items.flatMap(({ names, words }) => names.length === 0 ? words : []),
    has: (...flags) => find(flags).length > 0,
    values: (...flags) => find(flags).flatMap(({ value }) => value ?? []),
  };
}

function translateItem(
  item: Item,
  items: readonly Item[],
  line: Line,
): readonly string[] {
  const { row, words, value } = item;
  if (row === undefined) return words;
  if (typeof row.to !== "string") {
    const isRepeat = row.isCombined &&
      items.find((other) => other.row === row) !== item;
    return isRepeat ? [] : row.to(value ?? "", line);
  }
  if (words.length > 1 || value === undefined) {
    return [row.to, ...words.slice(1)];
  }
  return row.to.length > 2 ? [`${row.to}=${value}`] : [row.to, value];
}
