// The progress of an application in its partitions, as its committed offsets show it.

import { partitionKey } from "../../../../client/metadata.ts";
import { MetadataKey } from "../../task/event_times.ts";
import { decodeOffsetMetadata } from "../offset_metadata.ts";
import type { Place } from "../work_plan.ts";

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
  /** The high watermark, read after the committed offsets of all partitions. */
  readonly endOffset: number;
  /** Since when `endOffset` is known to be unchanged, by the monotonic clock. */
  readonly endSinceMs: number;
  /** Since when `offset` is known to be unchanged. */
  readonly offsetSinceMs: number;
}

/** The progress in all relevant partitions at one moment. */
export class Snapshot {
  readonly #partitions = new Map<string, Progress>();

  /** @param atMs When it was read, by the monotonic clock. */
  constructor(readonly atMs: number) {}

  of(place: Place): Progress {
    return this.#partitions.get(partitionKey(place))!;
  }

  add(
    committed: Place & { readonly offset: number; readonly metadata: string },
    endOffset: number,
    previous: Snapshot | undefined,
  ): void {
    const offset = Math.max(committed.offset, 0);
    const before = previous?.of(committed);
    this.#partitions.set(partitionKey(committed), {
      ...committedTimes(committed.metadata),
      offset,
      endOffset,
      endSinceMs: before?.endOffset === endOffset
        ? before.endSinceMs
        : this.atMs,
      offsetSinceMs:
        before?.offset === offset && before.offset < before.endOffset
          ? before.offsetSinceMs
          : this.atMs,
    });
  }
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
