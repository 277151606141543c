// Tells a command that a person typed from one in a script. Both can have a terminal.
//
// An interactive shell starts each command line in a new process group of its own session, and a
// script keeps its commands in the script's group. sudo, a container's init and `set -m` also create
// groups, but only an interactive shell ignores Ctrl-Z as well.

import type { Caller } from "../host.ts";
import { isWindows } from "./system.ts";

const SHELL = /^(|ba|da|z|k|c|tc|fi)sh$/;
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
  // A batch file runs in the same process as the prompt that started it.
  if (isWindows()) return "script";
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

/** A line of `ps`. */
interface ListedProcess
  extends Pick<ProcessStatus, "id" | "parentId" | "group" | "foregroundGroup"> {
  /** The command line, without the program's folder or the dash of a login shell. */
  readonly command: string;
}

/** Apple's `ps` does not report ignored signals, so a shell's command line shows whether it is interactive. */
export function callerByPs(): Caller {
  const listed = listProcesses();
  const parentOf = ({ parentId }: ListedProcess) => listed.get(parentId)!;
  const nameOf = (command = ""): string => /^(npm exec|\S*)/.exec(command)![0];
  const passesOn = ({ command, parentId }: ListedProcess): boolean => {
    const [name, above] = [nameOf(command), listed.get(parentId)?.command];
    return (SHELL.test(name) && command === above) || WRAPPER.test(name) ||
      (name === "sh" && SHELL_WRAPPER.test(nameOf(above)));
  };
  const own = listed.get(Deno.pid)!;
  if (!(own.foregroundGroup > 0)) return "script";
  let job = own, parent = parentOf(own);
  while (passesOn(parent)) [job, parent] = [parent, parentOf(parent)];
  const [name, ...words] = parent.command.split(" ");
  // An option's value may contain spaces, so all words after such an option count as its value.
  const operand = words.find((word) =>
    !/^[-+]/.test(word) || OPTION_WITH_VALUE.test(word)
  );
  const isInteractive = SHELL.test(name) && parent.group === parent.id &&
    (operand === undefined || operand.startsWith("--"));
  // `bash <FILE` has no operands either, but its commands do not read the terminal.
  const isTyped = job.group === parent.group
    ? isInteractive && Deno.stdin.isTerminal()
    : isInteractive || job === own;
  if (isTyped && job.foregroundGroup === parent.foregroundGroup) {
    return "person";
  }
  return own.group === own.foregroundGroup ? "script" : "background";
}

function listProcesses(): Map<number, ListedProcess> {
  const columns = ["pid", "ppid", "pgid", "tpgid", "args"];
  const args = ["-A", "-ww", ...columns.flatMap((name) => ["-o", `${name}=`])];
  const { stdout } = new Deno.Command("/bin/ps", { args }).outputSync();
  return new Map(
    new TextDecoder().decode(stdout).trim().split("\n").map((line) => {
      const words = line.trim().split(/\s+/);
      const [id, parentId, group, foregroundGroup] = words.map(Number);
      const command = words.slice(4).join(" ").replace(/^(\S*\/|-)/, "");
      return [id, { id, parentId, group, foregroundGroup, command }];
    }),
  );
}
