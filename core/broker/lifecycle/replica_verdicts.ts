// Acts on the verdicts of a starting broker's replicas: they decide what it reports with its
// registration, and which losses it records. `replica_logs.ts` rebuilds the damaged ones.

import type { LogDirs } from "../../log/directories/log_dirs.ts";
import {
  partitionName,
  type TopicPartition,
} from "../../log/partition_files.ts";
import { hasSyncedWrites } from "../../log/log_recovery/last_stop.ts";
import type { PartitionLog } from "../../log/partition_log.ts";
import type { EventTopic } from "../../platform/logging/event_kinds.ts";
import {
  describeSubject,
  eventFacts,
  EventTopics,
} from "../../platform/logging/events.ts";
import {
  ERROR,
  type LineFacts,
  type Logger,
} from "../../platform/logging/logger.ts";
import type { Host } from "../../platform/host/host.ts";
import type { DataLosses } from "../../platform/metrics/data_loss.ts";
import type { ClusterMembership } from "../../replication/controller/cluster.ts";
import {
  describeDamage,
  endLoss,
  gapLosses,
  type Loss,
} from "../../replication/integrity/describe_losses.ts";
import {
  assessReplica,
  lacksOnlyUnsynced,
} from "../../replication/integrity/verdict.ts";
import {
  hasStaleBrokerEpoch,
  ownBroker,
} from "../../replication/metadata/broker_epoch.ts";
import type { StorageReport } from "../../replication/metadata/broker_start.ts";
import {
  type PartitionImage,
  partitionOf,
  type TopicImage,
} from "../../replication/metadata/cluster_image.ts";
import type { SavedTopic } from "../../replication/metadata/saved_topic.ts";
import { killedRegistration, startTimeOf } from "./last_registration.ts";

const LOGGED_TOPICS_MAX = 20;

interface ReplicaVerdictsOptions {
  readonly host: Host;
  readonly logDirs: LogDirs;
  readonly cluster: ClusterMembership;
  /** The epoch of the broker's latest registration; -1 if it is unknown. */
  readonly latestEpoch: number;
  /** The topics in the copy of the metadata that the broker saved before this start. */
  readonly savedTopics: ReadonlyMap<string, SavedTopic> | undefined;
  readonly losses: DataLosses;
  readonly logger: Logger;
}

export class ReplicaVerdicts {
  readonly #options: ReplicaVerdictsOptions;
  /** Logs that are damaged or in doubt, until they lead or are set aside. */
  readonly #suspect = new Set<PartitionLog>();
  #hasReported = false;

  constructor(options: ReplicaVerdictsOptions) {
    this.#options = options;
  }

