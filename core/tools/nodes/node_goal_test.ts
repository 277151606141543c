// Properties: adding, removing or replacing a broker leaves unrelated partitions alone. With `--rebalance`, it
// ends with racks that health accepts and with even leaders, and copies no more replicas than that needs.

import { deepEqual, equal, ok } from "node:assert/strict";
import * as fc from "fast-check";
import {
  type MovePlan,
  type PlacedPartition,
  planReassignment,
} from "../../replication/planner/plan_reassignment.ts";
import { faultTolerance } from "../health/fault_tolerance.ts";
import { nodeChangeGoal } from "./node_goal.ts";

const RUNS = { numRuns: 300, seed: Number(Deno.env.get("KQ_SEED") ?? 1) };

interface Change {
  /** By broker id. The last broker is the new one, and a removal takes out broker 0. */
  readonly racks: readonly number[];
  readonly topics: readonly {
    count: number;
    factor: number;
    sizeBytes: number;
  }[];
  readonly kind: "add" | "remove" | "replace";
}

const changes: fc.Arbitrary<Change> = fc.record({
  racks: fc.array(fc.nat(3), { minLength: 4, maxLength: 7 }),
  topics: fc.array(
    fc.record({
      count: fc.oneof(
        fc.integer({ min: 1, max: 3 }),
        fc.integer({ min: 4, max: 30 }),
      ),
      factor: fc.integer({ min: 1, max: 4 }),
      sizeBytes: fc.constantFrom(0, 100, 1e9),
    }),
    { minLength: 1, maxLength: 8 },
  ),
  kind: fc.constantFrom("add", "remove", "replace"),
});

interface Outcome {
  readonly holders: readonly number[];
  readonly before: readonly PlacedPartition[];
  readonly after: readonly PlacedPartition[];
  readonly plan: MovePlan;
}

/** The topics start in round-robin order, which ignores the racks. */
function run({ racks, topics, kind }: Change, rebalances: boolean): Outcome {
  const newId = racks.length - 1;
  const holders = [...racks.keys()].slice(
    kind === "add" ? 0 : 1,
    kind === "remove" ? -1 : undefined,
  );
  let next = 0;
  // A broker that leads no replicated partition would count as demoted.
  const before = [...topics, { count: newId, factor: 2, sizeBytes: 0 }].flatMap(
    ({ count, factor, sizeBytes }, topic) =>
      Array.from({ length: count }, (_, partition) => {
        const leader = next++ % newId;
        const replicas = Array.from({
          length: Math.min(factor, newId, holders.length),
        }, (_, at) => (leader + at) % newId);
        return {
          topic: `t${topic}`,
          partition,
          replicas,
          isr: replicas,
          leader,
          sizeBytes,
        };
      }),
  );
  const plan = planReassignment(
    before,
    racks.map((rack, id) => ({
      id,
      place: `${rack}`,
      isLive: true,
      spaceBytes: Infinity,
    })),
    nodeChangeGoal(holders, kind === "remove" ? [] : [newId], rebalances),
  );
  const after = before.map((each) => ({
    ...each,
    replicas:
      plan.moves.find(({ topic, partition }) =>
        topic === each.topic && partition === each.partition
      )?.to ?? each.replicas,
  }));
  return { holders, before, after, plan };
}

function subsets(ids: readonly number[], size: number): number[][] {
  return size === 0
    ? [[]]
    : ids.flatMap((id, at) =>
      subsets(ids.slice(at + 1), size - 1).map((rest) => [id, ...rest])
    );
}

function ledBy(partitions: readonly PlacedPartition[], id: number): number {
  return partitions.filter(({ replicas }) => replicas[0] === id).length;
}

const THIRD_RACK: Change = {
  racks: [0, 2, 2, 1],
  topics: [{ count: 12, factor: 3, sizeBytes: 0 }, {
    count: 6,
    factor: 2,
    sizeBytes: 0,
  }],
  kind: "add",
};

