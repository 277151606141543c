// The status line of a long read or load: progress, rate and time left.

import type { CommandContext } from "../cli/command.ts";
import { StatusLine } from "../cli/status_line.ts";

const FIRST_AFTER_MS = 2000;
const EVERY_MS = 250;

export class TransferProgress {
  /** The command's context, whose messages first erase the status line. */
  readonly context: CommandContext;
  readonly #line: StatusLine;
  readonly #startMs: number;
  #dueMs: number;

  /** @param isWanted False if the transfer has no end, or its records appear on the terminal. */
  constructor(context: CommandContext, isWanted: boolean) {
    this.#line = new StatusLine(context);
    this.#startMs = context.host.clock.monotonicMs();
    this.#dueMs = isWanted && context.process.stderrIsTerminal
      ? this.#startMs + FIRST_AFTER_MS
      : Infinity;
    const erasing = (print: (line: string) => void) => (line: string) => {
      this.end();
      print(line);
    };
    this.context = {
      ...context,
      note: erasing(context.note),
      fail: erasing(context.fail),
    };
  }

  /** @param shareDone Returns 0 to 1; `NaN` if the total is unknown. */
  update(recordCount: number, shareDone: () => number): void {
    if (this.#dueMs === Infinity) return;
    const nowMs = this.context.host.clock.monotonicMs();
    if (nowMs < this.#dueMs) return;
    this.#dueMs = nowMs + EVERY_MS;
    this.#line.show(
      progressText(recordCount, shareDone(), nowMs - this.#startMs),
    );
  }

  /** Erases the status line. */
  end(): void {
    this.#line.end();
  }
}

function progressText(count: number, share: number, elapsedMs: number): string {
  const grouped = (value: number) => Math.round(value).toLocaleString("en-US");
  const text = `${grouped(count)} records, ${
    grouped(1000 * count / elapsedMs)
  } records/s`;
  if (!(share > 0 && share <= 1)) return text;
  const seconds = Math.ceil(elapsedMs * (1 - share) / share / 1000);
  const left = seconds < 120
    ? `${seconds} s`
    : `${Math.round(seconds / 60)} min`;
  return `${Math.floor(100 * share)}%, ${text}, ${left} left`;
}
