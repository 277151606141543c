// Supervises a group of kq processes. A process that crashes is restarted, one that was
// stopped stays stopped, and if one cannot start, all are stopped.

import type { CommandContext } from "../cli/command.ts";
import { ExitCode } from "../cli/exit_code.ts";
import { ExitError } from "../cli/usage_error.ts";
import type { ChildProcess } from "../../platform/host/host.ts";

/** One process of a group. */
export interface GroupMember {
  /** The prefix of its output lines, such as `broker 2`. */
  readonly name: string;
  /** Its command, by which it can be started by hand as well. */
  readonly words: readonly string[];
  /** Sees each line of its output first. @returns What the group is to see of it. */
  readonly intercept?: (line: string) => string | null;
}

interface GroupOptions {
  /** Also restarts a process that was stopped by a signal. */
  readonly restartsStopped?: boolean;
  /** A process that exits with an error this soon after it was ready has failed to start. */
  readonly stableMs?: number;
  /** How long `stop` waits before it kills. */
  readonly stopMs?: number;
}

/** The line that `broker start` and `coordinator start` print once they are serving. */
const READY = /^kq \S+: .* ready on (.*)$/;

/** How many times in a row a process may exit before it is ready again. */
const TRIES = 3;

/** A clean shutdown with many open files takes a while; this limits the wait for one that hangs. */
const STOP_MS = 30_000;

/** The exit codes of a deliberate stop: Ctrl-C or SIGTERM, even during startup. */
const STOPPED: readonly number[] = [ExitCode.DONE, ExitCode.INTERRUPTED, 143];

interface Life {
  readonly child: ChildProcess;
  readonly isReady: boolean;
  /** When it was first ready, on the monotonic clock. */
  readonly readyMs: number;
  readonly lastLine: string;
}

export class ProcessGroup {
  readonly #context: CommandContext;
  readonly #options: GroupOptions;
  readonly #lives = new Map<GroupMember, Life>();
  readonly #kept: Promise<void>[] = [];
  readonly #failure = Promise.withResolvers<never>();
  #isQuiet = true;
  #isStopping = false;

  constructor(context: CommandContext, options: GroupOptions = {}) {
    this.#options = options;
    this.#context = context;
    // The failure may occur when nothing awaits it any more.
    this.#failure.promise.catch(() => {});
  }

  /** Rejects with an `ExitError` when the group cannot continue. */
  get failed(): Promise<never> {
    return this.#failure.promise;
  }

  /**
   * Starts a process, and keeps it up.
   *
   * @returns Its address once it is ready: the text after `ready on`.
   */
  start(member: GroupMember): Promise<string> {
    return new Promise((resolve) => {
      this.#kept.push(
        this.#keepUp(member, resolve).catch(this.#failure.reject),
      );
    });
  }

  /** Forwards the processes' output from now on; their startup output is not shown. */
  speak(): void {
    this.#isQuiet = false;
  }

  /** Writes to a process's standard input. @returns False unless it is ready. */
  writeLine(member: GroupMember, line: string): boolean {
    const life = this.#lives.get(member);
    if (life?.isReady) life.child.writeLine(line);
    return life?.isReady === true;
  }

  /** Stops all of them at once. */
  async stop(): Promise<void> {
    this.#isStopping = true;
    this.#isQuiet = true;
    const signal = (name: "SIGTERM" | "SIGKILL") => {
      for (const { child } of this.#lives.values()) child.signal(name);
    };
    signal("SIGTERM");
    const giveUp = this.#context.host.clock.after(
      this.#options.stopMs ?? STOP_MS,
      () => signal("SIGKILL"),
    );
    await Promise.all(this.#kept);
    giveUp();
  }

  async #keepUp(
    member: GroupMember,
    onReady: (address: string) => void,
  ): Promise<void> {
    const { host, note } = this.#context;
    const { name, words } = member;
    for (let failures = 0; !this.#isStopping;) {
      const life = this.#launch(member, onReady);
      const code = await life.child.ended;
      this.#lives.delete(member);
      if (this.#isStopping) return;
      if (
        life.isReady && STOPPED.includes(code) && !this.#options.restartsStopped
      ) {
        return note(
          `${name} was stopped; restart it with kq ${words.join(" ")}`,
        );
      }
      const isUnstable = code === ExitCode.FAILED &&
        host.clock.monotonicMs() - life.readyMs < (this.#options.stableMs ?? 0);
      failures = life.isReady && !isUnstable ? 0 : failures + 1;
      if (failures > 0 && (this.#isQuiet || failures === TRIES)) {
        return this.#failure.reject(startFailure(name, code, life.lastLine));
      }
      note(`${name} exited with ${code}; restarting it`);
    }
  }

  #launch(member: GroupMember, onReady: (address: string) => void): Life {
    const { intercept = (line) => line } = member;
    const hear = (printed: string) => {
      const line = intercept(printed);
      if (line === null) return;
      const address = READY.exec(line)?.[1];
      if (address !== undefined) {
        if (!life.isReady) {
          life.readyMs = this.#context.host.clock.monotonicMs();
        }
        life.isReady = true;
        onReady(address);
        return;
      }
      life.lastLine = line;
      if (!this.#isQuiet) this.#context.note(`${member.name}: ${line}`);
    };
    const child = this.#context.process.startAnother(member.words, hear);
    const life = { child, isReady: false, readyMs: 0, lastLine: "" };
    this.#lives.set(member, life);
    return life;
  }
}

/** The process has reported the problem itself, in its last line. */
function startFailure(
  name: string,
  code: number,
  lastLine: string,
): ExitError {
  const reason = lastLine.replace(/^kq [a-z -]+: /, "") ||
    "it exited before it was ready";
  return new ExitError(
    code === ExitCode.USAGE ? code : ExitCode.FAILED,
    `${name}: ${reason}`,
  );
}
