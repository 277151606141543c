// Lets a command wait for a registry that is restarting.

import { RegistryUnavailableError } from "../../processing/schemas/errors.ts";
import { retryingOutages } from "../../processing/schemas/registry/outage_retry.ts";
import type { WaitContext } from "../cli/command.ts";
import { untilInterrupted } from "../connection/wait_reporter.ts";

/**
 * Repeats a lookup for up to `limitMs`, and says once what it waits for.
 *
 * @param onlyIfBusy Whether an unreachable registry fails at once, as a wrong URL should.
 * @throws {ExitError} If the user interrupts it.
 */
export function waitingForRegistry<T>(
  context: WaitContext,
  limitMs: number,
  lookUp: () => Promise<T>,
  onlyIfBusy = false,
): Promise<T> {
  if (limitMs === 0) return lookUp();
  let owesNote = true;
  const isRetriable = (error: unknown): boolean => {
    if (
      !(error instanceof RegistryUnavailableError) ||
      onlyIfBusy && !error.isBusy || context.interrupted.aborted
    ) return false;
    if (owesNote) context.note(`waiting: ${error.message}`);
    owesNote = false;
    return true;
  };
  return untilInterrupted(
    context,
    retryingOutages(context.host.clock, limitMs, lookUp, isRetriable),
  );
}
