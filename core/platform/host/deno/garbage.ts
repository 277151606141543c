// Collects garbage on request. V8 does so only when a thread allocates, so an idle one keeps what a burst has left.

/** Each asks another thread to collect. */
export const threadCollectors = new Set<() => void>();

let collect: ((options: object) => void) | null | undefined;

/** Collects on this thread, and shrinks its heap. Does nothing if the runtime does not allow it. */
export function collectGarbage(): void {
  if (collect === undefined) {
    process.getBuiltinModule("node:v8").setFlagsFromString("--expose-gc");
    collect =
      process.getBuiltinModule("node:vm").runInNewContext("globalThis.gc") ??
        null;
  }
  collect?.({ type: "major", execution: "sync", flavor: "last-resort" });
}
