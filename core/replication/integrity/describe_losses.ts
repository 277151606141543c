// Describes what is lost if no other replica can make up for a replica's findings. Pure.

import { durabilityOf } from "../../log/journal/journal_rules.ts";
import type { Replayed } from "../../log/journal/replay_journal.ts";
import type { StrandedRecords } from "../../log/journal/stranded_records.ts";
import type { Gap } from "../../log/manifest/find_gaps.ts";
import type { PartitionLog } from "../../log/partition_log.ts";
import { LOG_SUFFIX, offsetName } from "../../log/segment/segment.ts";
import {
  acksAllClause,
  type DataLoss,
} from "../../platform/metrics/data_loss.ts";

export type Loss = Pick<DataLoss, "recordCount" | "message">;

/** The last in-sync replica of a partition, at its broker's start. */
interface LastReplica {
  readonly name: string;
  readonly isOnlyReplica: boolean;
  readonly log: PartitionLog | undefined;
  /** Why a log that existed is gone; `null` if it may never have been created. */
  readonly whyAbsent: () => string | null;
  readonly isOldSnapshot: boolean;
  /** What the start found in the log's directory. */
  readonly replayed: Replayed | undefined;
  /** Records of the log that may have been acknowledged with `acks=all`, and could not be replayed. */
  readonly stranded: StrandedRecords | undefined;
}

/** The loss of a log's end, or of the whole log. */
export function endLoss(replica: LastReplica): Loss | null {
  const { name, isOnlyReplica, log, replayed, stranded } = replica;
  if (stranded !== undefined) {
    const { startOffset, endOffset, folder } = stranded;
    return {
      recordCount: endOffset - startOffset,
      message:
        `${name} lacks offsets ${startOffset} to ${
          endOffset - 1
        } that its journal had: the log was changed or moved after a crash, and no other replica was in sync. ` +
        `${
          acksAllClause(true)
        }. They are kept in "${folder}"; read them with kq log dump`,
    };
  }
  const suspected = (cause: string): Loss => ({
    recordCount: 0,
    message:
      `${name} may have lost acknowledged records: ${cause}, and no other replica was in sync. ` +
      `${acksAllClause(true)}. ` +
      "Check its log end offset and its groups' offsets",
  });
  // With several replicas, the election reports this.
  if (
    isOnlyReplica && log !== undefined && log.integrity.lostEndOffset !== -1
  ) {
    // The high watermark is saved only every few seconds.
    const { logEndOffset, integrity: { lostEndOffset } } = log;
    return {
      recordCount: lostEndOffset - logEndOffset,
      message:
        `${name} lost at least the acknowledged offsets ${logEndOffset} to ${
          lostEndOffset - 1
        }: ` +
        "its log ends earlier than it did before the restart, and it has no other replica. " +
        acksAllClause(
          replayed?.lastStop !== "cut" || replayed.stranded.has(name) ||
            log.integrity.hasLostSynced ||
            durabilityOf(log.topic, log.config, false) !== "awaited",
        ),
    };
  }
  if (replica.isOldSnapshot) {
    return suspected(
      "the broker started with a snapshot of its disk from before its last run",
    );
  }
  // A log's first append is synced in its segment.
  if (replayed?.lastStop === "journalLost" && log!.logEndOffset > 0) {
    return suspected(
      `the journal of its log directory was ${replayed.journal} after a crash`,
    );
  }
  if (log?.integrity.isUnfinishedCopy) {
    return suspected(
      "only an unfinished copy is left of its move between log directories",
    );
  }
  const cause = log === undefined ? replica.whyAbsent() : null;
  if (cause === null) return null;
  return !isOnlyReplica ? suspected(cause) : {
    recordCount: 0,
    message:
      `${name} starts again empty, and any records that only this broker had are lost: ` +
      `${cause}, and the partition has no other replica. ${
        acksAllClause(true)
      }`,
  };
}

/** The losses of a log that leads in spite of its gaps. */
export function gapLosses(log: PartitionLog): Loss[] {
  return log.integrity.gaps.map((gap) => ({
    recordCount: gap.endOffset - gap.startOffset,
    message:
      `${log.name} ${
        describeGap(log, gap)
      }, and no complete replica is available. ` +
      `Consumers skip these offsets. ${acksAllClause(true)}`,
  }));
}

/** Why a log's verdict is `damaged`, as a phrase that follows its name. */
export function describeDamage(log: PartitionLog): string {
  const { gaps: [gap], corruptOffset } = log.integrity;
  return gap === undefined
    ? `is corrupt at offset ${corruptOffset}`
    : describeGap(log, gap);
}

function describeGap(
  { place }: PartitionLog,
  { startOffset, endOffset, segments: [[baseOffset]] }: Gap,
): string {
  const path = `${place.path}/${offsetName(baseOffset)}${LOG_SUFFIX}`;
  return `lost offsets ${startOffset} to ${endOffset - 1}: ` +
    `segment files from "${path}" on are missing or too short`;
}
