// Acknowledges the records of a share consumer's `for await` loop, and reports what the
// loop body cannot see: records that are out of attempts, and unconfirmed accepts.

import type { Cluster } from "../cluster.ts";
import type { ShareRecord } from "./acquired_records.ts";
import { FailureBackoff } from "./failure_backoff.ts";
import type { HeldRecords } from "./held_records.ts";
import { deliveryText, RecordFates } from "./record_fates.ts";
import type { ShareSettings } from "./share_settings.ts";

export class LoopOutcomes {
  readonly backoff: FailureBackoff;
  readonly #cluster: Cluster;
  readonly #held: HeldRecords;
  readonly #fates: RecordFates;
  readonly #reports = new Set<Promise<void>>();
  /** Neighboring records share their outcome. */
  #lastOutcome: Promise<Error | null> | null = null;

  /** @param isBusy Whether the loop body is running. */
  constructor(
    cluster: Cluster,
    settings: ShareSettings,
    held: HeldRecords,
    isBusy: () => boolean,
  ) {
    this.#cluster = cluster;
    this.#held = held;
    this.#fates = new RecordFates(cluster, settings.groupId);
    this.backoff = new FailureBackoff({
      clock: cluster.host.clock,
      maxMs: settings.failureBackoffMaxMs,
      fates: this.#fates,
      held,
      warn: (message) => cluster.host.warn?.(message),
      isBusy,
    });
  }

  accept(record: ShareRecord): void {
    const outcome = this.#held.acknowledge(record, "accept");
    this.backoff.succeeded();
    if (outcome === this.#lastOutcome) return;
    this.#lastOutcome = outcome;
    outcome.then((error) => {
      if (error === null) return;
      this.#cluster.host.warn?.(
        `Finished records from ${
          deliveryText(record)
        } may be delivered again: ${error.message}`,
      );
    });
  }

  /** Releases a record after its retry delay. */
  fail(record: ShareRecord): void {
    const wasProbing = this.backoff.isProbing;
    this.backoff.failed(record, () => {
      if (this.#held.has(record)) this.#held.acknowledge(record, "release");
    });
    const { host } = this.#cluster;
    if (this.backoff.isProbing && !wasProbing) {
      host.warn?.(
        "Records keep failing; the loop slows down until one succeeds",
      );
    }
    if (record.deliveryCount > 1) this.report(record, "release");
  }

  /** Warns if a record is out of attempts, or is rejected without a dead-letter topic. */
  report(record: ShareRecord, type: "release" | "reject"): void {
    const report = this.#fates.of(record, type).then((fate) => {
      this.#reports.delete(report);
      if (fate === null || (type === "reject" && !fate.isDiscarded)) return;
      this.#cluster.host.warn?.(`${deliveryText(record)}: ${fate.text}`);
    });
    this.#reports.add(report);
  }

  /** Waits until the records that have failed for good are reported. */
  async reported(): Promise<void> {
    await Promise.all(this.#reports);
  }

  /** Waits for the acknowledgements and reports so far. */
  async settled(): Promise<void> {
    await Promise.all([this.#held.settled(), this.reported()]);
  }
}
