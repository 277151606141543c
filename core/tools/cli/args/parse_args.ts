// The arguments of one command, checked against its rows.
//
//   --name value   --name=value   -n value   -nvalue   -abc (switches)   --
//
// A value may begin with a dash, since offsets do (`--from-offset -5`).
//
// No library fits: stricli reserves `-H` and treats `--key=` and `-n5` as arguments,
// Node's `parseArgs` adds 20 ms to every start, and cliffy is published on JSR only, while
// kq installs from npm alone.

import { hideUrlSecrets } from "../../../platform/base/url_secrets.ts";
import { didYouMean } from "../../../platform/config/did_you_mean.ts";
import type { ArgumentRow, FlagRow, FlagRows, FlagValues } from "./flags.ts";
import { parseDuration } from "../expressions/time_expression.ts";
import { UsageError } from "../usage_error.ts";

export interface ParsedArgs<T extends FlagRows> {
  readonly flags: FlagValues<T>;
  readonly args: readonly string[];
  /** How many of the arguments follow `--`; omitted without it. */
  readonly trailingCount?: number;
}

/** A flag that the command does not have. `flagHint` completes the message. */
export class UnknownFlagError extends UsageError {
  constructor(readonly flag: string) {
    super(`unknown flag ${flag}`);
  }
}

type FlagValue = boolean | string | number;

/**
 * Parses the arguments that follow a command's name.
 *
 * @throws {UsageError} For an unknown flag, a missing or invalid value, or too many or
 * too few arguments.
 */
export function parseArgs<T extends FlagRows>(
  argv: readonly string[],
  flagRows: T,
  argumentRows: readonly ArgumentRow[],
): ParsedArgs<T> {
  const { given, named, args: bare, ...trailing } = collect(
    argv,
    flagRows,
    argumentRows,
  );
  const args = inOrder(bare, named, argumentRows);
  checkArguments(args, argumentRows);
  const flags: { [name: string]: unknown } = {};
  for (const [name, row] of Object.entries(flagRows)) {
    const values = given.get(name);
    if (row.many) flags[name] = values ?? [];
    else flags[name] = values?.[0] ?? row.default ?? absent(row);
  }
  return { flags: flags as FlagValues<T>, args, ...trailing };
}

function absent(row: FlagRow): false | undefined {
  return row.kind === "switch" ? false : undefined;
}

interface Collected {
  readonly given: Map<string, FlagValue[]>;
  /** Positional arguments that were given by their equivalent flag. */
  readonly named: Map<ArgumentRow, string[]>;
  readonly args: string[];
  readonly trailingCount?: number;
}

function collect(
  argv: readonly string[],
  rows: FlagRows,
  argumentRows: readonly ArgumentRow[],
): Collected {
  const given = new Map<string, FlagValue[]>();
  const named = new Map<ArgumentRow, string[]>();
  const args: string[] = [];
  const queue = [...argv];
  for (let arg = queue.shift(); arg !== undefined; arg = queue.shift()) {
    if (arg === "--") {
      args.push(...queue);
      return { given, named, args, trailingCount: queue.length };
    }
    if (!isFlag(arg)) {
      args.push(arg);
      continue;
    }
    const { shown, inline } = splitFlag(arg);
    const argument = argumentRows.find(({ flag }) =>
      flag !== undefined && !(flag in rows) && shown === `--${flag}`
    );
    if (argument !== undefined) {
      const text = inline ?? takeValue(queue, shown, rows);
      if (text === undefined) {
        throw new UsageError(`${shown} needs a value: ${argument.doc}`);
      }
      if (!argument.many && named.has(argument)) {
        throw new UsageError(`${shown} is given twice`);
      }
      named.set(argument, [...named.get(argument) ?? [], text]);
      continue;
    }
    const { name, row } = findRow(shown, rows);
    if (row.kind === "switch" && !arg.startsWith("--") && inline !== null) {
      // `-abc` is `-a -bc`.
      queue.unshift(`-${inline}`);
    }
    const values = row.kind === "switch"
      ? [switchValue(shown, arg.startsWith("--") ? inline : null)]
      : valuesOf(shown, row, inline ?? takeValue(queue, shown, rows));
    for (const value of values) addValue(given, { name, row, shown, value });
  }
  return { given, named, args };
}

/** An unset, unquoted shell variable leaves the next flag where the value should be. */
function takeValue(
  queue: string[],
  shown: string,
  rows: FlagRows,
): string | undefined {
  const text = queue.shift();
  if (!text?.startsWith("-")) return text;
  const [name] = text.split("=");
  const owner = (flag: string) =>
    Object.entries(rows).find(([long, row]) =>
      flagNames(long, row).includes(flag)
    )?.[1];
  // The user of another tool may follow its switch with a flag that kq lacks: `-e -q`.
  const isForeign = owner(shown)?.hint !== undefined && /^-[a-z]$/i.test(text);
  if (owner(name) === undefined && !isForeign) return text;
  const joined = shown.startsWith("--") ? `${shown}=${text}` : shown + text;
  throw new UsageError(
    `${shown} needs a value, but the flag ${name} follows it; if that is the value, write ${joined}${
      hintOf(owner(shown))
    }`,
  );
}

function hintOf(row: FlagRow | undefined): string {
  return row?.hint === undefined ? "" : `; ${row.hint}`;
}

function emptyValue(name: string): UsageError {
  return new UsageError(`${name} is empty: is a shell variable unset?`);
}

/** Orders the arguments as their rows, whether given by position or by flag. */
function inOrder(
  bare: readonly string[],
  named: ReadonlyMap<ArgumentRow, readonly string[]>,
  rows: readonly ArgumentRow[],
): string[] {
  if (named.size === 0) return [...bare];
  const rest = [...bare];
  const args = rows.flatMap((row) => {
    const texts = named.get(row) ?? [];
    if (row.many) return [...texts, ...rest.splice(0)];
    return texts.length > 0 ? texts : rest.splice(0, 1);
  });
  return [...args, ...rest];
}

