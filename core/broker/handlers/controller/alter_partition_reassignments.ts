// AlterPartitionReassignments (key 45): starts or cancels partition reassignments. Only
// the controller handles it (see forwarding.ts).
//
// Source: Kafka protocol guide; KIP-455.

import { ErrorCode } from "../../../platform/wire/kafka/errors.ts";
import {
  alterPartitionReassignmentsRequest,
  alterPartitionReassignmentsResponse,
} from "../../../platform/wire/kafka/messages/alter_partition_reassignments.ts";
import { serve } from "../../api/context.ts";
import { moveTopics } from "./reassignment_topics.ts";

export const alterPartitionReassignments = serve(
  alterPartitionReassignmentsRequest,
  alterPartitionReassignmentsResponse,
  {
    versions: [0, 1],
    requires: [["Alter", "Cluster"]],
    handle: async ({ topics, allowReplicationFactorChange }, { broker }) => ({
      throttleTimeMs: 0,
      allowReplicationFactorChange,
      errorCode: ErrorCode.NONE,
      errorMessage: null,
      responses: await moveTopics(topics, null, broker, {
        allowReplicationFactorChange,
      }),
    }),
    failure: (failure, request) => ({
      throttleTimeMs: 0,
      ...failure,
      responses: (request?.topics ?? []).map(({ name, partitions }) => ({
        name,
        partitions: partitions.map(({ partitionIndex }) => ({
          partitionIndex,
          ...failure,
        })),
      })),
    }),
  },
);
