// The operating system. The library also loads this file outside Deno.

/** Whether this process runs on Windows. */
export function isWindows(): boolean {
  // In Deno, the first use of `process` loads Node's modules.
  return typeof Deno === "undefined"
    ? globalThis.process?.platform === "win32"
    : Deno.build.os === "windows";
}
