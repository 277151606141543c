// OffsetForLeaderEpoch (key 23): returns the end offset of a leader epoch, so that a
// client can detect log truncation.
//
// Source: KIP-101, KIP-279, KIP-320.

import { CLUSTER_NAME } from "../../platform/security/acl/rule.ts";
import { ErrorCode } from "../../platform/wire/kafka/errors.ts";
import {
  type OffsetForLeaderEpochRequest,
  offsetForLeaderEpochRequest,
  offsetForLeaderEpochResponse,
} from "../../platform/wire/kafka/messages/offset_for_leader_epoch.ts";
import type { InferInput } from "../../platform/wire/kafka/schema.ts";
import { type HandlerContext, serve } from "../api/context.ts";
import { rejectionOf } from "../common/error_response.ts";

type PartitionRequest =
  OffsetForLeaderEpochRequest["topics"][number]["partitions"][number];
type PartitionResponse = InferInput<
  typeof offsetForLeaderEpochResponse
>["topics"][number]["partitions"][number];

export const offsetForLeaderEpoch = serve(
  offsetForLeaderEpochRequest,
  offsetForLeaderEpochResponse,
  {
    requires: "each",
    handle: (request, context: HandlerContext<"partitions">) => ({
      topics: request.topics.map(({ topic, partitions }) => ({
        topic,
        partitions: partitions.map((wanted) =>
          respondToOne(topic, wanted, context)
        ),
      })),
    }),
    failure: ({ errorCode }, request) =>
      request === null ? null : {
        topics: request.topics.map(({ topic, partitions }) => ({
          topic,
          partitions: partitions.map(({ partition }) => ({
            errorCode,
            partition,
          })),
        })),
      },
  },
);

function respondToOne(
  topic: string,
  wanted: PartitionRequest,
  { broker, authorizer }: HandlerContext<"partitions">,
): PartitionResponse {
  const { partition, currentLeaderEpoch, leaderEpoch } = wanted;
  try {
    if (!authorizer.sees("ClusterAction", "Cluster", CLUSTER_NAME)) {
      authorizer.need("Describe", "Topic", topic);
    }
    const log = broker.partitions.get(topic, partition)
      .leaderLog(currentLeaderEpoch);
    const end = log.endOffsetForEpoch(leaderEpoch);
    return {
      errorCode: ErrorCode.NONE,
      partition,
      leaderEpoch: end.epoch,
      endOffset: end.endOffset,
    };
  } catch (error) {
    const action = `find an epoch of ${topic}-${partition}`;
    return {
      errorCode: rejectionOf(error, broker, action).errorCode,
      partition,
    };
  }
}
