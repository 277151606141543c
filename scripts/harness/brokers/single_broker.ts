// Starts a single broker on loopback: kq or Apache Kafka.

import { freePorts } from "../../../core/testing/free_ports.ts";
import { kafkaClassPath, startApacheKafka } from "../java/apache_kafka.ts";
import { respondsToMetadata } from "../probe.ts";
import { ManagedProcess } from "../process.ts";
import type { Properties } from "../properties.ts";

/** Old releases start slowly on a busy machine. */
const START_TIMEOUT_MS = 240_000;
/** Short, because benchmarks measure the startup time. */
const PROBE_INTERVAL_MS = 2;
const STOP_TIMEOUT_MS = 30_000;

/** A running broker on loopback. */
export interface RunningBroker {
  readonly port: number;
  readonly dataDirectory: string;
  /** The addresses of its whole cluster, if it has other brokers. */
  readonly bootstrap?: string;
  /** Kills and restarts each broker of the cluster in turn. */
  readonly killInTurn?: () => Promise<void>;
  stop(): Promise<void>;
}

/** A single broker, with its process and its startup time. */
export interface Broker extends RunningBroker {
  readonly name: "kq" | "kafka";
  readonly process: ManagedProcess;
  /** The value of `performance.now()` when the process was spawned. */
  readonly startedAtMs: number;
  /** From then to the first Metadata response. */
  readonly startMs: number;
}

/** Where and how to start a broker. */
export interface StartOptions {
  /** A directory that kq and Apache Kafka can share; each gets a subdirectory. */
  readonly work: string;
  readonly port: number;
  readonly settings?: Properties;
}

/** Like `StartOptions`, with a directory for this broker only. kq then writes no log file. */
interface OwnDirectoryOptions extends Omit<StartOptions, "work"> {
  readonly directory: string;
}

/** `startKq`, `startKafka`, or a function that starts a whole cluster. */
export type StartBroker = (options: StartOptions) => Promise<RunningBroker>;

/** A port with a free one after it, which Apache Kafka's controller takes. */
export function freePort(): number {
  return freePorts(2);
}

/** Starts kq. The executable is `command`, else `$KQ`, else `scripts/kq`. */
export async function startKq(
  options: (StartOptions | OwnDirectoryOptions) & { readonly command?: string },
): Promise<Broker> {
  const { port, settings, command = Deno.env.get("KQ") ?? "scripts/kq" } =
    options;
  const dataDirectory = "work" in options
    ? `${options.work}/kq`
    : options.directory;
  const log = `${dataDirectory}.log`;
  const overrides = Object.entries({
    "listeners": `PLAINTEXT://127.0.0.1:${port}`,
    "log.dirs": dataDirectory,
    ...settings,
  }).flatMap(([key, value]) => ["--override", `${key}=${value}`]);
  const startedAtMs = performance.now();
  const process = new ManagedProcess(
    [command, "broker", "start", ...overrides],
    "work" in options ? { out: log, err: log } : null,
  );
  return await whenReady({
    name: "kq",
    port,
    dataDirectory,
    process,
    startedAtMs,
  });
}

/** Starts Apache Kafka; its controller listens on the next port. */
export async function startKafka(
  options: (StartOptions | OwnDirectoryOptions) & {
    readonly classPath?: string;
    readonly jvmFlags?: readonly string[];
  },
): Promise<Broker> {
  const { port, settings } = options;
  const classPath = options.classPath ?? await kafkaClassPath();
  if (classPath === null) {
    throw new Error("Apache Kafka needs Java and Maven; --quick leaves it out");
  }
  const directory = "work" in options
    ? `${options.work}/kafka`
    : options.directory;
  const process = await startApacheKafka({
    classPath,
    port,
    directory,
    properties: settings,
    jvmFlags: options.jvmFlags,
  });
  // Formatting the storage does not count as startup time.
  const startedAtMs = performance.now();
  const dataDirectory = `${directory}/data`;
  return await whenReady({
    name: "kafka",
    port,
    dataDirectory,
    process,
    startedAtMs,
  });
}

/** Stops a server with SIGTERM, and kills it after 30 seconds. */
export async function stopProcess(process: ManagedProcess): Promise<void> {
  await process.end("SIGTERM", STOP_TIMEOUT_MS);
}

/** Stops a broker and gives it minutes to flush, so that its next start needs no recovery. */
export async function stopCleanly({ process }: Broker): Promise<void> {
  await process.end("SIGTERM");
}

/** Waits for a Metadata response. If none comes, stops the process and throws. */
export async function waitForBroker(
  process: ManagedProcess,
  port: number,
  timeoutMs = START_TIMEOUT_MS,
): Promise<void> {
  try {
    await process.waitUntilReady(
      `the broker on port ${port}`,
      () => respondsToMetadata(port),
      { timeoutMs, intervalMs: PROBE_INTERVAL_MS },
    );
  } catch (error) {
    await stopProcess(process);
    throw error;
  }
}

async function whenReady(
  broker: Omit<Broker, "startMs" | "stop">,
): Promise<Broker> {
  await waitForBroker(broker.process, broker.port);
  const startMs = performance.now() - broker.startedAtMs;
  return { ...broker, startMs, stop: () => stopProcess(broker.process) };
}
