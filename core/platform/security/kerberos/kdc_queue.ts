// Limits the cost of a KDC that does not respond. A call of the library cannot be canceled,
// and occupies one of the runtime's threads for half a minute or more.

import { Serial } from "../../base/serial.ts";
import { withDeadline } from "../../host/deadline.ts";
import type { Clock } from "../../host/host.ts";
import { KerberosError } from "../../host/kerberos.ts";

/** Below a command's default timeout, so that its error names the KDC. */
const WAIT_MS = 5000;

/** Runs one call at a time. A late call still stores its ticket, which the caller's retry finds. */
export class KdcQueue {
  readonly #serial = new Serial();
  #runningSinceMs = Infinity;

  constructor(private readonly clock: Clock) {}

  /**
   * @param discard Frees a result that comes too late.
   * @throws {KerberosError} `kdcUnreachable` after the wait, and at once while a call is overdue.
   */
  async run<T>(
    call: () => Promise<T>,
    discard: (late: T) => void = () => {},
  ): Promise<T> {
    const { clock } = this;
    if (clock.monotonicMs() - this.#runningSinceMs >= WAIT_MS - 1) {
      throw timeout();
    }
    let isLate = false;
    const result = this.#serial.run(async () => {
      if (isLate) throw timeout();
      this.#runningSinceMs = clock.monotonicMs();
      try {
        return await call();
      } finally {
        this.#runningSinceMs = Infinity;
      }
    });
    return await withDeadline(clock, WAIT_MS, result, () => {
      isLate = true;
      result.then(discard, () => {});
      throw timeout();
    });
  }
}

function timeout(): KerberosError {
  return new KerberosError(
    "kdcUnreachable",
    `no response within ${WAIT_MS} ms`,
  );
}
