// Plans for random clusters reach their goal with no more moves than necessary. The
// necessary number is computed independently, as a minimum-cost flow through the whole
// graph of partitions, failure domains and brokers.

import { deepEqual, equal, ok, throws } from "node:assert/strict";
import * as fc from "fast-check";
import { fairShares, placeLimit } from "./fair_shares.ts";
import {
  type MoveGoal,
  type MovePlan,
  type PlacedPartition,
  PlanError,
  type PlannedBroker,
  planReassignment,
} from "./plan_reassignment.ts";

interface TestCluster {
  readonly brokers: readonly PlannedBroker[];
  readonly partitions: readonly PlacedPartition[];
}

function broker(id: number, place = `m${id}`): PlannedBroker {
  return { id, place, isLive: true, spaceBytes: Infinity };
}

function partition(
  index: number,
  replicas: readonly number[],
  sizeBytes = 100,
): PlacedPartition {
  return {
    topic: "t",
    partition: index,
    replicas,
    isr: replicas,
    leader: replicas[0],
    sizeBytes,
  };
}

const clusters = fc.record({
  places: fc.array(fc.nat(3), { minLength: 3, maxLength: 7 }),
  factor: fc.integer({ min: 1, max: 3 }),
  partitions: fc.array(
    fc.record({ seed: fc.nat(), sizeBytes: fc.nat(1000) }),
    { minLength: 1, maxLength: 14 },
  ),
  /** Brokers from here on are new: they have nothing. */
  usedCount: fc.integer({ min: 3, max: 7 }),
}).map(({ places, factor, partitions, usedCount }): TestCluster => {
  const brokers = places.map((place, index) => broker(index + 1, `r${place}`));
  const used = Math.min(usedCount, brokers.length);
  return {
    brokers,
    partitions: partitions.map(({ seed, sizeBytes }, index) => {
      const first = seed % used;
      const step = 1 + Math.floor(seed / used) % (used - 1);
      const replicas = [first, (first + step) % used];
      const third = [...Array(used).keys()].find((id) =>
        !replicas.includes(id)
      )!;
      return partition(
        index,
        [...replicas, third].slice(0, factor).map((id) => id + 1),
        sizeBytes,
      );
    }),
  };
});

/** Where each partition is once the plan is done. */
function after(
  partitions: readonly PlacedPartition[],
  { moves }: MovePlan,
): (readonly number[])[] {
  return partitions.map(({ partition, replicas }) =>
    moves.find((move) => move.partition === partition)?.to ?? replicas
  );
}

function copies(
  partitions: readonly PlacedPartition[],
  lists: readonly (readonly number[])[],
): number {
  return partitions.reduce(
    (sum, { replicas }, index) =>
      sum + lists[index].filter((id) => !replicas.includes(id)).length,
    0,
  );
}

function placesOf(brokers: readonly PlannedBroker[]) {
  return [...Map.groupBy(brokers, ({ place }) => place)];
}

function sharesOf(
  brokers: readonly PlannedBroker[],
  lists: readonly (readonly number[])[],
) {
  const places = placesOf(brokers);
  const shares = fairShares(
    places.map(([, { length }]) => length),
    new Map(
      [...Map.groupBy(lists, ({ length }) => length)]
        .map(([factor, { length }]) => [factor, length]),
    ),
  );
  return new Map(
    places.flatMap(([, members], index) =>
      members.map(({ id }) => [id, shares[index]] as const)
    ),
  );
}

const UNEVEN = 1000;

/** The combined cost of imbalance and moves. */
function costOf(
  { brokers, partitions }: TestCluster,
  lists: readonly (readonly number[])[],
): number {
  let uneven = 0;
  for (const [id, { low, high }] of sharesOf(brokers, lists)) {
    const held = lists.filter((list) => list.includes(id)).length;
    uneven += Math.max(0, low - held, held - high);
  }
  return uneven * UNEVEN + copies(partitions, lists);
}

