// `consume --group G --output-dir LOCATION`: writes each record to exactly one file.
//
// A range of one partition becomes a file, or a file in each of its time folders. Files are named after
// their range. It takes four steps:
//
//   1. announce: commit the range's first offset, with the range's end as metadata
//   2. put the files, each of which is atomic and durable
//   3. save the range's end in the folder
//   4. commit the range's end
//
// The group coordinator rejects step 1 of a member that has lost the partition. The next owner
// continues where the folder ends (`resume.ts`), and finishes an announced range before any other, by
// reading it again. So a late put of a former owner only replaces a file by one with the same records,
// and the store needs no locks or conditional writes.

import type { OffsetToCommit } from "../../client/group_consumer.ts";
import { partitionKey, type TopicPartition } from "../../client/metadata.ts";
import { mapConcurrently } from "../../platform/base/concurrency.ts";
import { MIB } from "../../platform/base/units.ts";
import type { CommandContext } from "../cli/command.ts";
import { ExitCode } from "../cli/exit_code.ts";
import type { PrintedRecord } from "../cli/formats/printed_record.ts";
import { ExitError } from "../cli/usage_error.ts";
import type { GroupSink } from "../sinks/group_sink.ts";
import type { MemberCalls } from "../sinks/member_calls.ts";
import type { ExportFolder } from "./export_folder.ts";
import {
  announcement,
  EXPORT_METADATA,
  fileName,
  type FileRange,
} from "./file_names.ts";
import type { OpenRange, RangeFile, RangeFormat } from "./open_ranges.ts";
import type { UnfinishedRange } from "./resume.ts";

/** For the open files together, unless `--file-size` needs more. */
const MEMORY_BYTES = 128 * MIB;
const PUTS_IN_FLIGHT = 4;

export interface FileLimits {
  readonly sizeBytes: number;
  readonly ageMs: number;
}

interface Partition extends TopicPartition {
  topicId: string | null;
  /** Every record before this offset is in `open` or in a file; -1 while that is unknown. */
  offset: number;
  leaderEpoch: number;
  /** The offset that the group has, or that the write in progress gives it. */
  committedOffset: number;
  /** A record before this offset would be in two files, or belongs to another topic of this name. */
  exportedTo: number;
  /** The range of an earlier owner, which `open` must become. */
  announced: UnfinishedRange | null;
  /** The open range, with its first offset and the time at which it is old enough. */
  open: OpenRange | null;
  from: number;
  dueMs: number;
}

interface ClosedRange extends FileRange {
  readonly records: OpenRange;
  /** If an earlier owner began the range, the files that it wrote. */
  readonly names?: readonly string[];
}

export class FileSink implements GroupSink {
  readonly isExport = true;
  readonly failsOnGap = true;
  dueMs = Infinity;
  readonly #partitions = new Map<string, Partition>();
  #lastPartition: Partition | null = null;
  /** One write at a time keeps the commits in order, while reading continues. It never rejects. */
  #writing: Promise<void> = Promise.resolve();
  /** The write before the last. Reading waits only for this one. */
  #earlierWriting: Promise<void> = Promise.resolve();
  #failure: { readonly error: unknown; isThrown: boolean } | null = null;
  readonly #counts = { records: 0, files: 0 };

  constructor(
    private readonly context: CommandContext,
    private readonly calls: MemberCalls,
    private readonly folder: ExportFolder,
    private readonly format: RangeFormat,
    private readonly options: FileLimits,
  ) {}

  get decodes(): boolean {
    return this.format.decodes ?? false;
  }

  async assigned(added: readonly TopicPartition[]): Promise<OffsetToCommit[]> {
    if (added.length === 0) return [];
    const { calls } = this;
    await this.#writing;
    const stored = await calls.committed(added) ?? [];
    const ends: OffsetToCommit[] = [], moved: Partition[] = [];
    for (const start of await this.folder.startsOf(stored)) {
      const { topic, partition, topicId, committedOffset, unfinished } = start;
      const offset = start.offset < 0 ? committedOffset : start.offset;
      const state: Partition = {
        topic,
        partition,
        topicId,
        offset,
        leaderEpoch: -1,
        committedOffset,
        exportedTo: Math.max(offset, 0),
        announced: unfinished,
        open: null,
        from: -1,
        dueMs: Infinity,
      };
      this.#partitions.set(partitionKey(state), state);
      if (unfinished !== null) {
        ends.push({ topic, partition, offset: unfinished.to });
      }
      if (state.offset === committedOffset) continue;
      calls.consumer.seek(state, state.offset);
      if (unfinished === null) moved.push(state);
    }
    // The other members take the group's offsets for this member's progress.
    await this.#closeFiles(moved);
    await this.#writing;
    this.#throwFailure();
    return ends;
  }

