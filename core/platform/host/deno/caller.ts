// Tells a command that a person typed from one in a script. Both can have a terminal.
//
// An interactive shell starts each command line in a new process group of its own session, and a
// script keeps its commands in the script's group. sudo, a container's init and `set -m` also create
// groups, but only an interactive shell ignores Ctrl-Z as well.

import type { Caller } from "../host.ts";

/** Programs that only run the command in their arguments. */
const WRAPPER = /^(sudo|doas|runuser|timeout|time|xargs|watch|npm exec.*)$/;
/** The wrappers that do so through `sh -c`. */
const SHELL_WRAPPER = /^(watch|npm exec.*)$/;
/** The options of shells that take a value. Editors start their terminals with these. */
const OPTION_WITH_VALUE = /^(--init-file|--rcfile|--init-command|[-+][oO])$/;

/** PF_FORKNOEXEC among a process's flags. */
const FORKED_WITHOUT_EXEC = 0x40;
const SIGTSTP_BIT = 1 << 19;

interface ProcessStatus {
  readonly id: number;
  readonly name: string;
  readonly parentId: number;
  readonly group: number;
  readonly session: number;
  /** The process group that may read the terminal; -1 without a terminal. */
  readonly foregroundGroup: number;
  readonly isSubshell: boolean;
  readonly ignoresCtrlZ: boolean;
}

/** Who started this process. */
export function findCaller(): Caller {
  try {
    return Deno.build.os === "linux" ? callerByProc() : callerByPs();
  } catch {
    // The parent has ended, is hidden, or is outside this container.
    return "script";
  }
}

function callerByProc(): Caller {
  const own = statusOf(Deno.pid);
  if (own.foregroundGroup === -1) return "script";
  let job = own, parent = statusOf(own.parentId);
  while (passesCommandOn(parent)) {
    [job, parent] = [parent, statusOf(parent.parentId)];
  }
  // A typed `$(…)` stays in the shell's group.
  // A script inside it inherits the ignored Ctrl-Z, and `timeout` creates a group; but such a script does not lead its own group.
  const isJob = job.group !== parent.group && parent.group === parent.id;
  const isTyped = parent.ignoresCtrlZ && job.session === parent.session &&
    (isJob || !hasOperands(parent.id));
  if (isTyped) return "person";
  return own.group === own.foregroundGroup ? "script" : "background";
}

function passesCommandOn(
  { name, parentId, isSubshell }: ProcessStatus,
): boolean {
  return isSubshell || WRAPPER.test(name) ||
    (name === "sh" && parentId > 0 &&
      SHELL_WRAPPER.test(statusOf(parentId).name));
}

/** Whether a shell was given a script or a command. */
function hasOperands(id: number): boolean {
  return Deno.readTextFileSync(`/proc/${id}/cmdline`).split("\0").slice(1, -1)
    .some((word, index, words) =>
      !/^[-+]/.test(word) && !OPTION_WITH_VALUE.test(words[index - 1] ?? "")
    );
}

/** The fields are those of proc_pid_stat(5). */
function statusOf(id: number): ProcessStatus {
  const [, name, rest] = /\((.*)\) (.*)/s.exec(
    Deno.readTextFileSync(`/proc/${id}/stat`),
  )!;
  const fields = rest.split(" ").map(Number);
  const [, parentId, group, session, , foregroundGroup, flags] = fields;
  return {
    id,
    name,
    parentId,
    group,
    session,
    foregroundGroup,
    isSubshell: (flags & FORKED_WITHOUT_EXEC) !== 0,
    ignoresCtrlZ: (fields[30] & SIGTSTP_BIT) !== 0,
  };
}

/** Without /proc, only the process groups decide. */
export function callerByPs(): Caller {
  const [[group, foregroundGroup], [parentGroup, parentForegroundGroup]] = [
    Deno.pid,
    Deno.ppid,
  ].map((id) => {
    const args = ["-o", "pgid=", "-o", "tpgid=", "-p", `${id}`];
    const { stdout } = new Deno.Command("/bin/ps", { args }).outputSync();
    return new TextDecoder().decode(stdout).trim().split(/\s+/).map(Number);
  });
  if (!(foregroundGroup > 0)) return "script";
  if (group !== parentGroup && foregroundGroup === parentForegroundGroup) {
    return "person";
  }
  return group === foregroundGroup ? "script" : "background";
}
