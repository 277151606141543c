// The leader epoch cache of one partition: which leader epoch wrote which offsets.
//
// Entries are (epoch, startOffset), both strictly increasing: the first offset that the
// leader of an epoch wrote, or could have written. Replicas use it to find where their
// logs diverge. It is stored in `leader-epoch-checkpoint`, and rebuilt from the
// batches' epochs if that file is lost.
//
// Negative and unordered values are not asserted, because they can come from outside: from
// a batch, a request, a checkpoint file or the object store.
//
// Source: KIP-101, KIP-279; Kafka documentation, OffsetForLeaderEpoch.

import {
  formatCheckpoint,
  parseCheckpoint,
  parseNumber,
} from "./checkpoint_file.ts";
import { CorruptFileError } from "./corrupt_file_error.ts";
import { assert } from "../platform/base/assert.ts";
import { findFirstIndex } from "../platform/base/binary_search.ts";

/** No epoch is known. */
export const NO_EPOCH = -1;
/** No offset is known. */
const NO_OFFSET = -1;

export interface LeaderEpoch {
  readonly epoch: number;
  /** The first offset of the epoch. */
  readonly startOffset: number;
}

/** Where an epoch ends: the first offset after it. */
export interface EpochEnd {
  readonly epoch: number;
  readonly endOffset: number;
}

/** The leader epochs of one log, in order. */
export class LeaderEpochs {
  #entries: LeaderEpoch[];
  #latestEpoch: number;
  #latestStartOffset: number;
  /** Counts changes, so that the owner knows when the file is behind. */
  revision = 0;
  /** The revision that the owner has written to the file; -1 for none. */
  writtenRevision = -1;

  constructor(entries: readonly LeaderEpoch[] = []) {
    this.#entries = [...entries];
    this.#latestEpoch = entries.at(-1)?.epoch ?? NO_EPOCH;
    this.#latestStartOffset = entries.at(-1)?.startOffset ?? NO_OFFSET;
  }

  /** @throws {CorruptFileError} If the file is malformed. */
  static parse(path: string, bytes: Uint8Array): LeaderEpochs {
    const entries = parseCheckpoint(path, bytes, 2).map(([epoch, offset]) => ({
      epoch: parseNumber(path, epoch),
      startOffset: parseNumber(path, offset),
    }));
    for (let i = 1; i < entries.length; i++) {
      const [before, after] = [entries[i - 1], entries[i]];
      if (
        after.epoch <= before.epoch || after.startOffset <= before.startOffset
      ) {
        throw new CorruptFileError(path, "epochs and offsets do not both rise");
      }
    }
    return new LeaderEpochs(entries);
  }

  format(): Uint8Array {
    return formatCheckpoint(
      this.#entries.map((entry) => [entry.epoch, entry.startOffset]),
    );
  }

  get entries(): readonly LeaderEpoch[] {
    return this.#entries;
  }

  /** -1 if none is known. */
  get latestEpoch(): number {
    return this.#latestEpoch;
  }

  /** Where the latest epoch starts; -1 if none is known. */
  get latestStartOffset(): number {
    return this.#latestStartOffset;
  }

  get isWritten(): boolean {
    return this.writtenRevision === this.revision;
  }

  /**
   * Records that an epoch starts at an offset. An epoch that is known, older than the latest,
   * or negative (as in old message formats) changes nothing. Entries that start at or after
   * the offset are removed.
   */
  assign(epoch: number, startOffset: number): void {
    if (epoch < 0 || epoch <= this.latestEpoch) return;
    let count = this.#entries.length;
    while (count > 0 && this.#entries[count - 1].startOffset >= startOffset) {
      count--;
    }
    this.#entries.length = count;
    this.#entries.push({ epoch, startOffset });
    this.#latestEpoch = epoch;
    this.#latestStartOffset = startOffset;
    this.revision++;
  }

  /** The epoch that an offset was written in; -1 if it is not known. */
  epochOf(offset: number): number {
    const next = this.#findFirst((entry) => entry.startOffset > offset);
    return next === 0 ? NO_EPOCH : this.#entries[next - 1].epoch;
  }

  /**
   * The largest known epoch at or below the requested one, and its end.
   *
   * @returns (-1, -1) if the requested epoch is newer than all known; the requested epoch
   * with the first known offset if it is older than all known.
   */
  endOf(epoch: number, logEndOffset: number): EpochEnd {
    if (epoch === NO_EPOCH) return { epoch: NO_EPOCH, endOffset: NO_OFFSET };
    if (epoch === this.latestEpoch) return { epoch, endOffset: logEndOffset };
    const next = this.#findFirst((entry) => entry.epoch > epoch);
    if (next === this.#entries.length) {
      return { epoch: NO_EPOCH, endOffset: NO_OFFSET };
    }
    const endOffset = this.#entries[next].startOffset;
    return next === 0
      ? { epoch, endOffset }
      : { epoch: this.#entries[next - 1].epoch, endOffset };
  }

  /** Forgets epochs that start at or after `endOffset`: the log was truncated there. */
  truncateEnd(endOffset: number): void {
    assert(!Number.isNaN(endOffset), "A log ends at an offset");
    const count = this.#findFirst((entry) => entry.startOffset >= endOffset);
    if (count < this.#entries.length) {
      this.#replace(this.#entries.slice(0, count));
    }
  }

  /** Forgets epochs that end at or before `startOffset`: the log starts there now. */
  truncateStart(startOffset: number): void {
    assert(!Number.isNaN(startOffset), "A log starts at an offset");
    const first = this.#findFirst((entry) => entry.startOffset > startOffset) -
      1;
    if (first === -1) return;
    if (first === 0 && this.#entries[0].startOffset === startOffset) return;
    const kept = this.#entries.slice(first);
    kept[0] = { epoch: kept[0].epoch, startOffset };
    this.#replace(kept);
  }

  clear(): void {
    if (this.#entries.length > 0) this.#replace([]);
  }

  #findFirst(matches: (entry: LeaderEpoch) => boolean): number {
    const entries = this.#entries;
    return findFirstIndex(entries.length, (index) => matches(entries[index]));
  }

  #replace(entries: LeaderEpoch[]): void {
    this.#entries = entries;
    this.#latestEpoch = entries.at(-1)?.epoch ?? NO_EPOCH;
    this.#latestStartOffset = entries.at(-1)?.startOffset ?? NO_OFFSET;
    this.revision++;
  }
}
