// The monotonic clock through the C library. A request reads it about ten times, and
// `performance.now()` costs three times as much as this call.
//
// Source: clock_gettime(2).

import { linux } from "./libc.ts";

const CLOCK_MONOTONIC = 1;

/** A struct timespec of two 64-bit fields; their low halves are enough. */
const time = new Uint32Array(new ArrayBuffer(16));
let address: Deno.PointerValue = null;
let originMs = 0;

/** Like `performance.now()`, with the same origin. */
export function monotonicMs(): number {
  const system = linux();
  if (system === null) return performance.now();
  if (address === null) {
    address = Deno.UnsafePointer.of(time);
    originMs = findOriginMs();
  }
  system.clock_gettime(CLOCK_MONOTONIC, address);
  return time[0] * 1000 + time[2] / 1e6 - originMs;
}

/** The closest of several comparisons: the thread may lose its core during one. */
function findOriginMs(): number {
  let bestMs = -Infinity;
  for (let count = 0; count < 5; count++) {
    bestMs = Math.max(bestMs, monotonicMs() - performance.now());
  }
  return bestMs;
}
