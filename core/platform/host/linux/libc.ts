// The Linux system calls that Deno does not offer, through the C library.

import { errnoError } from "../deno/error.ts";
import { usesFastPaths } from "./fast_paths.ts";

const CALLS = {
  __errno_location: { parameters: [], result: "pointer" },
  open: { parameters: ["buffer", "i32"], result: "i32" },
  access: { parameters: ["buffer", "i32"], result: "i32" },
  close: { parameters: ["i32"], result: "i32" },
  fcntl: { parameters: ["i32", "i32"], result: "i32" },
  fcntlLock: {
    name: "fcntl",
    parameters: ["i32", "i32", "buffer"],
    result: "i32",
  },
  write: { parameters: ["i32", "buffer", "usize"], result: "i32" },
  pread: { parameters: ["i32", "buffer", "usize", "i64"], result: "i32" },
  pwrite: { parameters: ["i32", "buffer", "usize", "i64"], result: "i32" },
  pwriteOffLoop: {
    name: "pwrite",
    parameters: ["i32", "buffer", "usize", "i64"],
    result: "i32",
    nonblocking: true,
  },
  preadv2: {
    parameters: ["i32", "buffer", "i32", "i64", "i32"],
    result: "i32",
  },
  clock_gettime: { parameters: ["i32", "pointer"], result: "i32" },
  statx: {
    parameters: ["i32", "buffer", "i32", "u32", "buffer"],
    result: "i32",
  },
  getpagesize: { parameters: [], result: "i32" },
  lseek: { parameters: ["i32", "i64", "i32"], result: "i64" },
  cachestat: {
    name: "syscall",
    parameters: ["i32", "i32", "buffer", "buffer", "u32"],
    result: "i32",
  },
  // Linux moves less than 2 GiB in a call, and small numbers are the cheaper ones.
  recv: { parameters: ["i32", "buffer", "usize", "i32"], result: "i32" },
  send: { parameters: ["i32", "buffer", "usize", "i32"], result: "i32" },
  sendfile: { parameters: ["i32", "i32", "buffer", "usize"], result: "i32" },
  setsockopt: {
    parameters: ["i32", "i32", "i32", "buffer", "u32"],
    result: "i32",
  },
  getsockopt: {
    parameters: ["i32", "i32", "i32", "buffer", "buffer"],
    result: "i32",
  },
  getpeername: { parameters: ["i32", "buffer", "buffer"], result: "i32" },
  getsockname: { parameters: ["i32", "buffer", "buffer"], result: "i32" },
  mallopt: { parameters: ["i32", "i32"], result: "i32" },
  nice: { parameters: ["i32"], result: "i32" },
  sendfileOffLoop: {
    name: "sendfile",
    parameters: ["i32", "i32", "buffer", "usize"],
    result: "i32",
    nonblocking: true,
  },
  fadviseOffLoop: {
    name: "posix_fadvise",
    parameters: ["i32", "i64", "i64", "i32"],
    result: "i32",
    nonblocking: true,
  },
} as const;

export type Linux = Deno.DynamicLibrary<typeof CALLS>["symbols"];

const O_CLOEXEC = 0o2000000;
const F_OK = 0;
const ENOENT = 2;
const O_DSYNC = 0o10000;
const O_DIRECT = globalThis.Deno?.build.arch === "aarch64" ? 0o200000 : 0o40000;
const ACCESS = {
  read: 0,
  write: 1,
  update: 2,
  writeDirect: 1 | O_DIRECT | O_DSYNC,
};
const utf8 = new TextEncoder();
/** PATH_MAX. */
const pathBytes = new Uint8Array(4096);

let loaded: Linux | null | undefined;

/** `null` on other systems, with another C library, or without permission to call it. */
export function linux(): Linux | null {
  return loaded === undefined ? loaded = load() : loaded;
}

/** Binds each function at its first use: the runtime compiles code for each, and a short command needs few. */
function load(): Linux | null {
  if (!usesFastPaths()) return null;
  const system = {} as Linux;
  for (const [name, call] of Object.entries(CALLS)) {
    let bound: unknown;
    Object.defineProperty(system, name, {
      get: () =>
        bound ??= Deno.dlopen("libc.so.6", { [name]: call }).symbols[name],
    });
  }
  try {
    // Now, because binding it after a failed call could change errno.
    system.__errno_location();
    return system;
  } catch {
    return null;
  }
}

/** @returns Below 0 if the file cannot be opened. */
export function openDescriptor(
  system: Linux,
  path: string,
  to: keyof typeof ACCESS,
): number {
  return encodePath(path) ? system.open(pathBytes, ACCESS[to] | O_CLOEXEC) : -1;
}

/** True if a path is known to name nothing. Deno finds that out with an exception, at 20 times the cost. */
export function isKnownMissing(path: string): boolean {
  const system = linux();
  return system !== null && encodePath(path) &&
    system.access(pathBytes, F_OK) !== 0 && lastErrno(system) === ENOENT;
}

/** @returns False if this path cannot be passed to the C library. */
function encodePath(path: string): boolean {
  return !path.includes("\0") &&
    utf8.encodeInto(`${path}\0`, pathBytes).read > path.length;
}

/** The errno of this thread's last failed call. */
export function lastErrno(system: Linux): number {
  return new Deno.UnsafePointerView(system.__errno_location()!).getInt32();
}

/** The error of this thread's last failed call, with Node's `code` and `errno`. */
export function lastError(): Error {
  return errnoError(-lastErrno(linux()!));
}
