// Computes the progress of reassignments from samples of the cluster. Pure.
//
// Progress is the size of a new replica relative to the leader's; two samples give the
// rate.

import { partitionKey, type TopicPartition } from "../../client/metadata.ts";
import type { PartitionReassignment } from "../../client/admin/types.ts";
import {
  newReplicasOf,
  originOf,
  targetOf,
} from "../../replication/metadata/reassigning_replicas.ts";

/** One sample of the cluster. */
export interface MoveLook {
  readonly atMs: number;
  readonly moving: readonly PartitionReassignment[];
  readonly liveBrokers: ReadonlySet<number>;
  /** By `partitionKey`. */
  readonly leaders: ReadonlyMap<
    string,
    { readonly leader: number; readonly isr: readonly number[] }
  >;
  /** Bytes of replicas, by `BROKER KEY`. */
  readonly sizes: ReadonlyMap<string, number>;
  /** The log directories of the replicas on full disks, by `BROKER KEY`. */
  readonly fullDisks?: ReadonlyMap<string, string>;
  /** Topics with throttled replicas: `P:B` each, or `*`. */
  readonly throttled: ReadonlyMap<string, readonly string[]>;
  /** Topics whose throttled replicas this user may not read. */
  readonly unreadTopics?: ReadonlySet<string>;
}

export interface MoveProgress extends TopicPartition {
  readonly from: readonly number[];
  readonly to: readonly number[];
  /** Whether the leader's size is known; otherwise the byte counts are 0. */
  readonly isMeasured: boolean;
  readonly copiedBytes: number;
  readonly totalBytes: number;
  /** `null` until there is a previous sample to compare with. */
  readonly bytesPerSecond: number | null;
  readonly whyStuck: string | null;
}

/** The progress of each partition that is being reassigned. */
export function progressOf(
  look: MoveLook,
  earlier: MoveLook | null,
): MoveProgress[] {
  return look.moving.map((move) => {
    const { topic, partition } = move;
    const copied = copiedBytes(look, move);
    const seconds = earlier === null ? 0 : (look.atMs - earlier.atMs) / 1000;
    const isMeasured = leaderSize(look, move) !== undefined;
    const bytesPerSecond = earlier === null || seconds <= 0 || !isMeasured ||
        leaderSize(earlier, move) === undefined
      ? null
      : Math.max(
        0,
        Math.round((copied - copiedBytes(earlier, move)) / seconds),
      );
    return {
      topic,
      partition,
      from: originOf(move),
      to: targetOf(move),
      isMeasured,
      copiedBytes: copied,
      totalBytes: totalBytes(look, move),
      bytesPerSecond,
      whyStuck: whyStuck(look, move, bytesPerSecond),
    };
  });
}

function leaderSize(look: MoveLook, move: TopicPartition): number | undefined {
  const key = partitionKey(move);
  return look.sizes.get(`${look.leaders.get(key)?.leader} ${key}`);
}

function totalBytes(look: MoveLook, move: PartitionReassignment): number {
  return newReplicasOf(move).length * (leaderSize(look, move) ?? 0);
}

function copiedBytes(look: MoveLook, move: PartitionReassignment): number {
  const key = partitionKey(move);
  const whole = leaderSize(look, move) ?? 0;
  const isr = look.leaders.get(key)?.isr ?? [];
  return newReplicasOf(move).reduce((sum, id) => {
    const size = look.sizes.get(`${id} ${key}`) ?? 0;
    return sum + (isr.includes(id) ? whole : Math.min(size, whole));
  }, 0);
}

