// The counters of share groups on one broker.

import { Histogram } from "./histogram.ts";
import { Meter, type Tick, tickFields } from "./meter.ts";

/** Counters of one group's writes to its dead-letter topic. */
class DeadLetterMeters {
  readonly records = new Meter();
  readonly produces = new Meter();
  readonly failedProduces = new Meter();
}

export class ShareMetrics {
  readonly fetchRequests = new Meter();
  /** These three count each partition of a request. */
  readonly failedFetchRequests = new Meter();
  readonly acknowledgeRequests = new Meter();
  readonly failedAcknowledgeRequests = new Meter();
  /** Sessions that ended with their connection. */
  readonly sessionEvictions = new Meter();
  /** Records, indexed by acknowledge type: gap, accept, release, reject, renew, release unseen. */
  readonly acknowledgements: readonly Meter[] = Array.from(
    { length: 6 },
    () => new Meter(),
  );
  readonly loadTimeMs = new Histogram();
  /** One for each share partition that this broker leads. */
  readonly lockTimeouts = new Set<Meter>();
  /** By group id. */
  readonly deadLetters = new Map<string, DeadLetterMeters>();

  deadLettersOf(groupId: string): DeadLetterMeters {
    let meters = this.deadLetters.get(groupId);
    if (meters === undefined) {
      this.deadLetters.set(groupId, meters = new DeadLetterMeters());
    }
    return meters;
  }

  tick(tick: Tick): void {
    for (const owner of [this, ...this.deadLetters.values()]) {
      tickFields(owner, tick);
    }
    for (const meter of [...this.acknowledgements, ...this.lockTimeouts]) {
      meter.tick(tick);
    }
  }
}
