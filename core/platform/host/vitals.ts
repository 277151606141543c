// System and runtime statistics of a server's process. Simulated servers have none.

/** Each is `NaN` where the system does not say. */
export interface Vitals {
  /** How long the event loop has run, or has waited for a processor. */
  loopBusySeconds(): number;
  /** Of all threads. */
  processorSeconds(): number;
  processorCount(): number;
  loadAverage(): number;
  threadCount(): number;
  openFileCount(): number;
  openFilesMax(): number;
  residentBytes(): number;
  virtualBytes(): number;
  /** What has reached a device, not just the page cache. */
  diskBytes(direction: "read" | "write"): number;
  /** Of JavaScript's objects, and of the buffers beside them. */
  heap(): Readonly<
    Record<"usedBytes" | "takenBytes" | "externalBytes", number>
  >;
  heapMaxBytes(): number;
  /** By kind, since they were first asked for. */
  collections(): Iterable<Collections>;
  /** Times that the event loop was at least 100 ms late. */
  readonly loopStalls: Delays;
  /** Synchronous disk calls that took at least 100 ms. */
  readonly slowDiskCalls: Delays;
}

/** Totals since the start of the process. */
export interface Delays {
  readonly count: number;
  readonly seconds: number;
}

/** Runs of the garbage collector. */
export interface Collections {
  readonly kind: string;
  count: number;
  seconds: number;
}
