// DescribeProducers (key 61): which producers are active on partitions.

import { type Infer, message } from "../schema.ts";
import { kqFlag } from "./share_extensions.ts";

export const describeProducersRequest = message({
  key: 61,
  name: "DescribeProducersRequest",
  versions: [0, 0],
  flexibleSince: 0,
  fields: {
    topics: {
      array: {
        name: "string",
        partitionIndexes: { array: "int32" },
      },
    },
    /** Lets the broker leave out producers without an open transaction, which may be millions. */
    openOnly: kqFlag,
  },
});

export const describeProducersResponse = message({
  key: 61,
  name: "DescribeProducersResponse",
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
            activeProducers: {
              mayBeEncoded: true,
              array: {
                producerId: "int64",
                producerEpoch: "int32",
                lastSequence: { type: "int32", default: -1 },
                lastTimestamp: { type: "wideInt64", default: -1 },
                coordinatorEpoch: "int32",
                /** -1 if no transaction is open. */
                currentTxnStartOffset: { type: "int64", default: -1 },
              },
            },
          },
        },
      },
    },
  },
});

export type DescribeProducersRequest = Infer<typeof describeProducersRequest>;
export type DescribeProducersResponse = Infer<typeof describeProducersResponse>;
