// Counts renames, truncations and removals of log files, in memory that all threads share.
//
// Another thread that reads a range compares the count after its read with the count at
// which the main thread last verified the range. If they are equal, it has read the right bytes.

let count: Int32Array<SharedArrayBuffer> | null = null;

/** The counter, in element 0. Counting begins with the first call. */
export function fileChangeCount(): Int32Array<SharedArrayBuffer> {
  return count ??= new Int32Array(new SharedArrayBuffer(4));
}

/** Call on the main thread before a file's bytes are replaced, or its path can name another file. */
export function noteFileChange(): void {
  if (count !== null) Atomics.add(count, 0, 1);
}
