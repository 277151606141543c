// Partition states received from the controller that the znodes read so far do not show
// yet. A control request and a watch report the same change, in either order. Of two
// states for one topic id, the one with the higher partition epoch is newer.

import { sharedMap } from "../../platform/base/shared_map.ts";
import {
  type ClusterImage,
  type PartitionImage,
  recoveryOf,
  type TopicImage,
} from "./cluster_image.ts";

/** Partitions of one topic, as the controller reports them. */
interface PendingTopic {
  readonly topicId: string;
  readonly partitions: readonly PartitionImage[];
}

/** Holds partition states from the controller until the znodes catch up with them. */
export class PendingPartitionStates {
  readonly #partitions = new Map<string, Map<number, PartitionImage>>();
  /** Ids of topics that are being deleted. */
  readonly #deleted = new Set<string>();

  add({ topicId, partitions }: PendingTopic): void {
    let known = this.#partitions.get(topicId);
    if (known === undefined) {
      this.#partitions.set(topicId, known = new Map());
    }
    for (const partition of partitions) {
      if (isNewer(partition, known.get(partition.index))) {
        known.set(partition.index, partition);
      }
    }
  }

  /** Marks a topic as being deleted; this is never undone. */
  addDeleted(topicId: string): void {
    this.#deleted.add(topicId);
  }

  /** Forgets all pending states, which belong to an earlier session. */
  clear(): void {
    this.#partitions.clear();
    this.#deleted.clear();
  }

  /**
   * The image with the pending states applied; the same object if none of them is
   * newer.
   */
  over(read: ClusterImage): ClusterImage {
    this.#forgetWhatIsIn(read);
    if (this.#partitions.size + this.#deleted.size === 0) return read;
    const byName = new Map<string, TopicImage | undefined>();
    const byId = new Map<string, TopicImage | undefined>();
    const change = (topicId: string, to: TopicImage | undefined) => {
      byId.set(topicId, to);
      byName.set(read.topicsById.get(topicId)!.name, to);
    };
    for (const [topicId, heard] of this.#partitions) {
      change(topicId, merged(read.topicsById.get(topicId)!, heard));
    }
    for (const topicId of this.#deleted) change(topicId, undefined);
    return {
      ...read,
      topics: sharedMap(read.topics).with(byName),
      topicsById: sharedMap(read.topicsById).with(byId),
    };
  }

  #forgetWhatIsIn({ topicsById }: ClusterImage): void {
    for (const [topicId, heard] of this.#partitions) {
      const partitions = topicsById.get(topicId)?.partitions ?? [];
      for (const [index, partition] of heard) {
        const read = partitions[index];
        if (read === undefined || !isNewer(partition, read)) {
          heard.delete(index);
        }
      }
      if (heard.size === 0) this.#partitions.delete(topicId);
    }
    for (const topicId of this.#deleted) {
      if (!topicsById.has(topicId)) this.#deleted.delete(topicId);
    }
  }
}

function isNewer(
  { partitionEpoch }: PartitionImage,
  than: PartitionImage | undefined,
): boolean {
  return than === undefined || partitionEpoch > than.partitionEpoch;
}

function merged(
  topic: TopicImage,
  heard: ReadonlyMap<number, PartitionImage>,
): TopicImage {
  const partitions = topic.partitions.map((read) => {
    const newer = heard.get(read.index);
    if (newer === undefined) return read;
    // Requests of the controller do not carry these.
    const { elrElectionEpoch, recoveryEpoch, lossEpoch, undeleteEpoch } = read;
    return withOwnReplicas({
      ...recoveryOf({
        elrElectionEpoch,
        recoveryEpoch,
        lossEpoch,
        undeleteEpoch,
      }),
      ...newer,
    }, read);
  });
  return { ...topic, partitions };
}

/** A broker that is no longer a replica deletes its data, so only the znodes may remove a replica. */
function withOwnReplicas(
  heard: PartitionImage,
  read: PartitionImage,
): PartitionImage {
  if (read.replicas.every((id) => heard.replicas.includes(id))) return heard;
  const { replicas, addingReplicas, removingReplicas } = read;
  return { ...heard, replicas, addingReplicas, removingReplicas };
}
