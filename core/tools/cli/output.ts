// Buffered standard output. It is silent if the reader has closed the pipe, and waits
// for a slow reader, which it reports once.

import { nextBackoffMs } from "../../platform/base/backoff.ts";
import { FormulaGuard } from "../../platform/base/csv.ts";
import { race } from "../../platform/base/race.ts";
import {
  type Clock,
  HostError,
  type Process,
  sleep,
} from "../../platform/host/host.ts";
import { ExitCode } from "./exit_code.ts";
import { BrokenPipeError, ExitError } from "./usage_error.ts";
import { PrintBuffer } from "./print_buffer.ts";
import { escapeBytes } from "./formats/terminal_escapes.ts";
import type { NotChecked } from "./check_result.ts";

/** The number of bytes buffered before a write. */
const BUFFER_BYTES = 64 * 1024;
/** The same for `sendIfFull`. Each write is handed to another thread. */
const BULK_BYTES = 1024 * 1024;
/** A write that takes longer is reported. */
const SLOW_MS = 3000;
/** How long an interrupted command still waits for its reader. */
const LAST_WRITE_MS = 1000;
/** The longest pause between two checks whether the pipe is empty. */
const PIPE_POLL_MAX_MS = 50;

/** Dependencies for waiting on a slow reader. */
export interface OutputPatience {
  readonly clock: Clock;
  /** Prints one line on standard error. */
  readonly note: (line: string) => void;
  /** Aborted when the command must end. */
  readonly interrupted: AbortSignal;
}

/** If the reader closes the pipe: throw `BrokenPipeError`, or discard further output. */
type WhenClosed = "stop" | "continue";

/** Writes data to standard output. */
export class Output {
  /** True once the result is known to be incomplete. JSON and YAML rows then say so. */
  isPartial = false;
  /** The checks that could not run so far. JSON and YAML rows list them. */
  readonly notChecked: NotChecked[] = [];
  /** For many records: format each into this buffer, and call `sendIfFull`. */
  readonly buffer: PrintBuffer = new PrintBuffer();
  /** The characters that a terminal gets as escapes. Pipes and files get all unchanged. */
  controls: RegExp | null = null;
  /** For the cells of CSV. */
  formulas: FormulaGuard = new FormulaGuard(() => {});
  readonly #process: Process;
  readonly #patience: OutputPatience | null;
  readonly #whenClosed: WhenClosed;
  /** The write in progress. It never rejects, but sets `#failure`. */
  #writing: Promise<void> | null = null;
  #failure: unknown = null;
  #writtenBytes = 0;
  #hasSaidSlow = false;
  #isClosed = false;

  /** @param patience `null` waits silently and without a limit. */
  constructor(
    process: Process,
    patience: OutputPatience | null = null,
    whenClosed: WhenClosed = "stop",
  ) {
    this.#whenClosed = whenClosed;
    this.#process = process;
    this.#patience = patience;
  }

  /** True if standard output is a terminal. */
  get isTerminal(): boolean {
    return this.#process.stdoutIsTerminal;
  }

  /** The width of the terminal; infinite for a pipe or a file. */
  get width(): number {
    return this.#process.stdoutColumns ?? Infinity;
  }

