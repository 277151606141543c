// The progress of applications in their partitions, as their committed offsets show it.

import type { Admin } from "../../../../client/admin.ts";
import { OffsetAt } from "../../../../client/list_offsets.ts";
import { valuesOf } from "../../../../client/results.ts";
import type { Clock } from "../../../../platform/host/host.ts";
import { partitionKey } from "../../../../client/metadata.ts";
import { MetadataKey } from "../../task/event_times.ts";
import { decodeOffsetMetadata } from "../offset_metadata.ts";
import type { Place } from "../work_plan.ts";

const REQUEST = { timeoutMs: 5000 };

/** A partition, with the group that reads it. */
export interface Input extends Place {
  readonly group: string;
}

export function inputKey(input: Input): string {
  return `${input.group} ${partitionKey(input)}`;
}

/** The event times that a task has committed with an offset. */
export interface CommittedTimes {
  readonly partitionMs: number;
  /** The task's watermark; the partition time if it has none. */
  readonly watermarkMs: number;
  /** See `EventTimes.holdMs`. */
  readonly holdMs: number;
  /** Whether operators of the task wait for its watermark. */
  readonly isWaiting: boolean;
  /** Whether the task commits its position even without records, as Kafka Streams does not. */
  readonly isExact: boolean;
}

export interface Progress extends CommittedTimes {
  /** The committed offset; 0 if there is none. */
  readonly offset: number;
  /** For how long the task has filtered out all its records; 0 if that is less than `FILTERED_MS`. */
  readonly filteredMs: number;
  /** The high watermark, read after the committed offsets of all partitions. */
  readonly endOffset: number;
  /** Since when `endOffset` is known to be unchanged, by the monotonic clock. */
  readonly endSinceMs: number;
  /** Since when `offset` is known to be unchanged. */
  readonly offsetSinceMs: number;
  /** Since when `offset` is known to be unchanged, and before the end. */
  readonly stalledSinceMs: number;
}

/** The progress in all relevant partitions at one moment. */
export class Snapshot {
  readonly #partitions = new Map<string, Progress>();

  /** @param atMs When it was read, by the monotonic clock. */
  constructor(readonly atMs: number) {}

  of(place: Input): Progress {
    return this.#partitions.get(inputKey(place))!;
  }

  add(
    committed: Input & { readonly offset: number; readonly metadata: string },
    endOffset: number,
    previous: Snapshot | undefined,
  ): void {
    const offset = Math.max(committed.offset, 0);
    const before = previous?.of(committed);
    const { emitted } = decodeOffsetMetadata(committed.metadata);
    this.#partitions.set(inputKey(committed), {
      ...committedTimes(committed.metadata),
      offset,
      filteredMs: emitted.get(MetadataKey.filteredAt) === offset
        ? emitted.get(MetadataKey.filtered) ?? 0
        : 0,
      endOffset,
      endSinceMs: before?.endOffset === endOffset
        ? before.endSinceMs
        : this.atMs,
      offsetSinceMs: before?.offset === offset
        ? before.offsetSinceMs
        : this.atMs,
      stalledSinceMs:
        before?.offset === offset && before.offset < before.endOffset
          ? before.stalledSinceMs
          : this.atMs,
    });
  }
}

/** Reads the committed offsets of all inputs, and then their end offsets. */
export async function readSnapshot(
  admin: Admin,
  clock: Clock,
  inputs: readonly Input[],
  previous?: Snapshot,
): Promise<Snapshot> {
  const groups = [...Map.groupBy(inputs, ({ group }) => group)].map((
    [group, own],
  ) => ({ group, partitions: distinct(own) }));
  const committed = (await admin.listGroupOffsets(groups, REQUEST)).flatMap(
    ({ group, value, error }) => {
      if (error !== null) throw error;
      return value!.map((offset) => ({ ...offset, group }));
    },
  );
  for (const { error } of committed) if (error !== null) throw error;
  const ends = await offsetsAt(admin, inputs, OffsetAt.latest);
  const snapshot = new Snapshot(clock.monotonicMs());
  for (const offset of committed) {
    snapshot.add(offset, ends.get(partitionKey(offset))!, previous);
  }
  return snapshot;
}

/** By `partitionKey`. */
export async function offsetsAt(
  admin: Admin,
  places: readonly Place[],
  timestampMs: number,
): Promise<Map<string, number>> {
  const queries = distinct(places).map((place) => ({ ...place, timestampMs }));
  const found = valuesOf(await admin.listOffsets(queries, REQUEST));
  return new Map(
    queries.map((place, index) => [partitionKey(place), found[index].offset]),
  );
}

function distinct(places: readonly Place[]): Place[] {
  const byKey = new Map(places.map((place) => [partitionKey(place), place]));
  return [...byKey.values()].map(({ topic, partition }) => ({
    topic,
    partition,
  }));
}

export function committedTimes(metadata: string): CommittedTimes {
  const { partitionMs, emitted } = decodeOffsetMetadata(metadata);
  const isExact =
    (emitted.get(MetadataKey.streamTime) ?? -Infinity) >= partitionMs;
  return {
    partitionMs,
    watermarkMs: isExact
      ? emitted.get(MetadataKey.watermark) ?? partitionMs
      : partitionMs,
    holdMs: emitted.get(MetadataKey.hold) ?? 0,
    isWaiting: isExact &&
      [...emitted.keys()].some((key) => key.startsWith(MetadataKey.waiting)),
    isExact,
  };
}
