// Notifies the group coordinator of created and deleted topics.

import type { ClusterMembership } from "../../replication/controller/cluster.ts";
import {
  type ClusterImage,
  NO_LEADER,
  topicsDelta,
} from "../../replication/metadata/cluster_image.ts";
import { ZERO_UUID } from "../../replication/metadata/uuid.ts";
import {
  type GroupCoordinator,
  OFFSETS_TOPIC,
} from "../../coordinators/groups/group_coordinator.ts";

/**
 * Notifies it now and after each cluster change, once the coordinator has applied that
 * change; returns a function that stops this.
 *
 * @param replaced Topics that were recreated while this broker was offline.
 */
export function followDeletedTopics(
  cluster: ClusterMembership,
  groups: GroupCoordinator,
  replaced: ReadonlySet<string>,
): () => void {
  groups.topicsChanged({
    deleted: new Map([...replaced].map((name) => [name, ZERO_UUID])),
    created: new Set(),
    // Any other partition may have had another leader while this broker was offline.
    leaderless: epochsLedBy(cluster.image, [cluster.brokerId]),
  });
  return cluster.onChange((image, before) => {
    const { created, deleted } = topicsDelta(before, image);
    if (created.length + deleted.length === 0) return;
    groups.topicsChanged({
      created: new Set(created.map(({ name }) => name)),
      deleted: new Map(deleted.map(({ name, topicId }) => [name, topicId])),
      leaderless: epochsLedBy(before, [cluster.brokerId, NO_LEADER]),
    });
  });
}

/** The leader epochs of the partitions of `__consumer_offsets` that have one of these leaders. */
function epochsLedBy(
  { topics }: ClusterImage,
  leaders: readonly number[],
): Map<number, number> {
  return new Map(
    topics.get(OFFSETS_TOPIC)?.partitions
      .filter(({ leader }) => leaders.includes(leader))
      .map(({ index, leaderEpoch }) => [index, leaderEpoch]),
  );
}
