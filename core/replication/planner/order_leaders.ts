// Chooses the preferred leaders, the first replica of each list. Reordering moves no
// data, so leaders are spread evenly, with as few changes as possible.

import { BARRED, type Units } from "./chains.ts";
import { evenOut, level } from "./even_out.ts";
import type { Share } from "./fair_shares.ts";
import type { Layout, Placed } from "./layout.ts";
import type { MoveGoal } from "./plan_types.ts";

/**
 * Orders the replicas of partitions.
 *
 * @param indexes The partitions that may be reordered.
 * @param balanced The brokers that may replace a preferred leader that keeps its replica.
 * @param goal With `evenTopics`, each topic is evened out first. That may reorder all partitions of the
 * balanced brokers' topics, or of every topic with `rebalances`.
 */
export function orderLeaders(
  layout: Layout,
  indexes: readonly number[],
  balanced: readonly number[],
  { evenTopics, rebalances }: Pick<MoveGoal, "evenTopics" | "rebalances"> = {},
): void {
  const { partitions } = layout;
  /** By partition. */
  const leaders = Int32Array.from(partitions, ({ before }) => before[0]);
  const led = layout.brokers.map(() => 0);
  for (const partition of partitions) {
    const { before, now } = partition;
    led[before[0]]++;
    // The remaining replicas keep their order, even if the planner moved one away and back.
    partition.now = [
      ...before.filter((broker) => now.includes(broker)),
      ...now.filter((broker) => !before.includes(broker)),
    ];
  }
  const followers = new Set(partitions.flatMap(({ before }) => before));
  // A broker that has replicas and is the preferred leader of none may have been demoted.
  const reluctance = layout.brokers.map(({ isInMaintenance }, broker) =>
    isInMaintenance ? 2 : Number(
      led[broker] === 0 && followers.has(broker) &&
        !balanced.includes(broker),
    )
  );
  const demoted = evenTopics ? demotedByTopic(layout) : null;
  const isDemoted = (index: number, broker: number): boolean =>
    !balanced.includes(broker) &&
    demoted !== null &&
    demoted.get(partitions[index].source.topic)!.has(broker);
  /** By partition: the replicas that may become its preferred leader. */
  const eligible: (readonly number[])[] = partitions.map(() => []);
  for (const index of indexes) {
    const { before, now, source } = partitions[index];
    const least = Math.min(...now.map((broker) => reluctance[broker]));
    eligible[index] = now.filter((broker) =>
      broker === before[0] ||
      reluctance[broker] === least &&
        (!now.includes(before[0]) || balanced.includes(broker))
    );
    const undemoted = eligible[index].filter((broker) =>
      !isDemoted(index, broker)
    );
    if (undemoted.length > 0) eligible[index] = undemoted;
    const inSync = eligible[index].find((broker) =>
      source.isr.includes(layout.brokers[broker].id)
    );
    const leader = now.includes(before[0])
      ? before[0]
      : inSync ?? eligible[index][0];
    led[before[0]]--;
    led[leader]++;
    leaders[index] = leader;
  }
  const totalShares = leaderShares(layout, led);
  const mayLead = (index: number, broker: number): boolean =>
    totalShares[broker] !== null && reluctance[broker] === 0 &&
    !isDemoted(index, broker);
  /** By partition: how many partitions of its topic each broker leads, if that has been evened out. */
  const topicLed: (number[] | undefined)[] = partitions.map(() => undefined);
  const spread = (
    some: readonly number[],
    counts: readonly number[],
    shares: readonly (Share | null)[],
    mayPass: (index: number, from: number, to: number) => boolean,
  ): void => {
    const units: Units = {
      holderCount: layout.holderCount,
      of: (broker) => some.filter((index) => leaders[index] === broker),
      holdersOf: (index) => [leaders[index]],
      cost: (index, from, to) => {
        if (leaders[index] !== from || !mayPass(index, from, to)) {
          return BARRED;
        }
        const [first] = partitions[index].before;
        return Number(to !== first) - Number(from !== first);
      },
      pass: (index, from, to) => {
        leaders[index] = to;
        for (const each of [led, topicLed[index]]) {
          if (each === undefined) continue;
          each[from]--;
          each[to]++;
        }
      },
    };
    evenOut(units, counts, shares);
    if (!evenTopics) return;
    // Without prices, no cheap cycle can hide a chain.
    level(
      {
        ...units,
        cost: (index, from, to) =>
          units.cost(index, from, to) === BARRED ? BARRED : 0,
      },
      counts,
      shares.flatMap((share, broker) => share === null ? [] : [broker]),
    );
  };
  const topics = evenTopics ? [...layout.byTopic().values()] : [];
  /** By topic of a balanced broker: the brokers among which its leaders are spread. */
  const topicLeaders = new Map(
    topics.filter((some) =>
      some.length > 1 &&
      some.some((index) =>
        partitions[index].now.some((broker) => balanced.includes(broker))
      )
    ).map((some) => [
      partitions[some[0]].source.topic,
      new Set([
        ...balanced,
        ...some.flatMap((
          index,
        ) => [partitions[index].before[0], leaders[index]]),
      ]),
    ]),
  );
  const moved = new Set(indexes);
  const mayReorder = (index: number, from: number, to: number): boolean => {
    const { now, source } = partitions[index];
    const isInScope = rebalances || eligible[index].includes(to) ||
      topicLeaders.get(source.topic)?.has(to) === true;
    return isInScope && !source.isFixed && source.leader >= 0 &&
      now.includes(to) &&
      totalShares[from] !== null && mayLead(index, to) &&
      (moved.has(index) || !layout.hasOfflineReplica(index));
  };
  for (const some of topics) {
    const counts = led.map(() => 0);
    for (const index of some) {
      counts[leaders[index]]++;
      topicLed[index] = counts;
    }
    if (some.length === 1) continue;
    spread(
      some,
      counts,
      equalShares(counts, (broker) => mayLead(some[0], broker)),
      mayReorder,
    );
  }
  // The totals are evened out only in ways that leave each topic as even as it is.
  spread(
    [...new Set([...indexes, ...topics.flat()])],
    led,
    totalShares,
    (index, from, to) => {
      const counts = topicLed[index];
      return counts === undefined
        ? eligible[index].includes(to)
        : mayReorder(index, from, to) && counts[from] > counts[to];
    },
  );
  for (const index of partitions.keys()) {
    const { now } = partitions[index];
    const leader = leaders[index];
    if (now[0] === leader) continue;
    partitions[index].now = [
      leader,
      ...now.filter((broker) => broker !== leader),
    ];
  }
}

