// Handles the control requests that a broker receives in addition to the znodes that it
// watches. Requests with a stale controller epoch or a stale broker epoch are rejected.
//
// Source: KIP-380 (broker epochs); observed: Apache Kafka 3.9.1 as controller.

import { type Clock, sleep } from "../../platform/host/host.ts";
import { KafkaError } from "../../platform/wire/kafka/errors.ts";
import type { ZnodeClient } from "../../platform/coordination/znode_client.ts";
import {
  type BrokerImage,
  type ClusterImage,
  NO_LEADER,
  type PartitionImage,
  partitionOf,
} from "./cluster_image.ts";
import { hasStaleBrokerEpoch } from "./broker_epoch.ts";
import type { MetadataFollower } from "./metadata_follower.ts";
import { deleteTopicPath } from "./znode_layout.ts";

/** A topic, or some partitions of it, in a request of the controller. */
export interface TopicUpdate {
  readonly name: string;
  /** Null in versions that do not have it. */
  readonly topicId: string | null;
  readonly partitions: readonly PartitionImage[];
  /** Whether all of it is being deleted. */
  readonly isDeleted: boolean;
}

export interface ControllerUpdate {
  readonly controllerEpoch: number;
  /** The broker epoch that the request is for; -1 in versions that do not have it. */
  readonly brokerEpoch: number;
  readonly topics: readonly TopicUpdate[];
}

interface ControllerUpdatesOptions {
  readonly clock: Clock;
  readonly follower: Pick<
    MetadataFollower,
    "image" | "stored" | "hear" | "look"
  >;
  readonly znodes: Pick<ZnodeClient, "exists">;
  readonly brokerId: number;
  /** This broker's current epoch. */
  readonly brokerEpoch: () => number;
}

const LOOKS_MAX = 10;
const LOOK_AGAIN_MS = 50;

/** Validates the controller's requests to this broker and passes on their updates. */
export class ControllerUpdates {
  readonly #options: ControllerUpdatesOptions;

  constructor(options: ControllerUpdatesOptions) {
    this.#options = options;
  }

  /**
   * Applies an update, once its topics are known here.
   *
   * @throws {KafkaError} STALE_CONTROLLER_EPOCH, STALE_BROKER_EPOCH.
   */
  async take(news: ControllerUpdate): Promise<void> {
    const { follower } = this.#options;
    await this.#lookUntilKnown(news);
    // Only the znode tells whether the leader of an offline partition may lack records.
    const recovered = news.topics.filter(({ name, partitions }) =>
      partitions.some(({ index, leader, replicas }) => {
        const known = partitionOf(follower.image, name, index);
        return leader !== NO_LEADER && replicas.length > 1 &&
          known?.leader === NO_LEADER && known.partitionEpoch >= 0;
      })
    );
    if (recovered.length > 0) {
      await follower.look(recovered.map(({ name }) => name));
    }
    this.#check(news);
    const deleted = new Set<TopicUpdate>();
    for (const topic of news.topics) {
      if (topic.isDeleted && await this.#isBeingDeleted(topic.name)) {
        deleted.add(topic);
      }
    }
    const { topics } = follower.image;
    follower.hear((heard) => {
      for (const topic of news.topics) {
        const topicId = topic.topicId ?? topics.get(topic.name)?.topicId;
        if (topicId === undefined) continue;
        if (deleted.has(topic)) heard.addDeleted(topicId);
        else if (!topic.isDeleted) {
          heard.add({ topicId, partitions: topic.partitions });
        }
      }
    });
  }

  /** Whether this broker's replica of a partition is to be removed, according to the znodes. */
  async isReplicaLeaving(topic: string, index: number): Promise<boolean> {
    const { follower, brokerId } = this.#options;
    const isLeaving = () => {
      const partition = partitionOf(follower.stored, topic, index);
      return partition === null || !partition.replicas.includes(brokerId) ||
        partition.removingReplicas.includes(brokerId);
    };
    if (isLeaving()) return true;
    await follower.look([topic]);
    return isLeaving() || await this.#isBeingDeleted(topic);
  }

  async #isBeingDeleted(topic: string): Promise<boolean> {
    return await this.#options.znodes.exists(deleteTopicPath(topic)) !== null;
  }

  /** The controller writes to the znodes first, but the ensemble server that this broker reads from may lag. */
  async #lookUntilKnown(
    { controllerEpoch, topics }: ControllerUpdate,
  ): Promise<void> {
    const { clock, follower } = this.#options;
    for (let looks = 0; looks < LOOKS_MAX; looks++) {
      const missing = topics.filter((topic) => !isKnown(follower.image, topic));
      const isBehind = controllerEpoch > follower.image.controllerEpoch;
      if (missing.length === 0 && !isBehind) return;
      if (looks > 0) await sleep(clock, LOOK_AGAIN_MS);
      await follower.look(missing.map(({ name }) => name));
    }
  }

  #check({ controllerEpoch, brokerEpoch }: ControllerUpdate): void {
    const known = this.#options.follower.image.controllerEpoch;
    if (controllerEpoch !== known) {
      throw new KafkaError(
        "STALE_CONTROLLER_EPOCH",
        `The controller epoch is ${known}, not ${controllerEpoch}.`,
      );
    }
    const own = this.#options.brokerEpoch();
    if (brokerEpoch >= 0 && brokerEpoch < own) {
      throw new KafkaError(
        "STALE_BROKER_EPOCH",
        `The epoch of this broker is ${own}, not ${brokerEpoch} any more.`,
      );
    }
  }
}

/**
 * Whether an Apache Kafka controller relies on the data that a broker had before it
 * restarted. Such a controller acts only on registration changes that it sees, and does
 * so before it sends requests. It never learns of a restart that completed before its
 * election.
 *
 * @param image The image with the update applied.
 */
export function hasMissedReturn(
  { brokerEpoch, topics }: ControllerUpdate,
  image: ClusterImage,
  broker: Pick<BrokerImage, "id" | "epoch">,
): boolean {
  if (brokerEpoch !== broker.epoch) return false;
  if (image.brokers.get(image.controllerId)?.isKq) return false;
  return topics.some(({ name, partitions }) =>
    partitions.some(({ index }) => {
      const known = partitionOf(image, name, index);
      return known !== null && known.leader !== NO_LEADER &&
        hasStaleBrokerEpoch(known, broker);
    })
  );
}

function isKnown(
  { topics }: ClusterImage,
  { name, topicId, partitions, isDeleted }: TopicUpdate,
): boolean {
  if (isDeleted) return true;
  const known = topics.get(name);
  return known !== undefined &&
    (topicId === null || known.topicId === topicId) &&
    partitions.every(({ index }) => index < known.partitions.length);
}
