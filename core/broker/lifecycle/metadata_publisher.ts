// Applies the cluster metadata to this broker: creates the logs of its replicas, makes
// them leaders or followers, and updates their configuration.

import {
  type ClusterImage,
  NO_LEADER,
  type PartitionImage,
  type TopicImage,
  topicsDelta,
} from "../../replication/metadata/cluster_image.ts";
import {
  hasStaleBrokerEpoch,
  ownBroker,
} from "../../replication/metadata/broker_epoch.ts";
import { JobTurn } from "../../platform/host/turns.ts";
import { ZERO_UUID } from "../../replication/metadata/uuid.ts";
import { lineageOf } from "../../platform/base/topic_lineage.ts";
import type { PartitionLog } from "../../log/partition_log.ts";
import {
  type LeaderCheck,
  type LeaderContext,
  type Leadership,
  Partition,
} from "../../replication/replicas/partition.ts";
import { LogDeferral } from "./log_deferral.ts";
import { ReplicaLogs, type ReplicaLogsOptions } from "./replica_logs.ts";

interface MetadataPublisherOptions extends ReplicaLogsOptions {
  readonly context: LeaderContext;
  /** Called for each partition once it matches the cluster metadata. */
  readonly onUpdated: (partition: Partition) => void;
  /** Called when the broker's configuration has changed. */
  readonly onConfigured: () => void;
  /** Called when partitions have been added. */
  readonly onAdded: () => void;
}

/** For the logs of an unknown topic: neither retention nor compaction removes a record. */
export const KEEP_EVERYTHING: ReadonlyMap<string, string> = new Map([
  ["cleanup.policy", "compact"],
  ["min.compaction.lag.ms", String(Number.MAX_SAFE_INTEGER)],
  ["max.compaction.lag.ms", String(Number.MAX_SAFE_INTEGER)],
]);

/** The maximum number of logs that are named individually. */
const NAMED_MAX = 5;

function ofNoTopic(logs: readonly PartitionLog[]): string {
  const named = logs.slice(0, NAMED_MAX).map(({ name }) => name).join(", ");
  const rest = logs.length > NAMED_MAX ? ", …" : "";
  const [subject, them] = logs.length === 1
    ? ["1 log belongs", "it is"]
    : [`${logs.length} logs belong`, "they are"];
  return `${subject} to no topic of the cluster, and ${them} kept: ${named}${rest}. ` +
    "If these topics were not deleted, check zookeeper.connect or run kq cluster recover";
}

/** Follows the cluster's image for one broker. */
export class MetadataPublisher {
  readonly #options: MetadataPublisherOptions;
  #isStarting = true;
  /** Topics with new partitions that wait for a later turn, and the lowest index among those. */
  readonly #deferred = new Map<string, number>();
  /** Logs of deleted topics that are set aside in a later turn, by topic. No array is empty. */
  readonly #obsolete = new Map<string, PartitionLog[]>();
  /** Partitions that were reassigned to or from this broker, whose logs are created or deleted in a later turn. */
  readonly #reassigned = new Set<Partition>();
  readonly #deferral: LogDeferral;
  readonly #logs: ReplicaLogs;

