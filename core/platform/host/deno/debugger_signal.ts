// Keeps SIGUSR1 from opening the runtime's debugger, through which any local user could run
// code as this process. Deno has no option for that. It starts to listen for the signal
// after half a second, and installs its handler for a signal only once.

import { discardSignal } from "../linux/posix.ts";
import { addSignalListener } from "./signals.ts";

/** Makes SIGUSR1 do nothing. */
export function disableDebuggerSignal(): void {
  const listener = (): void => {};
  addSignalListener("SIGUSR1", listener);
  Deno.removeSignalListener("SIGUSR1", listener);
  discardSignal(Deno.build.os === "darwin" ? 30 : 10);
}

/** Closes a debugger that `NODE_OPTIONS` has opened, in the package without a launcher. */
export function closeInheritedDebugger(): void {
  if (!Deno.env.get("NODE_OPTIONS")?.includes("--inspect")) return;
  process.getBuiltinModule("node:inspector").close();
}