  print(record: PrintedRecord): Promise<void> | void {
    if (this.calls.isExpelled) return;
    const state = this.#partitionOf(record), { offset } = record;
    if (offset < state.exportedTo) this.#failOnOverlap(state, offset);
    const { announced } = state;
    if (announced !== null && offset >= announced.to) {
      state.offset = announced.to;
      return this.#closeFiles([state]).then(() => this.print(record));
    }
    // It was announced for another folder, which is ahead of this one.
    if (announced !== null && offset < announced.from) state.announced = null;
    const wait = (state.open ?? this.#openRange(state, offset)).add(record);
    state.offset = state.exportedTo = offset + 1;
    state.leaderEpoch = record.leaderEpoch;
    return wait === undefined
      ? this.#closeIfFull(state)
      : wait.then(() => this.#closeIfFull(state));
  }

  async take<T>(_: boolean, print: () => Promise<T>): Promise<T> {
    this.#throwFailure();
    const result = await print();
    for (const position of this.calls.consumer.positions()) {
      const state = this.#partitions.get(partitionKey(position));
      if (state === undefined || position.offset <= state.offset) continue;
      state.offset = position.offset;
      state.leaderEpoch = position.leaderEpoch ?? -1;
    }
    const nowMs = this.context.host.clock.monotonicMs();
    await this.#closeFiles(
      this.#closable().filter(({ dueMs, announced }) =>
        dueMs <= nowMs || announced !== null
      ),
    );
    await this.#limitMemory();
    this.dueMs = this.#closable().reduce(
      (earliestMs, { dueMs }) => Math.min(earliestMs, dueMs),
      Infinity,
    );
    return result;
  }

  async end(): Promise<void> {
    await this.commit();
    const { records, files } = this.#counts;
    this.context.note(
      `wrote ${records} record${records === 1 ? "" : "s"} to ${files} file${
        files === 1 ? "" : "s"
      } in ${this.folder.store.url}`,
    );
    this.format.end?.();
  }

  async commit(): Promise<void> {
    if (!this.#failure?.isThrown) await this.#closeFiles(this.#closable());
    await this.#writing;
    if (!this.#failure?.isThrown) this.#throwFailure();
  }

  async release(partitions: readonly TopicPartition[]): Promise<void> {
    // Its commits must not be sent under the next membership.
    await this.#writing;
    for (const key of partitions.map(partitionKey)) {
      this.#partitions.get(key)?.open?.release();
      this.#partitions.delete(key);
    }
    this.#lastPartition = null;
    if (this.#partitions.size === 0) this.calls.isExpelled = false;
  }

  close(): void {
    this.folder.store.close();
  }

  #partitionOf({ topic, partition }: PrintedRecord): Partition {
    const last = this.#lastPartition;
    if (last?.partition === partition && last.topic === topic) return last;
    const key = partitionKey({ topic, partition });
    return this.#lastPartition = this.#partitions.get(key)!;
  }

  #openRange(state: Partition, offset: number): OpenRange {
    state.topicId = this.folder.topicIdOf(state.topic) ?? state.topicId;
    state.from = offset;
    state.dueMs = this.context.host.clock.monotonicMs() + this.options.ageMs;
    return state.open = this.format.open();
  }

  #closeIfFull(state: Partition): Promise<void> | void {
    const isFull = state.open!.sizeBytes >= this.options.sizeBytes;
    if (isFull && canClose(state)) return this.#closeFiles([state]);
  }

  #closable(): Partition[] {
    return [...this.#partitions.values()].filter(canClose);
  }

  async #limitMemory(): Promise<void> {
    const sizeOf = ({ open }: Partition): number => open?.memoryBytes ?? 0;
    const open = this.#closable();
    let excessBytes = open.reduce((sum, state) => sum + sizeOf(state), 0) -
      Math.max(MEMORY_BYTES, 2 * this.options.sizeBytes);
    if (excessBytes <= 0) return;
    const largest: Partition[] = [];
    for (const state of open.sort((a, b) => sizeOf(b) - sizeOf(a))) {
      if (excessBytes <= 0) break;
      largest.push(state);
      excessBytes -= sizeOf(state);
    }
    await this.#closeFiles(largest);
  }

  /** Queues the open ranges and the offsets of these partitions, as soon as no other write is queued. */
  async #closeFiles(states: readonly Partition[]): Promise<void> {
    if (states.length === 0) return;
    await this.#earlierWriting;
    this.#throwFailure();
    const ranges: ClosedRange[] = [], offsets: OffsetToCommit[] = [];
    for (const state of states) {
      const { topic, partition, offset, leaderEpoch, open, from } = state;
      if (open !== null) {
        const range = state.announced ?? { from, to: state.exportedTo };
        ranges.push({ topic, partition, ...range, records: open });
      }
      if (open !== null || offset !== state.committedOffset) {
        offsets.push({ topic, partition, offset, leaderEpoch });
      }
      state.committedOffset = offset;
      state.open = state.announced = null;
      state.dueMs = Infinity;
    }
    const positions = this.#writtenPositions();
    this.#earlierWriting = this.#writing;
    this.#writing = this.#writing
      .then(async () => {
        if (this.#failure === null) {
          await this.#write(ranges, offsets, positions);
        }
      })
      .catch((error) => {
        this.#failure ??= { error, isThrown: false };
        this.calls.consumer.wakeup();
      });
  }

  /** Includes partitions without a file, so that the folder knows where their export began. */
  #writtenPositions(): Parameters<ExportFolder["save"]>[0] {
    return [...this.#partitions.values()].flatMap((state) => {
      const { topic, partition, topicId, announced, open } = state;
      const offset = open === null ? state.offset : state.from;
      return announced !== null || offset < 0
        ? []
        : [{ topic, partition, offset, topicId }];
    });
  }

  async #write(
    ranges: readonly ClosedRange[],
    offsets: readonly OffsetToCommit[],
    positions: Parameters<ExportFolder["save"]>[0],
  ): Promise<void> {
    const { calls } = this;
    const announcements = ranges.map((range) => ({
      topic: range.topic,
      partition: range.partition,
      offset: range.from,
      metadata: announcement(range),
    }));
    const isOwner = await calls.commit(announcements);
    await mapConcurrently(
      ranges.flatMap((range) =>
        isOwner ? range.records.files().map((file) => ({ range, file })) : []
      ),
      PUTS_IN_FLIGHT,
      ({ range, file }) => this.#put(range, file),
    );
    for (const { records } of ranges) records.release();
    if (!isOwner) return;
    await this.folder.save(positions);
    await calls.commit(
      offsets.map((each) => ({ ...each, metadata: EXPORT_METADATA })),
    );
  }

  async #put(range: ClosedRange, file: RangeFile): Promise<void> {
    const { calls, folder: { store, form } } = this;
    const name = file.folder + fileName(range, form.format);
    // Some of its records may have been deleted since it was written.
    if (range.names?.includes(name)) return;
    if (range.names !== undefined) await store.removeUnfinished?.(name);
    const content = await file.encode();
    await (store.putParts === undefined
      ? content.deliver((bytes) => calls.retrying(() => store.put(name, bytes)))
      : content.deliverParts((parts) =>
        calls.retrying(() => store.putParts!(name, parts))
      ));
    this.#counts.records += file.recordCount;
    this.#counts.files++;
  }

  #failOnOverlap(state: Partition, offset: number): never {
    const { topic, partition, exportedTo } = state;
    const error = new ExitError(
      ExitCode.REFUSED,
      `${topic}:${partition} went back to offset ${offset}, so it was truncated or recreated; ${
        // An open range is never written now, so `exportedTo` is no place to continue.
        state.open !== null
          ? "start the export again"
          : `the export to ${this.folder.store.url} has already reached ${exportedTo}, so use another folder`}`,
    );
    this.#failure = { error, isThrown: true };
    throw error;
  }

  #throwFailure(): void {
    if (this.#failure === null) return;
    this.#failure.isThrown = true;
    throw this.#failure.error;
  }
}

/** An announced file must get its whole range. */
function canClose({ announced, offset }: Partition): boolean {
  return announced === null || offset >= announced.to;
}
