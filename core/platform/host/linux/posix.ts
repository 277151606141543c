// The calls of the C library that kq needs on macOS too, and also with the fast paths off.
//
// Source: poll(2), pipe(7), lseek(2), getrlimit(2), sigaction(2), statfs(2).

const LIBRARIES = {
  linux: ["libc.so.6", "libc.so"],
  darwin: ["libSystem.B.dylib"],
} as const;
const CALLS = {
  poll: { parameters: ["buffer", "usize", "i32"], result: "i32" },
  sigaction: { parameters: ["i32", "buffer", "buffer"], result: "i32" },
  getrlimit: { parameters: ["i32", "buffer"], result: "i32" },
  setrlimit: { parameters: ["i32", "buffer"], result: "i32" },
  statfs: { parameters: ["buffer", "buffer"], result: "i32" },
} as const;
const SIGNAL_CALLS = {
  sigaction: CALLS.sigaction,
  signal: { parameters: ["i32", "pointer"], result: "pointer" },
  getpid: { type: "pointer" },
} as const;
const PIPE_CALLS = {
  ioctl: { parameters: ["i32", "usize", "buffer"], result: "i32" },
} as const;
const SEEK_CALLS = {
  lseek: { parameters: ["i32", "i64", "i32"], result: "i64" },
} as const;
type Posix = Deno.DynamicLibrary<typeof CALLS>["symbols"];

/** struct sigaction starts with the handler, and is smaller than this on every system. */
const SIGACTION_BYTES_MAX = 256;
const SIG_IGN = 1n;
const FIONREAD = 0x541bn;
const [SEEK_CUR, SEEK_END] = [1, 2];
const POLLOUT = 4;
const POLLERR = 8;
const POLLHUP = 16;
/** Linux's default for the highest limit of a process. */
const OPEN_FILES_WANTED = 1n << 20n;

let loaded: Posix | null | undefined;
let pipeCalls:
  | Deno.DynamicLibrary<typeof PIPE_CALLS>["symbols"]
  | null
  | undefined;

/**
 * Whether a pipe that this process writes to still has a reader, which normally only a write reveals.
 *
 * @returns True also if the system cannot tell.
 */
export function hasReader(fd: number): boolean {
  // struct pollfd: the descriptor, the requested events, the returned events.
  const entry = new DataView(new ArrayBuffer(8));
  entry.setInt32(0, fd, true);
  // macOS watches only descriptors with a requested event, and reports POLLHUP where Linux reports POLLERR.
  entry.setInt16(4, POLLOUT, true);
  return posix()?.poll(entry, 1n, 0) !== 1 ||
    (entry.getInt16(6, true) & (POLLERR | POLLHUP)) === 0;
}

/** The bytes in a pipe that its reader has not taken, also after it has gone. Only Linux tells a writer; elsewhere 0. */
export function unreadPipeBytes(fd: number): number {
  if (pipeCalls === undefined) {
    pipeCalls = Deno.build.os === "linux" ? open(PIPE_CALLS) : null;
  }
  const count = new Int32Array(new ArrayBuffer(4));
  return pipeCalls?.ioctl(fd, FIONREAD, count) === 0 ? count[0] : 0;
}

/** Moves a regular file's position to its end. @returns The former position; `null` if the system cannot do that. */
export function skipToEnd(fd: number): number | null {
  const calls = open(SEEK_CALLS);
  const position = Number(calls?.lseek(fd, 0n, SEEK_CUR) ?? -1);
  return position >= 0 && calls!.lseek(fd, 0n, SEEK_END) >= 0 ? position : null;
}

/** False also if the system cannot tell. */
export function isSignalIgnored(signal: number): boolean {
  const action = new BigUint64Array(new ArrayBuffer(SIGACTION_BYTES_MAX));
  return posix()?.sigaction(signal, null, action) === 0 &&
    action[0] === SIG_IGN;
}

/** @returns A function that restores the signal's handler. */
export function ignoreSignal(signal: number): () => void {
  return replaceHandler(signal, () => Deno.UnsafePointer.create(SIG_IGN));
}

/** How many files this process may open; `null` if the system cannot tell. */
export function openFilesLimit(): number | null {
  const limits = openFilesLimits();
  return limits === null ? null : Number(limits[0]);
}

/** Raises the soft limit of open files toward the hard limit. */
export function raiseOpenFilesLimit(): void {
  const [soft, hard] = openFilesLimits() ?? [0n, 0n];
  // macOS has a further limit, below its unlimited hard limit.
  for (
    let wanted = hard < OPEN_FILES_WANTED ? hard : OPEN_FILES_WANTED;
    wanted > soft;
    wanted /= 2n
  ) {
    if (
      posix()!.setrlimit(rlimitNofile(), BigUint64Array.of(wanted, hard)) === 0
    ) return;
  }
}

/**
 * Replaces a signal's handler with a function that has no effect. Unlike SIG_IGN, child processes do not inherit that.
 *
 * @returns A function that restores the handler.
 */
export function discardSignal(signal: number): () => void {
  return replaceHandler(signal, (noEffect) => noEffect);
}

function replaceHandler(
  signal: number,
  choose: (noEffect: Deno.PointerValue) => Deno.PointerValue,
): () => void {
  const system = open(SIGNAL_CALLS);
  const before = new Uint8Array(SIGACTION_BYTES_MAX);
  if (system?.sigaction(signal, null, before) !== 0) return () => {};
  system.signal(signal, choose(system.getpid));
  return () => void system.sigaction(signal, before, null);
}

interface Space {
  readonly totalBytes: number;
  readonly freeBytes: number;
}

/** See `Disk.space`. @throws The runtime's error, if the path cannot be reached. */
export function fileSystemSpace(path: string): Space {
  const struct = new BigUint64Array(new ArrayBuffer(128));
  const name = new TextEncoder().encode(`${path}\0`);
  if (Deno.build.os === "linux" && posix()?.statfs(name, struct) === 0) {
    return spaceOfStatfs(struct);
  }
  // The runtime reports only f_bsize, which is the unit of the counts on macOS.
  const { blocks, bavail, bsize } = process.getBuiltinModule("node:fs")
    .statfsSync(path);
  return { totalBytes: blocks * bsize, freeBytes: bavail * bsize };
}

/** Linux counts blocks in units of f_frsize. f_bsize is the best size for a transfer, which is far larger on virtiofs. */
export function spaceOfStatfs(struct: BigUint64Array): Space {
  const { 1: bsize, 2: blocks, 4: bavail, 9: frsize } = Array.from(
    struct,
    Number,
  );
  const unitBytes = frsize || bsize;
  return { totalBytes: blocks * unitBytes, freeBytes: bavail * unitBytes };
}

/** The soft and the hard limit. */
function openFilesLimits(): BigUint64Array | null {
  const limits = new BigUint64Array(new ArrayBuffer(16));
  return posix()?.getrlimit(rlimitNofile(), limits) === 0 ? limits : null;
}

function rlimitNofile(): number {
  return Deno.build.os === "darwin" ? 8 : 7;
}

function posix(): Posix | null {
  return loaded === undefined ? loaded = open(CALLS) : loaded;
}

function open<T extends Deno.ForeignLibraryInterface>(
  calls: T,
): Deno.DynamicLibrary<T>["symbols"] | null {
  for (const name of LIBRARIES[Deno.build.os as keyof typeof LIBRARIES] ?? []) {
    try {
      return Deno.dlopen(name, calls).symbols;
    } catch {
      // Try the next library name.
    }
  }
  return null;
}
