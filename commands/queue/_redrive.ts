// Sends the dead letters of one topic back, and records which ones were sent. Progress is
// committed after the records are written, so a crash may send some twice but loses none.

import {
  type DeadLetterSource,
  deadLetterSource,
  headerText,
  REDRIVE_GROUP,
  RedriveProgress,
} from "../../core/tools/queues/dead_letters.ts";
import { librarySource } from "../../core/tools/queues/library_dead_letters.ts";
import { type Bounds, boundsOf } from "../../core/tools/groups/groups.ts";
import { partitionsOf } from "../../core/tools/topics/topic_partitions.ts";
import type { CommandContext } from "../../core/tools/cli/command.ts";
import { ExitCode, exitCodeOf } from "../../core/tools/cli/exit_code.ts";
import type { RecordSearch } from "../../core/tools/registry/record_search.ts";
import type { TopicSpec } from "../../core/tools/cli/expressions/topic_spec.ts";
import type { PrintedRecord } from "../../core/tools/cli/formats/printed_record.ts";
import type { Row } from "../../core/tools/cli/formats/rows.ts";
import { ExitError, UsageError } from "../../core/tools/cli/usage_error.ts";
import { Admin } from "../../core/client/admin.ts";
import { asError } from "../../core/client/client_error.ts";
import type { Consumer } from "../../core/client/consumer.ts";
import {
  partitionKey,
  type TopicPartition,
} from "../../core/client/metadata.ts";
import type { Producer } from "../../core/client/producer.ts";
import { MIB } from "../../core/platform/base/units.ts";
import {
  copyIn,
  Originals,
  type Restored,
  retainedBytes,
} from "./_originals.ts";
import { type NamedSources, SourceCheck } from "./_sources.ts";
import { errorText } from "../../core/tools/cli/item_errors.ts";
import { RangeReader } from "../../core/client/range_reader.ts";
import { incompleteRead } from "../../core/tools/records/incomplete_read.ts";
import {
  deniedGroups,
  requireOnTopics,
} from "../../core/tools/access/permissions.ts";
import { newerOffsets } from "./_newer_records.ts";
import { UnsentLetters } from "./_unsent.ts";
import { RedriveChecks } from "./_redrive_checks.ts";
import { notChecked } from "../../core/tools/cli/check_result.ts";
import type { ProgressLock } from "./_progress_lock.ts";
import { hasName } from "../../core/tools/inventory/read_errors.ts";

const COUNT_HEADER = "kq.redrive.count";

interface RedriveOptions extends NamedSources {
  readonly consumer: Consumer;
  /** Reads the source topics. */
  readonly sourceConsumer: Consumer;
  /** `null` in a dry run. */
  readonly producer: Producer | null;

  readonly search: RecordSearch;
  readonly target: string | undefined;
  /** Only the record at this offset. */
  readonly offset: number | undefined;
  /** Whether a record without the headers of a dead letter may go to `target`. */
  readonly sendsAnyRecord: boolean;
  readonly countMax: number;
  readonly isTracked: boolean;
  /** Whether the dead letters that the progress has are sent too. */
  readonly sendsAgain: boolean;
  /** Whether a loader's dead letter is sent although its key has a newer record. */
  readonly sendsOutdated: boolean;
  readonly yes: boolean;
  /** The consumer group that records the progress. */
  readonly progressGroup: string;
  /** `null` in a dry run, and if the progress is not recorded. */
  readonly lock: ProgressLock | null;
  /** How long to wait for the lock. */
  readonly lockWaitMs: number;
  /** The flags that select the dead letters and their target, for `--expect`. */
  readonly request: unknown;
}

/** Small dead letters may stand for large originals, so one poll can need several batches. */
const BATCH_MAX_BYTES = 8 * MIB;

interface Chosen {
  readonly letter: PrintedRecord;
  /** `null` for a record without the headers of a dead letter. */
  readonly source: DeadLetterSource | null;
  readonly restored: Restored;
  /** The offset after the previous record. */
  readonly after: number;
}

export class Redrive {
  /** One per dead letter that was sent, or would be. */
  readonly rows: Row[] = [];
  readonly unsent = new UnsentLetters();
  /** Whether dead letters were left out because an earlier run has sent them. */
  hasSkipped = false;
  /** Whether dead letters were left out because `--group` does not name their group. */
  hasOtherGroups = false;
  readonly #context: CommandContext;
  readonly #options: RedriveOptions;
  readonly #admin: Admin;
  readonly #sources: SourceCheck;
  readonly #originals: Originals;
  readonly #checks: RedriveChecks;
  #chosenCount = 0;

