// Identifies the functions on the call stack, by V8's stack trace API.

interface CallSite {
  getFileName(): string | null | undefined;
  getFunctionName(): string | null;
  /** Deno does not have these two. */
  getEnclosingLineNumber?(): number | null;
  getEnclosingColumnNumber?(): number | null;
}

/**
 * An id for the calling function and for each of its callers; `null` where the runtime
 * cannot tell functions apart. After an `await`, the callers are those that await it.
 */
export function callStack(): (string | null)[] {
  const original: unknown = Reflect.get(Error, "prepareStackTrace");
  // An assignment would throw if `Error` is frozen, as with `node --frozen-intrinsics`.
  Reflect.set(
    Error,
    "prepareStackTrace",
    (_: Error, sites: CallSite[]) => sites,
  );
  const sites: unknown = new Error().stack;
  Reflect.set(Error, "prepareStackTrace", original);
  return Array.isArray(sites) ? sites.slice(1).map(idOf) : [];
}

function idOf(site: CallSite): string | null {
  const line = site.getEnclosingLineNumber?.();
  const name = line
    ? `${line}:${site.getEnclosingColumnNumber?.()}`
    : site.getFunctionName();
  return name ? `${site.getFileName()}:${name}` : null;
}
