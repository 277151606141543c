// Finds where a topic and its promoted mirror, with the same offsets, diverged.
//
// That is the promotion point, unless the source lost records when it failed and then
// accepted others at the same offsets.

import type { Admin } from "../../../client/admin.ts";
import {
  batchBaseOffset,
  batchLastOffset,
} from "../../../platform/record/batch_header.ts";
import { splitBatches } from "../../../client/batches/batch_views.ts";
import {
  type BatchChecksum,
  checksumOf,
  isSameBatch,
} from "../../transfer/last_batch.ts";
import { fetchAt, type Place } from "../../../client/batches/fetch_batches.ts";
import type { MirroredTopic } from "../mirrored_topic.ts";
import { type Span, spansOf } from "../../../client/topic_lookups.ts";
import { mapAtOnce } from "../clients.ts";
import { hasName } from "../../inventory/read_errors.ts";

export async function divergenceOffset(
  mirrored: MirroredTopic,
  partition: number,
): Promise<number> {
  const { clients: { source, target }, topic, copyName } = mirrored;
  const promoted = mirrored.promotedOffsets[partition] ?? 0;
  if (!mirrored.hasOriginal || promoted === 0) return 0;
  const [own] = await spansOf(source, [{ topic, partition }]);
  const [copy] = await spansOf(target, [{ topic: copyName, partition }]);
  const start = Math.max(own.start, copy.start),
    end = Math.min(promoted, own.end);
  const search = (offset: number) =>
    firstDifference(
      batchesFrom(source, { topic, partition, offset }, end),
      batchesFrom(target, { topic: copyName, partition, offset }, end),
    );
  if (start >= end || await search(end - 1) === null) return end;
  return await search(start) ?? end;
}

/** Whether the source was recreated or has lost mirrored records, so that the mirror cannot continue. */
export async function hasDiverged(
  mirrored: MirroredTopic,
  spans: readonly Span[],
  positions: readonly number[],
): Promise<boolean> {
  const { clients: { source, target }, topic, copyName, keepsOffsets } =
    mirrored;
  const copies = keepsOffsets
    ? await spansOf(target, mirrored.copy!.partitions)
    : [];
  const results = await mapAtOnce(spans, async ({ start, end }, partition) => {
    const offset = (positions[partition] ?? 0) - 1;
    if (offset >= end) return true;
    if (offset < Math.max(start, copies[partition]?.start ?? 0)) return false;
    const original = await checksumAt(source, { topic, partition, offset });
    const copy = keepsOffsets
      ? await checksumAt(target, { topic: copyName, partition, offset })
      : mirrored.map(partition)!.lastBatch;
    return original !== null && copy !== null && !isSameBatch(original, copy);
  });
  return results.includes(true);
}

/** `null` if retention or compaction has deleted the batch. */
async function checksumAt(
  admin: Admin,
  place: Place,
): Promise<BatchChecksum | null> {
  try {
    const { value } = await batchesFrom(admin, place, place.offset + 1).next();
    return value ? checksumOf(value) : null;
  } catch (error) {
    if (hasName(error, "OFFSET_OUT_OF_RANGE")) return null;
    throw error;
  }
}

export async function* batchesFrom(
  { cluster }: Admin,
  place: Place,
  end: number,
): AsyncGenerator<Uint8Array, void> {
  for (let { offset } = place; offset < end;) {
    const batches = splitBatches(
      (await fetchAt(cluster, { ...place, offset })).bytes,
    );
    if (batches.length === 0) return;
    yield* batches.filter((batch) => batchBaseOffset(batch) < end);
    offset = batchLastOffset(batches.at(-1)!) + 1;
  }
}

/** A record that only one side has was compacted away on the other. */
async function firstDifference(
  ones: AsyncGenerator<Uint8Array, void>,
  others: AsyncGenerator<Uint8Array, void>,
): Promise<number | null> {
  let other = (await others.next()).value;
  for await (const one of ones) {
    while (other && batchLastOffset(other) < batchBaseOffset(one)) {
      other = (await others.next()).value;
    }
    if (!other) return null;
    if (
      batchBaseOffset(other) > batchLastOffset(one) ||
      isSameBatch(checksumOf(one), checksumOf(other))
    ) continue;
    return Math.min(batchBaseOffset(one), batchBaseOffset(other));
  }
  return null;
}
