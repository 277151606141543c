// Audited changes to replicas, leaders, voters, features and injected faults.

import {
  addRaftVoterRequest,
  addRaftVoterResponse,
} from "../../../platform/wire/kafka/messages/add_raft_voter.ts";
import {
  alterPartitionReassignmentsRequest,
  alterPartitionReassignmentsResponse,
} from "../../../platform/wire/kafka/messages/alter_partition_reassignments.ts";
import {
  alterReplicaLogDirsRequest,
  alterReplicaLogDirsResponse,
} from "../../../platform/wire/kafka/messages/alter_replica_log_dirs.ts";
import {
  electLeadersRequest,
  electLeadersResponse,
} from "../../../platform/wire/kafka/messages/elect_leaders.ts";
import {
  injectFaultRequest,
  injectFaultResponse,
} from "../../../platform/wire/kafka/messages/inject_fault.ts";
import {
  movePartitionsRequest,
  movePartitionsResponse,
} from "../../../platform/wire/kafka/messages/move_partitions.ts";
import {
  removeRaftVoterRequest,
  removeRaftVoterResponse,
} from "../../../platform/wire/kafka/messages/remove_raft_voter.ts";
import {
  reportBadReplicaRequest,
  reportBadReplicaResponse,
} from "../../../platform/wire/kafka/messages/replica_checks.ts";
import {
  claimTieredStoreRequest,
  claimTieredStoreResponse,
} from "../../../platform/wire/kafka/messages/store_claims.ts";
import {
  unregisterBrokerRequest,
  unregisterBrokerResponse,
} from "../../../platform/wire/kafka/messages/unregister_broker.ts";
import {
  unregisterControllerRequest,
  unregisterControllerResponse,
} from "../../../platform/wire/kafka/messages/unregister_controller.ts";
import {
  updateFeaturesRequest,
  updateFeaturesResponse,
} from "../../../platform/wire/kafka/messages/update_features.ts";
import {
  type ClusterImage,
  partitionOf,
} from "../../../replication/metadata/cluster_image.ts";
import { ErrorCode } from "../../../platform/wire/kafka/errors.ts";
import type { RequestContext } from "../../api/context.ts";
import { named, ofTopics, resources, unnamed } from "./attempted_changes.ts";
import {
  auditRow,
  byResult,
  type Change,
  requested,
  valuesOf,
} from "./change.ts";
import {
  acknowledgeDataLossesRequest,
  acknowledgeDataLossesResponse,
} from "../../../platform/wire/kafka/messages/data_losses.ts";

interface Topics<P> {
  readonly name: string;
  readonly partitions: readonly (P & { readonly partitionIndex: number })[];
}

function observeReassignment(
  { topics }: {
    readonly topics: readonly Topics<
      { readonly replicas: readonly number[] | null }
    >[];
  },
  { broker: { cluster: { image } } }: RequestContext,
) {
  return function* (
    { errorCode, responses }: {
      readonly errorCode: number;
      readonly responses: readonly Topics<{ readonly errorCode: number }>[];
    },
  ): Iterable<Change> {
    if (errorCode) {
      for (const { name } of topics) yield { resource: name, errorCode };
    }
    const wanted = requested(topics);
    for (const { name, partitions } of responses) {
      yield* byResult(name, partitions, {
        before: ({ partitionIndex }) =>
          partitionOf(image, name, partitionIndex)?.replicas,
        after: (each) => wanted(name, each)?.replicas ?? "cancel",
      });
    }
  };
}

function leaderOf(image: ClusterImage, topic: string) {
  return ({ partitionIndex }: { partitionIndex: number }) =>
    partitionOf(image, topic, partitionIndex)?.leader;
}

function electionAction(electionType: number): string {
  return electionType === 0 ? "leaders.elect" : "leaders.unclean";
}

/** For a request that changes one thing. */
function single(resource: string | number, after?: Change["after"]) {
  return (
    { errorCode }: { readonly errorCode?: number },
  ): Change[] => [{ resource: String(resource), after, errorCode }];
}

