// Runs the jobs of one cleaner (cleaner_jobs.ts) in order, on a thread that starts with a run
// and ends when it has been idle for a minute.
//
// A thread that dies takes the key map with it, so its run is aborted. The same jobs run on
// the main thread for a while after that, and always on a host without threads.

import { type Logger, WARN } from "../../platform/base/logger.ts";
import { type Host, HostError } from "../../platform/host/host.ts";
import type { WorkerThread } from "../../platform/host/threads.ts";
import { THREAD_IDLE_MS } from "../../platform/host/worker_pool.ts";
import {
  CleanerJobs,
  type CleanerReply,
  type CleanerRequest,
  resultOf,
  serveCleanerJob,
} from "./cleaner_jobs.ts";
import { RunAborted } from "./maintenance.ts";

const RESTART_BACKOFF_MS = 60_000;

export class CleanerWorker {
  readonly #host: Pick<Host, "clock" | "threads">;
  readonly #report: Logger;
  #thread: WorkerThread<CleanerRequest> | null = null;
  /** Set during a run on the main thread. */
  #localJobs: CleanerJobs | null = null;
  /** Oldest first, which is the order of the replies. */
  readonly #inFlight: ((reply: CleanerReply) => void)[] = [];
  #noStartBeforeMs = -Infinity;
  #stopIdleTimer: (() => void) | null = null;

  constructor(host: Pick<Host, "clock" | "threads">, report: Logger) {
    this.#host = host;
    this.#report = report;
  }

  /** Whether the jobs of the current run block the event loop. */
  get isOnMainThread(): boolean {
    return this.#localJobs !== null;
  }

  startRun(): void {
    this.#stopIdleTimer?.();
    this.#thread ??= this.#startThread();
    if (this.#thread === null) this.#localJobs = new CleanerJobs();
  }

  /** Frees the run's memory. */
  endRun(): void {
    void this.run("end", undefined);
    this.#localJobs = null;
    if (this.#thread === null) return;
    this.#stopIdleTimer = this.#host.clock.after(
      THREAD_IDLE_MS,
      () => this.close(),
    );
  }

  /**
   * Queues a job. A run that ends early need not wait for it.
   *
   * @param transfer Memory of `input` that the caller gives up.
   * @throws What the job threw, or `RunAborted` if the thread has ended.
   */
  run<Name extends keyof CleanerJobs>(
    name: Name,
    input: Parameters<CleanerJobs[Name]>[0],
    transfer: ArrayBuffer[] = [],
  ): Promise<ReturnType<CleanerJobs[Name]>> {
    const result = new Promise<CleanerReply>((resolve) => {
      if (this.#localJobs !== null) {
        return resolve(serveCleanerJob(this.#localJobs, { name, input }));
      }
      if (this.#thread === null) throw new RunAborted();
      this.#thread.post({ name, input }, transfer);
      this.#inFlight.push(resolve);
    }).then(resultOf);
    result.catch(() => {});
    return result as Promise<ReturnType<CleanerJobs[Name]>>;
  }

  /** Ends the thread. The next run starts another. */
  close(): void {
    this.#stopIdleTimer?.();
    this.#thread?.terminate();
    this.#thread = null;
    for (const resolve of this.#inFlight.splice(0)) {
      resolve({ kind: "other", error: new RunAborted() });
    }
  }

  #startThread(): WorkerThread<CleanerRequest> | null {
    const { threads, clock } = this.#host;
    if (!threads || clock.monotonicMs() < this.#noStartBeforeMs) return null;
    const jobs = new CleanerJobs();
    try {
      return threads.start<CleanerRequest, CleanerReply>({
        entry: "core/log/compaction/cleaner_thread.ts",
        serve: (request) => serveCleanerJob(jobs, request),
      }, {
        onMessage: (reply) => this.#inFlight.shift()!(reply),
        onDeath: (reason) => this.#failed(reason),
      });
    } catch (error) {
      if (!(error instanceof HostError)) throw error;
      this.#failed(error.message);
      return null;
    }
  }

  #failed(reason: string): void {
    this.close();
    this.#noStartBeforeMs = this.#host.clock.monotonicMs() + RESTART_BACKOFF_MS;
    this.#report(
      `A log cleaner thread failed (${reason}). Compactions that start in the next ` +
        `${RESTART_BACKOFF_MS / 1000} s run on the main thread`,
      WARN,
    );
  }
}
