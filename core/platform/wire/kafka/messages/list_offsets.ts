// ListOffsets (key 2): which offset a partition has at a point in time, or at
// its ends.
//
// v1 adds `timestamp` and `offset`; v2 adds `isolationLevel` and
// `throttleTimeMs`; v4 adds `currentLeaderEpoch` and `leaderEpoch`; v6 is the
// first flexible version; v10 adds `timeoutMs`. Kafka 4 no longer has v0. v10
// came with Kafka 4.
//
// v11 allows the timestamp -6: the earliest offset that is not yet uploaded to tiered
// storage.

import { type Infer, message } from "../schema.ts";
import { KQ_TAG, kqFlag } from "./share_extensions.ts";

export const listOffsetsRequest = message({
  key: 2,
  name: "ListOffsetsRequest",
  versions: [0, 11],
  flexibleSince: 6,
  fields: {
    replicaId: "int32",
    /** 0 reads all records, 1 only those outside of open and aborted transactions. */
    isolationLevel: { type: "int8", since: 2 },
    topics: {
      array: {
        name: "string",
        partitions: {
          array: {
            partitionIndex: "int32",
            currentLeaderEpoch: {
              type: "int32",
              since: 4,
              default: -1,
              ignorable: true,
            },
            /**
             * Milliseconds; -1 the end, -2 the start, -3 the largest timestamp,
             * -4 the local start, -5 the end of what is tiered.
             */
            timestamp: "wideInt64",
            maxNumOffsets: { type: "int32", until: 0, default: 1 },
            /** kq's own: requests `purge` for a deletion of the records before this offset. */
            purgeOffset: {
              type: "int64",
              since: 6,
              tag: KQ_TAG,
              default: -1,
              ignorable: true,
            },
            /** kq's own, with `purgeOffset`: the estimate includes a retention check with these settings. */
            retention: {
              since: 6,
              tag: KQ_TAG + 1,
              ignorable: true,
              struct: {
                isApplied: { type: "bool", default: false },
                isCompacted: { type: "bool", default: false },
                retentionMs: { type: "int64", default: -1 },
                retentionBytes: { type: "int64", default: -1 },
              },
            },
          },
        },
      },
    },
    timeoutMs: { type: "int32", since: 10, ignorable: true },
    /** kq's own: requests `logStartOffset` and `recordsEndOffset`. */
    withLagBounds: { ...kqFlag, since: 6, ignorable: true },
    /** kq's own: accepts a new leader's high watermark, which may be lower than the last leader's. */
    isForDeletion: { ...kqFlag, tag: KQ_TAG + 1, since: 6, ignorable: true },
  },
});

/** An offset of -1 means that there is none. */
export const listOffsetsResponse = message({
  key: 2,
  name: "ListOffsetsResponse",
  versions: [0, 11],
  flexibleSince: 6,
  fields: {
    throttleTimeMs: { type: "int32", since: 2, ignorable: true },
    topics: {
      array: {
        name: "string",
        partitions: {
          array: {
            partitionIndex: "int32",
            errorCode: "int16",
            oldStyleOffsets: { array: "int64", until: 0 },
            timestamp: { type: "wideInt64", since: 1, default: -1 },
            offset: { type: "int64", since: 1, default: -1 },
            leaderEpoch: { type: "int32", since: 4, default: -1 },
            logStartOffset: {
              type: "int64",
              since: 6,
              tag: KQ_TAG,
              default: -1,
            },
            /** The high watermark, without the transaction markers that precede it. */
            recordsEndOffset: {
              type: "int64",
              since: 6,
              tag: KQ_TAG + 1,
              default: -1,
            },
            /** The state of the replica's log, and fields of `DeletionEstimate`. */
            purge: {
              since: 6,
              tag: KQ_TAG + 2,
              struct: {
                logEndOffset: { type: "int64", default: -1 },
                isDiskFull: { type: "bool", default: false },
                freedBytes: { type: "int64", default: -1 },
                nextOffset: { type: "int64", default: -1 },
                nextFreedBytes: { type: "int64", default: -1 },
                // kq 0.13 omits the tagged fields, and ignores `retention`.
                startOffset: {
                  type: "int64",
                  since: 6,
                  tag: KQ_TAG,
                  default: -1,
                },
                isNearlyFull: { ...kqFlag, since: 6, tag: KQ_TAG + 1 },
                isGrowing: { ...kqFlag, since: 6, tag: KQ_TAG + 2 },
              },
            },
          },
        },
      },
    },
  },
});

export type ListOffsetsRequest = Infer<typeof listOffsetsRequest>;
export type ListOffsetsResponse = Infer<typeof listOffsetsResponse>;
