// Runs kq's commands in this process, which saves their startup.

import { equal } from "node:assert/strict";
import { runCommand } from "../../core/testing/fixtures/command_world.ts";

/** Runs a command that must succeed, and returns its output. */
export async function mustRun(
  ...[argv, options]: Parameters<typeof runCommand>
): Promise<string> {
  const { exitCode, stdout, stderr } = await runCommand(argv, options);
  equal(exitCode, 0, `kq ${argv.join(" ")}: ${stderr}`);
  return stdout;
}
