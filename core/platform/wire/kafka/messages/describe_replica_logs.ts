// DescribeReplicaLogs (key 15020, kq's own): the end and the recent leader epochs of a
// broker's replicas, whether or not it leads them. Elections compare logs with it.

import { type Infer, message } from "../schema.ts";

export const describeReplicaLogsRequest = message({
  key: 15020,
  name: "DescribeReplicaLogsRequest",
  versions: [0, 0],
  flexibleSince: 0,
  fields: {
    partitions: {
      array: {
        topic: "string",
        partitionIndex: "int32",
        /** The replica must be in this leader epoch; -1 for any. */
        currentLeaderEpoch: { type: "int32", default: -1 },
      },
    },
  },
});

export const describeReplicaLogsResponse = message({
  key: 15020,
  name: "DescribeReplicaLogsResponse",
  versions: [0, 0],
  flexibleSince: 0,
  fields: {
    throttleTimeMs: "int32",
    errorCode: "int16",
    /** In the order of the request. */
    partitions: {
      array: {
        errorCode: "int16",
        logEndOffset: "int64",
        highWatermark: "int64",
        epochs: { array: { epoch: "int32", startOffset: "int64" } },
        /** Whether the log lacks records before its end. */
        isDamaged: { type: "bool", tag: 0, default: false },
        /** From where on the log may lack records; -1 if nothing suggests that. */
        doubtOffset: { type: "int64", tag: 1, default: -1 },
        /** Whether its writes with acks=all wait for the disk, and nothing suggests that it has lost one. */
        isSynced: { type: "bool", tag: 2, default: false },
      },
    },
  },
});

export type DescribeReplicaLogsRequest = Infer<
  typeof describeReplicaLogsRequest
>;
