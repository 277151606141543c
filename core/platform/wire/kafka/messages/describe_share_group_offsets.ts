// DescribeShareGroupOffsets (key 90): the start offsets of share groups (KIP-932).
//
// Kafka 3.9 does not have it yet.
//
// v1 adds `lag`.

import { type Infer, message } from "../schema.ts";
import { acquiredCount, deliveryTotals, kqFlag } from "./share_extensions.ts";

export const describeShareGroupOffsetsRequest = message({
  key: 90,
  name: "DescribeShareGroupOffsetsRequest",
  versions: [0, 1],
  flexibleSince: 0,
  fields: {
    /** kq only: requests `totals` and `acquiredCount`. */
    wantsCounts: kqFlag,
    groups: {
      array: {
        groupId: "string",
        topics: {
          nullableSince: 0,
          array: {
            topicName: "string",
            partitions: { array: "int32" },
          },
        },
      },
    },
  },
});

export const describeShareGroupOffsetsResponse = message({
  key: 90,
  name: "DescribeShareGroupOffsetsResponse",
  versions: [0, 1],
  flexibleSince: 0,
  fields: {
    throttleTimeMs: "int32",
    groups: {
      array: {
        groupId: "string",
        topics: {
          array: {
            topicName: "string",
            topicId: "uuid",
            partitions: {
              array: {
                partitionIndex: "int32",
                startOffset: "int64",
                totals: deliveryTotals,
                acquiredCount,
                leaderEpoch: "int32",
                lag: { type: "int64", since: 1, default: -1, ignorable: true },
                errorCode: "int16",
                errorMessage: {
                  type: "string",
                  nullableSince: 0,
                  default: null,
                },
              },
            },
          },
        },
        errorCode: "int16",
        errorMessage: { type: "string", nullableSince: 0, default: null },
      },
    },
  },
});

export type DescribeShareGroupOffsetsRequest = Infer<
  typeof describeShareGroupOffsetsRequest
>;
export type DescribeShareGroupOffsetsResponse = Infer<
  typeof describeShareGroupOffsetsResponse
>;
