// Starts another kq process on Windows.
//
// There, each pipe of a `Deno.Command` blocks a thread, and the runtime has only four for each
// core. A local cluster would use them all, and then hang. The pipes of Node's API need none.

import type { ChildProcess } from "../host.ts";

/** A signal kills a process on Windows, so a parent writes this line in place of SIGTERM. */
export const STOP_LINE = "\0SIGTERM";

/** @param read Reads one of the child's output streams to its end. */
export function startWindowsChild(
  [program, ...args]: readonly string[],
  env: Readonly<Record<string, string>>,
  read: (stream: AsyncIterable<Uint8Array>) => Promise<void>,
): ChildProcess {
  const { spawn } = process.getBuiltinModule("node:child_process");
  // Detached: Ctrl-C goes to this process, which then notifies the others.
  const child = spawn(program, args, {
    env: { ...process.env, ...env },
    detached: true,
  });
  child.on("error", () => {});
  if (child.pid === undefined) throw new Error(`"${program}" did not start`);
  // A child that has ended gets nothing.
  child.stdin.on("error", () => {});
  const writeLine = (line: string): void => void child.stdin.write(`${line}\n`);
  const exited = new Promise<number | null>((resolve) =>
    child.on("exit", resolve)
  );
  const output = Promise.allSettled([child.stdout, child.stderr].map(read));
  return {
    id: child.pid,
    writeLine,
    ended: output.then(async () => await exited ?? 1),
    signal: (name) =>
      name === "SIGKILL" ? void child.kill(name) : writeLine(STOP_LINE),
  };
}
