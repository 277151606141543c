// One run of `kq backup create`: it writes one backup, or many with `--follow`.
//
// An attempt finds a cut, copies every partition up to it, and writes the manifest. After
// a failure, the next attempt continues from what was copied, to a new cut. A partition
// that keeps failing is skipped, and the backup is written as incomplete.

import { SECOND_MS } from "../../../platform/base/units.ts";
import type { Admin } from "../../../client/admin.ts";
import { OffsetAt } from "../../../client/list_offsets.ts";
import type { TopicMetadata } from "../../../client/metadata.ts";
import { splitBatches } from "../../../client/batches/batch_views.ts";
import {
  BACKOFF,
  checkInterrupted,
  delay,
  isTransient,
  type Job,
  REPORT_AFTER_MS,
  RetryError,
  retrying,
} from "../../transfer/retries.ts";
import {
  EXTENT_BYTES,
  type Manifest,
  type PartitionState,
  type TopicState,
} from "../format/manifest.ts";
import type { Repository } from "../format/repository.ts";
import type { TopicDefinition } from "../snapshot.ts";
import {
  markTranslatedRestores,
  readAccessSettings,
  readAllGroupSettings,
  readDefinitions,
  readLayout,
  withoutDeniedAuditTopics,
} from "./cluster_settings.ts";
import { clockWarnings } from "./clock_warning.ts";
import { findCut } from "./consistent_cut.ts";
import { describeErasures } from "../../../client/erasures.ts";
import { LogErasures } from "../format/erasure_epochs.ts";
import { replaceErasedExtents } from "./erased_extents.ts";
import { doubtsAbout } from "./doubts.ts";
import { failRead, fetchBatches } from "./fetch_batches.ts";
import {
  describeReupload,
  emptyPartition,
  PartitionCopy,
} from "./partition_copy.ts";
import { Publisher } from "./publisher.ts";
import { withoutLostData } from "./reused_data.ts";
import { mayBeSameTopic } from "../../transfer/topic_identity.ts";
import { sum } from "../../../platform/base/sum.ts";
import { LocationGuard, type Takeovers } from "./location_guard.ts";
import { describeUnfinishedRestores } from "../../topics/unfinished_restores.ts";
import { mergeIncrements } from "./merge_increments.ts";
import { mapConcurrently } from "../../../platform/base/concurrency.ts";
import { Denials } from "./denials.ts";
import { reconcileAll } from "./reconcile.ts";
import {
  describeFailures,
  type FailedPartition,
  FailureTimes,
  markIncomplete,
  offlinePartitions,
  requireEarlierRecords,
  requireNoTransactions,
} from "./failed_partitions.ts";
import { backoffMs } from "../../../platform/base/backoff.ts";
import { requireOnTopics } from "../../access/permissions.ts";
import { listOffsetsAt } from "../../../client/topic_lookups.ts";

const FETCH_SIZES = { maxBytes: EXTENT_BYTES, partitionMaxBytes: EXTENT_BYTES };
const PARTITIONS_PER_FETCH = 200;
const BROKERS_AT_ONCE = 6;
const CHECKPOINT_EVERY_MS = 10 * SECOND_MS;
/** How many cuts are tried before a doubt about them becomes a warning. */
const CUT_ATTEMPTS = 5;
const CUT_BACKOFF_MS = 100;

interface BackupOptions extends Takeovers {
  readonly isWanted: (topic: string) => boolean;
  /** The values of `--topic`. */
  readonly namedTopics?: readonly string[];
  /** Copies everything again instead of reusing earlier backups. */
  readonly isFull: boolean;
  readonly allowsTornTransactions: boolean;
  /** How long a backup waits for a partition with a transient error. Default: the job's retry timeout. */
  readonly partitionTimeoutMs?: number;
  /** Called as offsets are copied. */
  readonly onProgress?: (progress: BackupProgress) => void;
}

interface BackupProgress {
  readonly copiedBytes: number;
  /** The completed fraction of the offsets that this attempt has to copy, from 0 to 1. */
  readonly doneShare: number;
}

export interface CreatedBackup {
  readonly id: string;
  readonly manifest: Manifest;
  /** The size of the new record data. */
  readonly uploadedBytes: number;
}

interface Attempt {
  readonly manifest: Manifest;
  readonly doubts: readonly string[];
  readonly failed: readonly FailedPartition[];
  readonly hasTransactions: boolean;
}