interface Arc {
  readonly to: number;
  readonly cost: number;
  capacity: number;
  readonly back: number;
}

/** The minimum of `costOf`, by a minimum-cost flow. */
function leastCost({ brokers, partitions }: TestCluster): number {
  const graph: Arc[][] = [];
  const node = () => graph.push([]) - 1;
  const arc = (from: number, to: number, capacity: number, cost: number) => {
    graph[from].push({ to, cost, capacity, back: graph[to].length });
    graph[to].push({
      to: from,
      cost: -cost,
      capacity: 0,
      back: graph[from].length - 1,
    });
  };
  const [source, sink] = [node(), node()];
  const lists = partitions.map(({ replicas }) => replicas);
  const nodes = new Map(brokers.map(({ id }) => [id, node()]));
  let missing = 0;
  for (const [id, { low, high }] of sharesOf(brokers, lists)) {
    arc(nodes.get(id)!, sink, low, -UNEVEN);
    missing += low;
    if (high > low) arc(nodes.get(id)!, sink, 1, 0);
    arc(nodes.get(id)!, sink, partitions.length, UNEVEN);
  }
  const places = placesOf(brokers);
  const sizes = places.map(([, { length }]) => length);
  for (const { replicas } of partitions) {
    const own = node();
    arc(source, own, replicas.length, 0);
    const limit = placeLimit(replicas.length, sizes);
    for (const [, members] of places) {
      const place = node();
      arc(own, place, limit, 0);
      for (const { id } of members) {
        arc(place, nodes.get(id)!, 1, replicas.includes(id) ? 0 : 1);
      }
    }
  }
  let cost = missing * UNEVEN;
  for (;;) {
    const distance = graph.map(() => Infinity);
    const last: ([number, Arc] | undefined)[] = [];
    distance[source] = 0;
    for (let isNew = true; isNew;) {
      isNew = false;
      graph.forEach((arcs, from) => {
        for (const each of arcs) {
          const through = distance[from] + each.cost;
          if (each.capacity === 0 || through >= distance[each.to]) continue;
          distance[each.to] = through;
          last[each.to] = [from, each];
          isNew = true;
        }
      });
    }
    if (distance[sink] === Infinity) return cost;
    cost += distance[sink];
    for (let to = sink; to !== source;) {
      const [from, each] = last[to]!;
      each.capacity--;
      graph[each.to][each.back].capacity++;
      to = from;
    }
  }
}

const ids = (brokers: readonly PlannedBroker[]) => brokers.map(({ id }) => id);

function isWhole(
  lists: readonly (readonly number[])[],
  holders: readonly number[],
) {
  return lists.every((list) =>
    new Set(list).size === list.length &&
    list.every((id) => holders.includes(id))
  );
}

/** The cheapest chain begins and ends with a move of the same partition. */
const CROSSING: TestCluster = {
  brokers: [1, 2, 0, 0, 1, 1, 0].map((rack, index) =>
    broker(index + 1, `r${rack}`)
  ),
  partitions: [[5, 4], [2, 5], [5, 3], [3, 4], [3, 5]].map((replicas, index) =>
    partition(index, replicas, 0)
  ),
};

Deno.test("brokers are balanced with the fewest moves, and replicas are in separate racks", async () => {
  await fc.assert(
    fc.property(clusters, (cluster) => {
      const { brokers, partitions } = cluster;
      const goal: MoveGoal = {
        holders: ids(brokers),
        replicationFactor: null,
        even: "all",
      };
      const plan = planReassignment(partitions, brokers, goal);
      const lists = after(partitions, plan);
      ok(isWhole(lists, ids(brokers)));
      equal(copies(partitions, lists), plan.copiedReplicas);
      const sizes = placesOf(brokers).map(([, { length }]) => length);
      for (const list of lists) {
        const limit = placeLimit(list.length, sizes);
        for (const [, members] of placesOf(brokers)) {
          const held = members.filter(({ id }) => list.includes(id)).length;
          ok(held <= limit, `${held} of ${list} in one rack`);
        }
      }
      equal(costOf(cluster, lists), leastCost(cluster));
      // Nothing is left to do.
      const done = partitions.map((each, index) =>
        partition(index, lists[index], each.sizeBytes)
      );
      equal(planReassignment(done, brokers, goal).copiedReplicas, 0);
      // The order of the input does not matter.
      deepEqual(
        planReassignment(partitions.toReversed(), brokers.toReversed(), goal),
        plan,
      );
    }),
    { numRuns: 500, examples: [[CROSSING]] },
  );
});

