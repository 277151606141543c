// MovePartitions (key 15002): AlterPartitionReassignments with a throttle that is
// removed automatically. This is kq's own API, advertised only to kq's clients.

import { type Infer, message } from "../schema.ts";

export const movePartitionsRequest = message({
  key: 15002,
  name: "MovePartitionsRequest",
  versions: [0, 0],
  flexibleSince: 0,
  fields: {
    timeoutMs: { type: "int32", default: 60000 },
    /**
     * The rate at which each participating broker may send and fetch for these
     * reassignments; -1 for no limit. Without topics, it is the new limit of all
     * reassignments throttled this way.
     */
    bytesPerSecond: { type: "int64", default: -1 },
    topics: {
      array: {
        name: "string",
        partitions: {
          array: {
            partitionIndex: "int32",
            /** Null cancels the reassignment in progress. */
            replicas: { array: "int32", nullableSince: 0, default: null },
          },
        },
      },
    },
  },
});

export const movePartitionsResponse = message({
  key: 15002,
  name: "MovePartitionsResponse",
  versions: [0, 0],
  flexibleSince: 0,
  fields: {
    throttleTimeMs: "int32",
    errorCode: "int16",
    errorMessage: { type: "string", nullableSince: 0, default: null },
    responses: {
      array: {
        name: "string",
        partitions: {
          array: {
            partitionIndex: "int32",
            errorCode: "int16",
            errorMessage: { type: "string", nullableSince: 0, default: null },
          },
        },
      },
    },
  },
});

export type MovePartitionsRequest = Infer<typeof movePartitionsRequest>;
export type MovePartitionsResponse = Infer<typeof movePartitionsResponse>;
