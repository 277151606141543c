// The memory of this process.

import { cgroupLimitBytes } from "../linux/cgroup.ts";
import type { Memory } from "../memory.ts";

export const denoMemory: Memory = {
  limitBytes: () =>
    Math.min(cgroupLimitBytes(textOf), machineBytes() || Infinity),
};

/** 0 if it is unknown, as in a sandbox that hides it. */
function machineBytes(): number {
  try {
    return Deno.systemMemoryInfo().total;
  } catch {
    return 0;
  }
}

function textOf(path: string): string {
  try {
    return Deno.readTextFileSync(path);
  } catch {
    return "";
  }
}
