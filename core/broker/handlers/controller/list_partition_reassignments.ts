// ListPartitionReassignments (key 46): lists the reassignments in progress. Only the
// controller handles it (see forwarding.ts).
//
// Source: Kafka protocol guide; KIP-455.

import { isReassigning } from "../../../replication/controller/reassignment/decide_reassignment.ts";
import { ErrorCode, KafkaError } from "../../../platform/wire/kafka/errors.ts";
import {
  listPartitionReassignmentsRequest,
  listPartitionReassignmentsResponse,
} from "../../../platform/wire/kafka/messages/list_partition_reassignments.ts";
import { serve } from "../../api/context.ts";

export const listPartitionReassignments = serve(
  listPartitionReassignmentsRequest,
  listPartitionReassignmentsResponse,
  {
    requires: [["Describe", "Cluster"]],
    handle: ({ topics }, { broker }) => {
      if (!broker.cluster.isController) throw new KafkaError("NOT_CONTROLLER");
      const known = broker.cluster.image.topics;
      const names = topics?.map(({ name }) => name) ?? [...known.keys()];
      const asked = new Map(
        topics?.map((each) => [each.name, new Set(each.partitionIndexes)]),
      );
      const isAsked = (name: string, index: number) =>
        topics === null || asked.get(name)?.has(index) === true;
      return {
        throttleTimeMs: 0,
        errorCode: ErrorCode.NONE,
        errorMessage: null,
        topics: [...new Set(names)].map((name) => ({
          name,
          partitions: (known.get(name)?.partitions ?? [])
            .filter((each) => isReassigning(each) && isAsked(name, each.index))
            .map((each) => ({
              partitionIndex: each.index,
              replicas: each.replicas,
              addingReplicas: each.addingReplicas,
              removingReplicas: each.removingReplicas,
            })),
        })).filter(({ partitions }) => partitions.length > 0),
      };
    },
    failure: (failure) => ({ throttleTimeMs: 0, ...failure, topics: [] }),
  },
);