Deno.test("a rebalance separates racks as far as possible, with no needless copy", async () => {
  await fc.assert(
    fc.property(changes, (change) => {
      const { racks } = change;
      const newId = racks.length - 1;
      const { holders, before, after, plan } = run(change, true);
      const { sharingDomain } = faultTolerance({
        brokers: holders.map((id) => ({
          id,
          host: `b${id}`,
          port: 9092,
          rack: `${racks[id]}`,
        })),
        voters: [],
        partitions: after.map((each) => ({
          ...each,
          isr: each.replicas,
          leaderEpoch: 0,
          eligibleLeaderReplicas: [],
          lastKnownEligibleLeaderReplicas: [],
          offlineReplicas: [],
          error: null,
        })),
        minInSync: new Map(),
      });
      deepEqual(sharingDomain, []);
      const sharedPairs = (ids: readonly number[]): number =>
        subsets(ids, 2).filter(([a, b]) => racks[a] === racks[b]).length;
      let fillCount = 0;
      for (const [index, { replicas }] of after.entries()) {
        const old = before[index].replicas;
        const choices = subsets(holders, old.length);
        ok(choices.some((each) => `${each}` === `${replicas.toSorted()}`));
        equal(sharedPairs(replicas), Math.min(...choices.map(sharedPairs)));
        const copies = (ids: readonly number[]): number =>
          ids.filter((id) => !old.includes(id)).length;
        const needed = Math.min(
          ...choices.filter((each) =>
            sharedPairs(each) === sharedPairs(replicas)
          ).map(copies),
        );
        fillCount += copies(replicas) - needed;
      }
      // The only other copies are those that give the new broker its share.
      const held = plan.brokers.map(({ after }) => after.replicas);
      ok(fillCount <= held[newId], `${fillCount} copies for ${held}`);
      ok(
        fillCount === 0 || held[newId] <= Math.max(...held.slice(0, -1)),
        `${held}`,
      );
    }),
    { ...RUNS, examples: [[THIRD_RACK]] },
  );
});

Deno.test("after a rebalance, no other leader would make a topic or the cluster more even", async () => {
  await fc.assert(
    fc.property(changes, (change) => {
      const { after } = run(change, true);
      for (const some of Map.groupBy(after, ({ topic }) => topic).values()) {
        for (const { topic, replicas: [leader, ...followers] } of some) {
          for (const id of followers) {
            const gap = ledBy(some, leader) - ledBy(some, id);
            ok(
              gap <= 1,
              `${topic}: broker ${leader} leads ${gap} more than ${id}`,
            );
            ok(
              gap < 1 || ledBy(after, leader) - ledBy(after, id) <= 1,
              `${topic}: the totals of ${leader} and ${id}`,
            );
          }
        }
      }
    }),
    RUNS,
  );
});

Deno.test("without racks, a rebalanced topic's leader counts differ by at most one", async () => {
  await fc.assert(
    fc.property(changes, (change) => {
      const { holders, after } = run({
        ...change,
        racks: [...change.racks.keys()],
      }, true);
      for (const some of Map.groupBy(after, ({ topic }) => topic).values()) {
        const led = holders.map((id) => ledBy(some, id));
        ok(
          some[0].replicas.length === 1 ||
            Math.max(...led) - Math.min(...led) <= 1,
          `${some[0].topic}: ${led}`,
        );
      }
    }),
    RUNS,
  );
});

Deno.test("by default, a node change leaves unrelated replicas and leaders alone", async () => {
  await fc.assert(
    fc.property(changes, (change) => {
      const newId = change.racks.length - 1;
      const { holders, after, plan } = run(change, false);
      const joined = new Set(
        after.filter(({ replicas }) => replicas.includes(newId)).map((
          { topic },
        ) => topic),
      );
      for (const { topic, from, to } of plan.moves) {
        const text = `${topic}: ${from} to ${to}`;
        const lost = from.filter((id) => !holders.includes(id));
        const copies = to.filter((id) => id !== newId && !from.includes(id));
        ok(copies.length <= lost.length, text);
        if (joined.has(topic)) continue;
        ok(lost.length > 0, text);
        ok(to[0] === from[0] || !to.includes(from[0]), text);
      }
    }),
    RUNS,
  );
});

Deno.test("by default, a broker in a new rack takes the replicas that share a rack", () => {
  const { after } = run({
    ...THIRD_RACK,
    topics: THIRD_RACK.topics.slice(0, 1),
  }, false);
  for (const { replicas } of after.filter(({ topic }) => topic === "t0")) {
    equal(new Set(replicas.map((id) => THIRD_RACK.racks[id])).size, 3);
  }
});
