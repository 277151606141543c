// Runs `kq` in its own process until it is stopped, for tests of commands that start
// other processes.

import { fileURLToPath } from "node:url";
import { ok } from "node:assert/strict";

const MAIN = fileURLToPath(new URL("../../main.ts", import.meta.url));
const RUN = ["run", "--quiet", "--no-prompt", "--cached-only", "-A", MAIN];

/** Longer than startup takes on any machine. */
const LIMIT_MS = 300_000;

export class RunningKq {
  readonly #child: Deno.ChildProcess;
  readonly #read: Promise<unknown>;
  #isOutputClosed = false;
  /** Its output so far. */
  output = "";

  /** @param executable A packaged kq; runs from source if omitted. */
  constructor(argv: readonly string[], executable?: string) {
    this.#child = new Deno.Command(executable ?? Deno.execPath(), {
      args: [...executable === undefined ? RUN : [], ...argv],
      stdin: "null",
      stdout: "piped",
      stderr: "piped",
    }).spawn();
    const { stdout, stderr } = this.#child;
    this.#read = Promise.all([stdout, stderr].map(async (stream) => {
      const decoder = new TextDecoder();
      for await (const chunk of stream) this.output += decoder.decode(chunk);
    })).finally(() => this.#isOutputClosed = true);
  }

  /** Waits until the output matches a pattern. */
  async until(pattern: RegExp): Promise<RegExpExecArray> {
    const deadlineMs = performance.now() + LIMIT_MS;
    for (;;) {
      const found = pattern.exec(this.output);
      if (found !== null) return found;
      ok(!this.#isOutputClosed, `kq exited before ${pattern}: ${this.output}`);
      ok(performance.now() < deadlineMs, `${pattern} in ${this.output}`);
      await new Promise((done) => setTimeout(done, 10));
    }
  }

  signal(name: Deno.Signal): void {
    this.#child.kill(name);
  }

  /** @returns The exit code. */
  async stop(signal: "SIGTERM" | "SIGINT" | "SIGKILL" = "SIGTERM") {
    this.signal(signal);
    return await this.ended();
  }

  async ended(): Promise<number> {
    const { code } = await this.#child.status;
    await this.#read;
    return code;
  }
}