function whyStuck(
  look: MoveLook,
  move: PartitionReassignment,
  bytesPerSecond: number | null,
): string | null {
  const { liveBrokers, leaders } = look;
  const state = leaders.get(partitionKey(move));
  if (state !== undefined && state.leader < 0) return "it has no leader";
  // The replicas that stay can hold up a move only once the new ones are in sync.
  const arriving = newReplicasOf(move).filter((id) => !state?.isr.includes(id));
  const awaited = arriving.length > 0 ? newReplicasOf(move) : targetOf(move);
  const offline = awaited.filter((id) => !liveBrokers.has(id));
  if (offline.length > 0) {
    return `broker${offline.length === 1 ? "" : "s"} ${offline.join(", ")} ` +
      `${offline.length === 1 ? "is" : "are"} offline`;
  }
  const late = awaited.filter((id) => !state?.isr.includes(id));
  for (const id of late) {
    const path = look.fullDisks?.get(`${id} ${partitionKey(move)}`);
    if (path !== undefined) {
      return `the disk of ${path} on broker ${id} is full; free some space there`;
    }
  }
  if (bytesPerSecond !== 0 || late.length === 0) return null;
  const throttled = look.throttled.get(move.topic) ?? [];
  const isThrottled = throttled.includes("*") ||
    late.some((id) => throttled.includes(`${move.partition}:${id}`));
  if (isThrottled) {
    return "it waits for its share of the throttle; if this lasts, run kq cluster health";
  }
  if (look.unreadTopics?.has(move.topic)) {
    return "it may be throttled; checking that needs DescribeConfigs on the topic";
  }
  return copiedBytes(look, move) < totalBytes(look, move)
    ? `broker ${late.join(", ")} is receiving no data`
    : `broker ${late.join(", ")} is not in sync yet`;
}

/** The total progress of all reassignments. */
export interface TotalProgress {
  readonly doneCount: number;
  readonly count: number;
  /** Whether the bytes include every partition that has not moved yet. */
  readonly hasAllSizes: boolean;
  readonly copiedBytes: number;
  readonly totalBytes: number;
  readonly bytesPerSecond: number | null;
}

/** The seconds remaining at this rate; `null` if unknown. */
export function secondsLeft(
  { copiedBytes, totalBytes, bytesPerSecond }: Pick<
    TotalProgress,
    "copiedBytes" | "totalBytes" | "bytesPerSecond"
  >,
): number | null {
  if (totalBytes <= copiedBytes) return 0;
  if (bytesPerSecond === null || bytesPerSecond <= 0) return null;
  return (totalBytes - copiedBytes) / bytesPerSecond;
}

/** Keeps the sum over reassignments that begin and end at different times. */
export class MoveTotals {
  readonly #seen = new Map<string, { copied: number; total: number }>();
  readonly #count: number;
  /** The bytes copied at earlier samples, because a single second gives a poor estimate. */
  readonly #history: { readonly atMs: number; readonly copied: number }[] = [];

  constructor(count: number) {
    this.#count = count;
  }

  /** @param unmoved The keys of the partitions that are waiting, in progress or failed. */
  add(
    look: MoveLook,
    progress: readonly MoveProgress[],
    unmoved: ReadonlySet<string>,
  ): TotalProgress {
    for (const [key, seen] of this.#seen) {
      if (!unmoved.has(key)) seen.copied = seen.total;
    }
    for (const each of progress.filter(({ isMeasured }) => isMeasured)) {
      this.#seen.set(partitionKey(each), {
        copied: each.copiedBytes,
        total: each.totalBytes,
      });
    }
    const sum = (side: "copied" | "total") =>
      [...this.#seen.values()].reduce((sum, each) => sum + each[side], 0);
    const copied = sum("copied");
    this.#history.push({ atMs: look.atMs, copied });
    if (this.#history.length > RATE_LOOKS) this.#history.shift();
    const [first] = this.#history;
    const seconds = (look.atMs - first.atMs) / 1000;
    return {
      doneCount: this.#count - unmoved.size,
      count: this.#count,
      hasAllSizes: unmoved.isSubsetOf(this.#seen),
      copiedBytes: copied,
      totalBytes: sum("total"),
      bytesPerSecond: seconds > 0
        ? Math.max(0, Math.round((copied - first.copied) / seconds))
        : null,
    };
  }
}

const RATE_LOOKS = 10;
