// Restores a snapshot into a cluster: ACLs, topics, groups, and then users and
// quotas. Everything that can be checked is checked before the first change.
//
// The progress is kept in the target cluster: each topic has a label that names its
// source, and continues at its log end offset. So the same command resumes a restore.

import { asError } from "../../../client/client_error.ts";
import { ExitCode } from "../../cli/exit_code.ts";
import { ExitError } from "../../cli/usage_error.ts";
import type { Admin } from "../../../client/admin.ts";
import {
  NO_TOPIC_ID,
  partitionKey,
  type TopicPartition,
} from "../../../client/metadata.ts";
import { canKeepOffsets } from "../../mirror/sink/mirror_calls.ts";
import {
  checkInterrupted,
  type Job,
  RetryError,
  retrying,
} from "../../transfer/retries.ts";
import type { Snapshot, SnapshotTopic } from "../snapshot.ts";
import { restoreAcls, restoreUsersAndQuotas } from "./access_settings.ts";
import { ExactTarget } from "./exact_target.ts";
import { checkGroups, restoreGroupOffsets } from "./group_offsets.ts";
import { restoreGroupSettings } from "./group_settings.ts";
import type {
  CheckingJob,
  PlannedTopic,
  RestoredTopic,
  RestoreTarget,
} from "./target.ts";
import {
  createTopic,
  planCreation,
  requireCreate,
  type TopicCreation,
  type TopicOptions,
} from "./topic_creation.ts";
import { TranslatingTarget } from "./translating_target.ts";
import {
  knownTopic,
  listOffsetsAt,
  refresh,
} from "../../../client/topic_lookups.ts";
import { sum } from "../../../platform/base/sum.ts";
import { OffsetAt } from "../../../client/list_offsets.ts";
import { MIB } from "../../../platform/base/units.ts";
import { SCHEMAS_TOPIC } from "../../../processing/schemas/registry/registry.ts";
import type { RateLimit } from "../../mirror/rate_limit.ts";
import {
  selectingFlag,
  snapshotIdOf,
} from "../../topics/unfinished_restores.ts";
import {
  requireAlterCluster,
  requireOnGroups,
  requireOnTopics,
} from "../../access/permissions.ts";
import { isCopiedToTier } from "./tier_pacer.ts";
import { mapConcurrently } from "../../../platform/base/concurrency.ts";
import { REPLACEMENT_MS, requireNoProducers } from "./live_cluster.ts";
import type { GroupOffset } from "../../inventory/groups.ts";
import { pauseAutoCreation } from "../../inventory/prepare_restore.ts";
import { hasName, isDenied } from "../../inventory/read_errors.ts";
import { checkDiskSpace } from "./disk_space.ts";
import { erasedRecordHarms } from "./erased_records.ts";
import { expiryHarms } from "./expiring_records.ts";
import { checkNodeAccess } from "./node_access.ts";
import { revivedAccessHarms } from "./revived_access.ts";
import type { Harm } from "../../cli/harm.ts";
import { warnOfSchemas } from "./schema_check.ts";
import {
  type NotChecked,
  notChecked,
  notCheckedLine,
} from "../../cli/check_result.ts";

const PARTITIONS_AT_ONCE = 3;
const REQUESTS_AT_ONCE = 8;
/** Larger partitions start first. The others keep the order in which packs hold them. */
const LARGE_BYTES = 64 * MIB;

interface RestoreOptions extends TopicOptions {
  /** From the name in the snapshot to the name in the cluster. */
  readonly names: ReadonlyMap<string, string>;
  readonly restoresGroups: boolean;
  readonly restoresGroupSettings?: boolean;
  readonly restoresAccess: boolean;
  /** Replaces topics, group settings, users and quotas that exist. */
  readonly overwrites: boolean;
  /** Produces the records as for Apache Kafka, even if the target could keep offsets. */
  readonly translates: boolean;
  /** Fails instead of warning if the records exceed the free space. */
  readonly requiresSpace?: boolean;
  readonly rate?: RateLimit;
  /** Reports a check that could not run. By default, it becomes a note of the job. */
  readonly onNotChecked?: (result: NotChecked) => void;
}

