// The ports and processes of a kq service with `brokers.per.machine`.

import { PORT_STEP } from "../../../core/platform/config/broker/machine_brokers.ts";
import { freePorts } from "../../../core/testing/free_ports.ts";
import type { ManagedProcess } from "../process.ts";

/** Like `freePorts`, and reserves the ports that the machine's further brokers derive from them. */
export function freeMachinePorts(count: number, brokerCount: number): number {
  return freePorts(
    count,
    Array.from({ length: brokerCount }, (_, index) => index * PORT_STEP),
  );
}

/** The processes of a service: the first broker's, and those that it has started. Linux only. */
export function machinePids(pid: number): number[] {
  const children = Deno.readTextFileSync(`/proc/${pid}/task/${pid}/children`);
  return [pid, ...children.match(/\d+/g)?.map(Number) ?? []];
}

/** Signals all brokers of a service at once, as a failure of their machine would hit them. */
export function signalMachine(
  first: ManagedProcess,
  signal: Deno.Signal,
): void {
  const ignoreExited = (action: () => void) => {
    try {
      action();
    } catch (error) {
      if (!(error instanceof Deno.errors.NotFound)) throw error;
    }
  };
  if (first.hasEnded) return;
  ignoreExited(() => {
    for (const pid of machinePids(first.pid)) {
      ignoreExited(() => Deno.kill(pid, signal));
    }
  });
}
