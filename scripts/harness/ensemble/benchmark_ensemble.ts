// The coordinators that the benchmarks compare, on loopback: kq's and Apache ZooKeeper's,
// each with the same `zoo.cfg`, standalone or as an ensemble.
//
// ZooKeeper gets the heap that its own start script gives it, and syncs its log before
// it responds, as it does by default (`forceSync`).

import { waitUntil } from "../../../core/testing/wait_until.ts";
import { cpuSeconds, memoryMb } from "../probe.ts";
import { DEFAULT_SETTINGS, ServerProcess } from "./ensemble_process.ts";

export type CoordinatorName = "kq" | "zookeeper";

/** How to start each of the two. */
export interface Programs {
  readonly kq: string;
  readonly classPath: string;
}

interface EnsemblePlan {
  readonly name: CoordinatorName;
  readonly serverCount: number;
  readonly directory: string;
}

const JVM_FLAGS = [
  "-Xmx1000m",
  "-Dorg.slf4j.simpleLogger.defaultLogLevel=warn",
];
const START_LIMIT_MS = 60_000;
const PROBE_PAUSE_MS = 2;
const PROBE_LIMIT_MS = 1000;

/** Running servers, with their startup time and resource usage. */
export class BenchmarkEnsemble {
  readonly plan: EnsemblePlan;
  /** The time from the start command to the first response of any server. */
  readonly startMs: number;
  readonly #processes: readonly ServerProcess[];

  private constructor(
    plan: EnsemblePlan,
    startMs: number,
    processes: readonly ServerProcess[],
  ) {
    this.plan = plan;
    this.startMs = startMs;
    this.#processes = processes;
  }

  /** Starts new servers; resolves when each of them responds. */
  static async start(
    programs: Programs,
    plan: EnsemblePlan,
  ): Promise<BenchmarkEnsemble> {
    const processes = configureServers(programs, plan);
    const startedAtMs = performance.now();
    for (const process of processes) process.spawn();
    try {
      const ports = processes.map(({ clientPort }) => clientPort);
      const each = ports.map((port) => untilServed(port, startedAtMs));
      const startMs = await Promise.any(each);
      await Promise.all(each);
      return new BenchmarkEnsemble(plan, startMs, processes);
    } catch (error) {
      await killAll(processes);
      throw error;
    }
  }

  get name(): CoordinatorName {
    return this.plan.name;
  }

  /** The client connect string: `host:port,host:port`. */
  get connect(): string {
    return this.#processes.map(({ clientPort }) => `127.0.0.1:${clientPort}`)
      .join(",");
  }

  /** CPU time of all servers so far. */
  cpuSeconds(): number {
    return this.#sum(cpuSeconds);
  }

  /** Resident memory of all servers, in MB. */
  residentMb(): number {
    return this.#sum((pid) => memoryMb(pid, "VmRSS"));
  }

  /** Their peak memory, in MB. */
  peakMb(): number {
    return this.#sum((pid) => memoryMb(pid, "VmHWM"));
  }

  /** Kills all servers; their data is discarded anyway. */
  stop(): Promise<void> {
    return killAll(this.#processes);
  }

  #sum(figure: (pid: number) => number): number {
    return this.#processes.reduce((sum, { pid }) => sum + figure(pid), 0);
  }
}

async function killAll(
  processes: readonly ServerProcess[],
): Promise<void> {
  await Promise.all(processes.map((process) => process.end("SIGKILL")));
}

function configureServers(
  { kq, classPath }: Programs,
  { name, serverCount, directory }: EnsemblePlan,
): ServerProcess[] {
  const servers = Array.from(
    { length: serverCount },
    (_, index) =>
      new ServerProcess(
        index + 1,
        name,
        `${directory}/${index + 1}`,
        classPath,
      ),
  );
  const lines = serverCount > 1
    ? servers.map(({ serverLine }) => serverLine)
    : [];
  for (const server of servers) {
    server.kq = [kq];
    server.jvmFlags = JVM_FLAGS;
    server.configure({ ...DEFAULT_SETTINGS, maxClientCnxns: 0 }, lines);
  }
  return servers;
}

// ConnectRequest: a new session with a timeout of 4 s, an empty password.
const CONNECT = frame(
  ...[0, 0, 0, 0],
  ...[0, 0, 0, 0, 0, 0, 0, 0],
  ...[0, 0, 0x0f, 0xa0],
  ...[0, 0, 0, 0, 0, 0, 0, 0],
  ...[0, 0, 0, 16, ...new Array(16).fill(0)],
  0,
);
// exists of "/" without a watch, with xid 1.
const EXISTS = frame(0, 0, 0, 1, 0, 0, 0, 3, 0, 0, 0, 1, 0x2f, 0);
/** Size, xid, zxid and error of a response. */
const REPLY_BYTES = 20;
const ERROR_AT = 16;
/** A whole ConnectResponse. */
const CONNECTED_BYTES = 41;

function frame(...bytes: number[]): Uint8Array {
  return Uint8Array.of(0, 0, 0, bytes.length, ...bytes);
}

/** @returns Milliseconds from `startMs` (of `performance.now()`) to the first response. */
async function untilServed(port: number, startMs: number): Promise<number> {
  await waitUntil(() => isServing(port), `a coordinator on port ${port}`, {
    timeoutMs: START_LIMIT_MS,
    intervalMs: PROBE_PAUSE_MS,
  });
  return performance.now() - startMs;
}

/** Opens a session, and sends a request in it. */
async function isServing(port: number): Promise<boolean> {
  let connection: Deno.TcpConn;
  try {
    connection = await Deno.connect({ hostname: "127.0.0.1", port });
  } catch {
    return false;
  }
  let isOpen = true;
  const close = () => {
    if (isOpen) connection.close();
    isOpen = false;
  };
  // A server that is not ready may keep a connection open without responding.
  const limit = setTimeout(close, PROBE_LIMIT_MS);
  try {
    await connection.write(CONNECT);
    if (await readSome(connection, CONNECTED_BYTES) === null) return false;
    await connection.write(EXISTS);
    const reply = await readSome(connection, REPLY_BYTES);
    return reply !== null &&
      new DataView(reply.buffer).getInt32(ERROR_AT) === 0;
  } catch {
    return false;
  } finally {
    clearTimeout(limit);
    close();
  }
}

/** The result of one read; `null` if it is less than `count` bytes. */
async function readSome(
  connection: Deno.TcpConn,
  count: number,
): Promise<Uint8Array | null> {
  const bytes = new Uint8Array(256);
  const got = await connection.read(bytes);
  return got !== null && got >= count ? bytes : null;
}
