// Progress on standard error: a line that is redrawn on a terminal, and printed
// periodically elsewhere.

import type { CommandContext } from "./command.ts";
import type { Process } from "../../platform/host/host.ts";

const LINE_EVERY_MS = 10_000;

/** The processes whose terminal shows a status line now. */
const drawn = new WeakSet<Process>();

/** Erases the status line, so that a message starts on an empty line. */
export function eraseStatusLine(process: Process): void {
  if (drawn.delete(process)) {
    process.writeStderr(new TextEncoder().encode("\r\x1b[K"));
  }
}

export class StatusLine {
  readonly #context: CommandContext;
  #printedMs = -Infinity;

  /** @param everyMs How often a pipe gets a line. */
  constructor(
    context: CommandContext,
    private readonly everyMs: number = LINE_EVERY_MS,
  ) {
    this.#context = context;
  }

  /** @param terminalText Replaces `text` on a terminal. */
  show(text: string, terminalText = text): void {
    const { process, host, note } = this.#context;
    if (process.stderrIsTerminal) {
      // Line wrapping is off meanwhile, or a narrow terminal would get a new line each time.
      process.writeStderr(
        new TextEncoder().encode(`\x1b[?7l\r${terminalText}\x1b[K\x1b[?7h`),
      );
      drawn.add(process);
      return;
    }
    const nowMs = host.clock.monotonicMs();
    if (nowMs - this.#printedMs < this.everyMs) return;
    this.#printedMs = nowMs;
    note(text);
  }

  /** Ends the status line, so that other output can follow. */
  end(): void {
    eraseStatusLine(this.#context.process);
  }
}
