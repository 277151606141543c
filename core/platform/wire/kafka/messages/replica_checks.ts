// ReadBatchChecksums (key 15025) and ReportBadReplica (key 15026), kq's own: replicas are
// compared with the first, and the one that is wrong is notified with the second.

import { message } from "../schema.ts";

export const readBatchChecksumsRequest = message({
  key: 15025,
  name: "ReadBatchChecksumsRequest",
  versions: [0, 0],
  flexibleSince: 0,
  fields: {
    topic: "string",
    partitionIndex: "int32",
    /** The replica must be in this leader epoch; -1 for any. */
    currentLeaderEpoch: { type: "int32", default: -1 },
    startOffset: "int64",
    endOffset: "int64",
    verifiesRecords: "bool",
    listsKeys: { type: "bool", tag: 0 },
    /** From a follower that has fetched invalid batches from `startOffset` on. The leader checks its log. */
    isFetchInvalid: { type: "bool", tag: 1 },
  },
});

/** The fields are those of `LogChecksums`. */
export const readBatchChecksumsResponse = message({
  key: 15025,
  name: "ReadBatchChecksumsResponse",
  versions: [0, 0],
  flexibleSince: 0,
  fields: {
    throttleTimeMs: "int32",
    errorCode: "int16",
    errorMessage: { type: "string", nullableSince: 0 },
    logStartOffset: "int64",
    logEndOffset: "int64",
    highWatermark: "int64",
    isCompacted: "bool",
    endOffset: "int64",
    isCorrupt: "bool",
    readBytes: "int32",
    batches: {
      array: {
        baseOffset: "int64",
        lastOffset: "int64",
        leaderEpoch: "int32",
        crc: "int32",
        isRewritten: "bool",
        removedCount: { type: "int32", tag: 0 },
      },
    },
    decidedEndOffset: { type: "int64", tag: 0, default: -1 },
    lastStableOffset: { type: "int64", tag: 1, default: -1 },
    keys: {
      tag: 2,
      array: {
        offset: "int64",
        keyHigh: "int64",
        keyLow: "int64",
        valueCrc: "int64",
        isAborted: "bool",
      },
    },
    isDamaged: { type: "bool", tag: 3 },
    deleteRetentions: {
      tag: 4,
      array: { endOffset: "int64", retentionMs: "int64" },
    },
  },
});

export const reportBadReplicaRequest = message({
  key: 15026,
  name: "ReportBadReplicaRequest",
  versions: [0, 0],
  flexibleSince: 0,
  fields: {
    topic: "string",
    partitionIndex: "int32",
    /** The leader epoch in which the replicas were compared. */
    currentLeaderEpoch: "int32",
    /** The first offset at which this broker's replica is wrong. */
    offset: "int64",
    /** `corrupt`, `incomplete` or `different`. */
    kind: "string",
    /** The in-sync replicas in which the comparison found no fault. */
    goodReplicas: { array: "int32" },
    /** Why the sender wants no rebuild now. The broker then only lists the replica as bad. */
    holdReason: { type: "string", nullableSince: 0, default: null },
  },
});

export const reportBadReplicaResponse = message({
  key: 15026,
  name: "ReportBadReplicaResponse",
  versions: [0, 0],
  flexibleSince: 0,
  fields: {
    throttleTimeMs: "int32",
    /** NOT_ENOUGH_REPLICAS if the replica is not rebuilt now; the message says why. */
    errorCode: "int16",
    errorMessage: { type: "string", nullableSince: 0 },
  },
});
