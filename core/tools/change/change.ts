// The steps that changes to a cluster share. A command reads the state, validates its plan and
// shows the cost, in a dry run too. `runChange` does the rest, in this order:
//
//   1. reads the undo, and warns of what it cannot restore
//   2. asks for confirmation
//   3. writes --undo-file
//   4. applies the plan
//   5. prints the undo, after the command's output
//
// A script without --undo-file skips the undo, so it needs no permission to read the old state.

import type { CallFlags } from "../../platform/base/command_call.ts";
import type { Admin } from "../../client/admin.ts";
import { asError } from "../../client/client_error.ts";
import { folderOf, readWhole } from "../../platform/host/replace_file.ts";
import { decodeUtf8Lossy, encodeUtf8 } from "../../platform/base/bytes.ts";
import { errorText } from "../cli/item_errors.ts";
import type { FlagRows } from "../cli/args/flags.ts";
import type { CommandContext } from "../cli/command.ts";
import type { ConnectionFlags } from "../cli/connection.ts";
import { noteDryRun } from "../cli/dry_run.ts";
import { ExitCode, exitCodeOf } from "../cli/exit_code.ts";
import { ExitError, UsageError } from "../cli/usage_error.ts";
import { bestEffort } from "./best_effort.ts";
import {
  lossWarning,
  NOTHING_TO_UNDO,
  type Undo,
  undoLine,
  undoScript,
} from "./undo.ts";
import { formatAddress } from "../../platform/rpc/client.ts";

/** The flag of every command that has an undo. */
export const undoFlags = {
  "undo-file": {
    kind: "text",
    value: "FILE",
    doc: "Before the change, write a shell script that undoes it",
  },
} as const satisfies FlagRows;

export interface ChangeFlags extends ConnectionFlags {
  readonly "dry-run": boolean;
  readonly "undo-file"?: string | undefined;
}

/** A validated plan. */
export interface Change<T> {
  /** Reads the state that the plan replaces. */
  readonly undo: () => Undo | Promise<Undo>;
  /** Throws unless the user agrees. A dry run does not call it. */
  readonly confirm?: () => Promise<void> | void;
  /** Applies the plan. In a dry run, it returns the result that the plan would have. */
  readonly run: (isDryRun: boolean) => Promise<T>;
}

/** A longer undo is not printed. */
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
  const undo = await readUndo(context, admin, flags, change);
  for (const loss of undo?.losses ?? []) context.note(lossWarning(loss));
  const line = undo === null
    ? ""
    : undoLine(undo, connectionOf(context, admin, flags));
  const isShort = line.length <= LINE_LENGTH_MAX;
  if (!isShort && path === undefined && context.process.stderrIsTerminal) {
    context.note(
      "the undo is too long to print: --undo-file FILE saves it before a change",
    );
  }
  if (isDryRun) {
    if (path !== undefined) noteDryRun(context, `write the undo to ${path}`);
    return await change.run(true);
  }
  await change.confirm?.();
  if (path !== undefined) {
    await required(() =>
      writeUndo(context, admin, flags, { path, undo: undo! })
    );
  }
  const showUndo = (): void => {
    if (undo === null || undo.steps.length === 0) return;
    if (context.onUndo) return context.onUndo(undo.steps);
    if (!isShort) return;
    context.noteAtEnd(
      `to undo${flags.X.length > 0 ? ", with the same -X flags" : ""}: ${line}`,
    );
  };
  try {
    const result = await change.run(false);
    showUndo();
    return result;
  } catch (error) {
    if (UNKNOWN_OUTCOMES.includes(exitCodeOf(error))) showUndo();
    throw error;
  }
}

/** After these failures, the change may be in effect. */
const UNKNOWN_OUTCOMES: readonly number[] = [
  ExitCode.INTERRUPTED,
  ExitCode.TIMED_OUT,
  ExitCode.UNREACHABLE,
];

/** `null` if the undo is not needed, or is optional and cannot be read. */
async function readUndo(
  context: CommandContext,
  admin: Admin,
  flags: ChangeFlags,
  change: Change<unknown>,
): Promise<Undo | null> {
  if (flags["undo-file"] !== undefined) return await required(change.undo);
  if (
    !flags["dry-run"] && !context.process.stderrIsTerminal && !context.onUndo
  ) return null;
  const undo = await bestEffort(admin, change.undo);
  if (!(undo instanceof Error)) return undo;
  context.note(
    `warning: cannot read the current state for an undo: ${undo.message}`,
  );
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

const EMPTY_SCRIPT_BYTES_MAX = 65_536;

/** A repeated command must not replace the only record of the original state. */
function checkUndoPath({ host: { disk } }: CommandContext, path: string): void {
  const found = disk.stat(path);
  if (
    path === "-" || found?.isDirectory ||
    !disk.stat(folderOf(path))?.isDirectory
  ) {
    throw new UsageError(
      `--undo-file: expected a file in an existing directory, got ${
        JSON.stringify(path)
      }`,
    );
  }
  if (found === null || found.sizeBytes === 0) return;
  const script = found.sizeBytes <= EMPTY_SCRIPT_BYTES_MAX &&
    readWhole(disk, path);
  if (script && decodeUtf8Lossy(script).endsWith(`\n${NOTHING_TO_UNDO}\n`)) {
    return;
  }
  throw new ExitError(
    ExitCode.REFUSED,
    `--undo-file: ${path} exists, and may hold the undo of an earlier change: choose another name, or omit the flag to continue that change; nothing was changed`,
  );
}

async function writeUndo(
  context: CommandContext,
  admin: Admin,
  flags: ChangeFlags,
  { path, undo }: { readonly path: string; readonly undo: Undo },
): Promise<void> {
  const { disk, clock } = context.host;
  const { clusterId } = await admin.describeCluster();
  if (!clusterId) throw new Error("the cluster reports no id");
  const script = undoScript(undo, {
    clusterId,
    timeMs: clock.wallMs(),
    connection: connectionOf(context, admin, flags),
  });
  const file = disk.open(path, "create");
  try {
    file.truncate(0);
    file.writeAt(encodeUtf8(script), 0);
    await file.sync();
  } finally {
    file.close();
  }
  if (flags.X.length === 0) return;
  context.note(
    `${path} omits the -X flags, which may hold secrets: pass all connection flags to the script`,
  );
}

/** The connection flags that hold no secret, in a form that works in any directory. */
function connectionOf(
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
    "command-config": file === undefined || /^(\/|\w:)/.test(file)
      ? file
      : `${context.process.workingDirectory}/${file}`,
  };
}
