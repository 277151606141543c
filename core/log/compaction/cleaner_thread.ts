// The entry module of the log cleaner's threads.

import { speedUpCrc32c } from "../../platform/base/crc32c.ts";
import { speedUpZstd } from "../../platform/compress/zlib_codecs.ts";
import { connectToMainThread } from "../../platform/host/deno/worker.ts";
import { lowerThreadPriority } from "../../platform/host/linux/cores.ts";
import { processorCrc32c } from "../../platform/host/linux/crc32c.ts";
import { systemZstd } from "../../platform/host/linux/zstd.ts";
import {
  CleanerJobs,
  type FilteredChunk,
  serveCleanerJob,
} from "./cleaner_jobs.ts";
import type {
  ChannelCall,
  ChannelMessage,
} from "../../platform/host/call_channel.ts";

speedUpCrc32c(processorCrc32c());
speedUpZstd(systemZstd);
lowerThreadPriority();

const jobs = new CleanerJobs();

const post = connectToMainThread<ChannelCall, ChannelMessage>((request) => {
  const reply = serveCleanerJob(jobs, request);
  const bytes = "result" in reply &&
    (reply.result as Partial<FilteredChunk> | undefined)?.bytes;
  post(reply, bytes ? [bytes.buffer] : []);
});
