// EraseRecords (key 15014) and AppendErasureTombstones (key 15015), kq's own: `kq topic erase` sends
// the first to every broker, and the second to the leaders of a compacted topic.
// DescribeErasures (key 15016) lets the owner of a copy notice an erasure; any broker serves it.

import { message } from "../schema.ts";

const STATUS = {
  throttleTimeMs: "int32",
  errorCode: "int16",
  errorMessage: { type: "string", nullableSince: 0, default: null },
} as const;

/** Starts a job on the broker's own replicas, or asks for its result. The response comes within a second. */
export const eraseRecordsRequest = message({
  key: 15014,
  name: "EraseRecordsRequest",
  versions: [0, 0],
  flexibleSince: 0,
  fields: {
    topic: "string",
    topicId: "uuid",
    /** From an earlier response; 0 starts a job. */
    jobId: "int64",
    partitions: {
      array: {
        partitionIndex: "int32",
        /** The leader's log start offset. What the replica's files have before it is erased too. */
        beforeOffset: "int64",
        /** See `core/log/compaction/listed_records.ts`. */
        listed: "bytes",
      },
    },
    /** With `validateOnly`: the records were erased, so tiered storage may have their segments by now. */
    isRecheck: "bool",
    /** Only counts the records that the replicas have. */
    validateOnly: "bool",
  },
});

export const eraseRecordsResponse = message({
  key: 15014,
  name: "EraseRecordsResponse",
  versions: [0, 0],
  flexibleSince: 0,
  fields: {
    ...STATUS,
    /** The job to ask for again; 0 once it is done. */
    jobId: "int64",
    /** Empty until the job is done. */
    partitions: {
      array: {
        partitionIndex: "int32",
        /** The records that the replica had, and the segments that they were in. */
        recordCount: "int64",
        segmentCount: "int32",
        startOffset: "int64",
        /** From the leader: the end of a segment in tiered storage that keeps purged records; otherwise -1. */
        purgedSegmentEndOffset: "int64",
        isCompacted: "bool",
        /** The addresses from which `kq mirror` is reading the replica. */
        mirrorHosts: { array: "string" },
      },
    },
  },
});

export const appendErasureTombstonesRequest = message({
  key: 15015,
  name: "AppendErasureTombstonesRequest",
  versions: [0, 0],
  flexibleSince: 0,
  fields: {
    topic: "string",
    topicId: "uuid",
    partitionIndex: "int32",
    /** The client has read the partition up to here. */
    readEndOffset: "int64",
    keys: { array: "bytes" },
  },
});

export const appendErasureTombstonesResponse = message({
  key: 15015,
  name: "AppendErasureTombstonesResponse",
  versions: [0, 0],
  flexibleSince: 0,
  /** `isAppended` is false if a key may have a record from `readEndOffset` on. */
  fields: { ...STATUS, isAppended: "bool" },
});

export const describeErasuresRequest = message({
  key: 15016,
  name: "DescribeErasuresRequest",
  versions: [0, 0],
  flexibleSince: 0,
  fields: {
    topics: { array: "string" },
    /** Asks for the broker's own copy, without `ranges`. */
    isCached: "bool",
  },
});

export const describeErasuresResponse = message({
  key: 15016,
  name: "DescribeErasuresResponse",
  versions: [0, 0],
  flexibleSince: 0,
  fields: {
    ...STATUS,
    /** The partitions with an erasure, also of deleted topics that had one of the names. */
    partitions: {
      array: {
        topic: "string",
        topicId: "uuid",
        partition: "int32",
        /** Odd while an erasure is in progress. */
        epoch: "int32",
        /** They cover the erased offsets. Each has the epoch with which its erasure ends. */
        ranges: { array: { epoch: "int32", start: "int64", end: "int64" } },
      },
    },
  },
});
