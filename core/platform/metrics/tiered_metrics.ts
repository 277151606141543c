// The counters of tiered storage on one broker.

import { Meter } from "./meter.ts";

export class TieredMetrics {
  readonly copyRequests = new Meter();
  readonly copyBytes = new Meter();
  readonly copyErrors = new Meter();
  readonly fetchRequests = new Meter();
  readonly fetchBytes = new Meter();
  readonly fetchErrors = new Meter();
  readonly deleteRequests = new Meter();
  readonly deleteErrors = new Meter();
}
