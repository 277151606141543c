// The bad days of combined nodes. Between faults, voters are added and removed, and volume
// snapshots are taken. What must hold:
//
//   always               no node stops, spins, or serves a second cluster; if health finds
//                        no problem, a write, an offset commit and a metadata change succeed
//   one node is broken   if the other voters are a majority, writes and offset commits
//                        resume well before a follower may lag out; no follower rejoins
//                        without fetching; replication leaves reserved space free
//   at quiet points      if health promises another failure, requests succeed without a node
//   most disks are full  the nodes restart, and deleting a topic frees space
//   once healed          health finds no problem; voters and in-sync replicas are equal; no
//                        acknowledged record is lost, and no loss is reported
//   several lost data    some disk has each acknowledged record that the fault left; a voter
//                        that loses a committed change has set its history aside

import { loadLazyModules } from "../../lazy_modules.ts";
import { check, type Scenario, type ScenarioRun } from "../scenario.ts";
import { CombinedNodes, type NodesShape } from "./combined_nodes.ts";
import {
  checkPromise,
  corruptBatch,
  corruptTree,
  cutAndObserve,
  cutPower,
  exhaustDisk,
  exhaustDisks,
  fillDisk,
} from "./half_broken.ts";
import { Rollbacks } from "./rollbacks.ts";

const ROUND_COUNT = 3;

type Fault = (nodes: CombinedNodes, rollbacks: Rollbacks) => Promise<void>;

/** Each fault with its weight. */
const FAULTS = {
  "blocked port": [2, (nodes) => cutAndObserve(nodes, "blocked port")],
  "blocked controller port": [
    2,
    (nodes) => cutAndObserve(nodes, "blocked controller port"),
  ],
  "one-way cut": [2, (nodes) => cutAndObserve(nodes, "one-way cut")],
  "filling disk": [1, fillDisk],
  "full disk": [1, exhaustDisk],
  "full disks": [1, exhaustDisks],
  "power cut": [1, cutPower],
  "corrupt batch": [1, corruptBatch],
  "corrupt tree": [1, corruptTree],
  "lost disks": [8, (_, rollbacks) => rollbacks.loseDisks()],
  "reused epochs": [2, (_, rollbacks) => rollbacks.reuseEpochs()],
} satisfies Record<string, readonly [number, Fault]>;
type FaultName = keyof typeof FAULTS;

const WEIGHTED_FAULTS = Object.entries(FAULTS).flatMap(([name, [weight]]) =>
  Array<FaultName>(weight).fill(name as FaultName)
);

/** What a test fixes for every seed. */
export interface BadNodesShape extends Partial<NodesShape> {
  readonly faults?: readonly FaultName[];
}

export const badNodesScenario: Scenario = {
  name: "bad-nodes",
  shows:
    "combined nodes that are half broken, empty or old end with one history, and health is true",
  run: (run) => runBadNodes(run),
};

export async function runBadNodes(
  run: ScenarioRun,
  shape: BadNodesShape = {},
): Promise<void> {
  await loadLazyModules();
  const { random } = run;
  const drawn = Array.from(
    { length: ROUND_COUNT },
    () => random.pick(WEIGHTED_FAULTS),
  );
  const { faults = drawn } = shape;
  const nodes = new CombinedNodes(run, {
    nodeCount: random.pick([3, 3, 3, 5]),
    isDynamic: random.chance(0.6),
    hasFastFailover: random.chance(0.85),
    comparesReplicas: faults.includes("corrupt batch"),
    ...shape,
  });
  const { world, client } = nodes;
  nodes.logger(`-- ${JSON.stringify(nodes.shape)}`);
  const rollbacks = new Rollbacks(nodes);
  await client.run(async () => {
    for (const id of world.ids) nodes.start(id);
    await nodes.heal();
    let hasLostDisks = false;
    for (const name of faults) {
      await operate(nodes, rollbacks);
      await FAULTS[name][1](nodes, rollbacks);
      await nodes.heal();
      const [loss] = await nodes.probe.takeLosses();
      hasLostDisks ||= name === "lost disks" || name === "reused epochs";
      check(
        loss === undefined || hasLostDisks || name === "corrupt batch",
        `A loss is reported without a destructive fault: ${loss?.message}`,
      );
      await checkPromise(nodes);
      await nodes.settle();
    }
    for (const id of world.ids) world.machine(id).crash("kill");
  });
}

/** What an operator does between faults. */
async function operate(
  nodes: CombinedNodes,
  rollbacks: Rollbacks,
): Promise<void> {
  const { random, world } = nodes;
  for (let left = 1 + random.below(4); left > 0; left--) {
    const step = random.pick(["save", "save", "voters", "voters", "restart"]);
    if (step === "save") await rollbacks.takeSnapshots();
    if (step === "voters" && nodes.shape.isDynamic) await changeVoters(nodes);
    if (step === "restart") {
      const id = world.leaderId()!;
      nodes.logger(`-- restart ${id}`);
      world.kill(id);
      nodes.start(id);
      await nodes.settle();
    }
    await nodes.probe.write(random.pick(world.ids));
  }
}

async function changeVoters(nodes: CombinedNodes): Promise<void> {
  const { world, voters } = nodes;
  const id = nodes.random.pick(world.ids);
  const isVoter = voters.includes(id);
  if (isVoter && voters.length === 1) return;
  nodes.logger(`-- ${isVoter ? "remove" : "add"} voter ${id}`);
  await (isVoter ? world.removeVoter(id, id) : world.addVoter(id, id));
  await nodes.settle();
}
