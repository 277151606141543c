// Returns memory to the system once a burst is over. That holds the event loop briefly,
// so it happens only on a quiet broker that has grown, or has lost many connections.
//
// Any collection on a quiet broker also drops the object shapes of requests, and with them the
// optimized code of the request path. So the growth must matter in relation to the node's limit.

import { MIB, SECOND_MS } from "../../platform/base/units.ts";
import type { Clock } from "../../platform/host/host.ts";
import type { Vitals } from "../../platform/host/vitals.ts";

const INTERVAL_MS = 10 * SECOND_MS;
/** The share of an interval for which a quiet broker's event loop is busy. */
const QUIET_SHARE = 0.1;
/** The least growth that is released: a share of the node's limit, within these bounds. */
const GROWTH_MIN = { share: 1 / 16, minBytes: 32 * MIB, maxBytes: 256 * MIB };
/** A larger heap takes longer to collect. */
const GROWTH_MIN_SHARE = 0.2;
const CLOSED_CONNECTIONS_MIN = 200;

interface ReleaseOptions {
  readonly clock: Clock;
  readonly vitals: Pick<Vitals, "residentBytes" | "loopBusySeconds">;
  /** The broker's memory limit; `Infinity` if that is unknown. */
  readonly limitBytes: number;
  readonly connectionCount: () => number;
  readonly release: () => void;
}

/** @returns A function that stops it. */
export function releaseMemoryAfterBursts(options: ReleaseOptions): () => void {
  const { clock, vitals } = options;
  const growthMinBytes = Math.min(
    Math.max(options.limitBytes * GROWTH_MIN.share, GROWTH_MIN.minBytes),
    GROWTH_MIN.maxBytes,
  );
  const startBytes = vitals.residentBytes();
  let busySeconds = vitals.loopBusySeconds();
  // Both since the last release.
  let lowestBytes = startBytes;
  let mostConnections = 0;
  let hasReleased = false;
  const check = () => {
    stop = clock.after(INTERVAL_MS, check);
    const busyBefore = busySeconds;
    busySeconds = vitals.loopBusySeconds();
    const residentBytes = vitals.residentBytes();
    const count = options.connectionCount();
    lowestBytes = Math.min(lowestBytes, residentBytes);
    mostConnections = Math.max(mostConnections, count);
    const isQuiet =
      (busySeconds - busyBefore) * SECOND_MS < INTERVAL_MS * QUIET_SHARE;
    // What a release has left is the new baseline, unless the next burst has begun.
    if (hasReleased && isQuiet) lowestBytes = residentBytes;
    hasReleased = false;
    const hasGrown = residentBytes - lowestBytes >
      Math.max(growthMinBytes, lowestBytes * GROWTH_MIN_SHARE);
    const haveLeft = residentBytes - startBytes > growthMinBytes &&
      mostConnections - count > Math.max(CLOSED_CONNECTIONS_MIN, count);
    if (!isQuiet || !(hasGrown || haveLeft)) return;
    options.release();
    hasReleased = true;
    mostConnections = count;
  };
  let stop = clock.after(INTERVAL_MS, check);
  return () => stop();
}
