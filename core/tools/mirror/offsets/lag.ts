// The lag of a mirror topic behind its source.

import { KIB } from "../../../platform/base/units.ts";
import { readBatchHeader } from "../../../platform/record/batch_header.ts";
import { splitBatches } from "../../../client/batches/batch_views.ts";
import {
  fetchAt,
  type Place,
  recordsFrom,
} from "../../../client/batches/fetch_batches.ts";
import { mapAtOnce } from "../clients.ts";
import type { MirroredTopic } from "../mirrored_topic.ts";
import { type Span, spansOf } from "../../../client/topic_lookups.ts";
import { sum } from "../../../platform/base/sum.ts";
import type { PartitionRange } from "../../inventory/topics.ts";
import { valuesOf } from "../../../client/results.ts";
import { callWhenApplied } from "../sink/mirror_calls.ts";
import { hasName } from "../../inventory/read_errors.ts";
import type { Admin } from "../../../client/admin.ts";

/** This much of the missing data is sampled; the rest is extrapolated. */
const SAMPLE_BYTES = 64 * KIB;

interface Lag {
  /** In offsets, which include transaction markers. */
  readonly records: number;
  readonly bytes: number;
  /** The age of the oldest missing batch; `null` if its timestamp does not reveal it. */
  readonly ms: number | null;
}

export interface Missing extends Place {
  readonly end: number;
}

/** The records that the source has and the mirror topic lacks. */
async function missingOf(mirrored: MirroredTopic): Promise<Missing[]> {
  const { clients, topic, original, keepsOffsets } = mirrored;
  const spans = await spansOf(
    clients.source,
    original!.partitions,
    keepsOffsets ? "read_uncommitted" : "read_committed",
  );
  if (!keepsOffsets && mirrored.isCopied) await mirrored.store.read();
  const positions = mirrored.hasOriginal ? await mirrored.positions() : [];
  return tailsOf(topic, spans, positions);
}

/** Each partition's records from an offset on, if it has any. */
export function tailsOf(
  topic: string,
  spans: readonly Span[],
  offsets: readonly number[],
): Missing[] {
  return spans.flatMap(({ start, end }, partition) => {
    const offset = Math.max(start, offsets[partition] ?? 0);
    return offset < end ? { topic, partition, offset, end } : [];
  });
}

/**
 * The oldest records of a source partition that its mirror topic has deleted; `null` if there
 * are none, or if they are past the source's `retention.ms` too.
 */
export async function expiredOf(
  mirrored: MirroredTopic,
  { partition, start: sourceStart, end: sourceEnd }: PartitionRange,
  copyStart: number,
): Promise<Missing | null> {
  const { clients: { source, host }, topic, original } = mirrored;
  // Records from before a failback have no mapping, and applications may have deleted them.
  const start = Math.max(
    sourceStart,
    mirrored.map(partition)?.origin.since[0] ?? 0,
  );
  const end = Math.min(
    sourceEnd,
    mirrored.translation(partition).atSource(copyStart)?.offset ?? 0,
  );
  if (copyStart === 0 || end <= start) return null;
  const { all } = original!.settings;
  const retentionMs = all.get("cleanup.policy")?.includes("delete")
    ? Number(all.get("retention.ms"))
    : -1;
  const timestampMs = Math.floor(host.clock.wallMs() - retentionMs);
  const [{ offset }] = retentionMs >= 0 && timestampMs > 0
    ? valuesOf(await source.listOffsets([{ topic, partition, timestampMs }]))
    : [{ offset: start }];
  const place = { topic, partition, offset: Math.max(start, offset) };
  return offset >= 0 && await hasRecords(source, place, end)
    ? { ...place, end }
    : null;
}

/** Whether a range has a committed record. False if retention has just deleted its start. */
export async function hasRecords(
  { cluster }: Admin,
  place: Place,
  end: number,
): Promise<boolean> {
  try {
    return !(await recordsFrom(cluster, place, end).next()).done;
  } catch (error) {
    if (hasName(error, "OFFSET_OUT_OF_RANGE")) return false;
    throw error;
  }
}

export function countOf(missing: readonly Missing[]): number {
  return sum(missing.map(({ offset, end }) => end - offset));
}

export async function lagOf(mirrored: MirroredTopic): Promise<Lag> {
  const { source, host } = mirrored.clients;
  const missing = await missingOf(mirrored);
  const nowMs = host.clock.wallMs();
  const samples = await mapAtOnce(missing, async (place) => {
    const { bytes } = await fetchAt(source.cluster, place, {
      maxBytes: SAMPLE_BYTES,
    });
    const headers = splitBatches(bytes).map((batch) => readBatchHeader(batch))
      .filter(({ baseOffset }) => baseOffset < place.end);
    if (headers.length === 0) return { bytes: 0, ms: 0 };
    const part = (headers.at(-1)!.lastOffset + 1 - place.offset) /
      (place.end - place.offset);
    const timeMs = Number(headers[0].maxTimestampMs);
    return {
      bytes: sum(headers.map(({ sizeBytes }) => sizeBytes)) / part,
      ms: timeMs < 0 ? NaN : nowMs - timeMs,
    };
  });
  const ms = Math.max(0, ...samples.map((each) => each.ms));
  return {
    records: countOf(missing),
    bytes: Math.round(sum(samples.map(({ bytes }) => bytes))),
    ms: Number.isNaN(ms) ? null : ms,
  };
}

/** The open transactions of a mirror topic with its source's offsets, counted once per partition. */
export async function openTransactions(
  { clients, copy, mirrorState, keepsOffsets }: MirroredTopic,
): Promise<number> {
  if (!keepsOffsets) return 0;
  const calls = copy!.partitions.map(({ topic, partition }) => ({
    topic,
    partition,
    mirrorState,
  }));
  const ends = await callWhenApplied(clients.target, "describe", calls);
  return sum(ends.map((each) => each.openTransactions));
}
