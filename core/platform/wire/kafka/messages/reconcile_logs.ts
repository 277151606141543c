// ReconcileLogs (key 15022, kq's own): a leader whose log may have lost its end asks
// every broker what its transaction and group coordinators know about that log.

import { type Infer, message } from "../schema.ts";

export const reconcileLogsRequest = message({
  key: 15022,
  name: "ReconcileLogsRequest",
  versions: [0, 0],
  flexibleSince: 0,
  fields: {
    /** Transactions that are open in such logs. */
    transactions: {
      array: {
        topic: "string",
        partition: "int32",
        producerId: "int64",
        producerEpoch: "int16",
        /** The producer's previous marker in this epoch; -1 for none, -2 if unknown. */
        previousMarkerMs: "int64",
      },
    },
    /** Where the logs ended when the leader took over. */
    logEnds: {
      array: {
        topic: "string",
        partition: "int32",
        endOffset: "int64",
        /** How long ago that was. Offsets committed since then are valid. */
        ageMs: "int64",
        /** The leader epoch that began there. An offset beyond the end that names an earlier one is never valid. */
        leaderEpoch: { type: "int32", tag: 0, default: -1 },
      },
    },
  },
});

export const reconcileLogsResponse = message({
  key: 15022,
  name: "ReconcileLogsResponse",
  versions: [0, 0],
  flexibleSince: 0,
  fields: {
    errorCode: "int16",
    /** The partitions of `__transaction_state` that were searched. */
    transactionPartitions: { array: "int32" },
    /** The partitions of `__consumer_offsets` that were searched. */
    offsetsPartitions: { array: "int32" },
    /** For each transaction of the request: 0 not found, 1 committed, 2 aborted, 3 in doubt. */
    outcomes: { array: "int8" },
    offsetsBeyondEnd: {
      array: {
        /** An index into the request's `logEnds`. */
        logIndex: "int32",
        groupId: "string",
        offset: "int64",
        /** Whether it was moved back to the log's end. */
        isRewound: { type: "bool", tag: 0, default: false },
      },
    },
  },
});

export type ReconcileLogsRequest = Infer<typeof reconcileLogsRequest>;
export type ReconcileLogsResponse = Infer<typeof reconcileLogsResponse>;
