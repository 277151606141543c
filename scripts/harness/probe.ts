// What the benchmark reads off a running broker: its answers, CPU time and memory.

import { waitUntil } from "../../core/testing/wait_until.ts";

/** Processor time of a process so far, user and system, in seconds. */
export function cpuSeconds(pid: number): number {
  const text = Deno.readTextFileSync(`/proc/${pid}/stat`);
  // The command name may hold spaces; what follows its parenthesis does not.
  const fields = text.slice(text.lastIndexOf(")") + 2).split(" ");
  return (Number(fields[11]) + Number(fields[12])) / 100;
}

/** The CPU time of a process's main thread so far. */
export function mainThreadCpuMs(pid: number): number {
  return parseInt(Deno.readTextFileSync(`/proc/${pid}/schedstat`)) / 1e6;
}

/** A line of /proc/PID/status in MB: `VmHWM` is the peak, `VmRSS` the present. */
export function memoryMb(pid: number, name: "VmHWM" | "VmRSS"): number {
  const text = Deno.readTextFileSync(`/proc/${pid}/status`);
  const line = text.split("\n").find((row) => row.startsWith(name));
  return Number(line?.match(/\d+/)?.[0] ?? 0) / 1024;
}

// Metadata, version 1, of no topics, with correlation id 7 and client id "bench".
const METADATA_REQUEST = Uint8Array.of(
  ...[0, 0, 0, 19, 0, 3, 0, 1, 0, 0, 0, 7, 0, 5],
  ...new TextEncoder().encode("bench"),
  ...[0, 0, 0, 0],
);

/** Whether a broker answers a Metadata request on this port of loopback now. */
export async function respondsToMetadata(port: number): Promise<boolean> {
  let connection: Deno.TcpConn;
  try {
    connection = await Deno.connect({ hostname: "127.0.0.1", port });
  } catch {
    return false;
  }
  try {
    await connection.write(METADATA_REQUEST);
    const response = new Uint8Array(8);
    const count = await connection.read(response);
    return count !== null && count >= 8 && response[7] === 7;
  } catch {
    return false;
  } finally {
    connection.close();
  }
}

/**
 * Waits until a broker answers Metadata.
 *
 * @returns Milliseconds from `startMs` (of `performance.now()`) to the answer.
 */
export async function untilMetadata(
  port: number,
  startMs: number,
  limitMs = 60_000,
): Promise<number> {
  await waitUntil(
    () => respondsToMetadata(port),
    `a Metadata response on port ${port}`,
    { timeoutMs: limitMs, intervalMs: 2 },
  );
  return performance.now() - startMs;
}

/** Runs a command to its end; gives its output and the milliseconds it took. */
export async function timed(
  command: string,
  args: readonly string[],
): Promise<{ stdout: string; ms: number }> {
  const startMs = performance.now();
  const { success, stdout, stderr } = await new Deno.Command(command, {
    args: [...args],
    stdout: "piped",
    stderr: "piped",
  }).output();
  const ms = performance.now() - startMs;
  const decoder = new TextDecoder();
  if (!success) {
    throw new Error(`${command} ${args.join(" ")}: ${decoder.decode(stderr)}`);
  }
  return { stdout: decoder.decode(stdout), ms };
}

/** Runs a command to its end and throws its output away; gives the milliseconds. */
export async function timedSilently(
  command: string,
  args: readonly string[],
): Promise<number> {
  const startMs = performance.now();
  const { success } = await new Deno.Command(command, {
    args: [...args],
    stdout: "null",
    stderr: "null",
  }).output();
  if (!success) throw new Error(`${command} ${args.join(" ")} failed`);
  return performance.now() - startMs;
}

/**
 * Uses and frees memory, for the page cache to take next. A virtual machine gives idle
 * memory to its host, and whoever touches it first is charged for getting it back: a
 * second for each GB, or nothing, by what ran before. `KQ_BENCH_COLD=1` leaves that to chance.
 */
export async function warmMemory(
  directory: string,
  sizeBytes: number,
): Promise<void> {
  if (Deno.env.get("KQ_BENCH_COLD") === "1") return;
  const path = `${directory}/warm`;
  await timed("dd", [
    "if=/dev/zero",
    `of=${path}`,
    "conv=notrunc",
    "bs=100000",
    `count=${Math.ceil(2 * sizeBytes / 100_000)}`,
  ]);
  await Deno.remove(path);
}
