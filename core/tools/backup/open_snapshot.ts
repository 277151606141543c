// Chooses what to read from a location: one backup, or the state at a point in time.

import { mapConcurrently } from "../../platform/base/concurrency.ts";
import { CLUSTER_KEY } from "../../broker/features/tiered/layout.ts";
import { ExitCode } from "../cli/exit_code.ts";
import { formatMoment } from "../cli/expressions/time_expression.ts";
import { ExitError } from "../cli/usage_error.ts";
import { backupsAround, isInFuture, listDatedBackups } from "./backup_times.ts";
import { CorruptBackupError } from "./errors.ts";
import { type Job, retrying } from "../transfer/retries.ts";
import {
  BackupPartition,
  type BackupSource,
} from "./format/backup_partition.ts";
import { lastExtent } from "./format/extent_index.ts";
import {
  type FormerTopic,
  type Manifest,
  type PartitionState,
  type TopicState,
} from "./format/manifest.ts";
import type { Repository } from "./format/repository.ts";
import {
  firstRecordAt,
  type Snapshot,
  type SnapshotPartition,
  type SnapshotTopic,
} from "./snapshot.ts";
import { openTieredSnapshot } from "./tiered_snapshot.ts";
import { splitBatches } from "../../client/batches/batch_views.ts";
import { decodeBatch } from "../../platform/record/record_batch.ts";
import { HOUR_MS, MIB } from "../../platform/base/units.ts";
import { ReadAhead } from "./format/read_ahead.ts";
import { SCHEMAS_TOPIC } from "../../processing/schemas/registry/registry.ts";
import { lineageOf } from "../../platform/base/topic_lineage.ts";

const PARTITIONS_AT_ONCE = 4;
/** A backup that is this much older than the requested time gets a warning. */
const FAR_MS = HOUR_MS;
const SEARCHED_BACKUPS_MAX = 30;
/** How much of a partition is searched for older records after a cut. */
const SEARCHED_BYTES_MAX = 4 * MIB;
const SEARCHED_EXTENTS_MAX = 16;

interface SnapshotChoice {
  /** The newest backup if omitted. */
  readonly id?: string;
  readonly untilMs?: number;
  /** With `untilMs`: cuts topics with transactions by timestamp, too. */
  readonly allowsTornTransactions?: boolean;
  /** With `untilMs`: the other topics are left out. */
  readonly isWanted?: (topic: string) => boolean;
}

/** @throws {ExitError} If the location has no such backup. */
export async function openSnapshot(
  job: Job,
  repository: Repository,
  choice: SnapshotChoice,
): Promise<Snapshot> {
  const { untilMs } = choice;
  const dated = untilMs === undefined
    ? null
    : await listDatedBackups(job, repository);
  const ids = choice.id === undefined
    ? dated?.map(({ id }) => id) ??
      await retrying(job, () => repository.listBackups())
    : [choice.id];
  if (ids.length === 0) {
    const { key, store, url } = repository;
    const isPlain = key === null && untilMs === undefined;
    if (!isPlain && await retrying(job, () => store.stat(CLUSTER_KEY))) {
      throw new ExitError(
        ExitCode.NOT_FOUND,
        `${url} has no complete backup, only tiered storage: to read that, omit ` +
          (key === null ? "--until" : "--key-file and KQ_BACKUP_KEY_FILE"),
      );
    }
    const tiered = isPlain ? await openTieredSnapshot(job, store) : null;
    if (tiered === null) throw noBackups(repository);
    return tiered;
  }
  const read = async (id: string | undefined) => {
    if (id === undefined) return null;
    const manifest = await retrying(job, () => repository.readManifest(id))
      .catch((error) => {
        const previous = ids[ids.indexOf(id) - 1];
        if (!(error instanceof CorruptBackupError) || !previous) throw error;
        throw new CorruptBackupError(
          error.problem,
          `--backup-id ${previous} selects the backup before it, and kq backup list shows all`,
        );
      });
    for (const warning of manifest.warnings) job.note(`warning: ${warning}`);
    return manifest;
  };
  const nowMs = job.clock.wallMs();
  const { beforeId, afterId } = dated === null
    ? { beforeId: ids.at(-1), afterId: undefined }
    : backupsAround(dated, untilMs!, nowMs);
  const [before, after] = [await read(beforeId), await read(afterId)];
  const source = { job, repository, reader: new ReadAhead(repository) };
  const backupIds = [beforeId ?? [], afterId ?? []].flat();
  if (after !== null) {
    if (isInFuture(after.timeMs, nowMs)) {
      job.note(
        `warning: backup ${afterId} is dated in the future, so the restore may end before ${
          formatMoment(untilMs!)
        }: check this machine's clock, or choose a backup with --backup-id`,
      );
    }
    const cut = new TimeCut(source, untilMs!, choice);
    return {
      ...await cut.snapshot(before, after),
      id: `${afterId}@${untilMs}`,
      backupIds,
    };
  }
  if (untilMs !== undefined) {
    job.note(
      `warning: the newest backup, ${beforeId}, is of ${
        formatMoment(before!.timeMs)
      }: ` +
        `nothing between then and ${formatMoment(untilMs)} is restored`,
    );
  }
  return {
    ...before!,
    id: beforeId!,
    backupIds,
    topics: before!.topics.map((topic) => wholeTopic(source, topic)),
  };
}

