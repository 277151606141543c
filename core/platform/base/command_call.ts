// A call of a kq command as data, and as a line for a shell. Undo files and the console use it.

import { UNSEEN } from "./escapes.ts";

/** The `client.id` of the commands that the console runs. */
export const CONSOLE_CLIENT_ID = "kq-console";

/** A switch is a boolean; `false`, `""` and `undefined` are not given. */
export type CallFlags = Readonly<Record<string, string | boolean | undefined>>;

/** One command with its arguments. It is also the body of the console's `POST /api/run`. */
export interface Call {
  /** Such as `topic list`. */
  readonly command: string;
  readonly args?: readonly string[];
  readonly flags?: CallFlags;
  /** Standard input; a line break is added. */
  readonly input?: string;
}

/** The words after the command's name. No value is mistaken for a flag, whatever it begins with. */
export function wordsOf({ args = [], flags = {} }: Call): string[] {
  const named = Object.entries(flags).flatMap(([name, value]) => {
    if (!value) return [];
    const flag = name.length === 1 ? `-${name}` : `--${name}`;
    if (value === true) return [flag];
    return value.startsWith("-") ? [`${flag}=${value}`] : [flag, value];
  });
  return args.some((arg) => arg.startsWith("-") && arg !== "-")
    ? [...named, "--", ...args]
    : [...args, ...named];
}

/** A call as one line for a shell. */
export function commandLine(call: Call): string {
  const pipe = call.input
    ? `printf ${quotedWords(["%s\\n", ...call.input.split("\n")])} | `
    : "";
  return `${pipe}kq ${call.command} ${quotedWords(wordsOf(call))}`.trimEnd();
}

/** The flags that a message names, without those of the whole commands in it. */
export function flagsIn(message: string): string[] {
  const prose = message.replace(/^kq [a-z ]+: /, "")
    .replaceAll(/\bkq [a-z][^;)]*/g, "");
  return Array.from(
    prose.matchAll(/(?<![\w-])--([a-z][a-z-]*)/g),
    ([, name]) => name,
  );
}

/** Several words for a shell, with spaces between them. */
export function quotedWords(
  words: readonly string[],
  place: "line" | "script" = "line",
): string {
  return words.map((word) => quoted(word, place)).join(" ");
}

/**
 * One word for a shell. Every command that kq prints is quoted here.
 *
 * @param place A `line` shows control characters as escapes. A `script` keeps them, because sh may lack `$'…'`.
 */
export function quoted(
  word: string,
  place: "line" | "script" = "line",
): string {
  if (/^[\w@%+:,./-][\w@%+=:,./-]*$/.test(word)) return word;
  if (place === "script" || word.search(UNSEEN) < 0) {
    return `'${word.replaceAll("'", "'\\''")}'`;
  }
  // No quote is left inside, so a shell without $'…' runs nothing either.
  const escaped = word.replaceAll("\\", "\\\\").replaceAll("'", "\\x27")
    .replaceAll(
      UNSEEN,
      (mark) => encodeURIComponent(mark).replaceAll("%", "\\x"),
    );
  return `$'${escaped}'`;
}
