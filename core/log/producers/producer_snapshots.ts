// The snapshot files of one partition's producers: one for each segment that was
// rolled, named by the offset that it covers, and one from the last shutdown.
//
// They are synced with the next flush, before the recovery point passes them. A
// snapshot torn by a crash before that fails its checksum; the previous one is then
// loaded, and the log is replayed from there. That flush also writes a large snapshot of a
// roll, a piece at a time.

import type { Disk } from "../../platform/host/host.ts";
import { CorruptFileError } from "../corrupt_file_error.ts";
import { isTransient } from "../directories/log_directory_state.ts";
import { finalSync } from "../../platform/host/final_sync.ts";
import type { Place } from "../segment/file_pool.ts";
import { parseFileOffset } from "../partition_files.ts";
import {
  decodeProducerSnapshot,
  encodeInPieces,
  encodeProducerSnapshot,
  PIECE_ENTRIES,
  type ProducerSnapshot,
} from "./producer_snapshot.ts";
import {
  readWhole,
  TEMPORARY_SUFFIX,
  writeFileUnsynced,
} from "../../platform/host/replace_file.ts";
import { offsetName, SNAPSHOT_SUFFIX } from "../segment/segment.ts";
import { findFirstIndex } from "../../platform/base/binary_search.ts";

/** A snapshot that could be read. */
interface LoadedSnapshot {
  /** State before the record of this offset. */
  readonly offset: number;
  readonly entries: ProducerSnapshot;
}

/** The snapshots of one partition. */
export class ProducerSnapshots {
  readonly #disk: Disk;
  readonly #place: Place;
  /** Ascending. */
  #offsets: number[];
  readonly #unsynced = new Set<number>();
  /** Those that are large, or did not fit on the disk, by offset. */
  readonly #deferred = new Map<number, ProducerSnapshot>();

  /** @param names What is in the partition's folder. */
  constructor(disk: Disk, place: Place, names: readonly string[]) {
    this.#disk = disk;
    this.#place = place;
    this.#offsets = names
      .map((name) => parseFileOffset(name, SNAPSHOT_SUFFIX))
      .filter((offset) => offset !== null)
      .sort((a, b) => a - b);
  }

  /** Offset of the last one; -1 without any. */
  get latestOffset(): number {
    return this.#offsets.at(-1) ?? -1;
  }

  /** The offset of the last one at or below an offset; -1 without any. */
  floorOffset(offset: number): number {
    return this.#offsets[this.#indexAfter(offset) - 1] ?? -1;
  }

  /** Whether a snapshot is only in memory. */
  get hasDeferred(): boolean {
    return this.#deferred.size > 0;
  }

