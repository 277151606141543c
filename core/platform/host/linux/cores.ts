// What Linux tells and allows about sharing the cores among threads.
//
// Source: proc_stat(5), nice(2).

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

/** Lets other threads go before the calling one. On Linux, each thread has its own nice value. */
export function lowerThreadPriority(): void {
  linux()?.nice(BACKGROUND_NICE_STEPS);
}
