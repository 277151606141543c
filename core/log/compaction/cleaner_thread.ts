// The entry module of the log cleaner's threads.

import { speedUpCrc32c } from "../../platform/base/crc32c.ts";
import { speedUpZstd } from "../../platform/compress/zlib_codecs.ts";
import { connectToMainThread } from "../../platform/host/deno/worker.ts";
import { lowerThreadPriority } from "../../platform/host/linux/cores.ts";
import { processorCrc32c } from "../../platform/host/linux/crc32c.ts";
import { systemZstd } from "../../platform/host/linux/zstd.ts";
import {
  CleanerJobs,
  type CleanerReply,
  type CleanerRequest,
  type FilteredChunk,
  serveCleanerJob,
} from "./cleaner_jobs.ts";

speedUpCrc32c(processorCrc32c());
speedUpZstd(systemZstd);
lowerThreadPriority();

const jobs = new CleanerJobs();

const post = connectToMainThread<CleanerRequest, CleanerReply>((request) => {
  const reply = serveCleanerJob(jobs, request);
  const bytes = reply.kind === "result" &&
    (reply.value as Partial<FilteredChunk> | undefined)?.bytes;
  post(reply, bytes ? [bytes.buffer] : []);
});
