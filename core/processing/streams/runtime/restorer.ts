// Restores stores from their changelogs: up to the end offsets for active tasks, and
// continuously for standbys. Tasks that are ready run meanwhile.
//
// A task is restored when the position, not the last record, is at the end: the last
// offset may be a transaction marker, or may have been compacted away.
//
// Source: Kafka Streams developer guide, "Architecture: Fault Tolerance".

import type { Consumer, RecordChunk } from "../../../client/consumer.ts";
import { partitionKey } from "../../../client/metadata.ts";
import type { Changelog, LocalTask } from "./local_task.ts";
import { decodeBuffered } from "../stores/buffered_value.ts";

const POLL_MS = 500;
/** Restored state is persisted after this many records. */
const COMMIT_RECORDS = 50_000;

/** Called with a store's restore progress. */
export type RestoreHook = (store: string, done: number, end: number) => void;

/** A changelog that is being read. */
interface Reading {
  readonly task: LocalTask;
  readonly changelog: Changelog;
  readonly startOffset: number;
  /** The offset at which the task may start; `null` for a standby. */
  readonly endOffset: number | null;
  isCaughtUp: boolean;
}

export interface RestorerParts {
  readonly consumer: Consumer;
  readonly onProgress: RestoreHook;
  /** Called once for each standby that has nearly caught up. */
  readonly onCaughtUp: () => void;
  readonly onFailure: (error: Error) => void;
  readonly acceptableLag: number;
}

export class Restorer {
  readonly #parts: RestorerParts;
  readonly #readings = new Map<string, Reading>();
  readonly #waiting = new Map<LocalTask, () => void>();
  /** Records since the last commit, by task. */
  readonly #uncommitted = new Map<LocalTask, number>();
  #isRunning = false;

  constructor(parts: RestorerParts) {
    this.#parts = parts;
  }

  /** Restores a task's stores to the ends of their changelogs. */
  restore(
    task: LocalTask,
    ends: ReadonlyMap<string, number>,
  ): Promise<void> {
    return new Promise((done) => {
      this.#waiting.set(task, done);
      this.#add(task, ends, false);
      if (!this.#hasReadings(task)) this.#end(task);
    });
  }

  /** Keeps a standby's stores up to date, until it is removed. */
  follow(task: LocalTask, ends: ReadonlyMap<string, number>): void {
    this.#add(task, ends, true);
  }

  /** Stops reading a task's changelogs. */
  remove(task: LocalTask): void {
    this.#waiting.delete(task);
    this.#uncommitted.delete(task);
    const keys = [...this.#readings].filter(([, each]) => each.task === task)
      .map(([key]) => key);
    for (const key of keys) this.#readings.delete(key);
    if (keys.length > 0) this.#assign();
  }

  #add(
    task: LocalTask,
    ends: ReadonlyMap<string, number>,
    isCopy: boolean,
  ): void {
    const added: Reading[] = [];
    for (const changelog of task.changelogs) {
      const key = partitionKey(changelog);
      const end = ends.get(key) ?? 0;
      const { nextOffset } = changelog;
      changelog.endOffset = end;
      if (!isCopy && (nextOffset ?? 0) >= end) continue;
      const reading = {
        task,
        changelog,
        startOffset: nextOffset ?? 0,
        endOffset: isCopy ? null : end,
        isCaughtUp: end - (nextOffset ?? 0) <= this.#parts.acceptableLag,
      };
      this.#readings.set(key, reading);
      added.push(reading);
    }
    if (added.length === 0) return;
    this.#assign();
    const { consumer } = this.#parts;
    for (const { changelog } of added) {
      if (changelog.nextOffset === null) consumer.seekToBeginning([changelog]);
      else consumer.seek(changelog, changelog.nextOffset);
    }
    if (!this.#isRunning) void this.#run();
  }

  #assign(): void {
    const { consumer } = this.#parts;
    consumer.assign([...this.#readings.values()].map((each) => each.changelog));
    consumer.wakeup();
  }

  async #run(): Promise<void> {
    this.#isRunning = true;
    try {
      while (this.#readings.size > 0) await this.#read();
    } catch (error) {
      this.#parts.onFailure(error as Error);
    }
    this.#isRunning = false;
  }

  async #read(): Promise<void> {
    const { consumer, onProgress } = this.#parts;
    const chunks = await consumer.poll(POLL_MS);
    const readings = chunks.map((chunk) =>
      this.#readings.get(partitionKey(chunk))
    );
    for (const [index, chunk] of chunks.entries()) {
      const reading = readings[index];
      if (reading === undefined) continue;
      const fetching = prepareValues(reading.changelog, chunk);
      if (fetching) await fetching;
      // The task may have been removed meanwhile, or added again at its own offset.
      if (this.#readings.get(partitionKey(chunk)) !== reading) continue;
      const { task, changelog, endOffset } = reading;
      const records = endOffset === null
        ? chunk.records
        : chunk.records.filter(({ offset }) => offset < endOffset);
      const nextOffset = chunk.records.at(-1)!.offset + 1;
      task.restore(
        changelog,
        records,
        Math.min(nextOffset, endOffset ?? Infinity),
      );
      const count = (this.#uncommitted.get(task) ?? 0) + records.length;
      this.#uncommitted.set(task, count);
    }
    for (const reading of [...this.#readings.values()]) {
      const { task, changelog, startOffset, endOffset } = reading;
      if (!this.#readings.has(partitionKey(changelog))) continue;
      const read = consumer.currentPosition(changelog);
      if (read === null) continue;
      const position = Math.min(read, endOffset ?? Infinity);
      if (position > (changelog.nextOffset ?? 0)) {
        task.restore(changelog, [], position);
      }
      if (endOffset === null) {
        this.#noteCopy(reading, position);
        continue;
      }
      onProgress(
        changelog.store.name,
        position - startOffset,
        endOffset - startOffset,
      );
      if (position < endOffset) continue;
      this.#readings.delete(partitionKey(changelog));
      this.#assign();
      if (!this.#hasReadings(task)) this.#end(task);
    }
    for (const [task, count] of this.#uncommitted) {
      if (count < COMMIT_RECORDS) continue;
      task.commitState();
      this.#uncommitted.set(task, 0);
    }
  }

  #noteCopy(reading: Reading, position: number): void {
    const { acceptableLag, onCaughtUp } = this.#parts;
    if (reading.isCaughtUp) return;
    if (reading.changelog.endOffset - position > acceptableLag) return;
    reading.isCaughtUp = true;
    onCaughtUp();
  }

  #end(task: LocalTask): void {
    if (this.#uncommitted.has(task)) task.commitState();
    this.#uncommitted.delete(task);
    const done = this.#waiting.get(task);
    this.#waiting.delete(task);
    done?.();
  }

  #hasReadings(task: LocalTask): boolean {
    return [...this.#readings.values()].some((each) => each.task === task);
  }
}

/** Another instance may have written the values with a schema that is newer than this instance. */
function prepareValues(
  { store, topic }: Changelog,
  { records }: RecordChunk,
): Promise<void> | void {
  if (store.value?.prepareDecode === undefined) return;
  const values = records.flatMap((record) => {
    if (
      record.value === null ||
      (store.of !== "suppress" && store.of !== "buffer")
    ) return [record.value];
    const { prior, old, value } = decodeBuffered(record.value);
    return [prior, old, value];
  });
  return store.value.prepareDecode(
    values.filter((value) => value !== null),
    topic,
  );
}