  /** Call it once the logs are open, before any is created, and before the broker registers. */
  assess(): StorageReport {
    const { logDirs, cluster: { image, brokerId }, logger } = this.#options;
    let isComplete = true, hasSynced = true, hasShortLog = false;
    const missing = new EventTopics();
    for (const topic of image.topics.values()) {
      for (const partition of topic.partitions) {
        const { index, replicas, leaderEpoch, isr, elr = [] } = partition;
        if (!replicas.includes(brokerId)) continue;
        const found = logDirs.log(topic.name, index);
        const isOfTopic = (found?.topicId ?? topic.topicId) === topic.topicId;
        const log = isOfTopic ? found : undefined;
        const verdict = assessReplica(log?.integrity);
        if (verdict === "damaged" || log?.integrity.isInDoubt) {
          this.#suspect.add(log!);
        }
        if (isLastInSync(partition, brokerId)) {
          this.#reportEnd(topic, partition, log);
        }
        if (verdict === "complete") continue;
        if (replicas.length === 1) {
          hasShortLog ||= log === undefined
            ? this.#whyAbsent(topic, index) !== null
            : verdict === "tailUnknown" || log.integrity.lostEndOffset !== -1;
          continue;
        }
        const isMissing = verdict === "new" &&
          this.#missingFrom(topic, index) !== null;
        if (isr.includes(brokerId) || elr.some(({ id }) => id === brokerId)) {
          isComplete = false;
          // A power cut can take the folder of a log that has never had a record.
          hasSynced &&= log === undefined
            ? !isMissing
            : lacksOnlyUnsynced(log.integrity);
        }
        if (isMissing) missing.add(topic.name, index, leaderEpoch);
        if (verdict !== "damaged") continue;
        logger(
          `The log of ${log!.name} ${
            describeDamage(log!)
          }. It is rebuilt once another replica leads`,
          this.#damageFacts([{
            name: topic.name,
            partitions: [index],
            epochs: [leaderEpoch],
          }], "segments were missing, too short or corrupt"),
        );
      }
    }
    const topics = missing.list();
    if (topics.length > 0) {
      logger(
        `Partition folders are missing from log.dirs: ${
          describeSubject({ topics }, LOGGED_TOPICS_MAX)
        }. They are rebuilt once another replica leads`,
        this.#damageFacts(topics, "the partition's folder was missing"),
      );
    }
    return { ...this.#storageReport(isComplete, hasSynced), hasShortLog };
  }

  /** Call it once the broker is registered, and the losses that `assess` found are saved. */
  registered(): void {
    const { logDirs, cluster } = this.#options;
    for (const { integrity } of logDirs.logs()) integrity.endReported();
    for (const { manifest } of logDirs.directories) manifest.absent.clear();
    if (this.#hasReported) void this.#forgetReported();
    if (this.#suspect.size === 0) return;
    this.#acceptGapsOfLeaders();
    cluster.onChange(() => this.#acceptGapsOfLeaders());
  }

  /** A damaged log that leads is the best there is. Once its loss is recorded, it counts as complete. */
  #acceptGapsOfLeaders(): void {
    const { cluster } = this.#options;
    for (const log of this.#suspect) {
      const partition = partitionOf(cluster.image, log.topic, log.partition);
      const isLeader = partition?.leader === cluster.brokerId &&
        !hasStaleBrokerEpoch(partition, ownBroker(cluster));
      if (isLeader || !log.isOpen) this.#suspect.delete(log);
      if (!isLeader || !log.isOpen) continue;
      const { doubt } = log.integrity;
      if (doubt !== undefined) {
        this.#options.logger(
          `${log.name} leads because no better replica is available, although ${doubt.reason}`,
        );
      }
      log.integrity.elected();
      void Promise.all(gapLosses(log).map((loss) => this.#report(log, loss)))
        .then(() => {
          log.integrity.gapsReported();
          return this.#forgetReported();
        });
    }
  }

  /** Overwrites the evidence of recorded losses at once, so that a crash does not bring back an acknowledged report. */
  async #forgetReported(): Promise<void> {
    const { logDirs } = this.#options;
    await Promise.all([
      logDirs.checkpoint("highWatermark"),
      ...logDirs.directories.map(({ manifest }) => manifest.trySave()),
    ]);
  }

  #damageFacts(topics: readonly EventTopic[], finding: string): LineFacts {
    const { brokerId } = this.#options.cluster;
    return eventFacts({
      kind: "replica-damaged",
      brokerId,
      topics,
      cause: `${finding} when broker ${brokerId} started`,
    });
  }

  /** The log directory whose manifest lists a partition that has no folder there. */
  #missingFrom({ name, topicId }: TopicImage, index: number): string | null {
    return this.#options.logDirs.directories.find(({ manifest }) =>
      manifest.absent.get(partitionName(name, index)) === topicId
    )?.path ?? null;
  }

  #storageReport(isComplete: boolean, hasSynced: boolean): StorageReport {
    const { host: { disk }, logDirs: { directories }, cluster } = this.#options;
    const [{ path, state }] = directories;
    const killedIn = state.isOnline
      ? killedRegistration(disk, path, cluster.brokerId)
      : null;
    const [lastEpoch, ...others] = directories.map((directory) => {
      if (!directory.state.isOnline) return null;
      return directory.replayed.lastStop === "killed"
        ? killedIn
        : directory.previousBrokerEpoch;
    });
    const isIntact = isComplete && lastEpoch !== null &&
      others.every((epoch) => epoch === lastEpoch);
    if (!isIntact) {
      if (this.#isEmpty) return { kind: "empty", lastEpoch: -1 };
      const isSynced = hasSynced && !this.#isOldSnapshot &&
        directories.every(({ state, wasUnused, replayed }) =>
          state.isOnline && !wasUnused && hasSyncedWrites(replayed.lastStop) &&
          !replayed.mayLackRecords
        );
      return { kind: isSynced ? "synced" : "unclean", lastEpoch: -1 };
    }
    const lastStartedMs = startTimeOf(disk, path, lastEpoch);
    return { kind: "intact", lastEpoch, lastStartedMs };
  }

  #reportEnd(
    topic: TopicImage,
    { index, replicas }: PartitionImage,
    log: PartitionLog | undefined,
  ): void {
    // The controller reports a replicated partition whose ISR has started without any log.
    if (replicas.length > 1 && this.#isEmpty) return;
    const name = partitionName(topic.name, index);
    const { directories } = this.#options.logDirs;
    const loss = endLoss({
      name,
      isOnlyReplica: replicas.length === 1,
      log,
      whyAbsent: () => this.#whyAbsent(topic, index),
      isOldSnapshot: this.#isOldSnapshot,
      replayed: directories.find(({ path }) => path === log?.directoryPath)
        ?.replayed,
      stranded: directories.flatMap(({ path, replayed }) => {
        const stranded = replayed.stranded.get(name);
        if (stranded === undefined || log === undefined) return [];
        // An operator may have moved the log's folder away from its journal.
        const isLost = path === log.directoryPath
          ? replayed.mayLackRecords
          : log.logEndOffset < stranded.endOffset;
        return isLost ? [stranded] : [];
      }).at(0),
    });
    if (loss === null) return;
    void this.#report({ topic: topic.name, partition: index }, loss);
  }

  #whyAbsent(topic: TopicImage, index: number): string | null {
    const { name, topicId } = topic;
    const { logDirs, savedTopics, cluster } = this.#options;
    const { directories } = logDirs;
    // The log may be in an offline directory, or about to replace that of a deleted topic.
    if (directories.some(({ state }) => !state.isOnline)) return null;
    if (logDirs.log(name, index) !== undefined) return null;
    const path = this.#missingFrom(topic, index);
    if (path !== null) return `its folder was missing from "${path}"`;
    if (directories.some(({ wasUnused }) => wasUnused)) {
      return "the broker started with an empty log directory";
    }
    const saved = savedTopics?.get(name);
    const wasInSync = saved?.topicId === topicId &&
      saved.partitions[index]?.isr.includes(cluster.brokerId) &&
      saved.partitions[index].leaderEpoch >= 0;
    return wasInSync ? "its folder is in none of log.dirs" : null;
  }

  get #isEmpty(): boolean {
    return this.#options.logDirs.logs().next().done === true;
  }

  /**
   * Whether the directories were shut down cleanly before the broker's latest registration.
   * A snapshot of a running broker has no such marker, and looks like a power failure.
   */
  get #isOldSnapshot(): boolean {
    const { host, logDirs, latestEpoch, savedTopics } = this.#options;
    const [{ path, state }] = logDirs.directories;
    // Without a current copy of the metadata, the epochs may be from another history.
    const isMarkerOld = savedTopics !== undefined &&
      logDirs.directories.every(({ previousBrokerEpoch: epoch }) =>
        epoch !== null && epoch > 0 && epoch < latestEpoch
      );
    // If the directory knows the latest registration, only the marker is wrong.
    return isMarkerOld &&
      (!state.isOnline ||
        startTimeOf(host.disk, path, latestEpoch) === undefined);
  }

  /** Resolves when the cluster has recorded the loss. */
  #report({ topic, partition }: TopicPartition, loss: Loss): Promise<void> {
    const { host, losses, logger } = this.#options;
    logger(loss.message, ERROR);
    this.#hasReported = true;
    const timeMs = host.clock.wallMs();
    return new Promise((resolve) =>
      losses.add(
        { ...loss, topic, partition, kind: "missing", timeMs },
        resolve,
      )
    );
  }
}

/** Whether no other replica is known to have all committed records. */
function isLastInSync(
  { replicas, isr, elr = [], partitionEpoch }: PartitionImage,
  brokerId: number,
): boolean {
  // A partition that never had a leader has no records to lose.
  return partitionEpoch >= 0 && isr.length === 1 && isr[0] === brokerId &&
    (replicas.length === 1 || elr.length === 0);
}
