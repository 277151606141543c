// Measures what a job costs a broker's registry thread, and another user of it. Linux only.

import { sleep } from "../../../core/platform/host/host.ts";
import { systemHost } from "../../../core/platform/host/system_host.ts";

/** Returns a function for the CPU time of the worker threads so far. Deno does not name them. */
function threadCpu(pid: number): () => number {
  const byThread = new Map<string, number>();
  return () => {
    for (const { name } of Deno.readDirSync(`/proc/${pid}/task`)) {
      const read = (file: string) =>
        Deno.readTextFileSync(`/proc/${pid}/task/${name}/${file}`);
      try {
        if (read("comm").startsWith("worker-")) {
          byThread.set(name, parseInt(read("schedstat")) / 1e6);
        }
      } catch {
        // The thread has ended.
      }
    }
    return byThread.values().reduce((sum, each) => sum + each, 0);
  };
}

/**
 * Sends `request` every 50 ms during a job.
 *
 * @returns The CPU time of the broker's worker threads, and the most that they used during one request.
 */
export async function registryCost(
  pid: number,
  request: () => Promise<unknown>,
  job: () => Promise<unknown>,
): Promise<[totalMs: number, longestMs: number]> {
  const cpuMs = threadCpu(pid);
  const startMs = cpuMs();
  let [isDone, longestMs] = [false, 0];
  const probe = async () => {
    while (!isDone) {
      const sentMs = cpuMs();
      await request();
      longestMs = Math.max(longestMs, cpuMs() - sentMs);
      await sleep(systemHost.clock, 50);
    }
  };
  await Promise.all([probe(), job().finally(() => isDone = true)]);
  return [cpuMs() - startMs, longestMs];
}
