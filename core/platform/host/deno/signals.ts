// Listens for signals, keeps `nohup` in effect, and shares signals with an application in this process.
//
// With its first listener for any signal, Deno installs a handler for SIGHUP that ends the
// process, even if the process was started with that signal ignored.

import { ignoreSignal, isSignalIgnored } from "../linux/posix.ts";
import { cheapTimer } from "./first_timers.ts";
import { isWindows } from "./system.ts";

const SIGHUP = 1;
/** Is ignored by default, and has a higher number than the signals that stop a command. */
const MARKER = "SIGURG";
/** The parent may have started this process with the marker blocked. */
const MARKER_WAIT_MAX_MS = 2000;
/** Windows has no harmless signal, so Ctrl-C only gets some time to arrive. */
const CTRL_C_WAIT_MS = 50;

/** The runtime's function, which `shareSignals` replaces. */
const listen = Deno.addSignalListener;
/** What kq must undo when an application first listens for a signal. */
const handovers = new Map<Deno.Signal, (() => void)[]>();

let ignoresHangups: boolean | undefined;

/** Like `Deno.addSignalListener`. A listener for SIGHUP never runs under `nohup`, or if an application has its own. */
export function addSignalListener(name: Deno.Signal, run: () => void): void {
  if (ignoresHangups === undefined) {
    ignoresHangups = wasStartedWithNohup();
    if (ignoresHangups) {
      listen("SIGHUP", () => {});
      // Child processes inherit only this.
      onHandover("SIGHUP", ignoreSignal(SIGHUP));
    }
  }
  if (name !== "SIGHUP") return listen(name, run);
  if (ignoresHangups) return;
  listen(name, run);
  onHandover(name, () => {
    ignoresHangups = true;
    Deno.removeSignalListener(name, run);
  });
}

/**
 * Resolves once the listeners have run for every SIGHUP, SIGINT and SIGTERM received so far.
 *
 * A thread of the runtime passes signals on, so on a busy machine they can arrive long after
 * other events. This sends a harmless signal along the same path, and waits for it. That thread
 * scans pending signals by number, and a scan in progress may already have passed the lower
 * ones: so it takes two rounds.
 */
export async function deliverPendingSignals(): Promise<void> {
  if (isWindows()) {
    return await new Promise((resolve) => cheapTimer(CTRL_C_WAIT_MS, resolve));
  }
  for (let round = 0; round < 2; round++) {
    const { promise, resolve } = Promise.withResolvers<void>();
    const cancel = cheapTimer(MARKER_WAIT_MAX_MS, resolve);
    listen(MARKER, resolve);
    Deno.kill(Deno.pid, MARKER);
    await promise;
    cancel();
    Deno.removeSignalListener(MARKER, resolve);
  }
}

/** Runs `step` once, when an application starts to listen for the signal. */
export function onHandover(name: Deno.Signal, step: () => void): void {
  handovers.set(name, [...handovers.get(name) ?? [], step]);
}

/** Call it before loading an application. Node's `process.on` uses the same function of the runtime. */
export function shareSignals(): void {
  Deno.addSignalListener = (name, run) => {
    listen(name, run);
    handOver(name);
  };
  // A preloaded module has started before kq.
  for (const name of handovers.keys()) {
    if (process.listenerCount(name) > 0) handOver(name);
  }
}

function handOver(name: Deno.Signal): void {
  for (const step of handovers.get(name)?.splice(0) ?? []) step();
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
