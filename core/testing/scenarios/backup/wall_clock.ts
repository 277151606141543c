// Lets days pass for a backup process, but not for the cluster.

import type { Clock } from "../../../platform/host/host.ts";

/** The same timers, with another time of day. */
export function withWallClock(
  clock: Clock,
  change: (wallMs: number) => number,
): Clock {
  return new Proxy(clock, {
    get: (_, name: keyof Clock) =>
      name === "wallMs"
        ? () => change(clock.wallMs())
        : (clock[name] as () => unknown)?.bind(clock),
  });
}
