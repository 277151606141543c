// The settings that only a share consumer has. It reads all others from the consumer's table.
//
// Source: Kafka 4.4, "Configuration: Consumer and Share Consumer Configs".

import { configTable } from "../table.ts";

export const shareConsumerConfig = configTable({
  "share.acknowledgement.mode": {
    type: "string",
    default: "implicit",
    oneOf: ["implicit", "explicit"],
    ignoreCase: true,
    importance: "medium",
    doc:
      "With `implicit`, the next poll or commit accepts the records of the last poll.",
  },
  "share.acquire.mode": {
    type: "string",
    default: "batch_optimized",
    oneOf: ["batch_optimized", "record_limit"],
    ignoreCase: true,
    importance: "medium",
    doc:
      "Whether a poll acquires whole batches, or at most `max.poll.records` records.",
  },
  "share.lock.renewal.enable": {
    type: "boolean",
    default: true,
    importance: "medium",
    doc:
      "Renews the locks of unacknowledged records for up to `max.poll.interval.ms` (kq only).",
  },
  "share.failure.backoff.max.ms": {
    type: "int",
    default: 120_000,
    min: 0,
    importance: "medium",
    doc:
      "The longest that a `for await` loop delays the retry of a failed record; 0 disables all backoff (kq only).",
  },
});
