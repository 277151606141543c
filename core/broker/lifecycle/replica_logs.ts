// Decides which log each replica of this broker has: it creates, restores, retires and deletes them.
//
// A log is deleted here only if metadata at least as new as the log shows that the
// replica was reassigned. Every other log without a replica is set aside; the trash
// decides what becomes of it, and it is restored if the replica comes back.

import { ERROR, INFO, stackOf } from "../../platform/logging/logger.ts";
import type { TopicConfig } from "../../platform/config/topic/topic_config.ts";
import { topicConfigFromBroker } from "../../platform/config/topic/topic_defaults.ts";
import type { ClusterMembership } from "../../replication/controller/cluster.ts";
import type {
  PartitionImage,
  TopicImage,
} from "../../replication/metadata/cluster_image.ts";
import { isElectable } from "../../replication/metadata/eligible_replicas.ts";
import type { Clock } from "../../platform/host/host.ts";
import { ZERO_UUID } from "../../replication/metadata/uuid.ts";
import type { LogDirs } from "../../log/directories/log_dirs.ts";
import { partitionName } from "../../log/partition_files.ts";
import type { PartitionLog } from "../../log/partition_log.ts";
import type { Logger } from "../api/broker.ts";
import type { Configuration } from "../config/configuration.ts";
import { Partition } from "../../replication/replicas/partition.ts";
import type { Partitions } from "../../replication/replicas/partitions.ts";
import { KafkaError } from "../../platform/wire/kafka/errors.ts";
import type { DeletedTopics } from "../deleted_topics/deleted_topics.ts";
import { BACKGROUND_BACKOFF_MS } from "../../platform/base/backoff.ts";
import { assessReplica } from "../../replication/integrity/verdict.ts";
import { commandLine } from "../../platform/base/command_call.ts";

export interface ReplicaLogsOptions {
  readonly clock: Clock;
  readonly cluster: ClusterMembership;
  readonly logDirs: LogDirs;
  readonly partitions: Partitions;
  readonly configuration: Configuration;
  /** Whether the metadata was recovered since the last run; its epochs then prove nothing. */
  readonly wasRecovered: boolean;
  readonly deleted: Pick<DeletedTopics, "hasTombstone" | "findRetired">;
  readonly logger: Logger;
}

const NO_OVERRIDES: ReadonlyMap<string, string> = new Map();

export class ReplicaLogs {
  /** Topics that were deleted and recreated while this broker was offline, as far as its logs show it. */
  readonly replacedTopics = new Set<string>();
  readonly #options: ReplicaLogsOptions;
  readonly #retry: () => void;
  #stopRetry: (() => void) | null = null;
  #stopNotification: (() => void) | null = null;
  /**
   * The names of the partitions whose log could not be opened, until it is. The controller
   * remembers that even if the replica is reassigned in between.
   */
  readonly #failed = new Set<string>();
  /** Leader epochs in which the controller has deleted this broker's replica. */
  readonly #deletedIn = new Map<Partition, number>();
  /** The end offsets of replaced logs, by partition name, until the new replica is in the ISR. */
  readonly #replacedEnds = new Map<string, number>();

  /** @param retry Requests every partition's log again. */
  constructor(options: ReplicaLogsOptions, retry: () => void) {
    this.#options = options;
    this.#retry = retry;
  }

  /** Gives a partition no log until it has a newer leader epoch. */
  markDeleted(partition: Partition): void {
    this.#deletedIn.set(partition, partition.leadership.leaderEpoch);
  }

  forget(partition: Partition): void {
    const name = partitionName(partition.topic, partition.partition);
    this.#deletedIn.delete(partition);
    this.#failed.delete(name);
    this.#replacedEnds.delete(name);
    this.#options.partitions.rebuilding.delete(name);
  }

  hasFailed(topic: string, partition: number): boolean {
    return this.#failed.size > 0 &&
      this.#failed.has(partitionName(topic, partition));
  }

  stop(): void {
    this.#stopRetry?.();
    this.#stopNotification?.();
  }