interface RestoreProgress {
  readonly doneBytes: number;
  readonly totalBytes: number;
}

export class Restore {
  private constructor(
    private readonly job: CheckingJob,
    private readonly admin: Admin,
    private readonly snapshot: Snapshot,
    private readonly options: RestoreOptions,
    private readonly target: RestoreTarget,
    private readonly creations: ReadonlyMap<string, TopicCreation>,
    readonly topics: readonly PlannedTopic[],
    /** With the names of the target, and the offsets of the snapshot. */
    readonly offsets: readonly GroupOffset[],
    /** The plan has warned of these. */
    readonly harms: readonly Harm[],
  ) {}

  /** Changes nothing. @throws {ExitError} If a topic exists or is invalid, a group has members, required space is missing, or ACLs would lock out the nodes. */
  static async plan(
    plainJob: Job,
    admin: Admin,
    snapshot: Snapshot,
    options: RestoreOptions,
  ): Promise<Restore> {
    const job: CheckingJob = {
      ...plainJob,
      notChecked: options.onNotChecked ??
        ((result) => plainJob.note(`warning: ${notCheckedLine(result)}`)),
    };
    const mayLockOut = options.restoresAccess &&
      await retrying(job, () => checkNodeAccess(job, admin, snapshot.acls));
    const keepsOffsets = !options.translates && await canKeepOffsets(admin);
    const target: RestoreTarget = keepsOffsets
      ? new ExactTarget(job, admin)
      : new TranslatingTarget(job, admin);
    const topics = snapshot.topics.flatMap((source) => {
      const name = options.names.get(source.name);
      const label = `backup:${source.name}:${snapshot.id}`;
      return name === undefined
        ? []
        : [{ name, source: paced(source, options.rate), label }];
    });
    const counts = new Map(
      topics.map(({ name, source }) => [name, source.partitions.length]),
    );
    const offsets = snapshot.offsets.flatMap((each) => {
      const topic = options.names.get(each.topic) ?? "";
      const exists = each.partition < (counts.get(topic) ?? 0);
      return options.restoresGroups && exists ? [{ ...each, topic }] : [];
    });
    const planned = await retrying(
      job,
      () => planTopics(admin, target, topics, options.overwrites),
    );
    const isFinishing = planned.some(({ action }) => action === "done");
    if (!isFinishing) {
      await retrying(job, () => checkGroups(job, admin, offsets));
    }
    const harms: Harm[] = mayLockOut ? ["lock out the nodes"] : [];
    if (options.restoresAccess) {
      harms.push(
        ...await retrying(
          job,
          () =>
            revivedAccessHarms(
              job,
              admin,
              snapshot,
              planned,
              options.overwrites,
            ),
        ),
      );
    }
    const unpaced = new Map(snapshot.topics.map((each) => [each.name, each]));
    const creations = new Map<string, TopicCreation>();
    const pending = planned.filter(({ action }) => action !== "done");
    await mapConcurrently(pending, REQUESTS_AT_ONCE, async (topic) => {
      const creation = await planCreation(job, admin, target, topic, options);
      creations.set(topic.name, creation);
    });
    const sourceNames = pending.map(({ source }) => source.name);
    harms.push(
      ...await expiryHarms(
        job,
        pending.map(({ name, source }) => ({
          name,
          source: unpaced.get(source.name)!,
          settings: creations.get(name)!.settings,
        })),
      ),
      ...await retrying(
        job,
        () => erasedRecordHarms(job, admin, snapshot, sourceNames),
      ),
    );
    const mayFillDisks = await checkDiskSpace(
      job,
      admin,
      pending.map((topic) => ({
        ...topic,
        ...creations.get(topic.name)!,
      })),
      options.requiresSpace,
    );
    if (mayFillDisks) harms.push("fill the disks");
    await target.planTiering?.(
      planned.filter(({ name }) =>
        isCopiedToTier(creations.get(name)?.settings ?? {})
      ),
    );
    await warnOfSchemas(job, admin, snapshot, options.names);
    return new Restore(
      job,
      admin,
      snapshot,
      options,
      target,
      creations,
      planned,
      offsets,
      harms,
    );
  }

