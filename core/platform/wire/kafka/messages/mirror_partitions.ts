// MirrorPartitions (key 15004): a mirror's operations on mirror topics that preserve
// their source offsets. This is kq's own API, advertised only to kq's clients. The
// response is sent when all in-sync replicas have the data that it reports.

import { type Infer, message } from "../schema.ts";

export const MirrorAction = {
  describe: 0,
  /** Takes `records` with their offsets, where the log ends at `offset`. */
  append: 1,
  /** Drops the records from `offset` on, on every replica. */
  cut: 2,
  /** Aborts the transactions that the source has left open. */
  abort: 3,
} as const;

export const mirrorPartitionsRequest = message({
  key: 15004,
  name: "MirrorPartitionsRequest",
  versions: [0, 0],
  flexibleSince: 0,
  fields: {
    action: "int8",
    timeoutMs: "int32",
    topics: {
      array: {
        name: "string",
        /** What `mirror.state` and `mirror.source` have to be. */
        state: "string",
        source: "string",
        partitions: {
          array: {
            partitionIndex: "int32",
            offset: { type: "int64", default: -1 },
            /** Where an empty log starts once it has `records`. */
            startOffset: { type: "int64", default: -1 },
            /** How all of `records` is compressed for the way. */
            compression: { type: "int8", default: 0 },
            records: { type: "records", nullableSince: 0, default: null },
          },
        },
      },
    },
  },
});

export const mirrorPartitionsResponse = message({
  key: 15004,
  name: "MirrorPartitionsResponse",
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
            startOffset: { type: "int64", default: -1 },
            endOffset: { type: "int64", default: -1 },
            openTransactions: { type: "int32", default: 0 },
          },
        },
      },
    },
  },
});

export type MirrorPartitionsRequest = Infer<typeof mirrorPartitionsRequest>;
export type MirrorPartitionsResponse = Infer<typeof mirrorPartitionsResponse>;