Deno.test("a drained broker gives up all its replicas, and no other broker does", async () => {
  await fc.assert(fc.property(clusters, fc.nat(), (cluster, chosen) => {
    const { brokers, partitions } = cluster;
    fc.pre(brokers.length > 3);
    const drained = brokers[chosen % brokers.length].id;
    const holders = ids(brokers).filter((id) => id !== drained);
    const plan = planReassignment(partitions, brokers, {
      holders,
      replicationFactor: null,
      even: [],
    });
    const lists = after(partitions, plan);
    ok(isWhole(lists, holders));
    const held = partitions.filter(({ replicas }) =>
      replicas.includes(drained)
    );
    equal(plan.copiedReplicas, held.length);
    equal(plan.moves.length, held.length);
  }));
});

Deno.test("a new broker is filled up to its share, from those that have more", async () => {
  await fc.assert(fc.property(clusters, ({ brokers, partitions }) => {
    const added = broker(99, "new");
    const all = [...brokers, added];
    const plan = planReassignment(partitions, all, {
      holders: ids(all),
      replicationFactor: null,
      even: [99],
    });
    const lists = after(partitions, plan);
    const { low } = sharesOf(all, lists).get(99)!;
    const held = lists.filter((list) => list.includes(99)).length;
    equal(held, low);
    equal(plan.copiedReplicas, low);
  }));
});

Deno.test("a new replication factor adds or drops replicas, and moves none", async () => {
  const factor = fc.integer({ min: 1, max: 3 });
  await fc.assert(
    fc.property(clusters, factor, ({ brokers, partitions }, wanted) => {
      const plan = planReassignment(partitions, brokers, {
        holders: ids(brokers),
        replicationFactor: wanted,
        even: [],
      });
      after(partitions, plan).forEach((list, index) => {
        const { replicas, leader } = partitions[index];
        equal(list.length, wanted);
        equal(
          replicas.filter((id) => list.includes(id)).length,
          Math.min(wanted, replicas.length),
        );
        ok(list.includes(leader));
      });
    }),
  );
});

Deno.test("leaders are spread by reordering the replica lists, which moves no data", () => {
  const brokers = [1, 2, 3].map((id) => broker(id));
  const partitions = [...Array(9).keys()].map((index) =>
    partition(index, [1, 2, 3])
  );
  const plan = planReassignment(partitions, brokers, {
    holders: [1, 2, 3],
    replicationFactor: null,
    even: "all",
  });
  equal(plan.copiedReplicas, 0);
  equal(plan.moves.length, 6);
  deepEqual(plan.brokers.map(({ after }) => after.leaders), [3, 3, 3]);
});

