// The steps that changes to a cluster share. A command reads the state, validates its plan and
// shows the cost, in a dry run too. `runChange` does the rest, in this order:
//
//   1. compares the state with --expect, reads the undo, and warns of what it cannot restore
//   2. applies the rule for harm (`cli/harm.ts`), and asks for confirmation
//   3. writes --undo-file
//   4. applies the plan
//   5. after a failure, reports what took effect, and limits the printed undo to that
//   6. prints the undo, after the command's output
//
// A script without --undo-file needs no permission to read the old state, and gets an undo only
// if a compound change fails.

import type { CallFlags } from "../../platform/base/command_call.ts";
import type { Admin } from "../../client/admin.ts";
import { asError } from "../../client/client_error.ts";
import { errorText } from "../cli/item_errors.ts";
import type { FlagRows } from "../cli/args/flags.ts";
import type { CommandContext } from "../cli/command.ts";
import { type ConnectionFlags, tunnelFlagsOf } from "../cli/connection.ts";
import { confirmHarms, type HarmFlags, type Harms } from "../cli/harm.ts";
import { noteDryRun } from "../cli/dry_run.ts";
import { exitCodeOf } from "../cli/exit_code.ts";
import { ExitError, RejectedPlanError } from "../cli/usage_error.ts";
import { bestEffort } from "./best_effort.ts";
import {
  limitUndo,
  lossWarning,
  type Undo,
  undoBy,
  undoLine,
  undoScript,
} from "./undo.ts";
import { formatAddress } from "../../platform/rpc/client.ts";
import { Effects } from "./effects.ts";
import { checkUndoPath, writeUndoFile } from "./undo_file.ts";
import { resolvePath } from "../../platform/host/paths.ts";
import { BEFORE_CHANGE, notChecked } from "../cli/check_result.ts";
import { nameOfState, type State } from "../cli/preview.ts";

/** The flag of every command that has an undo. */
export const undoFlags = {
  "undo-file": {
    kind: "text",
    value: "FILE",
    doc: "Before the change, write a shell script that undoes it",
  },
} as const satisfies FlagRows;

export interface ChangeFlags extends ConnectionFlags, HarmFlags {
  readonly "undo-file"?: string | undefined;
}

/** A validated plan. */
export interface Change<T> {
  /** Reads the state that the plan replaces. */
  readonly undo: () => Undo | Promise<Undo>;
  /** For a command with `previewFlags`: what the plan replaces. */
  readonly state?: () => State | Promise<State>;
  /** The facts of the state that its undo finds directly after the change. */
  readonly factsAfter?: (result: T) => unknown;
  /** True if it takes several writes, so that a failure can leave a part in effect. */
  readonly isCompound?: boolean;
  /** What it may do besides what the user named. */
  readonly harms?: Harms;
  /** Throws unless the user agrees. A dry run does not call it. */
  readonly confirm?: () => Promise<void> | void;
  /** Applies the plan. In a dry run, it returns the result that the plan would have. */
  readonly run: (isDryRun: boolean, effects: Effects) => Promise<T>;
}

/** A longer undo is printed only after a failure, if no file has it. */
const LINE_LENGTH_MAX = 600;

/** @returns The result of `change.run`. */
export async function runChange<T>(
  context: CommandContext,
  admin: Admin,
  flags: ChangeFlags,
  change: Change<T>,
): Promise<T> {
  const { "dry-run": isDryRun, "undo-file": path } = flags;
  if (path !== undefined) checkUndoPath(context, path);
  if (change.state !== undefined) {
    context.preview?.check(await change.state(), isDryRun, change.harms?.found);
  }
  const expectsUndo = path !== undefined || isDryRun ||
    context.process.stderrIsTerminal || context.onUndo !== undefined;
  // In a script, Kafka's scripts print only what the originals print.
  const showsUndo = expectsUndo || context.scriptPath === undefined;
  const undo = await readUndo(context, admin, flags, change, {
    expectsUndo,
    showsUndo,
  });
  const connection = connectionOf(context, admin, flags);
  if (undo !== null && showsUndo) warnOfUndo(context, undo, connection, path);
  const effects = new Effects();
  if (change.harms) await confirmHarms(context, flags, change.harms);
  if (isDryRun) {
    if (path !== undefined) noteDryRun(context, `write the undo to ${path}`);
    return await change.run(true, effects);
  }
  await change.confirm?.();
  const clearFile = path === undefined
    ? null
    : await required(() =>
      saveUndo(context, admin, flags, { path, undo: undo! })
    );
  const reportFailure = (note: Note): void => {
    const lines = effects.describe();
    for (const line of lines) note(line);
    if (showsUndo && lines.length === 0) {
      note(
        effects.isTracked
          ? "nothing was changed"
          : "the change may be partly in effect",
      );
    }
    if (undo === null) return;
    const needed = effects.isTracked ? limitUndo(undo, effects.touched) : undo;
    for (const loss of showsUndo ? [] : needed.losses) note(lossWarning(loss));
    showUndo(context, note, {
      undo: needed,
      connection,
      flags,
      hasFailed: true,
    });
  };
  let isRunning = true;
  let hasFailed = true;
  let factsAfter: unknown;
  context.abandoned?.then(() => {
    if (isRunning) reportFailure(context.note);
  });
  try {
    const result = await change.run(false, effects);
    hasFailed = effects.hasFailure;
    if (context.onUndo) factsAfter = change.factsAfter?.(result);
    return result;
  } catch (error) {
    throw error instanceof RejectedPlanError && effects.touched.size > 0
      ? new ExitError(error.exitCode, error.reason)
      : error;
  } finally {
    isRunning = false;
    if (hasFailed) {
      reportFailure(context.noteAtEnd);
      // Otherwise the file stays whole, because the user may repeat the command to finish it.
      if (effects.isTracked && effects.touched.size === 0) await clearFile?.();
    } else if (undo !== null && showsUndo) {
      showUndo(context, context.noteAtEnd, {
        undo: expecting(undo, factsAfter),
        connection,
        flags,
        hasFailed,
      });
    }
  }
}

