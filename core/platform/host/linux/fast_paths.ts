// The switch for everything that kq does through the C library for speed.

/**
 * Whether to use sendfile, direct socket calls, SCHED_BATCH, Reno on loopback, TLS and send
 * threads, libzstd and the CRC instruction. `KQ_FAST_PATHS=off` selects the code that macOS runs.
 */
export function usesFastPaths(): boolean {
  return Deno.build.os === "linux" &&
    !/^(off|false|no|0)$/i.test(Deno.env.get("KQ_FAST_PATHS") ?? "");
}
