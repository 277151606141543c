// Test files share a process, so its resident memory includes that of other files.

/** Heap and buffers of this file's tests only, including garbage. */
export function ownBytes(): number {
  const { heapTotal, external } = Deno.memoryUsage();
  return heapTotal + external;
}
