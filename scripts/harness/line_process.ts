// A child process that reads one request per line and writes one response per line.

import { signalUnlessExited } from "./process.ts";

/** Longer than any operation takes on a busy machine. */
const CALL_TIMEOUT_MS = 90_000;

/** A process that responds line by line; Java's tools also run in one. */
export class LineProcess {
  readonly #child: Deno.ChildProcess;
  readonly #writer: WritableStreamDefaultWriter<Uint8Array>;
  readonly #lines: AsyncGenerator<string>;
  readonly #name: string;
  #stderr = "";

  constructor(name: string, command: string, args: readonly string[]) {
    this.#name = name;
    this.#child = new Deno.Command(command, {
      args: [...args],
      stdin: "piped",
      stdout: "piped",
      stderr: "piped",
    }).spawn();
    this.#writer = this.#child.stdin.getWriter();
    this.#lines = readLines(this.#child.stdout);
    this.#collectStderr();
  }

  /** Sends one line, and waits for one in response. */
  async ask(line: string, timeoutMs = CALL_TIMEOUT_MS): Promise<string> {
    // If the process has exited, reading fails below, with its last lines.
    await this.#writer.write(new TextEncoder().encode(line + "\n"))
      .catch(() => {});
    let timer: ReturnType<typeof setTimeout> | undefined;
    const late = new Promise<never>((_, reject) => {
      timer = setTimeout(
        () => reject(new Error(`${this.#name}: no answer in time`)),
        timeoutMs,
      );
    });
    try {
      const next = await Promise.race([this.#lines.next(), late]);
      if (!next.done) return next.value;
      const lastLines = this.#stderr.trim().split("\n").slice(-5).join(" | ");
      throw new Error(`${this.#name} ended: ${lastLines}`);
    } finally {
      clearTimeout(timer);
    }
  }

  async close(): Promise<void> {
    await this.#writer.close().catch(() => {});
    const killer = setTimeout(
      () => signalUnlessExited(this.#child, "SIGKILL"),
      5000,
    );
    await this.#child.status;
    clearTimeout(killer);
  }

  async #collectStderr(): Promise<void> {
    const decoder = new TextDecoder();
    for await (const chunk of this.#child.stderr) {
      this.#stderr = (this.#stderr + decoder.decode(chunk)).slice(-20_000);
    }
  }
}

export async function* readLines(
  stream: ReadableStream<Uint8Array>,
): AsyncGenerator<string> {
  const decoder = new TextDecoder();
  let parts: string[] = [];
  for await (const chunk of stream) {
    const pieces = decoder.decode(chunk, { stream: true }).split("\n");
    for (const piece of pieces.slice(0, -1)) {
      parts.push(piece);
      yield parts.join("");
      parts = [];
    }
    parts.push(pieces[pieces.length - 1]);
  }
}