  /**
   * Reads the records of the topics that `run` would overwrite, so that no topic is
   * deleted for a corrupt backup.
   */
  async verifyReplacements(): Promise<void> {
    const partitions = this.topics.filter(({ action }) =>
      action === "overwrite"
    )
      .flatMap(({ source }) => source.partitions);
    for (const partition of partitions) await partition.announce?.();
    await mapConcurrently(
      partitions,
      PARTITIONS_AT_ONCE,
      async (partition, hasFailed) => {
        for await (const _ of partition.read(partition.startOffset)) {
          checkInterrupted(this.job);
          if (hasFailed()) return;
        }
      },
    );
  }

  get keepsOffsets(): boolean {
    return this.target instanceof ExactTarget;
  }

  /** Returns whether everything was restored; the job's notes say what was not. */
  async run(onProgress: (progress: RestoreProgress) => void): Promise<boolean> {
    const { job, admin, target, options } = this;
    const pending = this.topics.filter(({ action }) => action !== "done");
    const acls = options.restoresAccess ? this.snapshot.acls : [];
    const hasAllAcls = await restoreAcls(job, admin, acls);
    await retrying(job, () => this.#requirePermissions(acls.length > 0));
    await this.#createAll(pending);
    const translated = await this.#writeRecords(pending, onProgress);
    await target.seal(pending);
    const hasAllOffsets = await restoreGroupOffsets(job, admin, translated);
    if (options.restoresGroupSettings) {
      const groups = this.snapshot.groupSettings ?? [];
      await restoreGroupSettings(job, admin, groups, options.overwrites);
    }
    // After the records, because quotas would throttle the restore. Before the topics are
    // released, so that a restore that ends here can be resumed.
    const isComplete = !options.restoresAccess ||
      await restoreUsersAndQuotas(
        job,
        admin,
        this.snapshot,
        options.overwrites,
      );
    await target.release(this.topics);
    return isComplete && hasAllAcls && hasAllOffsets;
  }

  /** For a dry run. @throws {KafkaError} If this user may not perform a step. */
  async checkPermissions(): Promise<void> {
    const { admin, topics, offsets, options, snapshot } = this;
    if (!options.restoresAccess || snapshot.acls.length === 0) {
      return await this.#checkSteps();
    }
    await requireAlterCluster(admin);
    // The backup's ACLs may grant the rest.
    await requireOnTopics(
      admin,
      "Delete",
      topics.filter(isReplaced).map(({ name }) => name),
    );
    await requireOnTopics(admin, "Write", topics.map(({ name }) => name));
    await this.#checkGroupPermissions(offsets);
  }

  /** @throws {KafkaError} If this user lacks a permission on the topics or groups. */
  async #checkSteps(): Promise<void> {
    const { admin } = this;
    const topics = this.topics.filter(({ action }) => action !== "done");
    const pending = new Set(topics.map(({ name }) => name));
    const replaced = topics.filter(isReplaced).map(({ name }) => name);
    const offsets = this.offsets.filter(({ topic }) => pending.has(topic));
    await this.target.requirePermissions(topics);
    await requireOnTopics(admin, "Delete", replaced);
    await requireCreate(admin, replaced);
    await requireOnTopics(admin, "Read", offsets.map(({ topic }) => topic));
    await this.#checkGroupPermissions(offsets);
  }

