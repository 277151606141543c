// Listens for signals, and keeps `nohup` in effect.
//
// With its first listener for any signal, Deno installs a handler for SIGHUP that ends the
// process, even if the process was started with that signal ignored.

import { ignoreSignal, isSignalIgnored } from "../linux/posix.ts";

const SIGHUP = 1;

let ignoresHangups: boolean | undefined;

/** Like `Deno.addSignalListener`. Under `nohup`, a listener for SIGHUP never runs. */
export function addSignalListener(name: Deno.Signal, run: () => void): void {
  if (ignoresHangups === undefined) {
    ignoresHangups = wasStartedWithNohup();
    if (ignoresHangups) {
      Deno.addSignalListener("SIGHUP", () => {});
      // Child processes inherit only this.
      ignoreSignal(SIGHUP);
    }
  }
  if (name !== "SIGHUP" || !ignoresHangups) Deno.addSignalListener(name, run);
}

function wasStartedWithNohup(): boolean {
  try {
    // The lowest bit of the mask. This needs no FFI, which costs time at the start.
    return /^SigIgn:.*[13579bdf]$/m.test(
      Deno.readTextFileSync("/proc/self/status"),
    );
  } catch {
    return isSignalIgnored(SIGHUP);
  }
}
