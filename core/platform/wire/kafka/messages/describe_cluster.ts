// DescribeCluster (key 60): which cluster this is, and which brokers it has.
//
// v1 adds `endpointType`; v2 adds `includeFencedBrokers` and `isFenced`. v2
// came with Kafka 4.

import { type Infer, message } from "../schema.ts";
import { KQ_TAG, kqFlag } from "./share_extensions.ts";

export const describeClusterRequest = message({
  key: 60,
  name: "DescribeClusterRequest",
  versions: [0, 2],
  flexibleSince: 0,
  fields: {
    includeClusterAuthorizedOperations: "bool",
    /** 1 brokers, 2 controllers. */
    endpointType: { type: "int8", since: 1, default: 1 },
    includeFencedBrokers: { type: "bool", since: 2 },
    /** kq's own. */
    includeMachines: kqFlag,
  },
});

export const describeClusterResponse = message({
  key: 60,
  name: "DescribeClusterResponse",
  versions: [0, 2],
  flexibleSince: 0,
  fields: {
    throttleTimeMs: "int32",
    errorCode: "int16",
    errorMessage: { type: "string", nullableSince: 0, default: null },
    endpointType: { type: "int8", since: 1, default: 1 },
    clusterId: "string",
    controllerId: { type: "int32", default: -1 },
    brokers: {
      array: {
        brokerId: "int32",
        host: "string",
        port: "int32",
        rack: { type: "string", nullableSince: 0, default: null },
        isFenced: { type: "bool", since: 2 },
        /** kq's own, on request: the `broker.machine` of a live broker. */
        machine: { type: "string", tag: KQ_TAG, default: "" },
      },
    },
    /** One bit per operation; -2147483648 if not requested. */
    clusterAuthorizedOperations: { type: "int32", default: -2147483648 },
  },
});

export type DescribeClusterRequest = Infer<typeof describeClusterRequest>;
export type DescribeClusterResponse = Infer<typeof describeClusterResponse>;
