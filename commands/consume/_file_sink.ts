// `consume --group G --output-dir LOCATION`: writes each record to exactly one file.
//
// A file holds a range of one partition, and is named after it. It takes three steps:
//
//   1. announce: commit the range's first offset, with the range's end as metadata
//   2. put the file, which is atomic and durable
//   3. commit the range's end
//
// The group coordinator rejects step 1 of a member that has lost the partition. The next owner
// finishes an announced file before any other: with step 3 if the file exists, and otherwise by reading
// the same range again. So a late put of a former owner only replaces a file by its equal, and the
// store needs no locks or conditional writes.

import type { OffsetToCommit } from "../../core/client/group_consumer.ts";
import {
  partitionKey,
  type TopicPartition,
} from "../../core/client/metadata.ts";
import { mapConcurrently } from "../../core/platform/base/concurrency.ts";
import { MIB } from "../../core/platform/base/units.ts";
import type { ObjectStore } from "../../core/platform/objects/object_store.ts";
import type { CommandContext } from "../../core/tools/cli/command.ts";
import { ExitCode } from "../../core/tools/cli/exit_code.ts";
import type { PrintedRecord } from "../../core/tools/cli/formats/printed_record.ts";
import { ExitError } from "../../core/tools/cli/usage_error.ts";
import type { Batch, Batches } from "../../core/tools/sinks/batch.ts";
import type { FileDestination } from "./_destination.ts";
import {
  announcedEnd,
  announcement,
  fileName,
  type FileRange,
  lastFiles,
} from "./_export_files.ts";
import type { GroupSink } from "../../core/tools/sinks/group_sink.ts";
import type { MemberCalls } from "../../core/tools/sinks/member_calls.ts";

/** For the open files together, unless `--file-size` needs more. */
const MEMORY_BYTES = 128 * MIB;
const PUTS_IN_FLIGHT = 4;

interface Partition extends TopicPartition {
  /** Every record before this offset is in `batch` or in a file; -1 while that is unknown. */
  offset: number;
  leaderEpoch: number;
  /** The offset that the group has, or that the write in progress gives it. */
  committedOffset: number;
  /** A record before this offset would be in two files, or belongs to another topic of this name. */
  exportedTo: number;
  /** The file of an earlier owner, which `batch` must become. */
  announced: FileRange | null;
  /** The open file, with its first offset and the time at which it is old enough. */
  batch: Batch | null;
  from: number;
  dueMs: number;
}

interface ClosedFile extends FileRange {
  readonly batch: Batch;
}

export class FileSink implements GroupSink {
  readonly isExport = true;
  dueMs = Infinity;
  readonly #partitions = new Map<string, Partition>();
  #lastPartition: Partition | null = null;
  /** One write at a time keeps the commits in order, while reading continues. It never rejects. */
  #writing: Promise<void> = Promise.resolve();
  #failure: { readonly error: unknown; isThrown: boolean } | null = null;
  readonly #counts = { records: 0, files: 0 };

  constructor(
    private readonly context: CommandContext,
    private readonly calls: MemberCalls,
    private readonly batches: Batches,
    private readonly store: ObjectStore,
    private readonly options: FileDestination & { readonly format: string },
  ) {}

  async assigned(added: readonly TopicPartition[]): Promise<OffsetToCommit[]> {
    if (added.length === 0) return [];
    const { calls, store } = this;
    await this.#writing;
    const stored = await calls.committed(added) ?? [];
    const files = await calls.retrying(() => lastFiles(store));
    const ends: OffsetToCommit[] = [], finished: Partition[] = [];
    for (const { topic, partition, offset, metadata } of stored) {
      const key = partitionKey({ topic, partition }), last = files.get(key);
      const state: Partition = {
        topic,
        partition,
        offset,
        leaderEpoch: -1,
        committedOffset: offset,
        exportedTo: last?.to ?? 0,
        announced: null,
        batch: null,
        from: -1,
        dueMs: Infinity,
      };
      this.#partitions.set(key, state);
      const to = announcedEnd(metadata);
      if (to === null || to <= offset) continue;
      const range = { topic, partition, from: offset, to };
      await store.removeUnfinished?.(fileName(range, this.options.format));
      if (last?.from === offset && last.to === to) {
        calls.consumer.seek(state, state.offset = to);
        finished.push(state);
      } else {
        state.announced = range;
        ends.push({ topic, partition, offset: to });
      }
    }
    await this.#closeFiles(finished);
    return ends;
  }

