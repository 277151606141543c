// The process primitive of the harness: spawn a server, wait until it is ready, and
// stop it. Output goes to files, so that none is lost when the process is killed.

import { pollUntil, type WaitOptions } from "../../core/testing/wait_until.ts";

/** The files that stdout and stderr are appended to; they may be the same. */
export interface OutputFiles {
  readonly out: string;
  readonly err: string;
}

/** Long enough for a broker to flush many GiB. */
const STOP_TIMEOUT_MS = 300_000;
const LOG_TAIL_LINES = 12;

/** A child can exit at any time before its status resolves, and `kill` then throws. */
export function signalUnlessExited(
  child: Deno.ChildProcess,
  signal: Deno.Signal,
): void {
  try {
    child.kill(signal);
  } catch {
    // It has exited.
  }
}

/** A child process that can be signaled, awaited and stopped at any time. */
export class ManagedProcess {
  /** Resolves to the exit code. */
  readonly finished: Promise<number>;
  readonly #child: Deno.ChildProcess;
  readonly #files: OutputFiles | null;
  #hasEnded = false;

  /** @param files They exist when this returns; `null` discards the output. */
  constructor(
    command: readonly string[],
    files: OutputFiles | null,
    env: Record<string, string> = {},
  ) {
    const [program, ...args] = files === null
      ? command
      : redirect(command, files);
    this.#files = files;
    this.#child = new Deno.Command(program, {
      args,
      env: {
        // No process may ask a cloud's metadata service for credentials.
        AWS_EC2_METADATA_DISABLED: "true",
        AWS_CONTAINER_CREDENTIALS_RELATIVE_URI: "",
        AWS_CONTAINER_CREDENTIALS_FULL_URI: "",
        ...env,
      },
      stdin: "null",
      stdout: "null",
      stderr: "null",
    }).spawn();
    this.finished = this.#child.status.then(({ code }) => {
      this.#hasEnded = true;
      return code;
    });
  }

  get pid(): number {
    return this.#child.pid;
  }

  get hasEnded(): boolean {
    return this.#hasEnded;
  }

  /**
   * Waits until a readiness probe succeeds.
   *
   * @throws {Error} With the end of its log, if the process exits or is not ready in time.
   */
  async waitUntilReady(
    name: string,
    isReady: () => boolean | Promise<boolean>,
    options: WaitOptions = {},
  ): Promise<void> {
    const isInTime = await pollUntil(async () => {
      if (await isReady()) return true;
      if (!this.#hasEnded) return false;
      throw this.#failure(`${name} exited with code ${await this.finished}`);
    }, options);
    if (!isInTime) throw this.#failure(`${name} was not ready in time`);
  }

  /** Sends a signal, unless the process has exited. */
  signal(signal: Deno.Signal): void {
    if (!this.#hasEnded) signalUnlessExited(this.#child, signal);
  }

  /** Sends a signal, and SIGKILL after the timeout. Returns the exit code. */
  async end(signal: Deno.Signal, timeoutMs = STOP_TIMEOUT_MS): Promise<number> {
    this.signal(signal);
    const timer = setTimeout(() => {
      console.error(
        `process ${this.pid} still runs ${timeoutMs} ms after ${signal}; killing it`,
      );
      this.signal("SIGKILL");
    }, timeoutMs);
    return await this.finished.finally(() => clearTimeout(timer));
  }

  #failure(message: string): Error {
    if (this.#files === null) return new Error(message);
    const { err } = this.#files;
    const lines = Deno.readTextFileSync(err).trim().split("\n");
    return new Error(
      `${message}; ${err}:\n${lines.slice(-LOG_TAIL_LINES).join("\n")}`,
    );
  }
}

function redirect(
  command: readonly string[],
  { out, err }: OutputFiles,
): string[] {
  // On a busy machine the caller may read the files before the shell opens them.
  for (const path of [out, err]) {
    Deno.writeTextFileSync(path, "", { append: true });
  }
  // `exec` keeps the process ID.
  const script = 'out=$1 err=$2; shift 2; exec "$@" >>"$out" 2>>"$err"';
  return ["sh", "-c", script, "sh", out, err, ...command];
}
