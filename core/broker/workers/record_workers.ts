// A broker's pool of worker threads for record batches.

import type { Trace } from "../../platform/base/trace.ts";
import type { BrokerConfig } from "../../platform/config/broker/broker_config.ts";
import type { Host } from "../../platform/host/host.ts";
import { WorkerPool } from "../../platform/host/worker_pool.ts";
import { recordJobs } from "./record_jobs.ts";

export type RecordWorkers = WorkerPool<typeof recordJobs>;

export function newRecordWorkers(
  { clock, threads }: Pick<Host, "clock" | "threads">,
  config: () => Pick<BrokerConfig, "num.io.threads">,
  trace: Trace,
): RecordWorkers {
  return new WorkerPool({
    clock,
    threads,
    entry: "core/broker/workers/records_thread.ts",
    jobs: recordJobs,
    threadsMax: () => config()["num.io.threads"],
    trace,
  });
}
