// The rows of the table of other tools' spellings.
//
// A row must have the effect that the spelling has in its own tool. A spelling that differs
// gets a hint instead: in `kafka_flags.ts`, in `kafka_tools.ts`, or as a `Conflict`.

export type Tool = "Kafka" | "kcat" | "rpk" | "kaf" | "others";

interface Row {
  readonly tool: Tool;
  /** A command line with the spelling, and the same line in kq's spelling. Tests run both. */
  readonly example: readonly [typed: string, translated: string];
}

/** Another tool's name for a command. */
export interface CommandSpelling extends Row {
  /** The first words of the line. If there are fewer than two, only a flag may follow them. */
  readonly words: readonly string[];
  /** A flag that selects the action. The translation drops it. */
  readonly action?: string;
  /** The line must have this flag too. */
  readonly requires?: string;
  readonly command: string;
  /** Arguments and flags that the spelling implies. */
  readonly adds?: readonly string[];
}

/** Another tool's flag, or its value for a flag that kq has too. */
export interface FlagSpelling extends Row {
  readonly names: readonly string[];
  /** By default, every command that has the flag `where`. */
  readonly commands?: readonly string[];
  /** By default, the flag `to`. */
  readonly where?: string;
  /** kq's flag that takes the same value, or a function that returns kq's words. */
  readonly to: string | ((value: string, line: Line) => readonly string[]);
  /** The values that the row translates. Without it, a function gets no value. */
  readonly value?: RegExp;
  /** The row does not apply if the text after the flag matches. */
  readonly notBefore?: RegExp;
  /** The function translates all uses of the flag in one call. */
  readonly isCombined?: true;
  /** The row applies only if another spelling on the line belongs to the same tool. */
  readonly isAmbiguous?: true;
  /**
   * The flag does not show which tool the user has in mind, so it causes no conflict. kq's
   * versions of Kafka's scripts accept it too.
   */
  readonly isAlias?: true;
}

export type Spelling = CommandSpelling | FlagSpelling;

/** Part of a line that means one thing in kq, and another in a tool whose spelling the line has. */
export interface Conflict {
  readonly tool: Tool;
  readonly commands: readonly string[];
  readonly when: (line: Line) => boolean;
  readonly error: string;
}

/** kq's flags for what a tool does by default, on any line with that tool's spelling. */
export interface ToolDefault {
  readonly tool: Tool;
  readonly command: string;
  readonly adds: (line: Line) => readonly string[];
}

/** The command line that is being translated. A flag is found as typed, and by kq's long name. */
export interface Line {
  /** The command's name as typed. */
  readonly words: string;
  readonly args: readonly string[];
  has(...flags: string[]): boolean;
  values(...flags: string[]): string[];
}

/** Any value but an empty one. */
export const ANY = /./s;

/** The translation of a flag that asks for what kq does by default. */
export const omit = (): readonly string[] => [];

/** Repeats a flag for each item of a comma-separated list. */
export function eachItem(flag: string): (list: string) => readonly string[] {
  return (list) => list.split(",").flatMap((item) => [flag, item]);
}

/** `-X KEY=VALUE`, unless the line sets that key itself. */
export function defaultSetting(
  line: Line,
  key: string,
  value: string,
): readonly string[] {
  return line.values("-X").some((pair) => pair.startsWith(`${key}=`))
    ? []
    : ["-X", `${key}=${value}`];
}
