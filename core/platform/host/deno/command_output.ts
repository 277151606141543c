// Runs a helper program for its output. The library also loads this file outside Deno.

import { hostError } from "./error.ts";
import { isWindows } from "./system.ts";

/** Runs a shell command, and returns its standard output. @throws {HostError} If it fails. */
export async function outputOf(
  command: string,
  timeoutMs: number,
): Promise<string> {
  try {
    if (!("Deno" in globalThis)) {
      throw new Error(
        "only the kq command and Deno can; use another source of credentials",
      );
    }
    const [shell, ...args] = isWindows()
      ? [Deno.env.get("ComSpec") ?? "cmd.exe", "/d", "/s", "/c", `"${command}"`]
      : ["/bin/sh", "-c", command];
    const { code, stdout } = await new Deno.Command(shell, {
      args,
      windowsRawArguments: true,
      stdin: "null",
      stderr: "inherit",
      signal: AbortSignal.timeout(timeoutMs),
    }).output();
    if (code !== 0) throw new Error(`it exited with ${code}`);
    return new TextDecoder().decode(stdout);
  } catch (error) {
    throw hostError("run the command", error);
  }
}