Deno.test("disks are not overfilled, and offline or out-of-sync replicas are dropped first", () => {
  const small = { ...broker(3), spaceBytes: 150 };
  const raised = planReassignment(
    [0, 1, 2, 3].map((index) => partition(index, [1])),
    [broker(1), broker(2), small],
    { holders: [1, 2, 3], replicationFactor: 2, even: [] },
  );
  deepEqual(raised.brokers.map(({ after }) => after.replicas), [4, 3, 1]);

  // Broker 1 leads, 2 is not in sync, 9 is offline.
  const behind = { ...partition(0, [2, 1, 3]), isr: [1, 3], leader: 1 };
  const lowered = planReassignment(
    [behind],
    [broker(1), broker(2), broker(3)],
    {
      holders: [1, 2, 3],
      replicationFactor: 2,
      even: [],
    },
  );
  deepEqual(lowered.moves.map(({ to }) => to), [[1, 3]]);
  const apart = [partition(0, [9, 1]), partition(1, [2, 9])];
  const plan = (holders: number[]) =>
    planReassignment(apart, [broker(1), broker(2), broker(3)], {
      holders,
      replicationFactor: null,
      even: [],
    }).moves.map(({ to }) => to.toSorted((a, b) => a - b));
  deepEqual(plan([1, 2, 3, 9]), []);
  deepEqual(plan([1, 2, 3]), [[1, 3], [1, 2]]);
});

Deno.test("an impossible plan is rejected with the partition's name", () => {
  const rejected = (brokers: PlannedBroker[], factor: number, text: RegExp) =>
    throws(
      () =>
        planReassignment([partition(7, [1])], brokers, {
          holders: ids(brokers),
          replicationFactor: factor,
          even: [],
        }),
      (error) => error instanceof PlanError && text.test(error.message),
    );
  rejected(
    [broker(1), broker(2)],
    3,
    /^t-7 needs 3 replicas, and there are only 2 brokers for them$/,
  );
  rejected(
    [broker(1), { ...broker(2), spaceBytes: 99 }],
    2,
    /^no broker has enough free space for t-7, 100 bytes$/,
  );
});

Deno.test("extra moves balance bytes only if the goal asks for it", () => {
  const brokers = [broker(1), broker(2)];
  const partitions = [1000, 1000, 1000, 1000, 1, 1, 1, 1].map((size, index) =>
    partition(index, [size > 1 ? 1 : 2], size)
  );
  const goal: MoveGoal = {
    holders: [1, 2],
    replicationFactor: null,
    even: "all",
  };
  equal(planReassignment(partitions, brokers, goal).copiedReplicas, 0);
  const plan = planReassignment(partitions, brokers, {
    ...goal,
    evenBytes: true,
  });
  equal(plan.copiedReplicas, 4);
  deepEqual(plan.brokers.map(({ after }) => after.bytes), [2002, 2002]);
});

Deno.test("balancing bytes keeps the replica counts, and makes no broker the fullest", async () => {
  await fc.assert(fc.property(clusters, ({ brokers, partitions }) => {
    const holders = brokers.map(({ id }) => id);
    const [plain, even] = [false, true].map((evenBytes) =>
      planReassignment(partitions, brokers, {
        holders,
        replicationFactor: null,
        even: "all",
        evenBytes,
      })
        .brokers.map(({ after }) => after)
    );
    deepEqual(
      even.map((each) => each.replicas),
      plain.map((each) => each.replicas),
    );
    const most = Math.max(...plain.map(({ bytes }) => bytes));
    ok(even.every(({ bytes }) => bytes <= most));
  }));
});

Deno.test("with fewer racks than replicas, the replicas are on separate nodes", () => {
  // Two brokers on each of four nodes; the first node has a rack to itself.
  const nodeOf = (id: number) => Math.ceil(id / 2);
  const all = [1, 2, 3, 4, 5, 6, 7, 8];
  const brokers = all.map((id) => ({
    ...broker(id, nodeOf(id) === 1 ? "a" : "b"),
    node: `n${nodeOf(id)}`,
  }));
  const goals: [readonly number[], Partial<MoveGoal>][] = [
    [[1, 3, 5], { holders: all.filter((id) => id !== 5) }],
    [[1, 3, 5], { even: [2, 4] }],
    [[1, 3, 5], { even: "all", evenBytes: true }],
    [[1, 3, 4], { even: "all" }],
    [[1], { replicationFactor: 3 }],
    [[1, 3, 4, 5], { replicationFactor: 3 }],
  ];
  for (const [replicas, goal] of goals) {
    const partitions = Array.from(
      { length: 12 },
      (_, index) => partition(index, replicas, 100 * index),
    );
    const plan = planReassignment(partitions, brokers, {
      holders: all,
      replicationFactor: null,
      even: [],
      ...goal,
    });
    for (const ids of after(partitions, plan)) {
      equal(new Set(ids.map(nodeOf)).size, 3, `${replicas} became ${ids}`);
      ok(ids.some((id) => nodeOf(id) === 1), "both racks are used");
    }
  }
});

