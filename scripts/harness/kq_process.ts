// Runs kq and other scripts of the project from source.

import { ManagedProcess, type OutputFiles } from "./process.ts";

const ROOT = new URL("../../", import.meta.url).pathname;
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

/** A kq command that runs from source. */
export class KqProcess extends ManagedProcess {
  /** @param args The arguments after `kq`. */
  constructor(
    args: readonly string[],
    files: OutputFiles,
  ) {
    super([...denoCommand("main.ts"), ...args], files);
  }
}
