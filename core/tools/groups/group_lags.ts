// The lag of groups, as every kq command shows it. It differs from the figures of Kafka's
// tools in two ways: partitions without a committed offset count, and trailing transaction
// markers alone do not.

import type { Admin } from "../../client/admin.ts";
import { inOrder } from "../../client/group/consumer_protocol.ts";
import { partitionKey } from "../../client/metadata.ts";
import { consumerLag, TRAILING_MARKERS_MAX } from "../../platform/base/lag.ts";
import { SHARE } from "./group_positions.ts";
import {
  boundsOf,
  type FailedGroup,
  type GroupLag,
  OFFLINE,
  offsetLags,
  type PartitionLag,
} from "./groups.ts";
import { recordsEnds, type Tail } from "./records_ends.ts";

/**
 * Groups with their members and lag, in the order of `names`.
 *
 * @param leaderless `skip` reports the lag of leaderless partitions as unknown without waiting.
 */
export async function groupLags(
  admin: Admin,
  names: readonly string[],
  leaderless: "wait" | "skip" = "wait",
): Promise<(GroupLag | FailedGroup)[]> {
  const groups = await offsetLags(admin, names, leaderless);
  // A share group reports its own lag. A group that commits nothing has no known lag.
  const committing = groups.filter((each) => each.error === null).filter((
    { group, partitions },
  ) =>
    group.type !== SHARE &&
    partitions.some(({ committed }) => committed !== null)
  );
  const rows = await withAllPartitions(admin, committing);
  const ends = await recordsEnds(admin, shortTails(rows.flat()));
  const lags = new Map(committing.map((each, index) => [
    each,
    rows[index].map((row) => ({
      ...row,
      lag: lagOf(row, ends.get(partitionKey(row))),
    })),
  ]));
  return groups.map((each) =>
    each.error === null
      ? { ...each, partitions: lags.get(each) ?? each.partitions }
      : each
  );
}

function lagOf(
  { committed, start, end }: PartitionLag,
  recordsEnd?: number,
): number | null {
  return end === null
    ? null
    : consumerLag(committed === null ? null : Number(committed), {
      start: start ?? 0,
      end,
      recordsEnd: recordsEnd ?? end,
    });
}

/** Each group's rows, with the other partitions of its topics that may have records. */
async function withAllPartitions(
  admin: Admin,
  groups: readonly GroupLag[],
): Promise<PartitionLag[][]> {
  // The lookup of the end offsets has loaded these topics.
  const { topics } = admin.cluster.metadata;
  const others = groups.map(({ partitions }) => {
    const known = new Set(partitions.map(partitionKey));
    return [...new Set(partitions.map(({ topic }) => topic))]
      .flatMap((topic) => topics.get(topic)?.partitions ?? [])
      .filter((place) => !known.has(partitionKey(place)));
  });
  const bounds = await boundsOf(
    admin,
    [...new Set(others.flat())].filter(({ leader }) => leader >= 0),
  );
  return groups.map(({ partitions }, index) =>
    inOrder([
      ...partitions,
      ...others[index].flatMap(({ topic, partition }): PartitionLag[] => {
        const { start, end, error } =
          bounds.get(partitionKey({ topic, partition })) ?? OFFLINE;
        if (error === null && start === end) return [];
        const unread = {
          committed: null,
          metadata: "",
          lag: null,
          member: null,
        };
        return [{
          topic,
          partition,
          start,
          end,
          ...unread,
          ...error !== null && { error },
        }];
      }),
    ])
  );
}

/** The unread offsets that are so few that all may be markers; the longest range of each partition. */
function shortTails(rows: readonly PartitionLag[]): Tail[] {
  const tails = new Map<string, Tail>();
  for (const row of rows) {
    const { topic, partition, end } = row;
    const lag = lagOf(row);
    if (end === null || !lag || lag > TRAILING_MARKERS_MAX) continue;
    const from = Math.min(end - lag, tails.get(partitionKey(row))?.from ?? end);
    tails.set(partitionKey(row), { topic, partition, from, end });
  }
  return [...tails.values()];
}