  /**
   * The log of a partition that this broker holds; `null` if it holds none, or has no
   * place for it.
   */
  logFor(
    topic: TopicImage,
    image: PartitionImage,
    isStarting: boolean,
  ): PartitionLog | null {
    const log = this.#open(topic, image, isStarting);
    const name = partitionName(topic.name, image.index);
    const { cluster: { brokerId }, partitions } = this.#options;
    const isInSync = log !== null && image.isr.includes(brokerId);
    if (isInSync || !image.replicas.includes(brokerId)) {
      partitions.rebuilding.delete(name);
      this.#replacedEnds.delete(name);
    }
    // A failure is reported until the controller acts: it may not know a new partition's state yet.
    const isReportDue = log === null
      ? this.#failed.has(name) && image.leader >= 0 &&
        image.isr.includes(brokerId)
      : this.#failed.delete(name);
    if (isReportDue) this.#notifyController();
    return log;
  }

  #open(
    topic: TopicImage,
    image: PartitionImage,
    isStarting: boolean,
  ): PartitionLog | null {
    const { cluster, logDirs, logger } = this.#options;
    this.#withholdIfJoinedEarly(topic, image);
    this.#replaceDamaged(topic, image);
    const existing = logDirs.log(topic.name, image.index);
    const isOfAnother = existing !== undefined && existing.topicId !== null &&
      existing.topicId !== topic.topicId;
    if (isOfAnother && isStarting) this.replacedTopics.add(topic.name);
    if (!image.replicas.includes(cluster.brokerId)) {
      if (existing !== undefined) {
        this.#leaveLog(existing, image, isOfAnother, isStarting);
      }
      return null;
    }
    if (logDirs.isOffline(topic.name, image.index)) return null;
    if (this.#isDeleted(topic, image)) return null;
    try {
      if (existing !== undefined) {
        if (!isOfAnother) {
          if (existing.topicId === null && topic.topicId !== ZERO_UUID) {
            existing.assignTopicId(topic.topicId);
          }
          return existing;
        }
        logDirs.retire(existing.topic, existing.partition);
      }
      const wanted = {
        topic: topic.name,
        partition: image.index,
        topicId: topic.topicId === ZERO_UUID ? null : topic.topicId,
        config: this.topicConfig(topic),
        isNew: !isStarting || image.partitionEpoch === -1,
      };
      const retired = this.#options.deleted.findRetired(
        topic.topicId,
        image.index,
      );
      if (retired === undefined) return logDirs.createLog(wanted);
      logger(
        `Restoring ${topic.name}-${image.index} from "${retired.place.path}"`,
        INFO,
      );
      return logDirs.restore(retired, wanted);
    } catch (error) {
      logger(
        `No log for ${topic.name}-${image.index}: ${
          error instanceof KafkaError ? error.message : stackOf(error)
        }`,
        ERROR,
      );
      this.#failed.add(partitionName(topic.name, image.index));
      this.#retryLater();
      return null;
    }
  }

  /**
   * A rebuild keeps the broker epoch, so the controller accepts an ISR proposal that was made for
   * the replaced log. The new log then goes offline, which removes it in a new leader epoch.
   */
  #withholdIfJoinedEarly(
    { name }: TopicImage,
    { index, isr }: PartitionImage,
  ): void {
    const { cluster, logDirs, partitions, logger } = this.#options;
    // An unclean election may choose an incomplete replica, which is then the only member.
    if (isr.length < 2 || !isr.includes(cluster.brokerId)) return;
    const log = logDirs.log(name, index);
    const replacedEnd = log && this.#replacedEnds.get(log.name);
    if (log === undefined || replacedEnd === undefined) return;
    const requiredEnd = partitions.find(name, index)?.leaderHighWatermark ??
      replacedEnd;
    if (log.logEndOffset >= requiredEnd) return;
    logger(
      `${log.name} was added to the ISR during its rebuild, at offset ${log.logEndOffset} of ${requiredEnd}. ` +
        "It leaves the ISR, and the rebuild starts again",
    );
    logDirs.withhold(log);
    this.#notifyController();
  }

  /** Sets a damaged or withheld log aside, once another broker leads and this one cannot be elected. */
  #replaceDamaged({ name, topicId }: TopicImage, image: PartitionImage): void {
    const { cluster, logDirs, logger } = this.#options;
    const { brokerId } = cluster;
    const isFollower = image.leader >= 0 && image.leader !== brokerId &&
      image.replicas.includes(brokerId) && !image.isr.includes(brokerId);
    if (!isFollower) return;
    const log = logDirs.log(name, image.index);
    const isDamaged = assessReplica(log?.integrity) === "damaged" &&
      (log!.topicId ?? topicId) === topicId;
    if (isDamaged) logDirs.withhold(log!);
    const damaged = logDirs.withheld(name, image.index);
    if (damaged === undefined) return;
    this.#options.partitions.rebuilding.set(damaged.name, {
      topic: name,
      partition: image.index,
    });
    const self = cluster.image.brokers.get(brokerId);
    if (self !== undefined && isElectable(image, self)) {
      if (isDamaged) this.#notifyController();
      return;
    }
    try {
      this.#replacedEnds.set(damaged.name, damaged.logEndOffset);
      const path = logDirs.setAside(damaged);
      logger(
        `${damaged.name} is replicated from broker ${image.leader}; the ` +
          `damaged log is kept in "${path}": to see the space that it takes, run ${
            commandLine({
              command: "log purge",
              args: [name],
              flags: { "dry-run": true },
            })
          }`,
      );
      // Otherwise the controller would keep the new replica out of the ISR.
      this.#notifyController();
    } catch (error) {
      logger(`Cannot rename ${damaged.name}: ${stackOf(error)}`);
      this.#retryLater();
    }
  }

  /** No event reports that a full disk has free space again. */
  #retryLater(): void {
    this.#stopRetry ??= this.#options.clock.after(BACKGROUND_BACKOFF_MS, () => {
      this.#stopRetry = null;
      this.#retry();
    });
  }

  /** The controller keeps a replica without a log out of the ISR. One notification covers all changes of a turn. */
  #notifyController(): void {
    const { clock, cluster } = this.#options;
    this.#stopNotification ??= clock.after(0, () => {
      this.#stopNotification = null;
      cluster.replicasLost();
    });
  }

  #isDeleted({ name }: TopicImage, { index, leaderEpoch }: PartitionImage) {
    const partition = this.#options.partitions.find(name, index);
    const deletedIn = partition && this.#deletedIn.get(partition);
    if (partition === undefined || deletedIn === undefined) return false;
    if (leaderEpoch <= deletedIn) return true;
    this.#deletedIn.delete(partition);
    return false;
  }

  /** A topic's configuration, layered over the broker's current one. */
  topicConfig(topic: TopicImage | undefined): TopicConfig {
    return topicConfigFromBroker(
      this.#options.configuration.config,
      topic?.config ?? NO_OVERRIDES,
    );
  }

  /** Deletes or retires a log of which this broker has no replica. */
  #leaveLog(
    log: PartitionLog,
    image: PartitionImage,
    isOfAnother: boolean,
    isStarting: boolean,
  ): void {
    const { wasRecovered, logger } = this.#options;
    const isProven = !isOfAnother && !(isStarting && wasRecovered) &&
      image.replicas.length > 0 &&
      image.leaderEpoch >= log.leaderEpochs.latestEpoch;
    if (!isProven) return this.retire(log.topic, log.partition);
    if (this.#missedRecovery(log, image, isStarting)) return this.#keep(log);
    logger(
      `Deleting the log of ${log.name}: it was reassigned to brokers ${
        image.replicas.join(", ")
      }`,
      INFO,
    );
    this.delete(log.topic, log.partition);
  }

  /** Whether a leader that may lack this log's records was elected while this broker was offline. */
  #missedRecovery(
    log: PartitionLog,
    { recoveryEpoch = -1 }: PartitionImage,
    isStarting: boolean,
  ): boolean {
    const known = this.#options.partitions.find(log.topic, log.partition);
    const seenEpoch = isStarting ? -1 : known?.leadership.leaderEpoch ?? -1;
    return log.sizeBytes > 0 &&
      Math.max(log.leaderEpochs.latestEpoch, seenEpoch) < recoveryEpoch;
  }

  #keep(log: PartitionLog): void {
    const { logDirs, logger } = this.#options;
    try {
      const path = logDirs.setAside(log);
      logger(
        `${log.name} was reassigned after an unclean election, so this replica may have acknowledged ` +
          `records that the others lack. It is kept in "${path}": remove it when it is no longer needed`,
        ERROR,
      );
    } catch (error) {
      logger(`Cannot rename ${log.name}: ${stackOf(error)}`);
    }
  }

  retire(topic: string, partition: number): void {
    try {
      this.#options.logDirs.retire(topic, partition);
    } catch (error) {
      this.#options.logger(
        `Cannot set the log of ${topic}-${partition} aside: ${stackOf(error)}`,
      );
    }
  }

  delete(topic: string, partition: number): void {
    try {
      this.#options.logDirs.deleteLog(topic, partition);
    } catch (error) {
      this.#options.logger(
        `Cannot delete the log of ${topic}-${partition}: ${stackOf(error)}`,
      );
    }
  }
}