/** The topics that a snapshot lacks, and that an earlier backup at the location has. */
export async function formerTopicsOf(
  job: Job,
  repository: Repository,
  snapshot: Snapshot,
): Promise<FormerTopic[]> {
  const { backupIds: [own], formerTopics } = snapshot;
  if (own === undefined || formerTopics?.length === 0) return [];
  const ids = (await retrying(job, () => repository.listBackups())).filter((
    id,
  ) => id < own);
  if (formerTopics !== undefined) {
    return formerTopics.filter(({ backupId }) => ids.includes(backupId));
  }
  // Earlier releases did not list them.
  const found = new Map<string, FormerTopic>();
  for (const backupId of ids.slice(-SEARCHED_BACKUPS_MAX)) {
    const manifest = await repository.readManifest(backupId).catch(() => null);
    for (const { name } of manifest?.topics ?? []) {
      found.set(name, { name, backupId });
    }
  }
  for (const { name } of snapshot.topics) found.delete(name);
  return [...found.values()];
}

export function noBackups({ url }: Repository): ExitError {
  return new ExitError(ExitCode.NOT_FOUND, `${url} has no complete backup`);
}

function hasSameLog(
  earlier: TopicState | undefined,
  later: Pick<TopicState, "topicId">,
): boolean {
  return earlier !== undefined &&
    lineageOf(earlier.topicId) === lineageOf(later.topicId);
}

function wholeTopic(
  source: BackupSource,
  topic: TopicState,
): SnapshotTopic {
  return {
    ...topic,
    partitions: topic.partitions.map((state) =>
      new BackupPartition(source, state)
    ),
  };
}

/**
 * The state between two backups: the earlier one, plus the later one's records up to the
 * first that is after the time. Timestamps cannot prove that a transaction is whole, so
 * topics with transactions stay as the earlier backup has them. So do group offsets.
 */
class TimeCut {
  constructor(
    private readonly source: BackupSource,
    private readonly untilMs: number,
    private readonly choice: SnapshotChoice,
  ) {}