  /** True at a terminal that shows colors, unless `NO_COLOR` is set. */
  get hasColor(): boolean {
    return this.isTerminal && !this.#process.env("NO_COLOR") &&
      (this.#process.env("TERM") || "dumb") !== "dumb";
  }

  /** True if output was lost because the reader had closed the pipe. */
  get isClosed(): boolean {
    return this.#isClosed;
  }

  /** The number of bytes whose writes have completed. */
  get writtenBytes(): number {
    return this.#writtenBytes;
  }

  /** How many of the written bytes are not waiting in a pipe. */
  takenBytes(): number {
    return this.#writtenBytes - (this.#process.stdoutUnreadBytes?.() ?? 0);
  }

  /**
   * Waits until the reader has emptied the pipe or has gone; only briefly if the command is interrupted.
   *
   * @returns Whether it has taken all written bytes.
   */
  async awaitReader(): Promise<boolean> {
    const patience = this.#patience;
    const isTaken = (): boolean => this.takenBytes() >= this.#writtenBytes;
    if (patience === null || isTaken()) return isTaken();
    let isWaiting = true;
    const poll = async (): Promise<void> => {
      let pauseMs = 1;
      while (isWaiting && !isTaken() && this.#process.stdoutHasReader()) {
        await sleep(patience.clock, pauseMs);
        pauseMs = nextBackoffMs(pauseMs, PIPE_POLL_MAX_MS);
      }
    };
    await this.#waitFor(poll(), patience).catch(() => isWaiting = false);
    return isTaken();
  }

  /** Adds text and a newline. */
  line(text: string): Promise<void> {
    return this.text(`${text}\n`);
  }

  async text(text: string): Promise<void> {
    this.buffer.text(text);
    if (this.buffer.sizeBytes > BUFFER_BYTES) await this.flush();
  }

  /**
   * Adds bytes, and flushes once the buffer is full.
   *
   * @throws {BrokenPipeError} If the reader has closed the pipe.
   * @throws {ExitError} If the command must end and the reader is not reading.
   */
  async bytes(bytes: Uint8Array): Promise<void> {
    this.buffer.bytes(bytes);
    if (this.buffer.sizeBytes > BUFFER_BYTES) await this.flush();
  }

  /** @returns What to wait for before adding more to `buffer`, if anything. */
  sendIfFull(): Promise<void> | undefined {
    return this.buffer.sizeBytes < BULK_BYTES ? undefined : this.send();
  }

  /** Waits for the previous write, and starts to write the buffered bytes. Throws as `bytes` does. */
  async send(): Promise<void> {
    while (this.#writing !== null) await this.#writing;
    if (this.#failure !== null) throw this.#failure;
    if (this.buffer.sizeBytes === 0) return;
    this.#writing = this.#write(this.buffer.take()).then(() => {
      this.#writing = null;
    });
  }

  /** Resolves when all bytes have been written; after a failure it fails again. */
  async flush(): Promise<void> {
    await this.send();
    await this.#writing;
    if (this.#failure !== null) throw this.#failure;
  }

  /** Like `flush`, but a closed pipe is not an error, so that it cannot replace the command's own result. */
  async finish(): Promise<void> {
    try {
      await this.flush();
    } catch (error) {
      if (!(error instanceof BrokenPipeError)) throw error;
    }
  }

  /**
   * For commands that wait while there is nothing to write.
   *
   * @throws {BrokenPipeError} If the reader has closed the pipe.
   */
  checkReader(): void {
    if (!this.#process.stdoutHasReader()) throw brokenPipe();
  }

  async #write(bytes: Uint8Array): Promise<void> {
    if (this.#isClosed) return;
    try {
      const writing = this.#process.writeStdout(
        this.controls !== null && this.isTerminal
          ? escapeBytes(bytes, this.controls)
          : bytes,
      );
      await (this.#patience === null
        ? writing
        : this.#waitFor(writing, this.#patience));
      this.#writtenBytes += bytes.length;
    } catch (error) {
      this.#isClosed = error instanceof HostError && error.kind === "closed";
      if (this.#isClosed && this.#whenClosed === "continue") return;
      this.#failure = this.#isClosed ? brokenPipe() : error;
    }
  }

  /** Waits for a write, but only briefly if the command is interrupted. */
  async #waitFor(
    writing: Promise<void>,
    { clock, note, interrupted }: OutputPatience,
  ): Promise<void> {
    const { promise: givenUp, reject } = Promise.withResolvers<never>();
    const cancels = [clock.after(SLOW_MS, () => {
      if (this.#hasSaidSlow) return;
      this.#hasSaidSlow = true;
      note("waiting for standard output, which is blocked");
    })];
    const end = () =>
      cancels.push(clock.after(LAST_WRITE_MS, () => reject(takesNothing())));
    if (interrupted.aborted) end();
    else interrupted.addEventListener("abort", end);
    try {
      await race([writing, givenUp]);
    } finally {
      interrupted.removeEventListener("abort", end);
      for (const cancel of cancels) cancel();
    }
  }
}

function brokenPipe(): BrokenPipeError {
  return new BrokenPipeError("the reader of standard output has gone");
}

function takesNothing(): ExitError {
  return new ExitError(
    ExitCode.INTERRUPTED,
    "interrupted while standard output was blocked; the end of the output is " +
      "missing",
  );
}