export class BackupRun {
  /** How many partitions the last backup could not complete. */
  incompleteCount = 0;
  readonly #job: Job;
  readonly #admin: Admin;
  readonly #repository: Repository;
  readonly #options: BackupOptions;
  readonly #compared = new WeakSet<PartitionState>();
  /** What happened to records since the last manifest. */
  readonly #losses = new Set<string>();
  #publisher: Publisher | null = null;
  #clusterId: string | null = null;
  #topics: readonly TopicState[] = [];
  /** The topics of the newest backup, even if its data is not reused. */
  #baseTopics: readonly TopicState[] = [];
  readonly #denials = new Denials();
  readonly #failureTimes = new FailureTimes();
  /** Only the first backup of a run is full. */
  #isFull: boolean;
  #hasUnpublishedData = false;
  #hasMergeFailed = false;
  /** A failed partition prevents the backup, so other partitions' new records are no progress. */
  #isBlocked = false;
  #cutMs = 0;
  #checkpointDueMs = 0;
  #copiedBytes = 0;
  readonly #guard: LocationGuard;
  /** Since the last manifest. */
  #uploadedBytes = 0;
  /** The doubts of the last manifest. */
  #doubts: readonly string[] = [];

  constructor(
    job: Job,
    admin: Admin,
    repository: Repository,
    options: BackupOptions,
  ) {
    this.#job = job;
    this.#admin = admin;
    this.#repository = repository;
    this.#options = options;
    this.#isFull = options.isFull;
    this.#guard = new LocationGuard(admin, repository, options);
  }