  async snapshot(
    before: Manifest | null,
    after: Manifest,
  ): Promise<Omit<Snapshot, "id" | "backupIds">> {
    const byName = (manifest: Manifest | null) =>
      new Map(manifest?.topics.map((topic) => [topic.name, topic]));
    const [earlier, later] = [byName(before), byName(after)];
    const topics: SnapshotTopic[] = [];
    const recreated = new Set<string>();
    for (const name of new Set([...earlier.keys(), ...later.keys()])) {
      if (this.choice.isWanted?.(name) === false) continue;
      const topic = await this.#topic(
        earlier.get(name),
        later.get(name),
        before,
      );
      if (topic === null) continue;
      topics.push(topic);
      if (!hasSameLog(earlier.get(name), topic)) recreated.add(name);
    }
    if (before === null) {
      this.#checkEmptied(topics, later);
      this.source.job.note(
        `warning: no backup is older than ${formatMoment(this.untilMs)}, so ` +
          "settings, ACLs and group offsets are those of " +
          `${
            formatMoment(after.timeMs)
          }, and records that were deleted by then are missing`,
      );
    } else if (this.untilMs - before.timeMs > FAR_MS) {
      this.source.job.note(
        `warning: the last backup before ${formatMoment(this.untilMs)} is of ` +
          `${
            formatMoment(before.timeMs)
          }: settings, ACLs and group offsets are of that time`,
      );
    }
    const offsets =
      before?.offsets.filter(({ topic }) => !recreated.has(topic)) ??
        after.offsets;
    const schemas = later.get(SCHEMAS_TOPIC) ?? earlier.get(SCHEMAS_TOPIC);
    const uncutSchemas = schemas && wholeTopic(this.source, schemas);
    return { ...before ?? after, topics, offsets, uncutSchemas };
  }

  /** Before the first backup, nothing shows that a topic was empty. */
  #checkEmptied(
    topics: readonly SnapshotTopic[],
    whole: ReadonlyMap<string, TopicState>,
  ): void {
    const emptied = topics.filter((topic) =>
      isEmpty(topic.partitions) && !isEmpty(whole.get(topic.name)!.partitions)
    );
    if (emptied.length === 0) return;
    const problem =
      `the backups have no record of ${
        emptied.map(({ name }) => name).join(", ")
      } ` +
      `that is as old as ${formatMoment(this.untilMs)}`;
    if (topics.every(({ partitions }) => isEmpty(partitions))) {
      throw new ExitError(
        ExitCode.NOT_FOUND,
        `${problem}: choose a later time; see kq backup list`,
      );
    }
    this.source.job.note(`warning: ${problem}`);
  }

  async #topic(
    earlier: TopicState | undefined,
    later: TopicState | undefined,
    before: Manifest | null,
  ): Promise<SnapshotTopic | null> {
    const keepEarlier = (reason: string) => {
      const outcome = earlier === undefined
        ? "is left out: it is not in the backup of"
        : "ends at the backup of";
      this.source.job.note(
        `${(earlier ?? later)!.name} ${outcome} ${
          formatMoment(before!.timeMs)
        }, and ${reason}`,
      );
      return earlier ? wholeTopic(this.source, earlier) : null;
    };
    if (later === undefined) return keepEarlier("the next backup lacks it");
    const base = hasSameLog(earlier, later) ? earlier : undefined;
    const pairs = later.partitions.map((state, index) =>
      [base?.partitions[index], state] as const
    );
    if (pairs.some(([first, second]) => !continues(first, second))) {
      return keepEarlier("the next backup does not continue it");
    }
    const partitions = await mapConcurrently(
      [...pairs.entries()],
      PARTITIONS_AT_ONCE,
      ([index, [first, second]]) =>
        this.#partition(`${later.name}-${index}`, first, second),
    );
    if (base === undefined && isEmpty(partitions) && before !== null) {
      return earlier ? keepEarlier("it was recreated later") : null;
    }
    const mayTear = pairs.some(([first, second]) =>
      second.transactionalEnd > (first?.endOffset ?? second.startOffset) ||
      (first?.rolledBack.length ?? 0) > 0
    );
    if (!mayTear || this.choice.allowsTornTransactions) {
      // A partition is complete if the later backup has a record that is after the time.
      const incompletePartitions = later.incompletePartitions?.filter((index) =>
        partitions[index].endOffset >= later.partitions[index].endOffset
      );
      return { ...base ?? later, partitions, incompletePartitions };
    }
    const reason = "it has transactions, which a cut by timestamp could " +
      "tear; kq backup restore --allow-torn-transactions accepts that";
    if (before !== null) return keepEarlier(reason);
    throw new ExitError(
      ExitCode.REFUSED,
      `cannot restore ${later.name} to ${formatMoment(this.untilMs)}: no ` +
        `backup is that old, and ${reason}`,
    );
  }

  async #partition(
    name: string,
    first: PartitionState | undefined,
    second: PartitionState,
  ): Promise<SnapshotPartition> {
    const open = (state: PartitionState, endOffset?: number) =>
      new BackupPartition(this.source, state, endOffset);
    const from = Math.max(first?.endOffset ?? 0, second.startOffset);
    const late = await firstRecordAt(open(second), this.untilMs + 1, from);
    const endOffset = late?.offset ?? second.endOffset;
    const older = await olderOffsetAfter(open(second), endOffset, this.untilMs);
    if (older !== null) {
      this.source.job.note(
        `warning: ${name} has timestamps out of order: offset ${endOffset} is after the time, ` +
          `so older records from offset ${older} on are left out; a later time includes them`,
      );
    }
    if (first === undefined) return open(second, endOffset);
    if (endOffset === from) return open(first);
    return joined(open(first), open(second, endOffset));
  }
}

