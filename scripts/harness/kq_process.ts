// Runs kq and other scripts of the project.

import { fileURLToPath } from "node:url";
import { ManagedProcess, type OutputFiles } from "./process.ts";

const ROOT = fileURLToPath(new URL("../../", import.meta.url));
const RUN = [
  "run",
  "--quiet",
  "--no-prompt",
  "--cached-only",
  "--frozen",
  "-A",
  "--config",
  `${ROOT}deno.json`,
];

/** The command that runs a project script, given by its path from the root. */
export function denoCommand(script: string): string[] {
  return [Deno.execPath(), ...RUN, `${ROOT}${script}`];
}

/** The command that starts kq: the executable that the variable KQ names, or the source. */
export function kqCommand(): string[] {
  const executable = Deno.env.get("KQ");
  return executable ? [executable] : denoCommand("main.ts");
}

/** A running kq command. */
export class KqProcess extends ManagedProcess {
  /** @param args The arguments after `kq`. */
  constructor(
    args: readonly string[],
    files: OutputFiles,
  ) {
    super([...kqCommand(), ...args], files);
  }
}
