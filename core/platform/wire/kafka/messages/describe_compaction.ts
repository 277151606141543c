// DescribeCompaction (key 15001): how clean partitions are, the log cleaner's last run,
// and its current work. This is kq's own API, advertised only to kq's clients.

import { type Infer, message } from "../schema.ts";

export const describeCompactionRequest = message({
  key: 15001,
  name: "DescribeCompactionRequest",
  versions: [0, 0],
  flexibleSince: 0,
  fields: {
    topics: {
      array: {
        name: "string",
        partitionIndexes: { array: "int32" },
      },
    },
  },
});

export const describeCompactionResponse = message({
  key: 15001,
  name: "DescribeCompactionResponse",
  versions: [0, 0],
  flexibleSince: 0,
  fields: {
    throttleTimeMs: "int32",
    topics: {
      array: {
        name: "string",
        partitions: {
          array: {
            partitionIndex: "int32",
            errorCode: "int16",
            errorMessage: { type: "string", nullableSince: 0, default: null },
            /** Whether `cleanup.policy` includes compaction. */
            isCompacted: "bool",
            isRunning: "bool",
            /** The dirty fraction of the compactable part of the log, 0 to 1. */
            dirtyRatio: "float64",
            cleanBytes: "int64",
            dirtyBytes: "int64",
            /** Of the run in progress. */
            readBytes: "int64",
            totalBytes: "int64",
            /** Of the last run, milliseconds since 1970 UTC; -1 if there was none. */
            endedMs: { type: "int64", default: -1 },
            elapsedMs: "int64",
            bytesBefore: "int64",
            bytesAfter: "int64",
            recordsBefore: "int64",
            recordsAfter: "int64",
            /** Why the cleaner skips the partition; null if it does not. */
            uncleanableReason: {
              type: "string",
              nullableSince: 0,
              default: null,
            },
            /** The compaction request that is pending or in progress; 0 for none. */
            openRequestId: "int64",
            /** The last one that has ended; 0 for none. */
            endedRequestId: "int64",
            requestErrorCode: "int16",
            requestErrorMessage: {
              type: "string",
              nullableSince: 0,
              default: null,
            },
            /** The log is compacted below this offset; -1 from a broker that does not report it. */
            cleanOffset: { type: "int64", default: -1, tag: 0 },
            /** Why closed segments cannot be compacted yet; null if they can. */
            delayReason: {
              type: "string",
              nullableSince: 0,
              default: null,
              tag: 1,
            },
          },
        },
      },
    },
  },
});

export type DescribeCompactionRequest = Infer<typeof describeCompactionRequest>;
export type DescribeCompactionResponse = Infer<
  typeof describeCompactionResponse
>;