/** The first offset soon after a cut whose record is not after the time; `null` if none is found. */
async function olderOffsetAfter(
  partition: SnapshotPartition,
  cutOffset: number,
  untilMs: number,
): Promise<number | null> {
  let readBytes = 0;
  let extentCount = 0;
  try {
    for await (const bytes of partition.read(cutOffset)) {
      for (const batch of splitBatches(bytes)) {
        const found = decodeBatch(batch).find(({ offset, timestampMs }) =>
          offset > cutOffset && timestampMs <= untilMs
        );
        if (found !== undefined) return found.offset;
        readBytes += batch.length;
        if (readBytes > SEARCHED_BYTES_MAX) return null;
      }
      if (++extentCount === SEARCHED_EXTENTS_MAX) break;
    }
  } catch (error) {
    // The restore does not need the objects after the cut.
    if (!(error instanceof CorruptBackupError)) throw error;
  }
  return null;
}

function isEmpty(
  partitions: readonly { startOffset: number; endOffset: number }[],
): boolean {
  return partitions.every((each) => each.endOffset === each.startOffset);
}

/** Whether the later state has the same history, and the ends of the open transactions. */
function continues(
  first: PartitionState | undefined,
  second: PartitionState,
): boolean {
  if (first === undefined) return true;
  const hasOpen = (lastExtent(first.index)?.open.length ?? 0) > 0;
  return first.generation === second.generation &&
    first.endOffset <= second.endOffset &&
    !(hasOpen && second.startOffset > first.endOffset);
}

/** The second partition may lack records that were deleted in between. */
function joined(
  first: SnapshotPartition,
  second: SnapshotPartition,
): SnapshotPartition {
  const middle = first.endOffset;
  return {
    startOffset: first.startOffset,
    endOffset: second.endOffset,
    sizeBytes: Math.max(first.sizeBytes, second.sizeBytes),
    async *read(fromOffset, memory) {
      yield* first.read(fromOffset, memory);
      yield* second.read(Math.max(fromOffset, middle), memory);
    },
    announce: async () => {
      await first.announce?.();
      await second.announce?.();
    },
    cutAfter: async (offset) => {
      const part = offset < middle ? first : second;
      return await part.cutAfter?.(offset) ?? part;
    },
    hasErased: (erasures) =>
      [first, second].some((part) => part.hasErased?.(erasures)),
    aborted: async () => [
      ...(await first.aborted()).filter((each) => each.lastOffset < middle),
      ...(await second.aborted()).filter((each) => each.lastOffset >= middle),
    ],
    seek: (timestampMs) => first.seek(timestampMs),
  };
}
