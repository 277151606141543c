// Compares the committed records of a source partition with those of its mirror, one by
// one, as far as both clusters have them. Each record must be at the offset to which a
// group's offset would be translated.
//
// The two clusters compact at different times: in a compacted topic the source may lack
// any record, and the mirror may lack a tombstone or a record whose key appears again
// later.

import { decodeLatin1, NO_BYTES } from "../../platform/base/bytes.ts";
import { crc32c } from "../../platform/base/crc32c.ts";
import type { RecordChunk } from "../../client/consumer/fetched_data.ts";
import type { Record } from "../../platform/record/record.ts";
import { recordsFrom } from "../../client/batches/fetch_batches.ts";
import type { Found } from "./offsets/offset_map.ts";
import { differenceOf } from "./same_record.ts";
import type { Mirrored } from "./flow_status.ts";
import { isCompacted } from "./topic_settings.ts";
import { type Span, spansOf } from "../../client/topic_lookups.ts";

export interface Verdict extends Span {
  /** How many records were found equal, and a checksum of their keys and values. */
  readonly equal: number;
  readonly checksum: number;
  /** Records that retention or compaction has left on only one side. */
  readonly skipped: number;
  readonly difference: string | null;
}

/** Iterates over records one by one. */
class Walk {
  readonly #chunks: AsyncIterator<RecordChunk, void>;
  #chunk: RecordChunk | null = null;
  #index = 0;

  constructor(chunks: AsyncIterator<RecordChunk, void>) {
    this.#chunks = chunks;
  }

  get hasOwnTime(): boolean {
    return this.#chunk?.timestampType === "LogAppendTime";
  }

  async peek(): Promise<Record | undefined> {
    if (this.#index >= (this.#chunk?.records.length ?? 0)) {
      this.#chunk = (await this.#chunks.next()).value ?? null;
      this.#index = 0;
    }
    return this.#chunk?.records[this.#index];
  }

  step(): void {
    this.#index++;
  }
}

/**
 * @param wanted The range of source offsets.
 * @param position The offset up to which it is mirrored; `Infinity` if unknown.
 */
export async function checkPartition(
  mirrored: Mirrored,
  partition: number,
  wanted: Span,
  position: number,
): Promise<Verdict> {
  const { link: { source, target }, topic, copyName, keepsOffsets } = mirrored;
  const there = { topic: copyName, partition }, here = { topic, partition };
  const [copy] = await spansOf(target, [there], "read_committed");
  const [[own], [written]] = await Promise.all([
    spansOf(source, [here], "read_committed"),
    spansOf(source, [here]),
  ]);
  const translation = mirrored.translation(partition);
  const since = mirrored.map(partition)?.origin.since ?? [0, 0];
  const start = Math.max(wanted.start, own.start, since[0]);
  // Open transactions are not checked yet, but a source that ends too early is.
  const stable = Math.min(
    own.end < written.end ? own.end : Infinity,
    keepsOffsets ? copy.end : Infinity,
  );
  const end = Math.max(start, Math.min(wanted.end, position, stable));
  const first = start === since[0]
    ? { offset: since[1], isExact: true }
    : translation.inCopy(start);
  const last = end === Infinity
    ? { offset: copy.end, isExact: true }
    : translation.inCopy(end);
  const copyStart = Math.max(first?.offset ?? 0, copy.start);
  const comparison = new Comparison({
    copies: new Walk(
      recordsFrom(target.cluster, { ...there, offset: copyStart }, copy.end),
    ),
    copyStart,
    placeOf: (offset) => translation.inCopy(offset),
    isAligned: first?.isExact === true && first.offset === copyStart,
    isCompacted: isCompacted(mirrored.original!.settings) ||
      isCompacted(mirrored.copy!.settings),
    keepsTimes: keepsOffsets,
  });
  const originals = recordsFrom(
    source.cluster,
    { ...here, offset: start },
    Math.min(end, own.end),
  );
  const difference = await comparison.run(originals, last, end >= position);
  const { equal, checksum, skipped } = comparison;
  return {
    start,
    end: Math.min(end, own.end),
    equal,
    checksum,
    skipped,
    difference,
  };
}

interface ComparisonOptions {
  readonly copies: Walk;
  readonly copyStart: number;
  readonly placeOf: (offset: number) => Found | null;
  /** Whether the first records of both sides correspond. */
  readonly isAligned: boolean;
  readonly isCompacted: boolean;
  readonly keepsTimes: boolean;
}

class Comparison {
  equal = 0;
  checksum = 0;
  skipped = 0;
  readonly #options: ComparisonOptions;
  /** By key, the offsets of records that the mirror lacks and no later record has superseded yet. */
  readonly #lacking = new Map<string, number>();
  #isAligned: boolean;

  constructor(options: ComparisonOptions) {
    this.#options = options;
    this.#isAligned = options.isAligned;
  }

  /** @param isWhole The range extends to the last mirrored record. */
  async run(
    originals: AsyncIterable<RecordChunk>,
    last: Found | null,
    isWhole: boolean,
  ): Promise<string | null> {
    for await (const { records } of originals) {
      for (const record of records) {
        const difference = await this.#compare(record);
        if (difference !== null) return difference;
      }
    }
    const [lacking] = this.#lacking.values();
    if (lacking !== undefined && isWhole) {
      return `the mirror topic lacks offset ${lacking}`;
    }
    return last?.isExact ? await this.#passBefore(last.offset) : null;
  }

  async #compare(record: Record): Promise<string | null> {
    const { copies, copyStart, placeOf, isCompacted, keepsTimes } =
      this.#options;
    if (this.#lacking.size > 0) this.#lacking.delete(keyOf(record));
    const found = placeOf(record.offset),
      place = found?.isExact ? found.offset : null;
    if (place === null ? isCompacted || !this.#isAligned : place < copyStart) {
      return this.#skip();
    }
    const stranger = place === null ? null : await this.#passBefore(place);
    if (stranger !== null) return stranger;
    this.#isAligned = true;
    const copy = await copies.peek();
    if (copy === undefined || copy.offset !== (place ?? copy.offset)) {
      if (!isCompacted) return `the mirror topic lacks offset ${record.offset}`;
      if (record.value !== null) {
        this.#lacking.set(keyOf(record), record.offset);
      }
      return this.#skip();
    }
    const what = differenceOf(record, copy, copies.hasOwnTime && !keepsTimes);
    if (what !== null) {
      return `offset ${record.offset} and the mirror topic's ${copy.offset} ` +
        `have different ${what}`;
    }
    copies.step();
    this.equal++;
    this.checksum = crc32c(
      record.value ?? NO_BYTES,
      crc32c(record.key ?? NO_BYTES, this.checksum),
    );
    return null;
  }

  /** Skips records of the mirror topic that the source does not have. */
  async #passBefore(offset: number): Promise<string | null> {
    const { copies, isCompacted } = this.#options;
    for (
      let copy;
      (copy = await copies.peek()) !== undefined && copy.offset < offset;
      copies.step()
    ) {
      if (this.#isAligned && !isCompacted) {
        return `the source lacks the mirror topic's offset ${copy.offset}`;
      }
      this.skipped++;
    }
    return null;
  }

  #skip(): null {
    this.skipped++;
    return null;
  }
}

function keyOf({ key }: Record): string {
  return decodeLatin1(key ?? NO_BYTES);
}
