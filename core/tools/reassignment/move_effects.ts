// Tracks which partitions of a reassignment have started.

import { partitionKey, type TopicPartition } from "../../client/metadata.ts";
import type { Effects } from "../change/effects.ts";

/** The subject of a partition's reassignment. */
export function replicasOf(place: TopicPartition): string {
  return `the replicas of ${partitionKey(place)}`;
}

/** @param write Returns the errors by `partitionKey`. */
export function trackMoves<T extends ReadonlyMap<string, Error | null>>(
  effects: Effects,
  moves: readonly TopicPartition[],
  write: () => Promise<T>,
): Promise<T> {
  return effects.track(
    moves.map(replicasOf),
    write,
    (errors) => moves.map((move) => errors.get(partitionKey(move)) ?? null),
  );
}
