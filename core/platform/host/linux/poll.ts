// Detects whether a pipe that this process writes to still has a reader. Normally only
// a write reveals that; poll does so when there is nothing to write.
//
// Source: poll(2): POLLERR at the write end of a pipe whose read end is closed.

const LIBRARIES = {
  linux: ["libc.so.6", "libc.so"],
  darwin: ["libSystem.B.dylib"],
} as const;
const POLL = {
  poll: { parameters: ["buffer", "usize", "i32"], result: "i32" },
} as const;
const POLLERR = 8;

let library: Deno.DynamicLibrary<typeof POLL> | null | undefined;

/** @returns True also if the system cannot tell. */
export function hasReader(fd: number): boolean {
  if (library === undefined) library = open();
  if (library === null) return true;
  // struct pollfd: the descriptor, the requested events, the returned events.
  const entry = new DataView(new ArrayBuffer(8));
  entry.setInt32(0, fd, true);
  const count = library.symbols.poll(entry, 1n, 0);
  return count !== 1 || (entry.getInt16(6, true) & POLLERR) === 0;
}

function open(): Deno.DynamicLibrary<typeof POLL> | null {
  const names = LIBRARIES[Deno.build.os as keyof typeof LIBRARIES] ?? [];
  for (const name of names) {
    try {
      return Deno.dlopen(name, POLL);
    } catch {
      // Try the next library name; without any, the state is unknown.
    }
  }
  return null;
}