  #checkGroupPermissions(offsets: readonly GroupOffset[]): Promise<void> {
    return requireOnGroups(
      this.admin,
      "Read",
      offsets.map(({ group }) => group),
      (error) =>
        this.job.notChecked(notChecked("the permissions on the groups", error)),
    );
  }

  /** Runs before the first topic is created or deleted. */
  async #requirePermissions(hasRestoredAcls: boolean): Promise<void> {
    try {
      if (hasRestoredAcls) await requireAlterCluster(this.admin);
      await this.#checkSteps();
    } catch (error) {
      if (
        !isDenied(error) || !(hasRestoredAcls || this.topics.some(isReplaced))
      ) throw error;
      throw new ExitError(
        ExitCode.REFUSED,
        `${
          hasRestoredAcls
            ? "the backup's ACLs are restored, and now"
            : "no topic was deleted:"
        } ${asError(error).message}, or restore as a super user`,
      );
    }
  }

  async #createAll(topics: readonly PlannedTopic[]): Promise<void> {
    const { job, admin } = this, names = topics.map(({ name }) => name);
    await retrying(job, async () => {
      if (await pauseAutoCreation(admin, names, REPLACEMENT_MS)) return;
      await requireNoProducers(
        job,
        admin,
        topics.filter(isReplaced).map(({ name }) => name),
      );
    });
    await mapConcurrently(
      topics,
      REQUESTS_AT_ONCE,
      (topic) => this.#create(topic),
    );
    // The pause also ends by itself.
    await pauseAutoCreation(admin, names, 0).catch(() => {});
  }

  /** An application may create the topic first, so this can take several rounds. */
  #create(topic: PlannedTopic): Promise<void> {
    const { admin, target, options } = this, { name } = topic;
    let mustDelete = isReplaced(topic), lostCount = 0;
    // Giving up on a slow cluster would leave the topic deleted.
    const job = mustDelete
      ? {
        ...this.job,
        retryTimeoutMs: Math.max(this.job.retryTimeoutMs, REPLACEMENT_MS),
      }
      : this.job;
    return retrying(job, async () => {
      if (mustDelete) {
        await pauseAutoCreation(admin, [name], REPLACEMENT_MS);
        const [{ error }] = await admin.deleteTopics([name]);
        if (error && !hasName(error, "UNKNOWN_TOPIC_OR_PARTITION")) throw error;
      }
      if (
        await createTopic(job, admin, target, topic, this.creations.get(name)!)
      ) return;
      mustDelete ||= options.overwrites;
      if (!mustDelete) {
        throw new ExitError(
          ExitCode.REFUSED,
          `a client has created topic ${name} during the restore: use --overwrite to replace it`,
        );
      }
      if (lostCount++ === 0) {
        job.note(
          `warning: topic ${name} exists again, perhaps auto-created by a client; it is deleted again`,
        );
      }
      throw new RetryError(
        `clients keep creating topic ${name}: stop them, or set auto.create.topics.enable=false`,
      );
    });
  }

  /** Returns the group offsets as they are in the target. */
  async #writeRecords(
    topics: readonly RestoredTopic[],
    onProgress: (progress: RestoreProgress) => void,
  ): Promise<GroupOffset[]> {
    const offsetsOf = Map.groupBy(this.offsets, partitionKey);
    const partitions = topics.flatMap((topic) =>
      topic.source.partitions.map((source, partition) => (
        { topic, partition, source }
      ))
    ).sort((a, b) =>
      Math.max(LARGE_BYTES, b.source.sizeBytes) -
      Math.max(LARGE_BYTES, a.source.sizeBytes)
    );
    for (const { source } of partitions) await source.announce?.();
    const totalBytes = sum(partitions.map(({ source }) => source.sizeBytes));
    const translated: GroupOffset[] = [];
    let doneBytes = 0;
    await mapConcurrently(
      partitions,
      PARTITIONS_AT_ONCE,
      async (each, hasFailed) => {
        const { topic, partition, source } = each;
        const place: TopicPartition = { topic: topic.name, partition };
        const offsets = offsetsOf.get(partitionKey(place)) ?? [];
        const { startOffset, endOffset, sizeBytes } = source;
        let ownBytes = 0;
        const results = await this.target.write(topic, partition, {
          groupOffsets: offsets.map(({ offset }) =>
            Math.min(offset, endOffset)
          ),
          onOffset: (offset) => {
            if (hasFailed()) throw new Error("another partition has failed");
            const share = (offset - startOffset) /
              (endOffset - startOffset || 1);
            doneBytes += share * sizeBytes - ownBytes;
            ownBytes = share * sizeBytes;
            onProgress({ doneBytes, totalBytes });
          },
        });
        translated.push(
          ...offsets.map((old, index) => ({ ...old, offset: results[index] })),
        );
      },
    );
    return translated;
  }
}