  print(record: PrintedRecord): Promise<void> | void {
    if (this.calls.isExpelled) return;
    const state = this.#partitionOf(record), { offset } = record;
    if (offset < state.exportedTo) this.#failOnOverlap(state, offset);
    if (state.announced !== null && offset >= state.announced.to) {
      state.offset = state.announced.to;
      return this.#closeFiles([state]).then(() => this.print(record));
    }
    const batch = state.batch ?? this.#openFile(state, offset);
    const wait = batch.add(record);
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
      } in ${this.store.url}`,
    );
  }

  async commit(): Promise<void> {
    if (!this.#failure?.isThrown) await this.#closeFiles(this.#closable());
    await this.#writing;
    if (!this.#failure?.isThrown) this.#throwFailure();
  }

  async release(partitions: readonly TopicPartition[]): Promise<void> {
    // Its commits must not be sent under the next membership.
    await this.#writing;
    for (const each of partitions) this.#partitions.delete(partitionKey(each));
    this.#lastPartition = null;
    if (this.#partitions.size === 0) this.calls.isExpelled = false;
  }

  close(): void {
    this.store.close();
  }

  #partitionOf({ topic, partition }: PrintedRecord): Partition {
    const last = this.#lastPartition;
    if (last?.partition === partition && last.topic === topic) return last;
    const key = partitionKey({ topic, partition });
    return this.#lastPartition = this.#partitions.get(key)!;
  }

  #openFile(state: Partition, offset: number): Batch {
    state.from = offset;
    state.dueMs = this.context.host.clock.monotonicMs() + this.options.ageMs;
    return state.batch = this.batches.create();
  }

  #closeIfFull(state: Partition): Promise<void> | void {
    const isFull = state.batch!.sizeBytes >= this.options.sizeBytes;
    if (isFull && canClose(state)) return this.#closeFiles([state]);
  }

  #closable(): Partition[] {
    return [...this.#partitions.values()].filter(canClose);
  }

  async #limitMemory(): Promise<void> {
    const sizeOf = ({ batch }: Partition): number => batch?.memoryBytes ?? 0;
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

  /** Waits for the write in progress, and starts to write the open files and the offsets of these partitions. */
  async #closeFiles(states: readonly Partition[]): Promise<void> {
    if (states.length === 0) return;
    await this.#writing;
    this.#throwFailure();
    const files: ClosedFile[] = [], offsets: OffsetToCommit[] = [];
    for (const state of states) {
      const { topic, partition, offset, leaderEpoch, batch, from } = state;
      if (batch !== null) {
        const range = { topic, partition, from, to: state.exportedTo };
        files.push({ ...state.announced ?? range, batch });
      }
      if (batch !== null || offset !== state.committedOffset) {
        offsets.push({ topic, partition, offset, leaderEpoch });
      }
      state.committedOffset = offset;
      state.batch = state.announced = null;
      state.dueMs = Infinity;
    }
    this.#writing = this.#write(files, offsets).catch((error) => {
      this.#failure ??= { error, isThrown: false };
      this.calls.consumer.wakeup();
    });
  }

  async #write(
    files: readonly ClosedFile[],
    offsets: readonly OffsetToCommit[],
  ): Promise<void> {
    const { calls, store } = this;
    const announcements = files.map((file) => ({
      topic: file.topic,
      partition: file.partition,
      offset: file.from,
      metadata: announcement(file),
    }));
    if (!await calls.commit(announcements)) return;
    await mapConcurrently(files, PUTS_IN_FLIGHT, async (file) => {
      const name = fileName(file, this.options.format);
      await (store.putParts === undefined
        ? file.batch.deliver((bytes) =>
          calls.retrying(() => store.put(name, bytes))
        )
        : file.batch.deliverParts((parts) =>
          calls.retrying(() => store.putParts!(name, parts))
        ));
      this.#counts.records += file.batch.recordCount;
      this.#counts.files++;
    });
    await calls.commit(offsets);
  }

  #failOnOverlap(state: Partition, offset: number): never {
    const { topic, partition, exportedTo } = state, { group } = this.calls;
    const error = new ExitError(
      ExitCode.REFUSED,
      // An open file is never written now, so `exportedTo` is no place to continue.
      state.batch !== null
        ? `${topic}:${partition} went back to offset ${offset}, so it was truncated or recreated; start the export again`
        : `group ${group} is at offset ${offset} of ${topic}:${partition}, but the export to ${this.store.url} has already reached ${exportedTo}; ` +
          "to export again, or if the topic was truncated or recreated, use another folder; " +
          `to continue, run kq offset reset ${group} --topic ${topic}:${partition} --to-offset ${exportedTo} --execute`,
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
