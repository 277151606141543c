import { SimRandom } from "../../testing/sim/random.ts";
import { type MoveGoal, planReassignment } from "./plan_reassignment.ts";

const random = new SimRandom(1);
const brokers = Array.from({ length: 50 }, (_, id) => ({
  id,
  place: `rack ${id % 3}`,
  isLive: true,
  spaceBytes: Infinity,
}));
/** More of them on brokers with low ids, and none on the last ten. */
const partitions = Array.from({ length: 10_000 }, (_, index) => {
  const chosen = new Set<number>();
  while (chosen.size < 3) chosen.add(Math.floor(random.next() ** 1.3 * 40));
  const replicas = [...chosen];
  return {
    topic: `topic-${index % 300}`,
    partition: Math.floor(index / 300),
    replicas,
    isr: replicas,
    leader: replicas[0],
    sizeBytes: Math.floor(random.next() ** 4 * 1e9),
  };
});
const ids = brokers.map(({ id }) => id);

const goals: { readonly [name: string]: MoveGoal } = {
  "even brokers": { holders: ids, replicationFactor: null, even: "all" },
  "half of them": {
    holders: ids.slice(25),
    replicationFactor: null,
    even: "all",
  },
  "one drained": {
    holders: ids.slice(1),
    replicationFactor: null,
    even: [],
  },
  "one added": { holders: ids, replicationFactor: null, even: [49] },
  "one replaced, with even topics": {
    holders: ids.slice(1),
    replicationFactor: null,
    even: [49],
    rebalances: true,
    evenTopics: true,
  },
  "a replica more": { holders: ids, replicationFactor: 4, even: [] },
};

for (const [name, goal] of Object.entries(goals)) {
  Deno.bench(`10,000 partitions, 50 brokers: ${name}`, { n: 3 }, () => {
    planReassignment(partitions, brokers, goal);
  });
}
