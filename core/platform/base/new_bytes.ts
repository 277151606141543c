// Cheap allocation of many short byte arrays: keys, counts, words.
//
// A new Uint8Array costs about a microsecond, whatever its size; a slice of a larger
// one costs a tenth of that.

/** Small, since one surviving slice keeps all of it alive. */
const WHOLE_BYTES = 8192;
const PIECE_BYTES_MAX = 512;

let whole = new ArrayBuffer(WHOLE_BYTES);
let position = 0;

/** A zeroed byte array, like `new Uint8Array(size)` except for its `buffer`. */
export function newBytes(size: number): Uint8Array<ArrayBuffer> {
  if (size > PIECE_BYTES_MAX) return new Uint8Array(size);
  if (position + size > WHOLE_BYTES) {
    whole = new ArrayBuffer(WHOLE_BYTES);
    position = 0;
  }
  const start = position;
  position += size;
  return new Uint8Array(whole, start, size);
}