/**
 * The brokers that may have been demoted, which leaves no mark. A demoted broker still leads its only
 * replicas and later topics, so each topic that has a partition for every broker is judged by itself.
 */
function demotedByTopic(layout: Layout): Map<string, ReadonlySet<number>> {
  const idleIn = (some: readonly Placed[]): Set<number> =>
    new Set(some.flatMap(({ before }) => before)).difference(
      new Set(some.map(({ before }) => before[0])),
    );
  const topics = [
    ...Map.groupBy(layout.partitions, ({ source }) => source.topic),
  ];
  const large = new Map(
    topics.filter(([, some]) =>
      some.length >= new Set(some.flatMap(({ before }) => before)).size
    )
      .map(([topic, some]) => [topic, idleIn(some)]),
  );
  const anywhere = new Set([
    ...idleIn(layout.partitions.filter(({ before }) => before.length > 1)),
    ...large.values().flatMap((idle) => idle),
  ]);
  return new Map(
    topics.map(([topic]) => [topic, large.get(topic) ?? anywhere]),
  );
}

/** An equal share for all live brokers that hold replicas. */
function leaderShares(
  { isOpen, held, brokers }: Layout,
  led: readonly number[],
): (Share | null)[] {
  return equalShares(
    led,
    (broker) =>
      isOpen[broker] && held[broker] > 0 && !brokers[broker].isInMaintenance,
  );
}

function equalShares(
  led: readonly number[],
  hasShare: (broker: number) => boolean,
): (Share | null)[] {
  const takes = led.map((_, broker) => hasShare(broker));
  const count = takes.filter((each) => each).length;
  const sum = led.reduce(
    (sum, each, broker) => takes[broker] ? sum + each : sum,
    0,
  );
  const share = { low: Math.floor(sum / count), high: Math.ceil(sum / count) };
  return takes.map((each) => each ? share : null);
}
