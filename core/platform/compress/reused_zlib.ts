// Compresses or decompresses gzip and zstd into the caller's memory, with one native context.
//
// The public functions of node:zlib create a stream, a context and output buffers for
// every call, which is half of the CPU time for a batch of 128 kB. This uses the stream's
// private handle instead. It accepts only complete input without errors; everything else,
// and a runtime without that handle, is left to the public functions.

interface Handle {
  onerror: () => void;
  reset(): void;
  writeSync(
    flush: number,
    source: Uint8Array,
    sourceStart: number,
    sourceBytes: number,
    target: Uint8Array,
    targetStart: number,
    targetBytes: number,
  ): void;
}

/** The private fields of a zlib stream. */
interface Internals {
  readonly _handle?: Handle;
  /** The bytes left in the target and in the source after a write. */
  readonly _writeState?: Uint32Array;
  readonly _finishFlushFlag?: number;
}

export class ReusedStream {
  readonly #stream: Internals;
  #hasFailed = false;

  /** @param stream A new stream of node:zlib. */
  constructor(stream: object) {
    this.#stream = stream;
    const handle = this.#stream._handle;
    if (handle) handle.onerror = () => void (this.#hasFailed = true);
  }

  /** @returns A view of `target`; `null` if the input is invalid or the output does not fit. */
  process(source: Uint8Array, target: Uint8Array): Uint8Array | null {
    const { _handle: handle, _writeState: left, _finishFlushFlag: finish } =
      this.#stream;
    if (!handle || !left || finish === undefined) return null;
    this.#hasFailed = false;
    left.fill(0);
    try {
      handle.reset();
      handle.writeSync(
        finish,
        source,
        0,
        source.length,
        target,
        0,
        target.length,
      );
    } catch {
      return null;
    }
    const isComplete = !this.#hasFailed && left[0] > 0 && left[1] === 0;
    return isComplete ? target.subarray(0, target.length - left[0]) : null;
  }
}
