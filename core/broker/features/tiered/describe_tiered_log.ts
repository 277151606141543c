// DescribeTieredLog (key 15070, specific to kq). Apache Kafka's followers read this state
// from the object store; kq's get it from the leader, so they also recover while the store
// is down.

import { JobTurn } from "../../../platform/host/turns.ts";
import { NO_BYTES } from "../../../platform/base/bytes.ts";
import { encodeInTurns } from "../../../log/producers/producer_snapshot.ts";
import {
  describeTieredLogRequest,
  describeTieredLogResponse,
} from "../../../platform/wire/kafka/messages/describe_tiered_log.ts";
import { type HandlerContext, serve } from "../../api/context.ts";

export const describeTieredLog = serve(
  describeTieredLogRequest,
  describeTieredLogResponse,
  {
    versions: [0, 0],
    requires: [["ClusterAction", "Cluster"]],
    handle: async (
      request,
      { broker: { host, partitions, tiered } }: HandlerContext<
        "partitions" | "tiered"
      >,
    ) => {
      const partition = partitions.getById(request.topicId, request.partition);
      const log = partition.leaderLog(request.currentLeaderEpoch);
      const { producers, ...history } = log.remote.seedAt(
        tiered.newReplicaStart(partition, log),
      );
      return {
        errorCode: 0,
        ...history,
        producerSnapshot: await encodeInTurns(
          producers,
          new JobTurn(host.clock),
        ),
      };
    },
    failure: ({ errorCode }) => ({
      errorCode,
      startOffset: -1,
      localStartOffset: -1,
      epochs: [],
      producerSnapshot: NO_BYTES,
    }),
  },
);
