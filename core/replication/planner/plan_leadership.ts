// Plans changes of the preferred leader, which reorder replicas and copy no data. Pure.

import type { PlacedPartition, PlannedMove } from "./plan_types.ts";

/** Takes leaderships off these brokers, for the in-sync replicas that lead the fewest partitions. */
export function planDemotion(
  partitions: readonly PlacedPartition[],
  ids: readonly number[],
): { moves: PlannedMove[]; stuck: PlacedPartition[] } {
  const counts = new LeaderCounts(
    partitions.map(({ replicas }) => replicas[0]),
  );
  // A broker that is the preferred leader of nothing may have been demoted before.
  const rank = (id: number): number => counts.of(id) || Number.MAX_SAFE_INTEGER;
  const moves: PlannedMove[] = [];
  const stuck: PlacedPartition[] = [];
  for (const each of partitions) {
    const { replicas, leader, isr, isFixed } = each;
    if (!ids.includes(replicas[0]) && !ids.includes(leader)) continue;
    const others = replicas.filter((id) => !ids.includes(id));
    const eligible = others.filter((id) => isr.includes(id)).sort((a, b) =>
      rank(a) - rank(b)
    );
    if (isFixed || leader < 0 || eligible.length === 0) {
      stuck.push(each);
      continue;
    }
    const next = eligible.includes(replicas[0]) ? replicas[0] : eligible[0];
    counts.move(replicas[0], next);
    moves.push(reorder(each, [next, ...others]));
  }
  return { moves, stuck };
}

/** Gives these brokers an equal share of the leaderships: first of each topic, then of the cluster. */
export function planPromotion(
  partitions: readonly PlacedPartition[],
  ids: readonly number[],
): { moves: PlannedMove[]; stuck: PlacedPartition[] } {
  const preferred = new Map(partitions.map((each) => [each, each.replicas[0]]));
  for (
    const scope of [
      ...Map.groupBy(partitions, ({ topic }) => topic).values(),
      partitions,
    ]
  ) {
    const counts = new LeaderCounts(scope.map((each) => preferred.get(each)!));
    const candidates = Map.groupBy(
      scope.filter(({ isFixed }) => !isFixed).flatMap((each) =>
        each.replicas.filter((id) => ids.includes(id)).map((to) => ({
          each,
          from: preferred.get(each)!,
          to,
        }))
      ),
      ({ from, to }) => `${from} ${to}`,
    );
    const gain = ([first]: readonly { from: number; to: number }[]): number =>
      first ? counts.of(first.from) - counts.of(first.to) : 0;
    for (;;) {
      const best = candidates.values().reduce(
        (a, b) => gain(b) > gain(a) ? b : a,
        [],
      );
      if (gain(best) < 2) break;
      const { each, from, to } = best.pop()!;
      if (preferred.get(each) !== from) continue;
      preferred.set(each, to);
      counts.move(from, to);
    }
  }
  const moves: PlannedMove[] = [];
  const stuck: PlacedPartition[] = [];
  for (const [each, id] of preferred) {
    if (
      each.isFixed || !ids.includes(id) ||
      (id === each.leader && id === each.replicas[0])
    ) continue;
    if (each.leader >= 0 && each.isr.includes(id)) {
      moves.push(reorder(each, [id]));
    } else stuck.push(each);
  }
  return { moves, stuck };
}

function reorder(
  { topic, partition, replicas, sizeBytes }: PlacedPartition,
  first: readonly number[],
): PlannedMove {
  return {
    topic,
    partition,
    sizeBytes,
    from: replicas,
    to: [...new Set([...first, ...replicas])],
  };
}

class LeaderCounts {
  readonly #counts = new Map<number, number>();

  constructor(leaders: readonly number[]) {
    for (const id of leaders) this.#counts.set(id, this.of(id) + 1);
  }

  of(id: number): number {
    return this.#counts.get(id) ?? 0;
  }

  move(from: number, to: number): void {
    this.#counts.set(from, this.of(from) - 1).set(to, this.of(to) + 1);
  }
}
