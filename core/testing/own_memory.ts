// Test files share a process, so its resident memory includes that of other files.

import { setFlagsFromString } from "node:v8";
import { runInNewContext } from "node:vm";

/**
 * Heap and buffers of this file's tests, including garbage. A limit on its growth must
 * hold even if no garbage is collected in between.
 */
export function ownBytes(): number {
  const { heapUsed, external } = Deno.memoryUsage();
  return heapUsed + external;
}

/** Like `ownBytes`, without garbage. */
export function retainedBytes(): number {
  setFlagsFromString("--expose-gc");
  const collect: () => void = runInNewContext("gc");
  // The second collection waits for the buffers that the first one frees in the background.
  collect();
  collect();
  return ownBytes();
}
