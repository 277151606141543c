// The log of a running flow: each problem is logged once, and once more when it is
// resolved.

import { asError, ClusterUnreachableError } from "../../client/client_error.ts";
import {
  type LineFacts,
  type Logger,
  WARN,
} from "../../platform/logging/logger.ts";
import type { Clock } from "../../platform/host/host.ts";
import { isRetriable } from "./topic_errors.ts";

/** How long a transient error is tolerated before it is logged. */
const LOG_AFTER_MS = 5000;
/** Lines name topics, which come and go. */
const LOGGED_MAX = 10_000;

export class FlowLog {
  readonly #clock: Clock;
  readonly #problems = new Map<
    string,
    { readonly sinceMs: number; logged: string | null }
  >();
  readonly #logged = new Set<string>();

  constructor(clock: Clock, readonly note: Logger) {
    this.#clock = clock;
  }

  noteOnce(line: string, facts: LineFacts = WARN): void {
    if (!this.#logged.has(line)) this.note(line, facts);
    this.#logged.add(line);
    if (this.#logged.size > LOGGED_MAX) {
      this.#logged.delete(this.#logged.values().next().value!);
    }
  }

  /**
   * @param isCluster The subject is a cluster. An unreachable cluster is not reported
   * again for other subjects.
   */
  failed(subject: string, thrown: unknown, isCluster = false): void {
    const error = asError(thrown), nowMs = this.#clock.monotonicMs();
    const isUnreachable = error instanceof ClusterUnreachableError;
    if (isUnreachable && !isCluster) return;
    const problem = this.#problems.get(subject) ??
      { sinceMs: nowMs, logged: null };
    this.#problems.set(subject, problem);
    const isQuiet = isRetriable(error)
      ? problem.logged !== null ||
        (!isUnreachable && nowMs - problem.sinceMs < LOG_AFTER_MS)
      : problem.logged === error.message;
    if (isQuiet) return;
    problem.logged = error.message;
    this.note(
      `${subject}: ${error.message.replace(/\.$/, "")}; trying again`,
      WARN,
    );
  }

  /** For a subject that no longer exists. */
  forget(subject: string): void {
    this.#problems.delete(subject);
  }

  worked(subject: string): void {
    if (this.#problems.get(subject)?.logged) {
      this.note(`${subject}: works again`);
    }
    this.#problems.delete(subject);
  }
}
