// Decides on watermarks, from snapshots of committed offsets and end offsets.
//
// A task commits an offset only after its output is written. So the end offsets of a
// repartition topic, read after the commits of its writers, form a barrier: the records
// behind it come from input behind those commits, whose partition times are known.

import type { Input, Progress, Snapshot } from "./progress.ts";
import type { Upstream } from "./upstream.ts";

/**
 * Kafka Streams commits no position without a record, so a transaction marker can look like lag
 * forever. Lag that such an instance has not reduced for this long is ignored. The same limit
 * applies to another application that does not run.
 */
export const STALLED_MS = 300_000;
/** The lag from which a partition counts as replaying history. */
const BACKLOG_RECORDS = 10_000;

/** A time on its way through the repartition topics to a subtopology. */
export class Barrier {
  /** The lowest time of the upstream partitions that are not idle. */
  timeMs = Infinity;
  /** The partition that has this time. */
  slowest: Input | null = null;
  /** Its end offsets are the barrier's position in the next repartition topic. */
  position: Snapshot;
  /**
   * Partitions without new records since this snapshot are idle; `null` if none may be. The
   * barrier is then valid only up to the timestamps that existed at that snapshot.
   */
  readonly since: Snapshot | null;
  readonly #stages: (readonly Input[])[];

  constructor(
    readonly upstream: Upstream,
    since: Snapshot | null,
    now: Snapshot,
    /** Whether it leaves out sources that may still write old records, and so is no watermark. */
    readonly isEarly: boolean = false,
  ) {
    this.since = since;
    this.position = now;
    this.#stages = [...upstream.stages];
    for (const place of upstream.sources) this.#limitBy(place, now);
    this.follow(now);
  }

  /** Whether it has reached the subtopology's own repartition topics. */
  get hasArrived(): boolean {
    return this.#stages.length === 0;
  }

  /** The partitions whose reader it waits for. */
  get awaited(): readonly Input[] {
    return this.#stages[0] ?? [];
  }

  /** Moves it past the repartition topics whose readers have committed its position. */
  follow(now: Snapshot): void {
    const isPassed = (place: Input): boolean =>
      hasReached(now, place, this.position.of(place).endOffset);
    while (this.#stages[0]?.every(isPassed)) {
      for (const place of this.#stages.shift()!) {
        if (now.of(place).holdMs > 0) this.#limitBy(place, now);
      }
      this.position = now;
    }
  }

  #limitBy(place: Input, now: Snapshot): void {
    const progress = now.of(place);
    const { partitionMs, watermarkMs, holdMs } = progress;
    const isIdle = this.since !== null &&
      progress.endSinceMs <= this.since.atMs &&
      hasReached(now, place, progress.endOffset);
    const timeMs = Math.min(
      isIdle ? Infinity : partitionMs,
      progress.isWaiting && holdMs > 0 ? watermarkMs : Infinity,
    ) - holdMs;
    if (timeMs >= this.timeMs) return;
    this.timeMs = timeMs;
    this.slowest = place;
  }
}

/** Leaves out the sources that have never had a record, and have stayed so for some time. */
export function withoutUnused(
  upstream: Upstream,
  now: Snapshot,
  unusedMs: number,
): Upstream {
  const sources = upstream.sources.filter((place) => {
    const { partitionMs, offset, endOffset, endSinceMs } = now.of(place);
    return partitionMs >= 0 || offset < endOffset ||
      now.atMs - endSinceMs < unusedMs;
  });
  return sources.length === 0 ? upstream : { ...upstream, sources };
}

/**
 * A barrier without the sources whose tasks have read, and filtered out, all records that arrived
 * between two snapshots. `null` if there are none. A task with older lag may still write, so it counts.
 * So do the application's own tasks: their records are input of the windowed query itself.
 */
export function barrierPastFilters(
  upstream: Upstream,
  since: Snapshot,
  until: Snapshot,
  now: Snapshot,
): Barrier | null {
  const sources = upstream.sources.filter((place) => {
    const { filteredMs, offset } = now.of(place);
    return place.group === upstream.inputs[0]?.group ||
      filteredMs <= until.atMs - since.atMs ||
      offset < until.of(place).endOffset;
  });
  return sources.length === upstream.sources.length
    ? null
    : new Barrier({ ...upstream, sources }, since, now, true);
}

/**
 * The other applications that have lag and make no progress, while other writers keep sending
 * records. Without other writers, no result is delayed that could be complete, so nothing is stalled.
 */
export function stalledGroups(
  { sources, stages, inputs }: Upstream,
  now: Snapshot,
): string[] {
  const limitMs = Math.max(...inputs.map((place) => now.of(place).endSinceMs)) -
    STALLED_MS;
  return [...Map.groupBy([...sources, ...stages.flat()], ({ group }) => group)]
    .filter(([group, places]) =>
      group !== inputs[0].group &&
      places.every((place) => now.of(place).offsetSinceMs <= limitMs) &&
      places.some((place) => now.of(place).stalledSinceMs <= limitMs)
    ).map(([group]) => group);
}

export function withoutGroups(
  upstream: Upstream,
  groups: readonly string[],
): Upstream {
  const isKept = ({ group }: Input): boolean => !groups.includes(group);
  return {
    ...upstream,
    sources: upstream.sources.filter(isKept),
    stages: upstream.stages.map((stage) => stage.filter(isKept)),
  };
}

function hasReached(now: Snapshot, place: Input, wanted: number): boolean {
  const { offset, endOffset, isExact, stalledSinceMs } = now.of(place);
  return offset >= Math.min(wanted, endOffset) ||
    !isExact && now.atMs - stalledSinceMs >= STALLED_MS;
}

export function isBacklog(lag: number): boolean {
  return lag > BACKLOG_RECORDS;
}

/**
 * The partitions that must wait during a replay, because all windows between them and the slowest
 * partition stay open. They were further at the earlier snapshot than the slowest is now. A
 * partition that makes no progress holds up no other.
 */
export function partitionsAhead(
  { sources }: Upstream,
  earlier: Snapshot,
  now: Snapshot,
): Input[] {
  const lagOf = ({ offset, endOffset }: Progress): number => endOffset - offset;
  const replaying = sources.filter((place) => isBacklog(lagOf(now.of(place))));
  const slowestMs = Math.min(
    ...replaying.filter((place) =>
      now.of(place).offset > earlier.of(place).offset
    )
      .map((place) => now.of(place).partitionMs),
  );
  return replaying.filter((place) => earlier.of(place).partitionMs > slowestMs);
}