/** Ties an undo to the state that its change has left. A later step would find another state. */
function expecting(undo: Undo, facts: unknown): Undo {
  if (facts === undefined || undo.steps.length !== 1) return undo;
  const [step] = undo.steps;
  const flags = { ...step.flags, expect: nameOfState(facts) };
  return { ...undo, steps: [{ ...step, flags }] };
}

type Note = (line: string) => void;

function warnOfUndo(
  { note, onUndo }: CommandContext,
  undo: Undo,
  connection: CallFlags,
  path: string | undefined,
): void {
  for (const loss of undo.losses) note(lossWarning(loss));
  if (path !== undefined || onUndo !== undefined) return;
  if (undoLine(undo, connection).length <= LINE_LENGTH_MAX) return;
  note(
    "the undo is too long to print: --undo-file FILE saves it before a change",
  );
}

function showUndo(
  { onUndo }: CommandContext,
  note: Note,
  { undo, connection, flags, hasFailed }: {
    readonly undo: Undo;
    readonly connection: CallFlags;
    readonly flags: ChangeFlags;
    readonly hasFailed: boolean;
  },
): void {
  if (undo.steps.length === 0) return;
  if (onUndo) return onUndo(undo.steps);
  const line = undoLine(undo, connection);
  const path = flags["undo-file"];
  if (line.length <= LINE_LENGTH_MAX || (hasFailed && path === undefined)) {
    note(
      `to undo${flags.X.length > 0 ? ", with the same -X flags" : ""}: ${line}`,
    );
  } else if (hasFailed) note(`to undo, run the script ${path}`);
}

/** `null` if the undo is not needed, or is optional and cannot be read. */
async function readUndo(
  context: CommandContext,
  admin: Admin,
  flags: ChangeFlags,
  change: Pick<Change<unknown>, "undo" | "isCompound">,
  { expectsUndo, showsUndo }: {
    readonly expectsUndo: boolean;
    readonly showsUndo: boolean;
  },
): Promise<Undo | null> {
  if (flags["undo-file"] !== undefined) return await required(change.undo);
  if (!showsUndo && !change.isCompound) return null;
  const undo = await bestEffort(admin, change.undo);
  if (!(undo instanceof Error)) return undo;
  // A script's JSON and its exit code with --require-checks do not depend on the undo.
  if (expectsUndo) {
    context.notChecked(
      notChecked("the current state for an undo", undo),
      BEFORE_CHANGE,
    );
  }
  return null;
}

/** Runs a step without which `--undo-file` would not protect the user. */
async function required<T>(step: () => T | Promise<T>): Promise<T> {
  try {
    return await step();
  } catch (error) {
    throw new ExitError(
      exitCodeOf(error),
      `--undo-file: cannot save the undo, so nothing was changed: ${
        errorText(asError(error))
      }`,
    );
  }
}

/** @returns A function that empties the saved undo, so that the command can be repeated. It never fails. */
async function saveUndo(
  context: CommandContext,
  admin: Admin,
  flags: ChangeFlags,
  { path, undo }: { readonly path: string; readonly undo: Undo },
): Promise<() => Promise<void>> {
  const { clusterId } = await admin.describeCluster();
  if (!clusterId) throw new Error("the cluster reports no id");
  const origin = {
    clusterId,
    timeMs: context.host.clock.wallMs(),
    connection: connectionOf(context, admin, flags),
  };
  await writeUndoFile(context, path, undoScript(undo, origin));
  if (flags.X.length > 0) {
    context.note(
      `${path} omits the -X flags, which may hold secrets: pass all connection flags to the script`,
    );
  }
  return () =>
    writeUndoFile(context, path, undoScript(undoBy(), origin)).catch((error) =>
      context.noteAtEnd(
        `warning: ${path} is not needed, but cannot be emptied: ${
          asError(error).message
        }`,
      )
    );
}

/** The connection flags that hold no secret, in a form that works in any directory. */
export function connectionOf(
  context: CommandContext,
  admin: Admin,
  flags: ConnectionFlags,
): CallFlags {
  const file = flags["command-config"];
  // The environment may have been set for this one command.
  const usesEnvironment = ["KQ_BOOTSTRAP_SERVER", "KQ_PROFILE_FILE"].some((
    name,
  ) => context.process.env(name));
  return {
    b: flags["bootstrap-server"] ??
      (usesEnvironment &&
        admin.cluster.settings.bootstrap.map(formatAddress).join()),
    profile: flags.profile,
    "command-config": file &&
      resolvePath(context.process.workingDirectory, file),
    ...tunnelFlagsOf(flags),
  };
}
