// Faults of one node that stays alive, or that loses power: cuts, a filling disk, corruption.

import { batchOf, produceOne } from "../../fixtures/broker_fixture.ts";
import { CONTROLLER_PORT } from "../../fixtures/kraft_world.ts";
import { PORT } from "../cluster/broker.ts";
import { check } from "../scenario.ts";
import {
  type CombinedNodes,
  RESERVE_BYTES,
  segmentPath,
} from "./combined_nodes.ts";
import { TOPIC } from "./node_probe.ts";

/** Less than `replica.lag.time.max.ms`, which is 30 s. */
export const RESUME_MS = 25_000;
/** By then the brokers have noticed a fault. */
const NOTICE_MS = 5000;
const LARGE_BYTES = 100_000;

export const CUTS = [
  "blocked port",
  "blocked controller port",
  "one-way cut",
] as const;
export type Cut = typeof CUTS[number];

/** A node, and those that a network fault separates from it. */
interface Target {
  readonly target: number;
  readonly peers: readonly number[];
}

/** Cuts a node off in part, until the next `heal`. */
export function cut(
  nodes: CombinedNodes,
  kind: Cut,
): Target & { readonly isOutgoing: boolean } {
  const { random, client: { net } } = nodes;
  const { target, peers } = pickTarget(nodes);
  const isOutgoing = random.chance(kind === "one-way cut" ? 0.5 : 0.2);
  nodes.logger(`-- ${kind}: ${target} ${isOutgoing ? "to" : "from"} ${peers}`);
  for (const id of peers) {
    const [from, to] = (isOutgoing ? [target, id] : [id, target])
      .map((id) => `n${id}`);
    if (kind === "one-way cut") net.partition(from, to, { isOneWay: true });
    else {
      net.blockPort(from, to, kind === "blocked port" ? PORT : CONTROLLER_PORT);
    }
  }
  return { target, peers, isOutgoing };
}

export async function cutAndObserve(
  nodes: CombinedNodes,
  kind: Cut,
): Promise<void> {
  const { voters, shape: { hasFastFailover } } = nodes;
  const { target, peers, isOutgoing } = cut(nodes, kind);
  if (!hasFastFailover && kind === "blocked port" && !isOutgoing) {
    await expectNoRejoin(nodes, target, peers);
  }
  const hasQuorum = kind === "blocked port" || survives(voters, target);
  await observe(nodes, target, hasFastFailover && hasQuorum);
  // Without heartbeats, health does not learn of every cut.
  if (hasFastFailover) await checkPromise(nodes, target);
}

/**
 * If health promises that the cluster survives another failure, kills a node, expects requests to
 * succeed, and starts the node again.
 *
 * @param broken A node through which no request is sent.
 */
export async function checkPromise(
  nodes: CombinedNodes,
  broken: number = -1,
): Promise<void> {
  const { random, world, probe } = nodes;
  if (await probe.promisedFailures(witness(nodes, broken)) === 0) return;
  const victim = random.pick([world.leaderId() ?? 1, random.pick(world.ids)]);
  const others = world.ids.filter((id) => id !== victim && id !== broken);
  nodes.logger(`-- health promises another failure: kill ${victim}`);
  world.kill(victim);
  const limitMs = nodes.nowMs + RESUME_MS;
  await nodes.until(async () => {
    const id = random.pick(others);
    const failed = (await probe.failingRequests(id)).join(", ");
    check(
      failed === "" || nodes.nowMs < limitMs,
      `Health promised another failure, but without node ${victim} these fail: ${failed}; ${
        probe.describe(id)
      }`,
    );
    return failed || null;
  });
  nodes.start(victim);
}

export async function fillDisk(nodes: CombinedNodes): Promise<void> {
  const { random, world } = nodes;
  const { target } = pickTarget(nodes);
  nodes.logger(`-- the disk of node ${target} fills`);
  const { disk } = world.machine(target);
  disk.capacityBytes = disk.usedBytes +
    RESERVE_BYTES * random.between(0.9, 1.5);
  await nodes.wait(1100);
  for (let i = 0; i < 12; i++) {
    await nodes.probe.write(witness(nodes, target), 20_000);
    const freeBytes = Math.round(disk.capacityBytes - disk.usedBytes);
    check(
      freeBytes > RESERVE_BYTES * 0.4,
      `Replication has left only ${freeBytes} bytes free on node ${target}`,
    );
  }
  await observe(nodes, target, true);
}

/** Another program takes every free byte at once. The node's voter may have no reserve left. */
export async function exhaustDisk(nodes: CombinedNodes): Promise<void> {
  const { voters } = nodes;
  const { target } = pickTarget(nodes);
  const hasReserve = nodes.random.chance(0.5);
  nodes.logger(
    `-- the disk of node ${target} is full (reserve: ${hasReserve})`,
  );
  const { disk } = nodes.world.machine(target);
  if (!hasReserve) {
    disk.writeFile("/data/coordinator/.reserve", new Uint8Array());
  }
  disk.capacityBytes = disk.usedBytes;
  await nodes.probe.failingRequests(witness(nodes, target));
  await observe(nodes, target, hasReserve || survives(voters, target));
}