  constructor(context: CommandContext, options: RedriveOptions) {
    this.#context = context;
    this.#options = options;
    this.#admin = new Admin(options.consumer.cluster);
    this.#sources = new SourceCheck(this.#admin, options);
    this.#originals = new Originals(options.sourceConsumer);
    this.#checks = new RedriveChecks(context, this.#admin, {
      yes: options.yes,
      "dry-run": options.producer === null,
    });
  }

  /** Reads up to the end offsets as of now, so that records that fail again are not sent twice. */
  async run(spec: TopicSpec): Promise<void> {
    const admin = this.#admin;
    const partitions = await partitionsOf(admin, [spec]);
    if (this.#options.offset !== undefined && partitions.length > 1) {
      throw new UsageError(
        `--offset needs one partition, such as ${spec.topic}:0`,
      );
    }
    const bounds = await boundsOf(admin, partitions);
    const { lock, lockWaitMs, progressGroup, producer, sendsAgain } =
      this.#options;
    const { preview } = this.#context;
    const latest = partitions.map((place) =>
      bounds.get(partitionKey(place))!.end ?? -1
    );
    const ends = preview?.pin(latest) ?? latest;
    let stored = await this.#readProgress(partitions);
    // A join takes seconds, which a run without work can save.
    const hasWork = partitions.some((place, index) => {
      const start = bounds.get(partitionKey(place))!.start ?? 0;
      return Math.max(sendsAgain ? 0 : stored[index].offset, start) <
        ends[index];
    });
    if (lock !== null && hasWork) {
      await lock.acquire(lockWaitMs).catch((error) => {
        throw progressError(progressGroup, error);
      });
      stored = await this.#readProgress(partitions);
    }
    preview?.check({
      subject: `the unsent dead letters of ${spec.topic}`,
      facts: [
        (await admin.describeTopics([spec.topic]))[0].topicId,
        partitions.map(partitionKey),
        stored.map(({ offset, metadata }) => [offset, metadata]),
        this.#options.request,
      ],
    }, producer === null);
    const isUnused = stored.every(({ offset, metadata }) =>
      offset === 0 && metadata === ""
    );
    if (
      this.#options.isTracked && hasWork && isUnused && !sendsAgain &&
      progressGroup !== REDRIVE_GROUP
    ) {
      this.#context.note(
        `warning: group ${progressGroup} has recorded no earlier run on ${spec.topic}, so dead letters that were sent with another progress group are sent again`,
      );
    }
    for (const [index, place] of partitions.entries()) {
      const { start, end, error } = bounds.get(partitionKey(place))!;
      await this.#redrivePartition(
        place,
        { start, end: end === null ? null : Math.min(end, ends[index]), error },
        stored[index],
      );
    }
  }

  /** In the order of the partitions. */
  async #readProgress(
    partitions: readonly TopicPartition[],
  ): Promise<RedriveProgress[]> {
    const { isTracked, progressGroup, producer } = this.#options;
    if (!isTracked) return partitions.map(() => new RedriveProgress(0, ""));
    const [{ error, value }] = await this.#admin.listGroupOffsets([{
      group: progressGroup,
      partitions,
    }]);
    if (error !== null) throw progressError(progressGroup, error);
    const [denied] = producer === null
      ? (await deniedGroups(
        this.#admin,
        "Read",
        [progressGroup],
        (error) =>
          this.#context.notChecked(
            notChecked(`the permission Read on group ${progressGroup}`, error),
          ),
      )).values()
      : [];
    if (denied !== undefined) throw progressError(progressGroup, denied);
    const stored = new Map<string, RedriveProgress>();
    for (const each of value!) {
      if (each.error !== null) throw each.error;
      stored.set(partitionKey(each), progressOf(progressGroup, each));
    }
    return partitions.map((place) =>
      stored.get(partitionKey(place)) ?? new RedriveProgress(0, "")
    );
  }

  get #isDone(): boolean {
    return this.#chosenCount >= this.#options.countMax ||
      this.#context.interrupted.aborted;
  }

  async #redrivePartition(
    place: TopicPartition,
    { start, end, error }: Bounds,
    progress: RedriveProgress,
  ): Promise<void> {
    if (start === null || end === null) throw error;
    const { consumer, offset, sendsAgain } = this.#options;
    const missing = new ExitError(
      ExitCode.NOT_FOUND,
      `${place.topic}:${place.partition} has no record at offset ${offset}`,
    );
    if (offset !== undefined && (offset < start || offset >= end)) {
      throw missing;
    }
    progress.add(0, start);
    if (sendsAgain) progress.countRepeat();
    let next = offset ?? (sendsAgain ? start : progress.offset);
    this.hasSkipped ||= offset === undefined && next > start;
    if (next >= end) return;
    // What will be stored if all sends succeed: nothing is sent that could not be stored.
    const planned = new RedriveProgress(progress.offset, progress.metadata);
    const reader = new RangeReader(consumer, [{
      ...place,
      from: next,
      to: offset === undefined ? end : offset + 1,
    }], {
      signal: this.#context.interrupted,
    });
    while (!this.#isDone && !reader.isDone) {
      const chosen: Chosen[] = [];
      let isFull = false, originalBytes = 0;
      const letters = (await reader.poll()).flatMap((
        { records, ...chunk },
      ) => records.map((record) => ({ ...chunk, ...record })));
      for (const letter of letters) {
        if (this.#isDone) break;
        const after = next;
        next = letter.offset + 1;
        const wasSent = !sendsAgain && progress.has(letter.offset);
        this.hasSkipped ||= wasSent;
        const found = wasSent ? null : await this.#choose(letter);
        if (found === null) continue;
        isFull = this.#options.isTracked && !planned.add(after, next);
        if (isFull) break;
        this.#chosenCount++;
        chosen.push({ ...found, letter, after });
        if (found.restored.readFrom !== "source") continue;
        originalBytes += retainedBytes([found.restored]);
        if (originalBytes < BATCH_MAX_BYTES) continue;
        await this.#send(place, chosen.splice(0), progress);
        originalBytes = 0;
      }
      await this.#send(place, chosen, progress);
      if (isFull) {
        throw new ExitError(
          ExitCode.REFUSED,
          `${place.topic}:${place.partition}: the selected dead letters are too scattered to record which were sent; ` +
            "run again with fewer filters, or with --untracked",
        );
      }
    }
    const incomplete = incompleteRead(reader.missing);
    if (incomplete !== null && !this.#context.interrupted.aborted) {
      throw incomplete;
    }
    if (next === offset && !this.#isDone) throw missing;
  }

  async #choose(
    letter: PrintedRecord,
  ): Promise<Pick<Chosen, "source" | "restored"> | null> {
    const { groups, search, target, sourceTopics } = this.#options;
    const source = deadLetterSource(letter.headers) ??
      librarySource(letter.headers);
    if (groups.length > 0 && !groups.includes(source?.group ?? "")) {
      this.hasOtherGroups = true;
      return null;
    }
    const problem = source &&
      await this.#sources.problemOf(source, letter.topic);
    // With a target, a record that is its own copy needs no trust in its headers.
    const isSelfContained = target !== undefined &&
      (source === null
        ? this.#options.sendsAnyRecord
        : source.library !== undefined);
    const restored = source && problem === null
      ? await this.#originals.restore(letter, source)
      : isSelfContained
      ? copyIn(letter, source)
      : null;
    const isFound = await search.finds(
      restored === null ? letter : {
        ...letter,
        ...restored,
        headers: [...restored.headers, ...letter.headers],
      },
    );
    if (!isFound) return null;
    if (isSelfContained && restored !== null) return { source, restored };
    if (source === null) {
      return this.#fail(
        letter,
        "not a dead letter: no headers name its source; to send it anyway, pass --any-record with --to",
      );
    }
    const topic = JSON.stringify(source.topic);
    if (problem !== null) {
      return this.#fail(
        letter,
        `not sent: it names ${topic} as its source, but ${problem}; if you trust it, pass --source ${topic}`,
      );
    }
    const gone =
      `offset ${source.offset} of ${source.topic}:${source.partition} is gone`;
    if (restored === null) {
      return this.#fail(
        letter,
        `${gone}, and the dead letter has no copy of it`,
        `no copy of ${source.topic}`,
      );
    }
    // Nothing confirms a copy, and its writer may have no Write permission on the source.
    if (
      restored.readFrom === "dead letter" && target === undefined &&
      !sourceTopics.includes(source.topic)
    ) {
      return this.#fail(
        letter,
        `${gone}; to send the dead letter's copy, pass --source ${source.topic} or --to`,
        `only a copy of ${source.topic}`,
      );
    }
    return { source, restored };
  }

  /** The jobs of a share group have no order, so only a loader's records can be outdated. */
  async #withoutOutdated(
    chosen: readonly Chosen[],
  ): Promise<readonly Chosen[]> {
    const { sourceConsumer, sendsOutdated, target } = this.#options;
    if (sendsOutdated) return chosen;
    const records = chosen.flatMap(({ letter, source, restored: { key } }) =>
      source?.isOfLoader && key !== null &&
        (target ?? source.topic) === source.topic
        ? [{ ...source, key, letter }]
        : []
    );
    const outdated = new Set<PrintedRecord>();
    const { interrupted } = this.#context;
    for (
      const [{ letter, topic, partition }, offset] of await newerOffsets(
        sourceConsumer,
        records,
        interrupted,
      )
    ) {
      outdated.add(letter);
      this.#fail(
        letter,
        `not sent: its key has a newer record at ${topic}:${partition} offset ${offset}, which it would replace in a table; to send it anyway, pass --outdated`,
        "outdated",
      );
    }
    return chosen.filter(({ letter }) => !outdated.has(letter));
  }

  async #send(
    place: TopicPartition,
    candidates: readonly Chosen[],
    progress: RedriveProgress,
  ): Promise<void> {
    const chosen = await this.#withoutOutdated(candidates);
    if (chosen.length === 0) return;
    const { producer, target, isTracked, progressGroup } = this.#options;
    const topics = chosen.map(({ source }) => target ?? source!.topic);
    if (producer === null) await requireOnTopics(this.#admin, "Write", topics);
    await this.#checks.checkTargets(topics, isTracked);
    if (isTracked && !this.#options.sendsAgain) {
      await this.#checks.checkAge(
        chosen.map(({ letter }) => letter),
        progressGroup,
      );
    }
    await this.#checks.beforeWrite(chosen[0].letter);
    // What cannot be recorded would be sent again by every run.
    await this.#commit(place, progress);
    const results = await Promise.all(
      chosen.map(({ source, restored: { key, value, headers } }) =>
        producer?.send({
          topic: target ?? source!.topic,
          partition: target === undefined ? source!.partition : undefined,
          key,
          value,
          headers: [
            ...headers.filter(({ key }) => key !== COUNT_HEADER),
            {
              key: COUNT_HEADER,
              value: (Number(headerText(headers, COUNT_HEADER)) || 0) + 1,
            },
          ],
        }).catch(asError)
      ),
    );
    chosen.forEach(({ letter, source, restored, after }, index) => {
      const result = results[index];
      if (result instanceof Error) {
        return this.#fail(
          letter,
          result.message,
          result.message.replaceAll(/\d+/g, ""),
        );
      }
      progress.add(after, letter.offset + 1);
      this.rows.push({
        deadLetter: `${letter.topic}:${letter.partition}:${letter.offset}`,
        source: source &&
          `${source.topic}:${source.partition}:${source.offset}`,
        group: source?.group ?? null,
        deliveryCount: source?.deliveryCount ?? null,
        reason: source?.reason ?? null,
        readFrom: restored.readFrom,
        sentTo: result === undefined
          ? null
          : `${result.topic}:${result.partition}:${result.offset}`,
      });
    });
    await this.#commit(place, progress, "a new run may repeat the last batch");
  }

  async #commit(
    place: TopicPartition,
    { offset, metadata }: RedriveProgress,
    ...notes: string[]
  ): Promise<void> {
    const { lock, progressGroup } = this.#options;
    await lock?.commit({ ...place, offset, metadata }).catch((error) => {
      throw progressError(progressGroup, error, ...notes);
    });
  }

  #fail(letter: PrintedRecord, reason: string, cause?: string): null {
    this.unsent.add(letter, reason, cause);
    return null;
  }
}

