// The program after `--` that `queue work` runs for each record, and `consume` for each batch.

import {
  createJobRunner,
  isExecutable,
} from "../../platform/host/deno/commands.ts";
import type {
  Job,
  JobOptions,
  JobStarter,
  Process,
} from "../../platform/host/host.ts";
import { ExitError } from "./usage_error.ts";

/** As in a shell. */
const NOT_FOUND = 127;

export class UserCommand {
  readonly #process: Process;
  #runner: JobStarter | null = null;

  /** @throws {ExitError} If there is no such program. */
  constructor(process: Process, readonly words: readonly string[]) {
    this.#process = process;
    if (!isExecutable(words[0], process.env("PATH") ?? "/usr/bin:/bin")) {
      throw new ExitError(
        NOT_FOUND,
        `cannot run ${JSON.stringify(words[0])}: no such executable file`,
      );
    }
  }

  /**
   * Starts the program. Ctrl-C does not reach it, and it does not outlive this process.
   *
   * @param input Its standard input, which must not change while it runs.
   * @throws {HostError} If it cannot be started.
   */
  start(
    input: Uint8Array,
    env: Readonly<Record<string, string>> = {},
    options?: JobOptions,
  ): Job {
    this.#runner ??= this.#process.createJobRunner?.() ?? createJobRunner();
    return this.#runner.start(this.words, env, input, options);
  }

  /** Ends the programs that still run. */
  async close(): Promise<void> {
    await this.#runner?.close();
  }
}
