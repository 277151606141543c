// Identifies the functions on the call stack, by V8's stack trace API.

interface CallSite {
  getFileName(): string | null | undefined;
  getFunctionName(): string | null;
  isAsync(): boolean;
  /** Deno does not have these two. */
  getEnclosingLineNumber?(): number | null;
  getEnclosingColumnNumber?(): number | null;
}

export interface StackFrame {
  /** Empty for a built-in function. */
  readonly file: string;
  readonly name: string;
  /** Tells the function from others in its file; empty for an anonymous function in Deno. */
  readonly id: string;
  /** Whether the function awaits the previous frame, instead of calling it. */
  readonly isAsync: boolean;
}

const FRAMES_MAX = 16;

/** The calling function and its callers. After an `await`, the callers are those that await it. */
export function callStack(): StackFrame[] {
  const temporary = {
    prepareStackTrace: (_: Error, sites: CallSite[]) => sites,
    stackTraceLimit: FRAMES_MAX,
  };
  const originals = Object.keys(temporary).map((key): [string, unknown] => [
    key,
    Reflect.get(Error, key),
  ]);
  setOnError(Object.entries(temporary));
  const sites: unknown = new Error().stack;
  setOnError(originals);
  return Array.isArray(sites) ? sites.slice(1).map(frameOf) : [];
}

/** Whether a frame is in the code of Node or Deno. */
export function isRuntimeFrame({ file }: StackFrame): boolean {
  return /^(node|ext):/.test(file);
}

/** An assignment would throw if `Error` is frozen, as with `node --frozen-intrinsics`. */
function setOnError(properties: readonly [string, unknown][]): void {
  for (const [key, value] of properties) Reflect.set(Error, key, value);
}

function frameOf(site: CallSite): StackFrame {
  const line = site.getEnclosingLineNumber?.();
  const name = site.getFunctionName() ?? "";
  return {
    file: site.getFileName() ?? "",
    name,
    id: line ? `${line}:${site.getEnclosingColumnNumber?.()}` : name,
    isAsync: site.isAsync(),
  };
}
