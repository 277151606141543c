// Compares the committed records of a source partition with those of its mirror, one by
// one, as far as both clusters have them. Each record must be at the offset to which a
// group's offset would be translated.
//
// The two clusters compact at different times, so in a compacted topic either may lack a
// tombstone, or a record whose key appears again later. Both keep deleting records during the check.
// Either may also lack a record that `kq topic erase` has removed there.

import { decodeLatin1, NO_BYTES } from "../../platform/base/bytes.ts";
import { crc32c } from "../../platform/base/crc32c.ts";
import type { RecordChunk } from "../../client/consumer/fetched_data.ts";
import type { Record } from "../../platform/record/record.ts";
import { splitBatches } from "../../client/batches/batch_views.ts";
import {
  batchBaseOffset,
  decodeBatch,
} from "../../platform/record/record_batch.ts";
import {
  fetchAt,
  type Place,
  recordsFrom,
} from "../../client/batches/fetch_batches.ts";
import type { Found } from "./offsets/offset_map.ts";
import { differenceOf } from "../transfer/same_record.ts";
import type { MirroredTopic } from "./mirrored_topic.ts";
import { isCompacted } from "./topic_settings.ts";
import { type Span, spansOf } from "../../client/topic_lookups.ts";
import { hasName } from "../inventory/read_errors.ts";
import type { Admin } from "../../client/admin.ts";
import { hasRecords } from "./offsets/lag.ts";
import { retry } from "../../platform/host/retry.ts";

/** How often a check follows retention or compaction that has overtaken it. */
const ATTEMPTS_MAX = 5;

export interface Verdict extends Span {
  /** How many records were found equal, and a checksum of their keys and values. */
  readonly equal: number;
  readonly checksum: number;
  /** Records that retention, compaction or an erasure has left on only one side. */
  readonly skipped: number;
  /** Whether records were skipped because their offsets in the mirror topic are unknown. */
  readonly isInexact: boolean;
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
export function checkPartition(
  mirrored: MirroredTopic,
  partition: number,
  wanted: Span,
  position: number,
): Promise<Verdict> {
  return retry(() => checkOnce(mirrored, partition, wanted, position), {
    isRetriable: (error) => hasName(error, "OFFSET_OUT_OF_RANGE"),
    wait: (failureCount) => Promise.resolve(failureCount < ATTEMPTS_MAX),
  });
}

/** The records from an offset on, including those that arrive meanwhile. */
async function* laterRecords(
  admin: Admin,
  place: Place,
): AsyncGenerator<RecordChunk, void> {
  for (let attempt = 0, { offset } = place; attempt < ATTEMPTS_MAX; attempt++) {
    const [{ start, end }] = await spansOf(admin, [place], "read_committed");
    if (end <= offset) return;
    yield* recordsFrom(admin.cluster, {
      ...place,
      offset: Math.max(start, offset),
    }, end);
    offset = end;
  }
}

async function checkOnce(
  mirrored: MirroredTopic,
  partition: number,
  wanted: Span,
  position: number,
): Promise<Verdict> {
  const { clients: { source, target }, topic, copyName, keepsOffsets } =
    mirrored;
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
    isErasedInCopy: (offset) => isErased(target, { ...there, offset }),
    isErasedAtSource: async (offset) => {
      const found = translation.atSource(offset);
      return found?.isExact === true &&
        await isErased(source, { ...here, offset: found.offset });
    },
  });
  const originals = recordsFrom(
    source.cluster,
    { ...here, offset: start },
    Math.min(end, own.end),
  );
  let difference = await comparison.run(originals, last);
  // After a promotion, each cluster may compact with tombstones that the other never had.
  const hasSameWrites = mirrored.allows("mirror") ||
    (own.end <= position &&
      !await hasRecords(target, {
        ...there,
        offset: last?.offset ?? copy.start,
      }, copy.end));
  if (difference === null && end >= position && hasSameWrites) {
    difference = await comparison.unmatchedKey([
      laterRecords(source, { ...here, offset: end }),
      laterRecords(target, { ...there, offset: last?.offset ?? copy.end }),
    ]);
  }
  const { equal, checksum, skipped, isInexact } = comparison;
  return {
    start,
    end: Math.min(end, own.end),
    equal,
    checksum,
    skipped,
    isInexact,
    difference,
  };
}