  /**
   * Writes a snapshot, unless a newer one is there.
   *
   * @param options `mayDefer`: on a full disk, leaves the write to the next `sync`.
   *   `isServing`: does so for a large snapshot, which would delay requests.
   */
  write(
    offset: number,
    entries: ProducerSnapshot,
    { mayDefer = false, isServing = false }: {
      readonly mayDefer?: boolean;
      readonly isServing?: boolean;
    } = {},
  ): void {
    if (offset <= this.latestOffset) return;
    try {
      if (entries.length <= PIECE_ENTRIES) {
        writeFileUnsynced(
          this.#disk,
          this.#path(offset),
          encodeProducerSnapshot(entries),
        );
      } else if (isServing) this.#deferred.set(offset, entries);
      else for (const _ of this.#writeInSteps(offset, entries));
    } catch (error) {
      if (!mayDefer || !isTransient(error)) throw error;
      this.#deferred.set(offset, entries);
    }
    this.#offsets.push(offset);
    this.#unsynced.add(offset);
  }

  /** Adds a snapshot, also before existing ones. The next `sync` writes it. */
  insert(offset: number, entries: ProducerSnapshot): void {
    if (this.floorOffset(offset) !== offset) {
      this.#offsets.splice(this.#indexAfter(offset), 0, offset);
    }
    this.#deferred.set(offset, entries);
  }

  /**
   * Makes those that were written survive a crash.
   *
   * @param pause Called between the pieces of a write. It throws to cancel the write.
   * @returns Whether there were any: their names need a sync of the folder.
   */
  async sync(pause: () => Promise<void>): Promise<boolean> {
    for (const [offset, entries] of [...this.#deferred]) {
      // A truncation may remove or replace it during a pause.
      const isWanted = (): boolean => this.#deferred.get(offset) === entries;
      if (!isWanted()) continue;
      for (const _ of this.#writeInSteps(offset, entries)) {
        await pause();
        if (!isWanted()) break;
      }
      if (!isWanted()) continue;
      this.#deferred.delete(offset);
      this.#unsynced.add(offset);
    }
    const isAnyUnsynced = this.#unsynced.size > 0;
    for (const offset of [...this.#unsynced]) {
      const path = this.#path(offset);
      // It may have been removed since.
      if (this.#disk.stat(path) === null) {
        this.#unsynced.delete(offset);
        continue;
      }
      const file = this.#disk.open(path, "write");
      this.#unsynced.delete(offset);
      try {
        await finalSync(() => file.sync());
      } finally {
        file.close();
      }
    }
    return isAnyUnsynced;
  }

  /** Yields after each piece. The file gets its name once it is complete. */
  *#writeInSteps(offset: number, entries: ProducerSnapshot): Generator<void> {
    // The folder may be renamed between two steps.
    const temporary = (): string => this.#path(offset) + TEMPORARY_SUFFIX;
    const file = this.#disk.open(temporary(), "create");
    try {
      for (const { bytes, position } of encodeInPieces(entries)) {
        file.writeAt(bytes, position);
        yield;
      }
      this.#disk.rename(temporary(), this.#path(offset));
    } finally {
      file.close();
      this.#unlink(temporary());
    }
  }

  /** Treats the existing snapshots as unsynced: a killed process may have left them so. */
  distrust(): void {
    for (const offset of this.#offsets) this.#unsynced.add(offset);
  }

  /** Leaves the written snapshots unsynced: if a crash loses them, the log can be replayed. */
  leaveUnsynced(): void {
    this.#unsynced.clear();
  }

  /** The last usable snapshot at or below an offset; corrupt ones are removed. */
  load(offset: number): LoadedSnapshot | null {
    for (let i = this.#offsets.length - 1; i >= 0; i--) {
      const candidate = this.#offsets[i];
      if (candidate > offset) continue;
      const path = this.#path(candidate);
      const entries = this.#deferred.get(candidate);
      if (entries !== undefined) return { offset: candidate, entries };
      const bytes = readWhole(this.#disk, path);
      if (bytes === null) continue;
      try {
        return {
          offset: candidate,
          entries: decodeProducerSnapshot(path, bytes),
        };
      } catch (error) {
        if (!(error instanceof CorruptFileError)) throw error;
        this.#removeWhere((other) => other === candidate);
      }
    }
    return null;
  }

  /** Removes the snapshots above an offset: their records are no longer in the log. */
  removeAbove(offset: number): void {
    this.#removeWhere((other) => other > offset);
  }

  /** Removes those that no segment starts with, except for the last. */
  keepOnly(segmentOffsets: ReadonlySet<number>): void {
    const { latestOffset } = this;
    this.#removeWhere((other) =>
      other !== latestOffset && !segmentOffsets.has(other)
    );
  }

  /** Removes those from `start` to below `end`, except for the last of all. */
  removeBetween(start: number, end: number): void {
    const first = this.#indexAfter(start - 1);
    const last = Math.min(this.#indexAfter(end - 1), this.#offsets.length - 1);
    for (const offset of this.#offsets.slice(first, last)) this.#remove(offset);
    this.#offsets.splice(first, last - first);
  }

  #removeWhere(isUnwanted: (offset: number) => boolean): void {
    for (const offset of this.#offsets.filter(isUnwanted)) this.#remove(offset);
    this.#offsets = this.#offsets.filter((offset) => !isUnwanted(offset));
  }

  #remove(offset: number): void {
    this.#deferred.delete(offset);
    this.#unsynced.delete(offset);
    this.#unlink(this.#path(offset));
  }

  #unlink(path: string): void {
    if (this.#disk.stat(path) !== null) this.#disk.remove(path);
  }

  #indexAfter(offset: number): number {
    const offsets = this.#offsets;
    return findFirstIndex(offsets.length, (index) => offsets[index] > offset);
  }

  #path(offset: number): string {
    return `${this.#place.path}/${offsetName(offset)}${SNAPSHOT_SUFFIX}`;
  }
}
