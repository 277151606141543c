// Files of tests share a process, so its resident memory tells of their neighbours too.

/** Heap and buffers of this file's tests alone, garbage included. */
export function ownBytes(): number {
  const { heapTotal, external } = Deno.memoryUsage();
  return heapTotal + external;
}