function isReplaced({ replacedId }: PlannedTopic): boolean {
  return replacedId !== undefined;
}

function paced(
  topic: SnapshotTopic,
  rate: RateLimit | undefined,
): SnapshotTopic {
  if (rate === undefined) return topic;
  return {
    ...topic,
    partitions: topic.partitions.map((source) => ({
      startOffset: source.startOffset,
      endOffset: source.endOffset,
      sizeBytes: source.sizeBytes,
      async *read(fromOffset, memory) {
        for await (const bytes of source.read(fromOffset, memory)) {
          await rate.throttle(bytes.length);
          yield bytes;
        }
      },
      announce: async () => await source.announce?.(),
      aborted: () => source.aborted(),
      seek: (timestampMs) => source.seek(timestampMs),
    })),
  };
}

async function planTopics(
  admin: Admin,
  target: RestoreTarget,
  topics: readonly RestoredTopic[],
  overwrites: boolean,
): Promise<PlannedTopic[]> {
  await refresh(admin, null);
  const existing = topics.filter(({ name }) =>
    knownTopic(admin, name) !== null
  );
  const found = await target.inspect(existing);
  // A registry creates its topic before any restore can.
  const schemas = found.has(SCHEMAS_TOPIC)
    ? knownTopic(admin, SCHEMAS_TOPIC)!.partitions
    : [];
  const hasNoSchemas = schemas.length > 0 &&
    (await listOffsetsAt(admin, schemas, OffsetAt.latest)).every((end) =>
      end === 0
    );
  const planned = topics.map((topic): PlannedTopic => {
    const state = found.get(topic.name);
    if (state === undefined) return { ...topic, action: "create" };
    if (state.label !== topic.label) {
      const isUnused = topic.name === SCHEMAS_TOPIC && hasNoSchemas;
      const replacedId = knownTopic(admin, topic.name)?.topicId ?? NO_TOPIC_ID;
      return {
        ...topic,
        action: isUnused ? "create" : "overwrite",
        replacedId,
      };
    }
    return { ...topic, action: state.isDone ? "done" : "resume" };
  });
  const conflicts = planned.filter(({ action }) => action === "overwrite");
  if (conflicts.length === 0 || overwrites) return planned;
  const { name } = conflicts[0];
  const flag = selectingFlag(snapshotIdOf(found.get(name)!.label ?? "") ?? "");
  if (flag !== null) {
    throw new ExitError(
      ExitCode.REFUSED,
      `topic ${name} holds another, unfinished restore: resume that with ` +
        `${flag}, or replace it with --overwrite`,
    );
  }
  const others = conflicts.length > 1
    ? ` (and ${conflicts.length - 1} more)`
    : "";
  throw new ExitError(
    ExitCode.REFUSED,
    `topic ${name}${others} already exists: use --rename or --prefix to ` +
      "restore beside it, --exclude to skip it, or --overwrite to replace it",
  );
}
