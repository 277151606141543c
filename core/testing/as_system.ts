// Runs the branches for another operating system.

/** Runs a synchronous step while the runtime reports this system. */
export function asSystem<T>(os: typeof Deno.build.os, step: () => T): T {
  const { build } = Deno;
  Object.defineProperty(Deno, "build", { value: { ...build, os } });
  try {
    return step();
  } finally {
    Object.defineProperty(Deno, "build", { value: build });
  }
}
