// Gathers what a repair decision needs and the metadata lacks: sizes, free space, and the
// state of the metadata quorum.

import { partitionName } from "../../../log/partition_files.ts";
import { exchange } from "../../../platform/rpc/exchange.ts";
import { ErrorCode, KafkaError } from "../../../platform/wire/kafka/errors.ts";
import {
  describeLogDirsRequest,
  describeLogDirsResponse,
} from "../../../platform/wire/kafka/messages/describe_log_dirs.ts";
import {
  describeQuorumRequest,
  describeQuorumResponse,
} from "../../../platform/wire/kafka/messages/describe_quorum.ts";
import { isReassigning } from "../../../replication/controller/reassignment/decide_reassignment.ts";
import {
  newReplicasOf,
  targetOf,
} from "../../../replication/metadata/reassigning_replicas.ts";
import type { ClusterImage } from "../../../replication/metadata/cluster_image.ts";
import { statusOf } from "../../../replication/metadata/cordoned_brokers.ts";
import { placesOf } from "../../../replication/metadata/failure_domains.ts";
import {
  majorityOf,
  METADATA_QUORUM,
  onlineVoters,
} from "../../../replication/metadata/quorum_voters.ts";
import type { PeerBrokers } from "../../../replication/replicas/peer_brokers.ts";
import type { BrokerView } from "../../api/broker.ts";
import type { LiveBroker, RepairInput } from "./decide_repair.ts";
import { brokersInMaintenance } from "../../../replication/metadata/maintenance.ts";
import { canTakeReplicas } from "../../../replication/metadata/broker_eligibility.ts";

const DESCRIBE_LOG_DIRS = exchange(
  describeLogDirsRequest,
  describeLogDirsResponse,
);
const DESCRIBE_QUORUM = exchange(describeQuorumRequest, describeQuorumResponse);

/** @throws {KafkaError | HostError} If a registered broker does not report its disks. */
export async function surveyBrokers(
  image: ClusterImage,
  peers: Pick<PeerBrokers, "ask">,
): Promise<Pick<RepairInput, "live" | "partitions">> {
  const brokers = [...image.brokers.values()].sort((a, b) => a.id - b.id);
  const places = placesOf(brokers);
  const sizes = new Map<string, number>();
  const live = await Promise.all(
    brokers.map(async ({ id }): Promise<LiveBroker> => {
      const { errorCode, results } = await peers.ask(id, DESCRIBE_LOG_DIRS, {
        topics: null,
      });
      if (errorCode !== ErrorCode.NONE) throw KafkaError.ofCode(errorCode);
      let [totalBytes, freeBytes] = [0, 0];
      // Directories on one volume report the same free space.
      const volumes = new Set<number>();
      for (const directory of results) {
        for (const { name, partitions } of directory.topics) {
          for (const { partitionIndex, partitionSize } of partitions) {
            const key = partitionName(name, partitionIndex);
            sizes.set(key, Math.max(sizes.get(key) ?? 0, partitionSize));
          }
        }
        if (directory.totalBytes <= 0 || volumes.has(directory.usableBytes)) {
          continue;
        }
        volumes.add(directory.usableBytes);
        totalBytes += directory.totalBytes;
        freeBytes += directory.usableBytes;
      }
      // A broker that does not know its free space gets no replicas.
      return {
        id,
        domain: places.of.get(id)!,
        node: places.nodeOf.get(id),
        isCordoned: totalBytes === 0 ||
          !canTakeReplicas(statusOf(image, image.brokers.get(id)!)),
        isInMaintenance: brokersInMaintenance(image).has(id),
        totalBytes,
        freeBytes,
      };
    }),
  );
  const partitions = [...image.topics.values()].flatMap((
    { name: topic, partitions },
  ) =>
    partitions.map((each) => ({
      topic,
      partition: each.index,
      replicas: each.replicas,
      isr: each.isr,
      leader: each.leader,
      sizeBytes: sizes.get(partitionName(topic, each.index)) ?? 0,
      adding: newReplicasOf(each),
      target: targetOf(each),
      isReassigning: isReassigning(each),
    }))
  );
  return { live, partitions };
}

export async function surveyQuorum(
  { cluster, quorum }: BrokerView<"quorum">,
): Promise<Pick<RepairInput, "quorumProblem" | "offlineVoters">> {
  if (cluster.isCutOff || cluster.isFenced) {
    return {
      quorumProblem: "the controller has lost its coordinator session",
      offlineVoters: [],
    };
  }
  if (quorum?.kind !== "controllers") {
    return { quorumProblem: null, offlineVoters: [] };
  }
  const { topics } = await quorum.forward(DESCRIBE_QUORUM, 1, METADATA_QUORUM);
  const voters = topics[0]?.partitions[0]?.currentVoters ?? [];
  const online = onlineVoters(voters);
  return {
    quorumProblem: online.length >= majorityOf(voters.length)
      ? null
      : `only ${online.length} of ${voters.length} voters of the metadata quorum are online`,
    offlineVoters: voters.map(({ replicaId }) => replicaId).filter((id) =>
      !online.includes(id)
    ),
  };
}
