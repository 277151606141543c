// The switch for everything that kq does through the C library for speed.

/**
 * Whether to use sendfile, direct socket calls, SCHED_BATCH, Reno on loopback, TLS and send
 * threads, libzstd and the CRC instruction. `KQ_FAST_PATHS=off` selects the code that macOS runs.
 */
export function usesFastPaths(): boolean {
  return Deno.build.os === "linux" &&
    !/^(off|false|no|0)$/i.test(Deno.env.get("KQ_FAST_PATHS") ?? "");
}

let allowsTuning: boolean | undefined;

/**
 * Whether to make the optional calls that hardened services deny: sched_setscheduler,
 * setpriority and cachestat. systemd's filters kill the process by default, and a process
 * cannot read its own filter. `KQ_FAST_PATHS=all` states that a denied call only fails.
 */
export function usesTuningCalls(): boolean {
  return allowsTuning ??= usesFastPaths() &&
    (Deno.env.get("KQ_FAST_PATHS") === "all" || !mayBeFiltered());
}

function mayBeFiltered(): boolean {
  try {
    return /^Seccomp:\s*[1-9]/m.test(
      Deno.readTextFileSync("/proc/self/status"),
    );
  } catch {
    return true;
  }
}
