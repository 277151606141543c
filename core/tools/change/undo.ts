// The undo of a change: kq commands that restore the earlier state, as one line or as a script.

import {
  type Call,
  type CallFlags,
  commandLine,
  quoted,
  quotedWords,
  wordsOf,
} from "../../platform/base/command_call.ts";
import { printable } from "../cli/formats/rows.ts";

export interface Undo {
  /** Commands in the order in which they run. They must be harmless if the change has failed. */
  readonly steps: readonly Call[];
  /** What the steps do not restore. Each text completes "the undo cannot restore …". */
  readonly losses: readonly string[];
  /** The part for these subjects of `Effects`. Without it, the undo cannot be divided. */
  readonly partFor?: (subjects: ReadonlySet<string>) => Undo;
}

/** Marks an undo as needed only if its subject has changed. */
export function undoOf(subject: string, undo: Undo): Undo {
  return {
    ...undo,
    partFor: (subjects) => subjects.has(subject) ? undo : undoBy(),
  };
}

/** The undo of a change that has reached only these subjects. */
export function limitUndo(undo: Undo, subjects: ReadonlySet<string>): Undo {
  return subjects.size === 0 ? undoBy() : undo.partFor?.(subjects) ?? undo;
}

export function undoBy(...steps: Call[]): Undo {
  // A command line cannot hold these, and a shell would drop the NUL and so name another item.
  const isValid = ({ args = [] }: Call): boolean =>
    args.every((arg) => arg !== "" && !arg.includes("\0"));
  return {
    steps: steps.filter(isValid),
    losses: steps.every(isValid)
      ? []
      : ["an item whose name is empty or contains a NUL character"],
  };
}

export function cannotRestore(loss: string): Undo {
  return { steps: [], losses: [loss] };
}

export function joinUndos(parts: readonly Undo[]): Undo {
  return {
    steps: parts.flatMap(({ steps }) => steps),
    losses: [...new Set(parts.flatMap(({ losses }) => losses))],
    partFor: (subjects) =>
      joinUndos(parts.map((part) => limitUndo(part, subjects))),
  };
}

export function lossWarning(loss: string): string {
  return `warning: the undo cannot restore ${printable(loss)}`;
}

/** The steps as one line to paste into a shell. */
export function undoLine({ steps }: Undo, connection: CallFlags): string {
  return steps.map((step) =>
    commandLine({ ...step, flags: { ...step.flags, ...connection } })
  ).join(" && ");
}

/** Where and when a change was made. */
export interface UndoOrigin {
  readonly clusterId: string;
  readonly timeMs: number;
  /** Connection flags that hold no secret. */
  readonly connection: CallFlags;
}

/** Ends the script of a change that was rejected or changed nothing. */
export const NOTHING_TO_UNDO = "# The kq command had nothing to undo.";

/** A POSIX shell script that stops on another cluster, and at the first step that fails. */
export function undoScript(
  { steps, losses }: Undo,
  { clusterId, timeMs, connection }: UndoOrigin,
): string {
  const saved = quotedWords(
    wordsOf({ command: "", flags: connection }),
    "script",
  );
  return [
    "#!/bin/sh",
    `# Undoes the change of ${new Date(timeMs).toISOString()}.`,
    "# To connect in another way, pass all connection flags to this script.",
    "set -e",
    ...steps.some(mayNeedYes)
      ? ['yes=; [ "$1" != --yes ] || { yes=$1; shift; }']
      : [],
    ...saved ? [`[ $# -gt 0 ] || set -- ${saved}`] : [],
    `${
      scriptLine({ command: "cluster info", flags: { "expect-id": clusterId } })
    } >/dev/null`,
    ...losses.map((loss) =>
      `printf '%s\\n' ${quoted(lossWarning(loss), "script")} >&2`
    ),
    ...steps.map(scriptLine),
    ...steps.length > 0 ? [] : [losses.length > 0 ? "exit 1" : NOTHING_TO_UNDO],
    "",
  ].join("\n");
}

function scriptLine(step: Call): string {
  const line = `kq ${step.command} "$@" ${mayNeedYes(step) ? "$yes " : ""}${
    quotedWords(wordsOf(step), "script")
  }`;
  if (step.input === undefined) return line;
  let end = "END";
  while (step.input.split("\n").includes(end)) end += "_";
  return `${line} <<'${end}'\n${step.input}\n${end}`;
}

/** Restoring a shorter retention may delete records, so only the script's user can accept that. */
function mayNeedYes({ command }: Call): boolean {
  return command.startsWith("config ");
}
