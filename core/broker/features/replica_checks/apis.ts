// ReadBatchChecksums and ReportBadReplica. Brokers need ClusterAction for both. Other
// clients need Read on the topic for the first, and Alter on the cluster for the second.

import { CLUSTER_NAME } from "../../../platform/security/acl/rule.ts";
import { ErrorCode, KafkaError } from "../../../platform/wire/kafka/errors.ts";
import {
  readBatchChecksumsRequest,
  readBatchChecksumsResponse,
  reportBadReplicaRequest,
  reportBadReplicaResponse,
} from "../../../platform/wire/kafka/messages/replica_checks.ts";
import { FAULT_KINDS } from "../../../replication/replicas/compare/check_replicas.ts";
import { type HandlerContext, serve } from "../../api/context.ts";
import { BadReplicas } from "./bad_replicas.ts";

type Uses = "features" | "partitions";

const OK = { throttleTimeMs: 0, errorCode: ErrorCode.NONE, errorMessage: null };

function isBroker({ authorizer }: HandlerContext<Uses>): boolean {
  return authorizer.sees("ClusterAction", "Cluster", CLUSTER_NAME);
}

export const readBatchChecksums = serve(
  readBatchChecksumsRequest,
  readBatchChecksumsResponse,
  {
    versions: [0, 0],
    requires: "each",
    handle: async (request, context: HandlerContext<Uses>) => {
      const { topic, partitionIndex, currentLeaderEpoch } = request;
      if (!isBroker(context)) context.authorizer.need("Read", "Topic", topic);
      const log = context.broker.partitions.get(topic, partitionIndex)
        .replicaLog(currentLeaderEpoch);
      if (request.isFetchInvalid && isBroker(context)) {
        const { segments, integrity, logEndOffset } = log;
        // A fetch is served from one segment.
        const index = Math.max(0, segments.floorIndex(request.startOffset));
        integrity.suspectCorruption(
          request.startOffset,
          segments.endOffset(index, logEndOffset),
        );
      }
      return { ...OK, ...await log.lookups.checksums(request) };
    },
    failure: (failure) => ({
      ...OK,
      ...failure,
      logStartOffset: -1,
      logEndOffset: -1,
      highWatermark: -1,
      isCompacted: false,
      endOffset: -1,
      isCorrupt: false,
      readBytes: 0,
      batches: [],
    }),
  },
);

export const reportBadReplica = serve(
  reportBadReplicaRequest,
  reportBadReplicaResponse,
  {
    versions: [0, 0],
    requires: "each",
    handle: (request, context: HandlerContext<Uses>) => {
      const {
        topic,
        partitionIndex,
        currentLeaderEpoch,
        offset,
        goodReplicas,
        holdReason,
      } = request;
      const { broker, authorizer } = context;
      if (!isBroker(context)) authorizer.needCluster("Alter");
      const kind = FAULT_KINDS.find((each) => each === request.kind);
      if (kind === undefined || currentLeaderEpoch < 0) {
        throw new KafkaError(
          "INVALID_REQUEST",
          `A report needs a leader epoch, and one of the kinds ${
            FAULT_KINDS.join(", ")
          }.`,
        );
      }
      const partition = broker.partitions.get(topic, partitionIndex);
      const log = partition.replicaLog(currentLeaderEpoch);
      const obstacle = broker.features.get(BadReplicas).report(partition, log, {
        kind,
        offset,
      }, { goodReplicas, holdReason });
      if (obstacle !== null) {
        throw new KafkaError(
          "NOT_ENOUGH_REPLICAS",
          obstacle,
        );
      }
      return OK;
    },
    failure: (failure) => ({ ...OK, ...failure }),
  },
);