  constructor(options: MetadataPublisherOptions) {
    this.#options = options;
    this.#logs = new ReplicaLogs(options, () => this.refresh());
    this.#deferral = new LogDeferral(
      options.clock,
      options.partitions,
      (turn) => this.#runDeferred(turn),
    );
  }

  /**
   * Topics that were deleted and recreated while this broker was offline, as far as its
   * logs show it.
   */
  get replacedTopics(): ReadonlySet<string> {
    return this.#logs.replacedTopics;
  }

  /** Whether this broker could not create or restore its log of a partition. */
  hasLogFailed(topic: string, partition: number): boolean {
    return this.#logs.hasFailed(topic, partition);
  }

  /** Applies the current image and every later one; returns a function that stops this. */
  start(): () => void {
    const { cluster, logger, logDirs } = this.#options;
    // A topic may have been undeleted under another name while this broker was offline.
    const lineages = new Set(
      [...cluster.image.topicsById.keys()].map(lineageOf),
    );
    for (const { topic, topicId, partition } of [...logDirs.logs()]) {
      if (
        topicId === null || cluster.image.topics.get(topic)?.topicId === topicId
      ) continue;
      if (lineages.has(lineageOf(topicId))) this.#logs.retire(topic, partition);
    }
    for (const topic of cluster.image.topics.values()) this.#addTopic(topic);
    const strangers = [...logDirs.logs()].filter(({ topic, topicId }) =>
      !cluster.image.topics.has(topic) &&
      (topicId === null || !this.#options.deleted.hasTombstone(topicId))
    );
    if (strangers.length > 0) logger(ofNoTopic(strangers));
    this.#isStarting = false;
    const stopFollowing = cluster.onChange((image, before) =>
      this.#apply(image, before)
    );
    return () => {
      stopFollowing();
      this.#logs.stop();
      this.#deferred.clear();
      this.#obsolete.clear();
      this.#reassigned.clear();
    };
  }

  /** Rechecks all partitions, after a directory has failed, a log was moved, or there was no space for one. */
  refresh(): void {
    for (const topic of this.#options.cluster.image.topics.values()) {
      for (const partition of topic.partitions) {
        const known = this.#options.partitions.find(
          topic.name,
          partition.index,
        );
        if (known !== undefined) this.#update(known, topic, partition);
      }
    }
  }

  /**
   * Deletes this broker's replica of a partition, at the controller's request. It is not
   * recreated until there is a newer leader epoch.
   */
  deleteReplica(partition: Partition): void {
    this.#logs.markDeleted(partition);
    partition.update(partition.leadership, null);
    this.#options.onUpdated(partition);
    const { brokerId, image } = this.#options.cluster;
    const { topic, partition: index } = partition;
    const state = image.topics.get(topic)?.partitions[index];
    const isReassigned = state !== undefined &&
      (!state.replicas.includes(brokerId) ||
        state.removingReplicas.includes(brokerId));
    if (isReassigned) this.#logs.delete(topic, index);
    else this.#logs.retire(topic, index);
  }

  #apply(image: ClusterImage, before: ClusterImage): void {
    const { cluster, configuration, logDirs } = this.#options;
    if (configuration.update(image, cluster.brokerId)) {
      for (const log of logDirs.logs()) this.#configure(log);
      logDirs.reconfigure();
      this.#options.onConfigured();
    }
    const { created, changed, deleted } = topicsDelta(before, image);
    for (const topic of deleted) this.#removeTopic(topic);
    for (const topic of created) this.#addTopic(topic);
    for (const { before, after } of changed) this.#updateTopic(before, after);
  }

  #addTopic(topic: TopicImage): void {
    const { clock, cluster, logDirs } = this.#options;
    // The coordinators rely on the logs of internal topics.
    const mayDefer = !this.#isStarting && !topic.name.startsWith("__") &&
      topic.topicId !== ZERO_UUID;
    const predecessors = this.#predecessorsOf(topic);
    if (mayDefer && predecessors.length > 0) return this.#defer(topic.name, 0);
    for (const name of predecessors) {
      while (this.#obsolete.has(name)) this.#retireObsolete(name);
    }
    const turn = new JobTurn(clock);
    for (const image of topic.partitions) {
      const isDeferrable = mayDefer &&
        image.replicas.includes(cluster.brokerId) &&
        logDirs.log(topic.name, image.index) === undefined;
      if (isDeferrable && this.#deferral.isOver) {
        this.#defer(topic.name, image.index);
        continue;
      }
      this.#addPartition(topic, image);
      if (isDeferrable) this.#deferral.count(turn);
    }
    this.#options.onAdded();
  }

  readonly #isFenced = (): boolean => this.#options.cluster.isFenced;

  readonly #assertReady: LeaderCheck = (partition, log) =>
    this.#options.partitions.leaderCheck?.(partition, log);

  #addPartition(topic: TopicImage, image: PartitionImage): void {
    const { cluster, logDirs, partitions, context } = this.#options;
    const identity = {
      topic: topic.name,
      topicId: topic.topicId,
      partition: image.index,
      brokerId: cluster.brokerId,
      isFenced: this.#isFenced,
      assertReady: this.#assertReady,
      context,
    };
    const leadership = this.#leadershipOf(image);
    const partition = new Partition(identity, leadership);
    partitions.add(partition);
    const kept = logDirs.log(topic.name, image.index);
    const log = this.#logs.logFor(topic, image, this.#isStarting);
    // A log that had no topic at the start still has `KEEP_EVERYTHING`.
    if (log === kept && !this.#isStarting) this.#configure(log);
    partition.update(leadership, log);
    this.#options.onUpdated(partition);
  }

  /** Only while a turn is due: `#deferral.isOver`, or there are obsolete logs. */
  #defer(name: string, index: number): void {
    this.#deferred.set(
      name,
      Math.min(index, this.#deferred.get(name) ?? index),
    );
  }

  /** Continues with the deferred work, as the newest image has it. */
  #runDeferred(turn: JobTurn): void {
    const { topics } = this.#options.cluster.image;
    for (const partition of this.#reassigned) {
      if (this.#deferral.isOver) return;
      const topic = topics.get(partition.topic);
      const image = topic?.partitions[partition.partition];
      if (image === undefined) this.#reassigned.delete(partition);
      else this.#update(partition, topic!, image);
      this.#deferral.count(turn);
    }
    for (const name of this.#deferred.keys()) {
      if (this.#deferral.isOver) return;
      this.#addDeferred(name, turn);
    }
    for (const name of this.#obsolete.keys()) {
      if (this.#deferral.isOver) return;
      this.#retireInTurn(name, turn);
    }
  }

  /** Continues with a topic until it is complete or the turn is over. */
  #addDeferred(name: string, turn: JobTurn): void {
    const { cluster, partitions } = this.#options;
    const topic = cluster.image.topics.get(name);
    if (topic === undefined) return void this.#deferred.delete(name);
    for (const old of this.#predecessorsOf(topic)) {
      this.#retireInTurn(old, turn);
    }
    if (this.#deferral.isOver) return;
    let index = this.#deferred.get(name)!;
    for (; index < topic.partitions.length && !this.#deferral.isOver; index++) {
      if (partitions.find(name, index) !== undefined) continue;
      this.#addPartition(topic, topic.partitions[index]);
      this.#deferral.count(turn);
    }
    if (index < topic.partitions.length) this.#deferred.set(name, index);
    else this.#deferred.delete(name);
    this.#options.onAdded();
  }

  #updateTopic(before: TopicImage, topic: TopicImage): void {
    const { partitions, logDirs } = this.#options;
    if (before.topicId !== topic.topicId) return this.#nameTopic(topic);
    const added: PartitionImage[] = [];
    const turn = new JobTurn(this.#options.clock);
    for (const image of topic.partitions) {
      const partition = partitions.find(topic.name, image.index);
      if (partition === undefined) added.push(image);
      else if (before.partitions[image.index] !== image) {
        this.#updateInTurn(partition, topic, image, turn);
      }
    }
    if (added.length > 0) this.#addTopic({ ...topic, partitions: added });
    if (before.config === topic.config || this.#obsolete.has(topic.name)) {
      return;
    }
    const config = this.#logs.topicConfig(topic);
    for (const { index } of topic.partitions) {
      const log = logDirs.log(topic.name, index);
      if (log !== undefined) logDirs.configure(log, config);
    }
  }

  /** Applies the leadership at once. The log of a reassigned replica may have to wait. */
  #updateInTurn(
    partition: Partition,
    topic: TopicImage,
    image: PartitionImage,
    turn: JobTurn,
  ): void {
    const { cluster: { brokerId }, logDirs, onUpdated } = this.#options;
    const hasLog = logDirs.log(topic.name, image.index) !== undefined;
    const isReassigned = image.replicas.includes(brokerId)
      ? !hasLog && !image.isr.includes(brokerId)
      : hasLog;
    if (isReassigned && this.#deferral.isOver) {
      this.#reassigned.add(partition);
      partition.update(this.#leadershipOf(image), null);
      return onUpdated(partition);
    }
    this.#update(partition, topic, image);
    if (isReassigned) this.#deferral.count(turn);
  }

  #update(
    partition: Partition,
    topic: TopicImage,
    image: PartitionImage,
  ): void {
    this.#reassigned.delete(partition);
    partition.update(
      this.#leadershipOf(image),
      this.#logs.logFor(topic, image, this.#isStarting),
    );
    this.#options.onUpdated(partition);
  }

  /** A topic without an id has been assigned one; it keeps its logs. */
  #nameTopic(topic: TopicImage): void {
    for (const partition of this.#options.partitions.removeTopic(topic.name)) {
      partition.close();
      this.#reassigned.delete(partition);
      this.#options.onUpdated(partition);
    }
    this.#addTopic(topic);
  }

  #removeTopic(topic: TopicImage): void {
    const { clock, logDirs, partitions } = this.#options;
    const turn = new JobTurn(clock);
    for (const partition of partitions.removeTopic(topic.name)) {
      const log = logDirs.log(topic.name, partition.partition);
      partition.close();
      this.#logs.forget(partition);
      this.#reassigned.delete(partition);
      this.#options.onUpdated(partition);
      // A topic without an id has no tombstone; this broker has seen its deletion.
      if (topic.topicId === ZERO_UUID) {
        this.#logs.delete(topic.name, partition.partition);
      } else if (log !== undefined && this.#deferral.isOver) {
        const logs = this.#obsolete.get(topic.name) ?? [];
        this.#obsolete.set(topic.name, logs);
        logs.push(log);
      } else {
        this.#logs.retire(topic.name, partition.partition);
        if (log !== undefined) this.#deferral.count(turn);
      }
    }
  }

  /** The deleted topics whose folder names a topic needs, or whose logs if it was undeleted. */
  #predecessorsOf({ name, topicId }: TopicImage): string[] {
    const lineage = lineageOf(topicId);
    const names: string[] = [];
    for (const [old, [log]] of this.#obsolete) {
      if (old === name || log.topicId?.startsWith(lineage)) names.push(old);
    }
    return names;
  }

  #retireInTurn(name: string, turn: JobTurn): void {
    while (this.#obsolete.has(name) && !this.#deferral.isOver) {
      this.#retireObsolete(name);
      this.#deferral.count(turn);
    }
  }

  /** Sets one log of a deleted topic aside. */
  #retireObsolete(name: string): void {
    const logs = this.#obsolete.get(name)!;
    const { partition } = logs.pop()!;
    if (logs.length === 0) this.#obsolete.delete(name);
    this.#logs.retire(name, partition);
  }

  /**
   * After a restart, a broker leads its former partitions only if the controller
   * confirms that.
   */
  #leadershipOf(image: PartitionImage): Leadership {
    const { cluster } = this.#options;
    const isOver = image.leader === cluster.brokerId &&
      hasStaleBrokerEpoch(image, ownBroker(cluster));
    return {
      leaderId: isOver ? NO_LEADER : image.leader,
      leaderEpoch: image.leaderEpoch,
      partitionEpoch: image.partitionEpoch,
      replicas: image.replicas,
      adding: image.addingReplicas,
      isr: image.isr,
      isRecovering: image.isRecovering,
      recoveryEpoch: image.recoveryEpoch,
      lossEpoch: image.lossEpoch,
      undeleteEpoch: image.undeleteEpoch,
      elrElectionEpoch: image.elrElectionEpoch,
    };
  }

  #configure(log: PartitionLog): void {
    const topic = this.#options.cluster.image.topics.get(log.topic);
    // The retention of a recreated topic must not apply to its predecessor's logs.
    if (topic === undefined || this.#obsolete.has(log.topic)) return;
    this.#options.logDirs.configure(log, this.#logs.topicConfig(topic));
  }
}
