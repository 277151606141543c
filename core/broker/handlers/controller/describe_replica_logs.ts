// DescribeReplicaLogs (key 15020, kq's own): where this broker's replicas end. The
// controller needs ClusterAction for it; other clients need Describe on the topic.

import { describeLocalLog } from "../../../replication/replicas/describe_logs.ts";
import { CLUSTER_NAME } from "../../../platform/security/acl/rule.ts";
import { ErrorCode } from "../../../platform/wire/kafka/errors.ts";
import {
  describeReplicaLogsRequest,
  describeReplicaLogsResponse,
} from "../../../platform/wire/kafka/messages/describe_replica_logs.ts";
import { type HandlerContext, serve } from "../../api/context.ts";
import { rejectionOf } from "../../common/error_response.ts";

const NO_LOG = { logEndOffset: -1, highWatermark: -1, epochs: [] } as const;

export const describeReplicaLogs = serve(
  describeReplicaLogsRequest,
  describeReplicaLogsResponse,
  {
    versions: [0, 0],
    requires: "each",
    handle: (request, { broker, authorizer }: HandlerContext<"partitions">) => {
      const isBroker = authorizer.sees(
        "ClusterAction",
        "Cluster",
        CLUSTER_NAME,
      );
      const partitions = request.partitions.map((each) => {
        const { topic, partitionIndex: index } = each;
        try {
          if (!isBroker) authorizer.need("Describe", "Topic", topic);
          const query = { topic, index, leaderEpoch: each.currentLeaderEpoch };
          const log = describeLocalLog(broker.partitions, query);
          return { errorCode: ErrorCode.NONE, ...log };
        } catch (error) {
          const action = `describe the log of ${topic}-${index}`;
          const { errorCode } = rejectionOf(error, broker, action);
          return { errorCode, ...NO_LOG };
        }
      });
      return { throttleTimeMs: 0, errorCode: ErrorCode.NONE, partitions };
    },
    failure: ({ errorCode }) => ({
      throttleTimeMs: 0,
      errorCode,
      partitions: [],
    }),
  },
);
