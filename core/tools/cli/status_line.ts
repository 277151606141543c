// Progress on standard error: a line that is redrawn on a terminal, and printed
// periodically elsewhere.

import { encodeUtf8 } from "../../platform/base/bytes.ts";
import type { CommandContext } from "./command.ts";

const LINE_EVERY_MS = 10_000;

export class StatusLine {
  readonly #context: CommandContext;
  #printedMs = -Infinity;
  #isDrawn = false;

  constructor(context: CommandContext) {
    this.#context = context;
  }

  /** @param terminalText Replaces `text` on a terminal. */
  show(text: string, terminalText = text): void {
    const { process, host, note } = this.#context;
    if (process.stderrIsTerminal) {
      process.writeStderr(encodeUtf8(`\r${terminalText}\x1b[K`));
      this.#isDrawn = true;
      return;
    }
    const nowMs = host.clock.monotonicMs();
    if (nowMs - this.#printedMs < LINE_EVERY_MS) return;
    this.#printedMs = nowMs;
    note(text);
  }

  /** Ends the status line, so that other output can follow. */
  end(): void {
    if (this.#isDrawn) {
      this.#context.process.writeStderr(encodeUtf8("\r\x1b[K"));
    }
    this.#isDrawn = false;
  }
}
