// What kq brokers would delete and free at their first check under a stricter retention. If that
// frees nothing where space is needed, it searches for the mildest limit that does.

import type { Admin } from "../../client/admin.ts";
import { partitionKey } from "../../client/metadata.ts";
import { HOUR_MS, KIB, MINUTE_MS } from "../../platform/base/units.ts";
import { recordCount } from "../groups/topic_readers.ts";
import {
  estimateReplicas,
  freedBytesOf,
  freedText,
  isOnFullDisk,
  type Replica,
  type ReplicaEstimate,
} from "../topics/freed_space.ts";
import { limitsText, type RetentionChange } from "./retention_changes.ts";

const NOTABLE_BYTES = 64 * KIB;
/** The values that may be suggested, in ascending order. */
const ROUND_LIMITS = {
  retentionMs: [
    ...multiples(MINUTE_MS, 1, 180),
    ...multiples(HOUR_MS, 3, 240),
    ...multiples(24 * HOUR_MS, 10, 3650),
  ],
  retentionBytes: [1, 2, 3].flatMap((power) =>
    multiples(KIB ** power, 1, 1024)
  ),
} as const;

function multiples(unit: number, from: number, to: number): number[] {
  return Array.from({ length: to - from }, (_, index) => (from + index) * unit);
}

/** The outcome for each replica. It never fails. */
export async function estimateRetention(
  admin: Admin,
  changes: readonly RetentionChange[],
  replicas: readonly Replica[],
): Promise<ReplicaEstimate[]> {
  const changeOf = new Map(changes.map((change) => [change.topic, change]));
  const estimate = async (
    starts: ReadonlyMap<string, number>,
  ): Promise<ReplicaEstimate[]> =>
    (await estimateReplicas(admin, replicas, (replica) => {
      const { after, brokerId = replica.brokerId } = changeOf.get(
        replica.topic,
      )!;
      return {
        purgeOffset: starts.get(partitionKey(replica)) ?? 0,
        retention: { ...after, isApplied: brokerId === replica.brokerId },
      };
    })).map((each) =>
      each.estimate?.startOffset === -1 ? { ...each, estimate: null } : each
    );
  const own = await estimate(new Map());
  // A follower applies retention itself, and also adopts its leader's log start offset.
  const starts = startOffsetsOf(own.filter(({ isLeader }) => isLeader));
  const isBehind = (each: ReplicaEstimate): boolean =>
    each.estimate !== null &&
    each.estimate.startOffset < (starts.get(partitionKey(each)) ?? 0);
  return own.some(isBehind) ? await estimate(starts) : own;
}

/**
 * The highest log start offset of each partition afterwards, by `partitionKey`, if its leader has
 * reported one. What a follower deletes is gone when that follower becomes the leader.
 */
export function startOffsetsOf(
  replicas: readonly ReplicaEstimate[],
): Map<string, number> {
  const known = replicas.filter(({ estimate }) => estimate !== null);
  return new Map(
    [...Map.groupBy(known, partitionKey)]
      .filter(([, some]) => some.some(({ isLeader }) => isLeader))
      .map((
        [key, some],
      ) => [
        key,
        Math.max(...some.map(({ estimate }) => estimate!.startOffset)),
      ]),
  );
}

/** One line about the space that a change frees, unless that is a little. @param replicas Those of its topic. */
export async function describeRetentionSpace(
  admin: Admin,
  change: RetentionChange,
  replicas: readonly ReplicaEstimate[],
): Promise<string | null> {
  const text = `${change.topic}: ${limitsText(change)} frees ${
    freedText(replicas)
  }`;
  const known = replicas.filter(({ estimate }) => estimate !== null);
  const full = [
    ...new Set(known.filter(isOnFullDisk).map(({ brokerId }) => brokerId)),
  ];
  /** How many of the nearly full brokers free space. Without any, the cluster counts as one. */
  const reliefOf = (found: readonly ReplicaEstimate[]): number =>
    full.length === 0
      ? Math.sign(freedBytesOf(found))
      : full.filter((id) =>
        freedBytesOf(found.filter(({ brokerId }) => brokerId === id)) > 0
      ).length;
  if (reliefOf(known) === Math.max(1, full.length)) {
    return full.length === 0 && freedBytesOf(known) < NOTABLE_BYTES
      ? null
      : text;
  }

  const key = change.retentionMs === null ? "retentionBytes" : "retentionMs";
  const limits = ROUND_LIMITS[key].filter((limit) => limit < change.after[key]);
  const changeAt = (index: number): RetentionChange => ({
    ...change,
    [key]: limits[index],
    after: { ...change.after, [key]: limits[index] },
  });
  let best = limits.length === 0
    ? known
    : await estimateRetention(admin, [changeAt(0)], known);
  if (reliefOf(best) <= reliefOf(known)) {
    return `warning: ${text}; to free space now, purge records: kq topic purge --dry-run prints the smallest purge that frees any`;
  }
  const reliefMax = reliefOf(best);
  let low = 0;
  for (let high = limits.length; high - low > 1;) {
    const middle = (low + high) >>> 1;
    const found = await estimateRetention(admin, [changeAt(middle)], known);
    if (reliefOf(found) < reliefMax) high = middle;
    else [low, best] = [middle, found];
  }
  const starts = startOffsetsOf(known);
  const count = [...startOffsetsOf(best)].reduce(
    (sum, [key, start]) => sum + start - starts.get(key)!,
    0,
  );
  return `warning: ${text}; the highest limit that frees more is ${
    limitsText(changeAt(low))
  }, which frees ${freedText(best)}` +
    (count > 0
      ? `, and deletes up to ${recordCount(count)} more at first`
      : "");
}
