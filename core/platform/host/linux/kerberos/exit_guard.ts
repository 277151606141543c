// exit() runs the library's destructors, which destroy its mutexes. A call that is still in
// progress on another thread then fails an assertion, and SIGABRT replaces the exit code.

let callCount = 0;

/** Until `call` settles, an exit of the process skips the destructors. */
export async function guardExit<T>(call: Promise<T>): Promise<T> {
  if (callCount++ === 0) addEventListener("unload", skipDestructors);
  try {
    return await call;
  } finally {
    if (--callCount === 0) removeEventListener("unload", skipDestructors);
  }
}

/** The newest exit handler runs first, and gets the exit code. */
function skipDestructors(): void {
  if (Deno.build.os !== "linux") return;
  const { on_exit, _exit } = Deno.dlopen("libc.so.6", {
    on_exit: { parameters: ["pointer", "pointer"], result: "i32" },
    _exit: { type: "pointer" },
  }).symbols;
  on_exit(_exit, null);
}
