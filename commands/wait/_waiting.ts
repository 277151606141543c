// Shared code of the `wait` commands: waits for a condition.

import { withDeadline } from "../../core/platform/host/deadline.ts";
import type { CommandContext } from "../../core/tools/cli/command.ts";
import { ExitCode } from "../../core/tools/cli/exit_code.ts";
import { ExitError } from "../../core/tools/cli/usage_error.ts";
import { ClusterUnreachableError } from "../../core/client/client_error.ts";
import {
  HostError,
  type HostErrorKind,
  sleep,
} from "../../core/platform/host/host.ts";
import { KafkaError } from "../../core/platform/wire/kafka/errors.ts";

export const waitFlags = {
  for: {
    kind: "duration",
    value: "TIME",
    doc: "Maximum time to wait; then exits with 5 (default: --timeout, or 5m)",
  },
  interval: {
    kind: "duration",
    value: "TIME",
    doc: "Polling interval (default 500ms)",
  },
} as const;

const FOR_MS = 300_000;
const INTERVAL_MS = 500;
const WORD_AFTER_MS = 3000;
const CONNECTION_FAILURES: readonly HostErrorKind[] = [
  "refused",
  "reset",
  "closed",
  "timedOut",
  "unresolved",
];

/**
 * Polls until the condition holds.
 *
 * @param missing Returns why the condition does not hold; `null` if it holds. Only the first
 * reason is printed, and each one for which it calls `announce`.
 * @throws {ExitError} `TIMED_OUT` with the last reason.
 */
export async function waitUntil(
  { host, note }: CommandContext,
  flags: {
    readonly for: number | undefined;
    readonly timeout: number | undefined;
    readonly interval: number | undefined;
  },
  missing: (announce: () => void) => Promise<string | null>,
): Promise<void> {
  const waitMs = flags.for ?? flags.timeout ?? FOR_MS;
  const startMs = host.clock.monotonicMs();
  const deadlineMs = startMs + waitMs;
  let hasSaid = false;
  const intervalMs = Math.max(flags.interval ?? INTERVAL_MS, 1);
  let reason: string | null = null;
  for (;;) {
    let isFailure = false;
    try {
      const leftMs = deadlineMs - host.clock.monotonicMs();
      const found = await withDeadline(
        host.clock,
        Math.max(leftMs, 1),
        missing(() => hasSaid = false),
        (): typeof LATE => LATE,
      );
      isFailure = found === LATE;
      reason = found === LATE
        ? reason ?? "the cluster has not responded"
        : found;
    } catch (error) {
      // Also wait for a cluster that is still starting, and for a stopped broker that is still registered.
      isFailure = error instanceof ClusterUnreachableError ||
        (error instanceof HostError &&
          CONNECTION_FAILURES.includes(error.kind)) ||
        (error instanceof KafkaError && error.retriable);
      if (!isFailure) throw error;
      reason = (error as Error).message;
    }
    if (reason === null) return;
    const nowMs = host.clock.monotonicMs();
    // Calls that wait for a broker are reported elsewhere.
    if (!hasSaid && !isFailure && nowMs - startMs >= WORD_AFTER_MS) {
      hasSaid = true;
      note(`waiting: ${reason}`);
    }
    const leftMs = deadlineMs - nowMs;
    if (leftMs <= 0) {
      throw new ExitError(
        ExitCode.TIMED_OUT,
        `${reason}, after ${waitMs / 1000} s`,
      );
    }
    await sleep(host.clock, Math.min(intervalMs, leftMs));
  }
}

const LATE = Symbol("late");
