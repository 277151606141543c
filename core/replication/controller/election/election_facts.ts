// What a leader election needs to know besides the image: lost replicas, cut links, and the broker's defaults.

import type { ClusterImage, TopicImage } from "../../metadata/cluster_image.ts";
import {
  effectiveMinIsr,
  isElectable,
} from "../../metadata/eligible_replicas.ts";
import type { ChannelManager } from "../channel/channel_manager.ts";
import { isLeaderUnreachable } from "./unreachable_leader.ts";

export interface ElectionFactsOptions {
  readonly brokerId: number;
  readonly uncleanElectionDefault: () => boolean;
  /** Whether this broker has lost its replica of a partition with a log directory. */
  readonly isReplicaLost: (topic: string, index: number) => boolean;
  /** See `ClusterOptions`. */
  readonly isLinkCut: (followerId: number, leaderId: number) => boolean;
  /** The channels to the other brokers; `null` if each watches the znodes itself. */
  readonly links: ChannelManager | null;
}

export class ElectionFacts {
  readonly #options: ElectionFactsOptions;

  constructor(options: ElectionFactsOptions) {
    this.#options = options;
  }

  /** The brokers that have lost their replica of a partition with a log directory. */
  lostBy(
    { topics }: ClusterImage,
    topic: string,
    index: number,
  ): readonly number[] {
    const { isReplicaLost, brokerId, links } = this.#options;
    const others = links?.lostBy(topics.get(topic)!, index) ?? [];
    return isReplicaLost(topic, index) ? [...others, brokerId] : others;
  }

  /** The partition's leader, if it is cut off from its followers. */
  unreachableLeader(
    image: ClusterImage,
    name: string,
    index: number,
  ): number[] {
    const { isLinkCut } = this.#options;
    const topic = image.topics.get(name)!;
    const partition = topic.partitions[index];
    const { leader, replicas } = partition;
    if (!replicas.some((id) => isLinkCut(id, leader))) return [];
    const minIsr = effectiveMinIsr(image, topic, partition) ?? 1;
    const isLive = (id: number) => image.brokers.has(id);
    const mayLead = (id: number) =>
      isElectable(partition, image.brokers.get(id)!);
    return isLeaderUnreachable(partition, {
        minIsr,
        isLive,
        mayLead,
        isLinkCut,
      })
      ? [leader]
      : [];
  }

  isUncleanAllowed(topic: TopicImage): boolean {
    const own = topic.config.get("unclean.leader.election.enable");
    return own === undefined
      ? this.#options.uncleanElectionDefault()
      : own === "true";
  }
}
