// Starts worker threads. A thread's entry module is a file in core/ whose name ends in
// `_thread.ts`. From source it is loaded by its path. The build bundles each one alone
// into `globalThis.KQ_THREADS`, so a thread loads only the code that it imports.

import { compressZstdOnThread } from "../linux/zstd.ts";
import { HostError } from "../host.ts";
import { idleCoreMs, preemptedMs } from "../linux/cores.ts";
import type {
  Post,
  ThreadEntry,
  Threads,
  WorkerHandlers,
  WorkerThread,
} from "../threads.ts";
import { sharedBytes } from "./shared_bytes.ts";
import { serviceHeapBytes, startService } from "./services.ts";

export type { Post, ThreadEntry, WorkerHandlers, WorkerThread };

/** False with `KQ_WORKERS=off`: all work then stays on the main thread. */
export function usesWorkers(): boolean {
  return !/^(off|false|no|0)$/i.test(Deno.env.get("KQ_WORKERS") ?? "");
}

/** The number of cores that this process may use. */
export function coreCount(): number {
  return navigator.hardwareConcurrency;
}

/** Threads for `Host`; `undefined` if they are turned off. */
export function denoThreads(): Threads | undefined {
  if (!usesWorkers()) return undefined;
  return {
    coreCount: coreCount(),
    handOverUs: 20,
    idleMs: idleCoreMs,
    preemptedMs,
    bytesOf: (memory) => sharedBytes(memory, 0),
    start: ({ entry }, handlers) => startWorker(entry, handlers),
    compressZstd: compressZstdOnThread,
    serviceHeapBytes,
    cpuMs() {
      const { user, system } = process.cpuUsage();
      return (user + system) / 1000;
    },
    startService: (entry, handlers) => startService(urlOf(entry), handlers),
  };
}

/**
 * Starts a thread. It keeps the process alive until it is terminated.
 *
 * @throws {HostError} If the runtime cannot start it.
 */
export function startWorker<ToWorker, FromWorker>(
  entry: ThreadEntry,
  handlers: WorkerHandlers<FromWorker>,
): WorkerThread<ToWorker> {
  let worker: Worker;
  try {
    const name = /(\w+)_thread\.ts$/.exec(entry)![1];
    worker = new Worker(urlOf(entry), { type: "module", name });
  } catch (cause) {
    const message = `Cannot start a thread for ${entry}: ${cause}`;
    throw new HostError("other", message, { cause });
  }
  let isRunning = true;
  const terminate = () => {
    isRunning = false;
    worker.terminate();
  };
  const die = (reason: string) => {
    if (!isRunning) return;
    terminate();
    handlers.onDeath(reason);
  };
  worker.onmessage = ({ data }) => {
    if (isRunning) handlers.onMessage(data);
  };
  worker.onmessageerror = () => die("a message could not be deserialized");
  worker.onerror = (event) => {
    event.preventDefault(); // Otherwise the error ends the process.
    die(event.message.split("\n")[0]);
  };
  return {
    post: (message, transfer = []) => worker.postMessage(message, transfer),
    terminate,
  };
}

/**
 * For an entry module: receives the main thread's messages. Call it before the first
 * top-level `await`.
 */
export function connectToMainThread<ToWorker, FromWorker>(
  onMessage: (message: ToWorker) => void,
): Post<FromWorker> {
  const port = globalThis as unknown as Worker;
  port.onmessage = ({ data }) => onMessage(data);
  return (message, transfer = []) => port.postMessage(message, transfer);
}

const blobUrls = new Map<ThreadEntry, string>();

export function urlOf(entry: ThreadEntry): string {
  const bundled =
    (globalThis as { KQ_THREADS?: Record<ThreadEntry, string> }).KQ_THREADS;
  if (bundled === undefined) {
    return new URL(`../../../../${entry}`, import.meta.url).href;
  }
  let url = blobUrls.get(entry);
  if (url === undefined) {
    const blob = new Blob([bundled[entry]], { type: "text/javascript" });
    blobUrls.set(entry, url = URL.createObjectURL(blob));
  }
  return url;
}
