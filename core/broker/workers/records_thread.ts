// The entry module of a broker's worker threads.

import { speedUpCrc32c } from "../../platform/base/crc32c.ts";
import { speedUpZstd } from "../../platform/compress/zlib_codecs.ts";
import { sharedBytes } from "../../platform/host/deno/shared_bytes.ts";
import { connectToMainThread } from "../../platform/host/deno/worker.ts";
import { monotonicMs } from "../../platform/host/linux/clock.ts";
import { lowerThreadPriority } from "../../platform/host/linux/cores.ts";
import { processorCrc32c } from "../../platform/host/linux/crc32c.ts";
import { systemZstd } from "../../platform/host/linux/zstd.ts";
import {
  buffersOf,
  type JobReply,
  type JobRequest,
  serveJobs,
} from "../../platform/host/worker_jobs.ts";
import { recordJobs } from "./record_jobs.ts";

speedUpCrc32c(processorCrc32c());
speedUpZstd(systemZstd);
lowerThreadPriority();

const post = connectToMainThread<JobRequest, JobReply>((request) => {
  const shared = sharedBytes(request.memory, 0);
  const reply = serveJobs(recordJobs, request, monotonicMs, shared);
  post(reply, buffersOf(reply));
});
