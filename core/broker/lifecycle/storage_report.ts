// Judges, before a broker registers, whether its log directories still hold everything
// that it had written.

import { ERROR, type Logger } from "../../platform/base/logger.ts";
import type { Host } from "../../platform/host/host.ts";
import type { LogDirs } from "../../log/directories/log_dirs.ts";
import { partitionName } from "../../log/partition_files.ts";
import { LOG_SUFFIX, offsetName } from "../../log/segment/segment.ts";
import type { StorageReport } from "../../replication/metadata/broker_start.ts";
import type {
  ClusterImage,
  PartitionImage,
} from "../../replication/metadata/cluster_image.ts";
import type { SavedTopic } from "../../replication/metadata/saved_topic.ts";
import type { DataLoss, DataLosses } from "../../platform/metrics/data_loss.ts";
import { endedRegistration, startTimeOf } from "./last_registration.ts";

interface StorageCheck {
  readonly host: Host;
  readonly logDirs: LogDirs;
  readonly brokerId: number;
  readonly image: ClusterImage;
  /** The epoch of the broker's latest registration; -1 if it is unknown. */
  readonly latestEpoch: number;
  /** The topics in the copy of the metadata that the broker saved before this start. */
  readonly savedTopics: ReadonlyMap<string, SavedTopic> | undefined;
  readonly losses: DataLosses;
  readonly logger: Logger;
}

/** Call it once the logs are open, and before any is created or withheld. */
export function checkStorage(check: StorageCheck): StorageReport {
  const { host, logDirs, brokerId } = check;
  const { directories } = logDirs;
  reportLostRecords(check);
  reportLostLogs(check);
  const killedIn = directories[0].state.isOnline
    ? endedRegistration(host.disk, directories[0].path, brokerId)
    : null;
  const [lastEpoch, ...others] = directories.map((directory) => {
    if (!directory.state.isOnline) return null;
    return directory.wasKilled ? killedIn : directory.previousBrokerEpoch;
  });
  const isIntact = lastEpoch !== null &&
    others.every((epoch) => epoch === lastEpoch) && hasCompleteLogs(check);
  if (isIntact) {
    const lastStartedMs = startTimeOf(
      host.disk,
      directories[0].path,
      lastEpoch,
    );
    return { kind: "intact", lastEpoch, lastStartedMs };
  }
  const isEmpty = logDirs.logs().next().done === true;
  return { kind: isEmpty ? "empty" : "unclean", lastEpoch: -1 };
}

/** Whether every replica that the cluster counts on is present and intact. */
function hasCompleteLogs({ logDirs, image, brokerId }: StorageCheck): boolean {
  return image.topics.values().every(({ name, topicId, partitions }) =>
    partitions.every(({ index, replicas, isr, elr }) => {
      const isCountedOn = replicas.length > 1 &&
        (isr.includes(brokerId) || elr?.some(({ id }) => id === brokerId));
      if (!isCountedOn) return true;
      const log = logDirs.log(name, index);
      return log !== undefined && (log.topicId ?? topicId) === topicId &&
        !log.isCorrupt && log.lostEndOffset === -1 &&
        !logDirs.moves.orphans.has(log.name);
    })
  );
}

/** A partition with one replica has no other copy of what its log lost. */
function reportLostRecords(check: StorageCheck): void {
  for (const log of check.logDirs.logs()) {
    const { topic, partition, logEndOffset, lostEndOffset } = log;
    const replicas = check.image.topics.get(topic)?.partitions[partition]
      ?.replicas;
    if (replicas?.length !== 1) continue;
    for (const { baseOffset, endOffset } of log.missingSegments) {
      const startOffset = Math.max(baseOffset, log.logStartOffset);
      const path = `${log.place.path}/${offsetName(baseOffset)}${LOG_SUFFIX}`;
      reportLoss(check, {
        topic,
        partition,
        recordCount: endOffset - startOffset,
        message:
          `${log.name} lost offsets ${startOffset} to ${endOffset - 1}: ` +
          `the segment file "${path}" is missing, and the partition has no other replica. ` +
          "Consumers skip these offsets; if you have the file, stop the broker, put it back, and run kq log verify --repair",
      });
    }
    if (lostEndOffset === -1) continue;
    reportLoss(check, {
      topic,
      partition,
      recordCount: lostEndOffset - logEndOffset,
      message: `${log.name} lost acknowledged offsets ${logEndOffset} to ${
        lostEndOffset - 1
      }: its log ends below the checkpointed high watermark, and it has no other replica`,
    });
  }
}

/** Reports the partitions whose last in-sync replica has lost its folder or its disk, or is back on a snapshot. */
function reportLostLogs(check: StorageCheck): void {
  const { logDirs, image, brokerId } = check;
  const { directories } = logDirs;
  // A missing log may be in an offline directory.
  if (directories.some(({ state }) => !state.isOnline)) return;
  const isWiped = directories.some(({ wasUnused }) => wasUnused);
  const isEmpty = logDirs.logs().next().done === true;
  const isOld = isOldSnapshot(check);
  for (const { name: topic, topicId, partitions } of image.topics.values()) {
    const saved = check.savedTopics?.get(topic);
    for (const partition of partitions) {
      const { index, replicas } = partition;
      // The controller reports a replicated partition whose ISR has started without any log.
      if (isEmpty && replicas.length > 1) continue;
      if (!isLastInSync(partition, brokerId)) continue;
      const name = partitionName(topic, index);
      const report = (message: string): void =>
        reportLoss(check, { topic, partition: index, recordCount: 0, message });
      const suspect = (cause: string): void =>
        report(
          `${name} may have lost acknowledged records: ${cause}, and no other replica was in sync. ` +
            "Check its log end offset and its groups' offsets",
        );
      if (isOld) {
        suspect(
          "the broker started with a snapshot of its disk from before its last run",
        );
        continue;
      }
      if (logDirs.moves.orphans.has(name)) {
        suspect(
          "only an unfinished copy is left of its move between log directories",
        );
      }
      if (logDirs.log(topic, index) !== undefined) continue;
      const owner = directories.find(({ missingLogs }) =>
        missingLogs.has(name)
      );
      const wasInSync = saved?.topicId === topicId &&
        saved.partitions[index]?.isr.includes(brokerId) &&
        saved.partitions[index].leaderEpoch >= 0;
      // On a used disk, a log that the broker has no record of may never have been created.
      if (owner === undefined && !isWiped && !wasInSync) continue;
      const cause = owner !== undefined
        ? `its folder was missing from "${owner.path}"`
        : isWiped
        ? "the broker started with an empty log directory"
        : "its folder is in none of log.dirs";
      if (replicas.length > 1) suspect(cause);
      else {
        report(
          `${name} starts again empty, and any records that only this broker had are lost: ` +
            `${cause}, and the partition has no other replica`,
        );
      }
    }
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

/**
 * Whether the directories were shut down cleanly before the broker's latest registration.
 * A snapshot of a running broker has no such marker, and looks like a power failure.
 */
function isOldSnapshot(
  { logDirs, latestEpoch, savedTopics }: StorageCheck,
): boolean {
  // Without a current copy of the metadata, the epochs may be from another history.
  return savedTopics !== undefined &&
    logDirs.directories.every(({ previousBrokerEpoch: epoch }) =>
      epoch !== null && epoch > 0 && epoch < latestEpoch
    );
}

function reportLoss(
  { host, losses, logger }: StorageCheck,
  loss: Omit<DataLoss, "kind" | "timeMs">,
): void {
  logger(loss.message, ERROR);
  losses.add({ ...loss, kind: "missing", timeMs: host.clock.wallMs() });
}
