// The benchmark's probes of a running broker: its responses, CPU time and memory.

import { waitUntil } from "../../core/testing/wait_until.ts";

/** CPU time of a process so far, user and system, in seconds. */
export function cpuSeconds(pid: number): number {
  return statSeconds(pid, 11);
}

/** CPU time of this process's children that have ended, in seconds. */
export function childrenCpuSeconds(): number {
  return statSeconds(Deno.pid, 13);
}

function statSeconds(pid: number, userField: number): number {
  const text = Deno.readTextFileSync(`/proc/${pid}/stat`);
  // The command name may contain spaces; the fields after its parenthesis do not.
  const fields = text.slice(text.lastIndexOf(")") + 2).split(" ");
  return (Number(fields[userField]) + Number(fields[userField + 1])) / 100;
}

/** The CPU time of a process's main thread so far. */
export function mainThreadCpuMs(pid: number): number {
  return parseInt(Deno.readTextFileSync(`/proc/${pid}/schedstat`)) / 1e6;
}

/** A line of /proc/PID/status in MB: `VmHWM` is the peak, `VmRSS` the current value. */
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

/** Whether a broker currently responds to a Metadata request on this loopback port. */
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
 * Waits until a broker responds to Metadata.
 *
 * @returns Milliseconds from `startMs` (of `performance.now()`) to the response.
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

/** Runs a command to completion; returns its output and its duration in milliseconds. */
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

/** Runs a command to completion and discards its output; returns its duration in milliseconds. */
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
 * Touches and frees memory for the page cache to use next. A virtual machine returns idle
 * memory to its host, and the first process to touch it pays for getting it back: a
 * second per GB, or nothing, depending on what ran before. `KQ_BENCH_COLD=1` leaves that
 * to chance.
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