/** A negative number, `-` and `--` are not flags. */
export function isFlag(word: string): boolean {
  return /^-[^-\d]|^--./.test(word);
}

/** Splits `--name=value` and `-nvalue` into flag and value. */
export function splitFlag(
  arg: string,
): { shown: string; inline: string | null } {
  if (arg.startsWith("--")) {
    const end = arg.indexOf("=");
    return end === -1
      ? { shown: arg, inline: null }
      : { shown: arg.slice(0, end), inline: arg.slice(end + 1) };
  }
  const letter = String.fromCodePoint(arg.codePointAt(1)!);
  const rest = arg.slice(1 + letter.length);
  return { shown: `-${letter}`, inline: rest === "" ? null : rest };
}

function findRow(
  shown: string,
  rows: FlagRows,
): { name: string; row: FlagRow } {
  for (const [name, row] of Object.entries(rows)) {
    if (flagNames(name, row).includes(shown)) return { name, row };
  }
  throw new UnknownFlagError(shown);
}

/** All spellings of a flag, as typed; the long name first. */
export function flagNames(name: string, row: FlagRow): string[] {
  const long = [name, ...(row.also ?? [])].filter((other) => other.length > 1);
  return [
    ...long.map((other) => `--${other}`),
    ...(row.short === undefined ? [] : [`-${row.short}`]),
  ];
}

function switchValue(shown: string, inline: string | null): boolean {
  if (inline === null || inline === "true") return true;
  if (inline === "false") return false;
  throw new UsageError(`${shown} takes no value, got ${quote(inline)}`);
}

/** A choice that may be repeated also takes a comma-separated list. */
function valuesOf(
  shown: string,
  row: FlagRow,
  text: string | undefined,
): FlagValue[] {
  const isList = row.kind === "choice" && row.many && text !== undefined;
  return (isList ? text.split(",") : [text]).map((each) =>
    valueOf(shown, row, each)
  );
}

function valueOf(
  shown: string,
  row: FlagRow,
  text: string | undefined,
): FlagValue {
  if (text === undefined) {
    throw new UsageError(
      `${shown} needs a value: ${expectation(row)}${hintOf(row)}`,
    );
  }
  if (text === "" && row.kind === "text" && !row.allowsEmpty) {
    throw emptyValue(shown);
  }
  const value = convert(row, text);
  if (value === null) {
    throw new UsageError(
      `${shown}: expected ${expectation(row)}, got ${quote(text)}${
        row.of === undefined ? "" : didYouMean(text, row.of)
      }${hintOf(row)}`,
    );
  }
  return value;
}

function convert(row: FlagRow, text: string): FlagValue | null {
  switch (row.kind) {
    case "text":
      return text;
    case "choice":
      return row.of!.includes(text) ? text : null;
    case "duration":
      return parseDuration(text);
    case "whole":
      return /^[+-]?\d{1,16}$/.test(text)
        ? inRange(row, exactNumber(text))
        : null;
    case "number":
      return /^[+-]?(\d+\.?\d*|\.\d+)(e[+-]?\d+)?$/i.test(text)
        ? inRange(row, Number(text))
        : null;
    case "switch":
      return true;
  }
}

/** NaN if a number cannot represent the value exactly. */
function exactNumber(text: string): number {
  const value = Number(text);
  return Number.isSafeInteger(value) ? value : NaN;
}

function inRange(row: FlagRow, value: number): number | null {
  const { min = -Infinity, max = Infinity } = row;
  return value >= min && value <= max && Math.abs(value) <= 2 ** 53
    ? value
    : null;
}

function expectation(row: FlagRow): string {
  switch (row.kind) {
    case "choice":
      return `one of ${row.of!.join(", ")}`;
    case "duration":
      return "a time such as 500ms, 10s or 2m";
    case "whole":
    case "number": {
      const word = row.kind === "whole" ? "a whole number" : "a number";
      if (row.min === undefined) return word;
      return row.max === undefined
        ? `${word} of at least ${row.min}`
        : `${word} from ${row.min} to ${row.max}`;
    }
    default:
      return row.value ?? "a text";
  }
}

function addValue(
  given: Map<string, FlagValue[]>,
  flag: { name: string; row: FlagRow; shown: string; value: FlagValue },
): void {
  const { name, row, shown, value } = flag;
  const earlier = given.get(name);
  if (earlier === undefined) given.set(name, [value]);
  else if (row.many) earlier.push(value);
  else if (row.kind !== "switch") {
    throw new UsageError(
      `${shown} is given twice: ${quote(String(earlier[0]))} and ${
        quote(String(value))
      }`,
    );
  }
}

function checkArguments(
  args: readonly string[],
  rows: readonly ArgumentRow[],
): void {
  const missing = rows.find((row, index) =>
    !row.optional && index >= args.length
  );
  if (missing !== undefined) {
    throw new UsageError(`${missing.name} is missing: ${missing.doc}`);
  }
  const takesAll = rows.at(-1)?.many === true;
  if (!takesAll && args.length > rows.length) {
    throw new UsageError(`unexpected argument ${quote(args[rows.length])}`);
  }
  for (const [index, text] of args.entries()) {
    const row = rows[Math.min(index, rows.length - 1)];
    if (text === "" && !row.allowsEmpty) throw emptyValue(row.name);
  }
}

function quote(text: string): string {
  return JSON.stringify(
    hideUrlSecrets(text).replace(/(?<=password=).+/is, "[hidden]"),
  );
}
