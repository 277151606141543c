// Reads file ranges into the page cache on other threads, so that the event loop does not
// wait for the device, and reads ahead while a response is sent.
//
// Probing a range costs several system calls. It is therefore done for every read only for
// a while after one waited for the device or missed the page cache, and otherwise once a second per file.

import type { FileRange } from "../../base/file_range.ts";
import { MINUTE_MS } from "../../base/units.ts";
import { monotonicMs } from "./clock.ts";
import { type Linux, linux, openDescriptor } from "./libc.ts";
import { bringIn, isOnDeviceOnly, lacksPages, uncache } from "./page_cache.ts";
import { WarmRanges, wholeParts } from "./warm_ranges.ts";

const PROBING_MS = MINUTE_MS;
const SAMPLE_MS = 1000;
/** After a slow read, unless a probe finds a missing range meanwhile. */
const SUSPICION_MS = 5000;
/** The pause after a range was still missing once it had been read. */
const SUSPENDED_MS = 1000;
/** Loads share the runtime's threads with fsync, which must not queue behind them. */
const LOADS_IN_FLIGHT_MAX = 8;
/** A read that took longer counts as cold, whatever the kernel has counted. */
const PREEMPTED_MAX_MS = 20;

let probingUntilMs = -Infinity;
/** As of the last slow read. */
let deviceReadBytes = 0;
let suspendedUntilMs = -Infinity;
/** The files that were probed in the current period. */
const sampledPaths = new Set<string>();
let sampledUntilMs = -Infinity;
/** The last load that was started for each path. */
const loads = new Map<string, Promise<void>>();
const warmRanges = new WarmRanges();
const waitingLoads: (() => void)[] = [];
let inFlightCount = 0;
/** Stacked file systems report no cached pages at all. */
let trustsPageCounts = true;

/** A range was missing from the page cache. */
export function noteColdRead(): void {
  probingUntilMs = monotonicMs() + PROBING_MS;
}

/** A read was slow. It waited for the device, or the thread only lost its core meanwhile. */
export function noteSlowRead(durationMs: number): void {
  const beforeBytes = deviceReadBytes;
  deviceReadBytes = readDeviceBytes();
  // Some file systems count no bytes; NaN differs from itself.
  if (deviceReadBytes !== beforeBytes || durationMs > PREEMPTED_MAX_MS) {
    probingUntilMs = Math.max(probingUntilMs, monotonicMs() + SUSPICION_MS);
  }
}

/** What this thread has read from devices so far; NaN if the kernel does not count it. */
function readDeviceBytes(): number {
  try {
    const counters = Deno.readTextFileSync("/proc/thread-self/io");
    return Number(/^read_bytes: (\d+)$/m.exec(counters)?.[1]);
  } catch {
    return NaN;
  }
}

/** Implements `Disk.isReadingCold`. Without a path: whether every read is probed now. */
export function isReadingCold(path?: string): boolean {
  const nowMs = monotonicMs();
  if (nowMs < suspendedUntilMs) return false;
  if (nowMs < probingUntilMs) return true;
  if (path === undefined) return false;
  if (nowMs >= sampledUntilMs) {
    sampledUntilMs = nowMs + SAMPLE_MS;
    sampledPaths.clear();
  }
  return sampledPaths.size < sampledPaths.add(path).size;
}

/** Implements `Disk.prefetch`. */
export function prefetch(
  range: FileRange,
  aheadBytes: number,
): Promise<void> | null {
  const system = linux();
  if (system === null || range.sizeBytes <= 0) return null;
  const { path, position, sizeBytes } = range;
  const wanted = { path, position, sizeBytes: sizeBytes + aheadBytes };
  const nowMs = monotonicMs();
  if (nowMs < suspendedUntilMs || warmRanges.has(wanted, nowMs)) return null;
  const file = openDescriptor(system, path, "read");
  if (file < 0) return null;
  const ahead = {
    ...range,
    position: position + sizeBytes,
    sizeBytes: aheadBytes,
    isReadOnce: false,
  };
  const isCold = isMissing(system, file, range);
  const readsAhead = aheadBytes > 0 && (isCold ||
    (!loads.has(path) && isMissing(system, file, ahead)));
  if (!isCold && !loads.has(path) && !readsAhead) {
    const whole = wholeParts(wanted);
    if (!isMissing(system, file, whole)) warmRanges.add(whole);
    else if (position === 0) warmRanges.addStart(path, wanted.sizeBytes);
  }
  system.close(file);
  if (!isCold && !readsAhead) return null;
  noteColdRead();
  if (range.isReadOnce) void uncache(path, position);
  const loaded = isCold ? enqueue(system, range) : null;
  if (readsAhead) void enqueue(system, ahead);
  return loaded;
}

function isMissing(system: Linux, file: number, range: FileRange): boolean {
  return (trustsPageCounts &&
    lacksPages(system, file, range.position, range.sizeBytes)) ||
    lacksEnds(system, file, range);
}

/** Probes the first and the last byte. It also detects pages that are still being read. */
function lacksEnds(
  system: Linux,
  file: number,
  { position, sizeBytes }: FileRange,
): boolean {
  return isOnDeviceOnly(system, file, position + sizeBytes - 1) ||
    isOnDeviceOnly(system, file, position);
}

/** Loads a range after the earlier ones of its file, which often include it. */
function enqueue(system: Linux, range: FileRange): Promise<void> {
  const loaded: Promise<void> = Promise.resolve(loads.get(range.path)).then(
    async () => {
      if (inFlightCount < LOADS_IN_FLIGHT_MAX) inFlightCount++;
      else await new Promise<void>((start) => waitingLoads.push(start));
      await load(system, range);
      const next = waitingLoads.shift();
      if (next === undefined) inFlightCount--;
      else next();
      if (loads.get(range.path) === loaded) loads.delete(range.path);
    },
  );
  loads.set(range.path, loaded);
  return loaded;
}

async function load(system: Linux, range: FileRange): Promise<void> {
  const file = openDescriptor(system, range.path, "read");
  if (file < 0) return;
  await bringIn(system, file, range.position, range.sizeBytes);
  // After an I/O error, or without space in the cache, callers must fall back to reading
  // by themselves.
  if (lacksEnds(system, file, range)) {
    suspendedUntilMs = monotonicMs() + SUSPENDED_MS;
  } else if (lacksPages(system, file, range.position, 1)) {
    trustsPageCounts = false;
  }
  system.close(file);
}
