// Linux's statistics and controls for sharing the cores among threads.
//
// Source: proc_stat(5), Linux "Scheduler Statistics", nice(2).

import { usesTuningCalls } from "./fast_paths.ts";
import { linux } from "./libc.ts";

const MS_PER_TICK = 10;
/** Such a thread gets a quarter of a core that it shares with the main thread. */
const BACKGROUND_NICE_STEPS = 5;

/** The idle time of all cores since boot; `null` if it is unknown. */
export function idleCoreMs(): number | null {
  try {
    // The columns: user, nice, system, idle, iowait.
    const [, idle, iowait] = /^cpu +\d+ \d+ \d+ (\d+) (\d+)/
      .exec(Deno.readTextFileSync("/proc/stat"))!;
    return (Number(idle) + Number(iowait)) * MS_PER_TICK;
  } catch {
    return null;
  }
}

/** Implements `Threads.preemptedMs`. */
export function preemptedMs(): number {
  try {
    // The columns: nanoseconds on a core, nanoseconds on a run queue.
    const text = Deno.readTextFileSync("/proc/thread-self/schedstat");
    return Number(text.split(" ")[1]) / 1e6 || 0;
  } catch {
    return 0;
  }
}

/** Lets other threads go before the calling one. On Linux, each thread has its own nice value. */
export function lowerThreadPriority(): void {
  if (usesTuningCalls()) linux()?.nice(BACKGROUND_NICE_STEPS);
}