Deno.test("filling new brokers keeps the preferred leader of a partition that does not move", () => {
  const ids = [1, 2, 3, 4];
  const partitions = [
    partition(0, [1, 2], 200),
    partition(1, [2, 1], 500),
    partition(2, [2, 1], 300),
  ];
  const plan = planReassignment(partitions, ids.map((id) => broker(id)), {
    holders: ids,
    replicationFactor: null,
    even: [3, 4],
  });
  deepEqual(after(partitions, plan), [[1, 2], [4, 3], [2, 1]]);
});

Deno.test("a new broker leads its share of each topic, and no more replicas move for that", async () => {
  const topics = fc.array(
    fc.record({
      count: fc.integer({ min: 1, max: 50 }),
      sizeBytes: fc.constantFrom(0, 100, 1e9),
    }),
    { minLength: 1, maxLength: 6 },
  );
  await fc.assert(
    fc.property(topics, (topics) => {
      const partitions = topics.flatMap(({ count, sizeBytes }, topic) =>
        Array.from({ length: count }, (_, index) => ({
          ...partition(
            index,
            [0, 1, 2].map((place) => (topic + index + place) % 3 + 1),
            sizeBytes,
          ),
          topic: `t${topic}`,
        }))
      );
      // A broker that leads nothing counts as demoted.
      fc.pre(new Set(partitions.map(({ leader }) => leader)).size === 3);
      const holders = [1, 2, 3, 4];
      const [plain, plan] = [false, true].map((evenTopics) =>
        planReassignment(partitions, holders.map((id) => broker(id)), {
          holders,
          replicationFactor: null,
          even: [4],
          evenTopics,
        })
      );
      equal(plan.copiedReplicas, plain.copiedReplicas);
      for (
        const [name, some] of Map.groupBy(partitions, ({ topic }) => topic)
      ) {
        const lists = after(some, {
          ...plan,
          moves: plan.moves.filter(({ topic }) => topic === name),
        });
        const led = holders.map((id) =>
          lists.filter(([first]) => first === id).length
        );
        ok(Math.max(...led) - Math.min(...led) <= 1, `${name}: ${led}`);
      }
    }),
    { numRuns: 200, seed: 1 },
  );
});

Deno.test("balancing leaves a partition without a leader where it is", () => {
  const partitions = [0, 1, 2, 3].map((index) => ({
    ...partition(index, [1, 9]),
    leader: -1,
    isr: [9],
  }));
  for (const even of ["all", [2]] as const) {
    const goal = { holders: [1, 2, 9], replicationFactor: null, even };
    equal(
      planReassignment(partitions, [broker(1), broker(2)], goal).copiedReplicas,
      0,
    );
  }
});

Deno.test("even topics give no leader back to a demoted broker", () => {
  const partitions = [
    ...Array.from(
      { length: 12 },
      (_, index) => partition(index, index % 2 ? [1, 2, 3] : [2, 1, 3]),
    ),
    { ...partition(0, [3]), topic: "single" },
  ];
  const holders = [1, 2, 3, 4];
  const { moves } = planReassignment(
    partitions,
    holders.map((id) => broker(id)),
    {
      holders,
      replicationFactor: null,
      even: [4],
      evenTopics: true,
    },
  );
  ok(moves.some(({ to }) => to[0] === 4));
  deepEqual(moves.filter(({ to }) => to[0] === 3), []);
});