  /** Writes a backup. Returns `null` if nothing has changed since this run's last one. */
  async backUp(shouldRetry = isTransient): Promise<CreatedBackup | null> {
    const backup = await retrying(this.#job, async (progressed) => {
      const publisher = await this.#open();
      for (let attempt = 1;; attempt++) {
        const { manifest, doubts } = await this.#copyWhatIsReadable(
          publisher,
          progressed,
          shouldRetry,
        );
        const isNew = (doubt: string) => !this.#doubts.includes(doubt);
        if (attempt < CUT_ATTEMPTS && doubts.some(isNew)) {
          await delay(this.#job, attempt * CUT_BACKOFF_MS);
          continue;
        }
        return await this.#publish(publisher, {
          ...manifest,
          warnings: [...manifest.warnings, ...doubts, ...this.#losses],
        }, doubts);
      }
    }, shouldRetry);
    if (this.#isFull) {
      await retrying(
        this.#job,
        () => this.#publisher!.announceFull(),
        shouldRetry,
      );
      this.#isFull = false;
    }
    return backup;
  }

  /** Runs a backup's checks, and returns its topics. It writes nothing. */
  preview(): Promise<readonly TopicMetadata[]> {
    return retrying(this.#job, async () => {
      await this.#open();
      const { topics, warnings } = await this.#readLayout();
      const offline = topics.flatMap(({ partitions }) => partitions).find((
        { leader },
      ) => leader < 0);
      if (offline !== undefined) {
        throw new RetryError(
          `partition ${offline.topic}-${offline.partition} has no leader`,
        );
      }
      for (const text of warnings) this.#job.note(`warning: ${text}`);
      return topics;
    });
  }

  /** Saves the progress of an unfinished backup, or else deletes the run's checkpoint. */
  async close(): Promise<void> {
    const publisher = this.#publisher;
    if (publisher === null) return;
    await publisher.discardUnconfirmed();
    // The next ordinary backup would continue this one, and fail at the same partition.
    const isFailedFull = this.#isFull && this.incompleteCount > 0;
    if (this.#hasUnpublishedData && !publisher.isOrphaned && !isFailedFull) {
      await this.#guard.beforeWrite();
      await this.#writeCheckpoint(publisher);
    } else await publisher.deleteCheckpoint();
  }

  async #open(): Promise<Publisher> {
    const previous = this.#publisher;
    await previous?.discardUnconfirmed();
    if (previous?.isOrphaned === false) {
      if (this.#isFull || !await previous.isSuperseded()) return previous;
      // Pruning deletes its checkpoint.
      previous.isOrphaned = true;
    }
    // A bare mount point must not become the base of a run that has already written.
    if (previous !== null) await this.#guard.beforeWrite();
    const publisher = new Publisher(this.#admin.cluster.host, this.#repository);
    const warn = (message: string) => this.#job.note(`warning: ${message}`);
    const base = await publisher.readBase(this.#isFull, warn);
    this.#clusterId = base?.clusterId ?? null;
    this.#topics = await withoutLostData(
      this.#repository,
      base?.isReusable ? base.topics : [],
      this.#job.clock.wallMs(),
      (partition, problem) => warn(describeReupload(partition, problem)),
    );
    this.#baseTopics = base?.topics ?? [];
    return this.#publisher = publisher;
  }

  /** Repeats `#copy` while a failed partition may still recover. */
  async #copyWhatIsReadable(
    publisher: Publisher,
    progressed: () => void,
    shouldRetry: (error: unknown) => boolean,
  ): Promise<Attempt> {
    const job = this.#job, options = this.#options;
    const timeoutMs = options.partitionTimeoutMs ?? job.retryTimeoutMs;
    const onProgress = this.#isBlocked ? () => {} : progressed;
    for (let count = 1, isReported = false;; count++) {
      const attempt = await this.#copy(publisher, onProgress),
        { failed } = attempt;
      const awaited = this.#failureTimes.update(failed, job.clock.monotonicMs())
        .find(({ lastedMs, failure }) =>
          lastedMs < timeoutMs && shouldRetry(failure)
        );
      this.incompleteCount = failed.length;
      if (awaited === undefined) {
        this.#isBlocked = true;
        requireEarlierRecords(failed, publisher.newestTopics);
        if (!options.allowsTornTransactions) {
          requireNoTransactions(failed, attempt.hasTransactions);
        }
        this.#isBlocked = false;
        return attempt;
      }
      if (!isReported && awaited.lastedMs >= REPORT_AFTER_MS) {
        isReported = true;
        job.note(`retrying: ${awaited.name}: ${awaited.failure.message}`);
      }
      await delay(job, backoffMs(BACKOFF, count));
      checkInterrupted(job);
    }
  }

  async #copy(publisher: Publisher, progressed: () => void): Promise<Attempt> {
    const admin = this.#admin, { isWanted } = this.#options;
    // Index pages must be readable.
    await publisher.packs.flush();
    const { topics, fingerprint, warnings } = await this.#readLayout();
    const [definitions, erasures] = await Promise.all([
      readDefinitions(admin, topics),
      describeErasures(admin.cluster, topics.map(({ name }) => name)),
    ]);
    this.#denials.observe("leaders", fingerprint);
    const access = await readAccessSettings(admin, warnings, this.#denials);
    const groupSettings = await readAllGroupSettings(
      admin,
      warnings,
      this.#denials,
    );
    warnings.push(
      ...await clockWarnings(admin, this.#denials, publisher.newestMs),
    );
    const sources = topics.flatMap(({ partitions }) => partitions).filter((
      { leader },
    ) => leader >= 0);
    const cut = await findCut(
      admin,
      sources,
      this.#options.allowsTornTransactions,
    );
    const starts = await listOffsetsAt(admin, sources, OffsetAt.earliest);
    if ((await readLayout(admin, isWanted)).fingerprint !== fingerprint) {
      throw new RetryError("topics or leaders keep changing during the backup");
    }
    this.#cutMs = cut.timeMs;
    const states = await this.#updateTopics(
      publisher,
      markTranslatedRestores(definitions, cut.offsets),
      topics,
    );
    warnings.push(...describeUnfinishedRestores(
      this.#topics.map((
        { name, unfinishedRestore },
      ) => [name, unfinishedRestore]),
    ));
    this.#baseTopics = this.#topics;
    const context = {
      repository: this.#repository,
      packs: publisher.packs,
      compared: this.#compared,
      nowMs: () => this.#job.clock.wallMs(),
      warn: (message: string) => this.#losses.add(message),
      onUpload: (sizeBytes: number) => this.#uploadedBytes += sizeBytes,
    };
    const copies = sources.map((source, index) =>
      new PartitionCopy(context, states.get(source.topic)!, source, {
        startOffset: Math.min(starts[index], cut.ends[index]),
        endOffset: cut.ends[index],
        commitEnd: (producerId) => cut.commitEnds(producerId)[index],
        erasures: new LogErasures(
          erasures,
          states.get(source.topic)!.topicId,
          source.partition,
        ),
      })
    );
    await reconcileAll(admin.cluster, copies);
    await this.#dropErased(publisher, copies, progressed);
    for (const { name, topic, source } of copies) {
      if (!erasures.isInProgress(topic.topicId, source.partition)) continue;
      warnings.push(
        `an erasure in ${name} has not finished, so this backup may have its records`,
      );
    }
    await this.#fetchAll(publisher, copies, progressed);
    const failed = offlinePartitions(topics, states);
    const previous = new Map(
      publisher.newestTopics.map((topic) => [topic.name, topic]),
    );
    for (const copy of copies) {
      const { name, topic, source: { partition }, state, failure } = copy;
      if (failure === null) copy.complete(cut.timeMs, previous.get(topic.name));
      else failed.push({ name, topic, partition, state, failure });
    }
    const hasTransactions = cut.producerIds?.size !== 0;
    const manifest: Manifest = {
      clusterId: this.#clusterId,
      timeMs: cut.timeMs,
      topics: markIncomplete(this.#topics, failed),
      offsets: cut.offsets.flatMap((each) => {
        const end = states.get(each.topic)?.partitions[each.partition]
          ?.endOffset;
        if (end === undefined) return [];
        return [{ ...each, offset: Math.min(each.offset, end) }];
      }),
      groupSettings,
      hasExactOffsets: cut.isJoint && failed.length === 0,
      ...access,
      warnings: [
        ...warnings,
        ...cut.warnings,
        ...describeFailures(failed, hasTransactions),
      ],
    };
    return {
      manifest,
      doubts: doubtsAbout(cut, copies),
      failed,
      hasTransactions,
    };
  }

  async #readLayout() {
    const layout = await readLayout(this.#admin, this.#options.isWanted);
    const base = { clusterId: this.#clusterId, topics: this.#baseTopics };
    await this.#guard.check(base, layout.topicIds);
    const { clusterId } = this.#admin.cluster.metadata;
    if (clusterId !== this.#clusterId) this.#topics = [];
    this.#clusterId = clusterId;
    const warnings: string[] = [];
    const topics = await withoutDeniedAuditTopics(
      this.#admin,
      layout.topics,
      this.#options.namedTopics ?? [],
      warnings,
    );
    return { ...layout, topics, warnings };
  }

  /** Keeps the partitions of the topics that still have the same log, also after an undelete. */
  async #updateTopics(
    publisher: Publisher,
    definitions: readonly TopicDefinition[],
    topics: readonly TopicMetadata[],
  ): Promise<Map<string, TopicState>> {
    const known = new Map(this.#topics.map((topic) => [topic.name, topic]));
    const nowMs = this.#job.clock.wallMs();
    for (const { name, topicId } of definitions) {
      if (known.has(name) || this.#isFull) continue;
      const former = await publisher.borrowFormerTopic(name, topicId);
      if (former === null) continue;
      // Lost objects only mean that the partition is uploaded again.
      const [intact] = await withoutLostData(
        this.#repository,
        [former],
        nowMs,
        () => {},
      );
      known.set(name, intact);
    }
    this.#topics = definitions.map((definition, index) => {
      const old = known.get(definition.name);
      const kept = old && mayBeSameTopic(old.topicId, definition.topicId)
        ? old.partitions
        : [];
      if (old?.topicId !== definition.topicId) {
        for (const state of kept) this.#compared.delete(state);
      }
      const partitions = topics[index].partitions.map(({ partition }) =>
        kept[partition] ?? emptyPartition(nowMs)
      );
      return { ...definition, partitions };
    });
    if (publisher.hasBorrowed) {
      await this.#guard.beforeWrite();
      await this.#writeCheckpoint(publisher);
    }
    return new Map(this.#topics.map((topic) => [topic.name, topic]));
  }

  async #dropErased(
    publisher: Publisher,
    copies: readonly PartitionCopy[],
    progressed: () => void,
  ): Promise<void> {
    const affected = copies.filter(({ erasedSpans, failure }) =>
      erasedSpans.length > 0 && failure === null
    );
    if (affected.length > 0) {
      await this.#guard.beforeWrite();
      if (!publisher.hasCheckpoint) await this.#writeCheckpoint(publisher);
      const { cluster } = this.#admin, { packs } = publisher;
      const context = {
        job: this.#job,
        repository: this.#repository,
        cluster,
        packs,
      };
      await mapConcurrently(affected, BROKERS_AT_ONCE, async (copy) => {
        await replaceErasedExtents(context, copy);
        if (copy.failure === null) progressed();
      });
    }
    for (const copy of copies) copy.markErased(this.#cutMs);
    // The previous checkpoint would keep the erased records from being pruned.
    if (affected.length > 0) await this.#writeCheckpoint(publisher);
  }

  async #fetchAll(
    publisher: Publisher,
    copies: readonly PartitionCopy[],
    progressed: () => void,
  ): Promise<void> {
    const { cluster } = this.#admin, { clock } = this.#job;
    const isBehind = ({ remainingCount, failure }: PartitionCopy) =>
      remainingCount > 0 && failure === null;
    if (!copies.some(isBehind)) return;
    // A run fails before its first write. Later, a denied topic stops only itself.
    if (!publisher.writesParts) {
      await requireOnTopics(
        this.#admin,
        "Read",
        copies.filter(isBehind).map(({ topic }) => topic.name),
      );
    }
    await this.#guard.beforeWrite();
    if (!publisher.hasCheckpoint) await this.#writeCheckpoint(publisher);
    await mergeIncrements(
      this.#job,
      this.#repository,
      publisher.packs,
      copies,
      (copy, problem) => {
        if (this.#hasMergeFailed) return copy.uploadAgain(problem);
        // A mount may have been missing, so the run first starts again from what the store has.
        this.#hasMergeFailed = publisher.isOrphaned = true;
        throw new RetryError(problem);
      },
    );
    this.#hasMergeFailed = false;
    const behind = copies.filter(isBehind);
    this.#checkpointDueMs = clock.monotonicMs() + CHECKPOINT_EVERY_MS;
    const totalCount = sum(behind.map(({ remainingCount }) => remainingCount));
    let doneCount = 0;
    const byLeader = Map.groupBy(behind, ({ source }) => source.leader);
    const fetchFrom = async (
      own: PartitionCopy[],
      hasFailed: () => boolean,
    ) => {
      let deadlineMs = cluster.deadline();
      while (own.length > 0 && !hasFailed()) {
        const doneBefore = sum(own.map(({ state }) => state.endOffset));
        checkInterrupted(this.#job);
        const requested = own.slice(0, PARTITIONS_PER_FETCH);
        const results = await fetchBatches(
          cluster,
          requested.map((copy) => [copy, copy.state.endOffset]),
          FETCH_SIZES,
        );
        await publisher.packs.waitForSpace();
        for (const { copy, bytes, highWatermark } of results) {
          // The response was full before it reached this partition.
          if (copy !== requested[0] && splitBatches(bytes).length === 0) {
            continue;
          }
          doneCount += copy.remainingCount;
          this.#hasUnpublishedData = true;
          copy.append(bytes, highWatermark);
          doneCount -= copy.remainingCount;
          this.#copiedBytes += bytes.length;
        }
        if (results.length > 0) {
          cluster.settings.memory?.fetched?.give(results[0].bytes);
        }
        const hasProgress = sum(own.map(({ state }) =>
          state.endOffset
        )) !== doneBefore;
        if (
          !hasProgress && own.every(isBehind) &&
          !await cluster.pause(1, deadlineMs)
        ) {
          for (const copy of requested) {
            await failRead(
              cluster,
              copy,
              copy.state.endOffset,
              null,
            );
          }
        }
        own = own.filter(isBehind);
        if (!hasProgress) continue;
        deadlineMs = cluster.deadline();
        progressed();
        this.#options.onProgress?.({
          copiedBytes: this.#copiedBytes,
          doneShare: Math.max(0, doneCount / totalCount),
        });
        if (clock.monotonicMs() < this.#checkpointDueMs) continue;
        this.#checkpointDueMs = Infinity;
        await this.#writeCheckpoint(publisher);
        this.#checkpointDueMs = clock.monotonicMs() + CHECKPOINT_EVERY_MS;
      }
    };
    await mapConcurrently([...byLeader.values()], BROKERS_AT_ONCE, fetchFrom);
  }

  #writeCheckpoint(publisher: Publisher): Promise<void> {
    return publisher.writeCheckpoint({
      clusterId: this.#clusterId,
      timeMs: this.#cutMs,
      topics: this.#topics,
    });
  }

  async #publish(
    publisher: Publisher,
    manifest: Manifest,
    doubts: readonly string[],
  ): Promise<CreatedBackup | null> {
    if (!publisher.isChanged(manifest)) {
      await this.#guard.whileIdle();
      return null;
    }
    await this.#guard.beforeWrite();
    if (publisher.writesParts && !publisher.hasCheckpoint) {
      await this.#writeCheckpoint(publisher);
    }
    const id = await publisher.writeManifest(manifest);
    const uploadedBytes = this.#uploadedBytes;
    this.#uploadedBytes = 0;
    this.#doubts = doubts;
    this.#hasUnpublishedData = false;
    this.#losses.clear();
    return { id, manifest, uploadedBytes };
  }
}
