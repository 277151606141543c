// Fast access to memory that threads share.

/** Keeps the shared memory alive as long as a view of it is. */
const owners = new WeakMap<ArrayBuffer, SharedArrayBuffer>();

/**
 * Bytes of shared memory. V8 copies to and from a SharedArrayBuffer with atomic moves, at
 * a ninth of the speed, so this is a plain buffer at the same address where FFI is allowed.
 */
export function sharedBytes(
  memory: SharedArrayBuffer,
  start: number,
  sizeBytes = memory.byteLength - start,
): Uint8Array {
  const bytes = new Uint8Array(memory, start, sizeBytes);
  try {
    const address = Deno.UnsafePointer.of(bytes as never)!;
    const plain = Deno.UnsafePointerView.getArrayBuffer(address, sizeBytes);
    owners.set(plain, memory);
    return new Uint8Array(plain);
  } catch {
    return bytes;
  }
}