/** Most or all disks are completely full, and some nodes restart. Deleting a topic must free space. */
export async function exhaustDisks(nodes: CombinedNodes): Promise<void> {
  const { random, world, probe } = nodes;
  const name = `large-${Math.round(nodes.nowMs)}`;
  const assignments = new Map([[0, world.ids]]);
  await world.broker(1).cluster.createTopic({ name, assignments });
  await nodes.wait(1000);
  await nodes.settle();
  const client = await world.connect(probe.partitionsOn(1, name)[0].leader);
  await produceOne(client, name, batchOf(["x".repeat(LARGE_BYTES)]));
  client.io.close();
  const spared = random.chance(0.3) ? random.pick(world.ids) : null;
  const full = world.ids.filter((id) => id !== spared);
  const restarted = full.filter(() => random.chance(0.4));
  nodes.logger(`-- the disks of ${full} are full; restart [${restarted}]`);
  for (const id of restarted) world.kill(id);
  const disks = full.map((id) => world.machine(id).disk);
  for (const disk of disks) disk.capacityBytes = disk.usedBytes;
  for (const id of restarted) nodes.start(id);
  await nodes.wait(NOTICE_MS);
  await nodes.until(() =>
    world.nodes.size === world.ids.length ? null : "a node does not start"
  );
  await nodes.checkHealth(random.pick(world.ids));
  await world.broker(random.pick(world.ids)).cluster.deleteTopic({ name });
  await nodes.until(() =>
    disks.some((disk) =>
        disk.paths().some((path) =>
          path.includes(name) && path.endsWith(".log")
        )
      )
      ? "the deleted topic still fills a disk"
      : null
  );
}

export async function cutPower(nodes: CombinedNodes): Promise<void> {
  const { world, voters } = nodes;
  const { target } = pickTarget(nodes);
  nodes.logger(`-- node ${target} loses power`);
  world.nodes.delete(target);
  nodes.copies.excuse(() => world.machine(target).crash("power"));
  const mustResume = nodes.shape.hasFastFailover && survives(voters, target);
  await observe(nodes, target, mustResume);
  world.machine(target).restart();
  nodes.start(target);
}

export async function corruptBatch(nodes: CombinedNodes): Promise<void> {
  const { random } = nodes;
  const { index, replicas } = random.pick(nodes.probe.partitionsOn(1));
  const id = random.pick(replicas);
  const { disk } = nodes.world.machine(id);
  const path = segmentPath(index);
  const position = random.below(disk.readFile(path).length);
  nodes.logger(`-- byte ${position} of ${path} changes on node ${id}`);
  disk.flipBit(path, position, random.below(8));
  await nodes.wait(15_000);
}

/** Changes a follower's tree outside any transaction, as bad memory would. */
export async function corruptTree(nodes: CombinedNodes): Promise<void> {
  const { world } = nodes;
  const id = witness(nodes, world.leaderId()!);
  nodes.logger(`-- the tree of node ${id} is corrupt`);
  const { guard } = world.controller(id)!.view!.peer!;
  const before = guard.mismatchCount;
  world.corruptTree(id);
  await nodes.settle();
  check(
    guard.mismatchCount > before,
    `Node ${id} replaced its tree in silence`,
  );
  check(
    world.controller(id)!.view!.store.tree.get("/brokers")!.version === 0,
    `The corrupt tree of node ${id} has replaced the others`,
  );
}

/** Whether the other voters are a majority. */
function survives(voters: readonly number[], target: number): boolean {
  return voters.filter((id) => id !== target).length > voters.length / 2;
}

function witness({ random, world }: CombinedNodes, target: number): number {
  return random.pick(world.ids.filter((id) => id !== target));
}

function pickTarget({ random, world, probe }: CombinedNodes): Target {
  const controllerId = world.nodes.get(1)?.running?.broker.cluster.image
    .controllerId;
  // The hardest case: the controller reaches a leader that its followers cannot reach.
  const apart = probe.partitionsOn(1).find(({ replicas }) =>
    !replicas.includes(controllerId!)
  );
  if (random.chance(0.5) && apart !== undefined && apart.leader >= 0) {
    return {
      target: apart.leader,
      peers: apart.replicas.filter((id) => id !== apart.leader),
    };
  }
  const target = random.pick(world.ids);
  const others = world.ids.filter((id) => id !== target);
  return {
    target,
    peers: random.pick([others, [random.pick(others)], others.slice(0, 2)]),
  };
}

/** Checks health against real requests, and that writes resume. */
async function observe(
  nodes: CombinedNodes,
  target: number,
  mustResume: boolean,
): Promise<void> {
  const { probe } = nodes;
  const limitMs = nodes.nowMs + RESUME_MS;
  await nodes.wait(NOTICE_MS);
  const expectResumed = async () => {
    for (;;) {
      const id = witness(nodes, target);
      if (await probe.write(id) && await probe.commitOffset(id)) return;
      check(
        nodes.nowMs < limitMs,
        `Writes have not resumed within ${RESUME_MS} ms: ${probe.describe(id)}`,
      );
      await nodes.wait(200);
    }
  };
  await Promise.all([
    nodes.checkHealth(witness(nodes, target)),
    mustResume && expectResumed(),
  ]);
}

async function expectNoRejoin(
  nodes: CombinedNodes,
  target: number,
  peers: readonly number[],
): Promise<void> {
  const { probe } = nodes;
  await nodes.wait(NOTICE_MS);
  await nodes.checkHealth(target);
  await probe.write(target);
  await nodes.wait(8000);
  for (let i = 0; i < 20; i++) {
    for (const { index, isr, leader } of probe.partitionsOn(target)) {
      check(
        leader !== target || !isr.some((id) => peers.includes(id)),
        `The ISR of ${TOPIC}-${index} is ${isr} without a fetch`,
      );
    }
    await nodes.wait(150);
  }
}