/** @param notes What the failure means for the next run. */
function progressError(
  group: string,
  error: Error,
  ...notes: string[]
): ExitError {
  if (error instanceof ExitError) return error;
  const cause = errorText(error).replace(/\.$/, "");
  return new ExitError(
    exitCodeOf(error),
    [
      `cannot record the progress in group ${group}: ${cause}`,
      ...notes,
      ...remediesFor(error),
    ].join("; "),
  );
}

/** Another group knows nothing of earlier runs, and would send their dead letters again. So only a denial suggests one. */
function remediesFor(error: Error): string[] {
  if (hasName(error, "INVALID_SESSION_TIMEOUT")) {
    return ["pass a value that the brokers accept with -X session.timeout.ms"];
  }
  return hasName(error, "GROUP_AUTHORIZATION_FAILED")
    ? [
      "that needs Read on the group, so choose another with --progress-group, or use --untracked",
    ]
    : [];
}

function progressOf(
  group: string,
  { topic, partition, offset, metadata }: TopicPartition & {
    offset: number;
    metadata: string;
  },
): RedriveProgress {
  try {
    return new RedriveProgress(offset, metadata);
  } catch (error) {
    throw new ExitError(
      ExitCode.FAILED,
      `group ${group}, ${topic}:${partition}: ${
        asError(error).message
      }; use --untracked`,
    );
  }
}