/** Whether a batch spans an offset without having its record. A loss leaves no such batch. */
async function isErased({ cluster }: Admin, place: Place): Promise<boolean> {
  const { bytes } = await fetchAt(cluster, place, { maxBytes: 1 });
  const [batch] = splitBatches(bytes);
  return batch !== undefined && batchBaseOffset(batch) <= place.offset &&
    decodeBatch(batch).every(({ offset }) => offset !== place.offset);
}

interface ComparisonOptions {
  readonly copies: Walk;
  readonly copyStart: number;
  readonly placeOf: (offset: number) => Found | null;
  /** Whether the first records of both sides correspond. */
  readonly isAligned: boolean;
  readonly isCompacted: boolean;
  readonly keepsTimes: boolean;
  /** Both take an offset of the mirror topic. */
  readonly isErasedInCopy: (offset: number) => Promise<boolean>;
  readonly isErasedAtSource: (offset: number) => Promise<boolean>;
}

class Comparison {
  equal = 0;
  checksum = 0;
  skipped = 0;
  isInexact = false;
  readonly #options: ComparisonOptions;
  /** By key, the offsets of records that the mirror lacks and no later record has superseded yet. */
  readonly #lacking = new Map<string, number>();
  /** The same for the records that the source lacks. */
  readonly #surplus = new Map<string, number>();
  #isAligned: boolean;

  constructor(options: ComparisonOptions) {
    this.#options = options;
    this.#isAligned = options.isAligned;
  }

  async run(
    originals: AsyncIterable<RecordChunk>,
    last: Found | null,
  ): Promise<string | null> {
    for await (const { records } of originals) {
      for (const record of records) {
        const difference = await this.#compare(record);
        if (difference !== null) return difference;
      }
    }
    return last?.isExact ? await this.#passBefore(last.offset) : null;
  }

  /** Describes a record that only one cluster has, and that no later record supersedes. */
  async unmatchedKey(
    later: readonly AsyncIterable<RecordChunk>[],
  ): Promise<string | null> {
    if (this.isInexact) this.#surplus.clear();
    for (const chunks of later) {
      if (!this.#hasUnmatched) break;
      for await (const { records } of chunks) {
        for (const record of records) this.#supersede(record);
        if (!this.#hasUnmatched) break;
      }
    }
    const [lacking] = this.#lacking.values(),
      [surplus] = this.#surplus.values();
    if (lacking !== undefined) {
      return `the mirror topic lacks offset ${lacking}`;
    }
    return surplus === undefined
      ? null
      : `the source has deleted the key of the mirror topic's offset ${surplus}, and the mirror missed the tombstone; delete the mirror topic to mirror it again`;
  }

  get #hasUnmatched(): boolean {
    return this.#lacking.size > 0 || this.#surplus.size > 0;
  }

  #supersede(record: Record): void {
    if (!this.#hasUnmatched) return;
    const key = keyOf(record);
    this.#lacking.delete(key);
    this.#surplus.delete(key);
  }

  async #compare(record: Record): Promise<string | null> {
    const { copies, copyStart, placeOf, isCompacted, keepsTimes } =
      this.#options;
    const found = placeOf(record.offset),
      place = found?.isExact ? found.offset : null;
    if (place === null ? isCompacted || !this.#isAligned : place < copyStart) {
      this.isInexact ||= place === null;
      this.#supersede(record);
      return this.#skip();
    }
    const stranger = place === null ? null : await this.#passBefore(place);
    if (stranger !== null) return stranger;
    this.#supersede(record);
    this.#isAligned = true;
    const copy = await copies.peek();
    if (copy === undefined || copy.offset !== (place ?? copy.offset)) {
      if (
        !isCompacted && place !== null &&
        await this.#options.isErasedInCopy(place)
      ) {
        return this.#skip();
      }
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
        if (await this.#options.isErasedAtSource(copy.offset)) {
          this.skipped++;
          continue;
        }
        return `the source lacks the mirror topic's offset ${copy.offset}`;
      }
      this.#supersede(copy);
      if (this.#isAligned && copy.key !== null && copy.value !== null) {
        this.#surplus.set(keyOf(copy), copy.offset);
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
