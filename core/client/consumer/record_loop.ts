// What the `for await` loops of all consumers have in common: only one runs at a time,
// it continues after an outage, and `close` waits for its body.

import { callStack } from "../../platform/base/call_stack.ts";
import { sleep } from "../../platform/host/host.ts";
import type { Cluster } from "../cluster.ts";
import { isCoordinatorFailure } from "../coordinator_calls.ts";

export class RecordLoop {
  isRunning = false;
  readonly #cluster: Cluster;
  /** The function that contains the loop, as `callStack` identifies it. */
  #owner: string | null = null;
  #onEnd: (() => void) | null = null;
  #hasReportedOutage = false;

  constructor(cluster: Cluster) {
    this.#cluster = cluster;
  }

  /** @throws {TypeError} If another loop is running. */
  begin(owner: string | null): void {
    if (this.isRunning) {
      throw new TypeError(
        "Only one for await loop may read a consumer at a time",
      );
    }
    this.isRunning = true;
    this.#owner = owner;
  }

  end(): void {
    this.isRunning = false;
    this.#onEnd?.();
  }

  /** Notes that records have arrived, so that the next outage is reported again. */
  noteProgress(): void {
    this.#hasReportedOutage = false;
  }

  /**
   * Backs off after a poll that failed because brokers are unavailable.
   *
   * @throws Any other error, and any error before the first contact with the cluster: the
   *   address may be wrong.
   */
  async backOff(error: unknown): Promise<void> {
    const { host, metadata, settings } = this.#cluster;
    if (!isCoordinatorFailure(error) || metadata.nodes.size === 0) throw error;
    if (!this.#hasReportedOutage) {
      host.warn?.(`The consumer keeps retrying: ${(error as Error).message}`);
    }
    this.#hasReportedOutage = true;
    await sleep(host.clock, settings.retryBackoff.firstMs);
  }

  /** Waits until a loop that was told to stop has ended, unless its own body awaits this. */
  async ended(timeoutMs: number): Promise<void> {
    if (!this.isRunning) return;
    await null;
    const isAwaitedByBody = this.#owner !== null &&
      callStack().includes(this.#owner);
    if (isAwaitedByBody || !this.isRunning) return;
    const { host } = this.#cluster;
    await new Promise<void>((resolve) => {
      const cancel = host.clock.after(timeoutMs, () => {
        host.warn?.(
          `close: the loop body did not finish within ${timeoutMs} ms, so its record ` +
            "counts as not processed. Pass a larger timeoutMs; in the body, do not await close()",
        );
        resolve();
      });
      this.#onEnd = () => {
        cancel();
        resolve();
      };
    });
  }
}