/** Controller listeners serve these too, so they must not use the context. */
export const QUORUM_ROWS = [
  auditRow(
    "voter.add",
    [addRaftVoterRequest, addRaftVoterResponse],
    ({ voterId }) => resources([voterId]),
    ({ voterId, listeners }) =>
      single(
        voterId,
        valuesOf(
          listeners.map(({ name, host, port }) => [name, `${host}:${port}`]),
        ),
      ),
  ),
  auditRow(
    "voter.remove",
    [removeRaftVoterRequest, removeRaftVoterResponse],
    ({ voterId }) => resources([voterId]),
    ({ voterId }) => single(voterId),
  ),
  auditRow(
    "broker.unregister",
    [unregisterBrokerRequest, unregisterBrokerResponse],
    ({ brokerId }) => resources([brokerId]),
    ({ brokerId }) => single(brokerId),
  ),
  auditRow(
    "controller.unregister",
    [unregisterControllerRequest, unregisterControllerResponse],
    ({ controllerId }) => resources([controllerId]),
    ({ controllerId }) => single(controllerId),
  ),
  auditRow(
    "features.update",
    [updateFeaturesRequest, updateFeaturesResponse],
    unnamed,
    ({ featureUpdates }) =>
      single(
        "",
        valuesOf(
          featureUpdates.map((
            { feature, maxVersionLevel },
          ) => [feature, maxVersionLevel]),
        ),
      ),
  ),
];

export const CLUSTER_ROWS = [
  auditRow(
    "replicas.reassign",
    [alterPartitionReassignmentsRequest, alterPartitionReassignmentsResponse],
    ofTopics,
    observeReassignment,
  ),
  auditRow(
    "replicas.reassign",
    [movePartitionsRequest, movePartitionsResponse],
    ofTopics,
    observeReassignment,
  ),
  auditRow(
    "replicas.rebuild",
    [reportBadReplicaRequest, reportBadReplicaResponse],
    ({ topic }) => resources([topic]),
    ({ topic, partitionIndex, kind, offset }) =>
      single(
        topic,
        valuesOf([[partitionIndex, `${kind} at offset ${offset}`]]),
      ),
    ({ holdReason }) => holdReason === null,
  ),
  auditRow(
    "losses.acknowledge",
    [acknowledgeDataLossesRequest, acknowledgeDataLossesResponse],
    () => resources(["cluster"]),
    () => ({ errorCode, losses = [] }) =>
      losses.length === 0
        ? [{ resource: "cluster", errorCode }]
        : losses.map(({ topic, partition, message }) => ({
          resource: topic,
          before: valuesOf([[partition, message]]),
          errorCode,
        })),
  ),
  auditRow(
    "replicas.logdir",
    [alterReplicaLogDirsRequest, alterReplicaLogDirsResponse],
    ({ dirs }) => named(dirs.flatMap(({ topics }) => topics)),
    ({ dirs }) =>
      function* ({ results }) {
        const wanted = requested(dirs.flatMap(({ path, topics }) =>
          topics.map(({ name, partitions }) => ({
            name,
            partitions: partitions.map((partitionIndex) => ({
              partitionIndex,
              path,
            })),
          }))
        ));
        for (const { topicName, partitions } of results) {
          yield* byResult(topicName, partitions, {
            after: (each) =>
              wanted(topicName, each)?.path,
          });
        }
      },
  ),
  auditRow(
    "leaders.elect",
    [electLeadersRequest, electLeadersResponse],
    ({ electionType, topicPartitions }) =>
      (topicPartitions ?? [{ topic: "" }]).map(({ topic }) => ({
        action: electionAction(electionType),
        resource: topic,
      })),
    ({ electionType }, { broker: { cluster } }) => {
      const before = cluster.image;
      const action = electionAction(electionType);
      return function* ({ replicaElectionResults }) {
        for (const { topic, partitionResult } of replicaElectionResults) {
          const partitions = partitionResult.filter(({ errorCode }) =>
            errorCode !== ErrorCode.ELECTION_NOT_NEEDED
          )
            .map(({ partitionId, errorCode }) => ({
              partitionIndex: partitionId,
              errorCode,
            }));
          const leaders = {
            before: leaderOf(before, topic),
            after: leaderOf(cluster.image, topic),
          };
          for (const change of byResult(topic, partitions, leaders)) {
            yield {
              ...change,
              action,
            };
          }
        }
      };
    },
  ),
  ...QUORUM_ROWS,
  auditRow(
    "store.claim",
    [claimTieredStoreRequest, claimTieredStoreResponse],
    unnamed,
    () => ({ url = "", errorCode }) => [{ resource: url, errorCode }],
  ),
  auditRow(
    "fault.inject",
    [injectFaultRequest, injectFaultResponse],
    unnamed,
    ({ operation }) => single("", { operation }),
    ({ operation }) => operation !== '{"kind":"list"}',
  ),
];
