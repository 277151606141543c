// The bad days of combined nodes: a node is alive but half broken, or several return empty
// or from old snapshots. What must hold:
//
//   one node is half broken   writes and offset commits resume, well before a follower may
//                             lag out; replication leaves half of the reserved space free
//   under any fault           if health finds no problem, a write, an offset commit and a
//                             metadata change succeed; no follower rejoins without fetching
//   once healed               health finds no problem; the in-sync replicas are equal; some
//                             disk has each acknowledged record, unless a fault destroyed it

import { OFFSETS_TOPIC } from "../../../coordinators/groups/group_coordinator.ts";
import { bytesEqual } from "../../../platform/base/bytes.ts";
import { sleep } from "../../../platform/host/host.ts";
import {
  CONTROLLER_PORT,
  KraftWorld,
  type Volume,
} from "../../fixtures/kraft_world.ts";
import { loadLazyModules } from "../../lazy_modules.ts";
import { type SimHost, simHost } from "../../sim/host.ts";
import type { SimRandom } from "../../sim/random.ts";
import { check, type Scenario, type ScenarioRun } from "../scenario.ts";
import { PORT } from "./broker.ts";
import { LastCopyChecker } from "./last_copy.ts";
import { NodeProbe, TOPIC } from "./node_probe.ts";

const ROUND_COUNT = 2;
const PARTITION_COUNT = 3;
const RESERVE_BYTES = 400_000;
/** Less than `replica.lag.time.max.ms`, which is 30 s. */
const RESUME_MS = 25_000;
/** By then the brokers have noticed a fault. */
const NOTICE_MS = 5000;
const HEALING_MS = 120_000;

const badNodeKinds = [
  "blocked port",
  "blocked controller port",
  "one-way cut",
  "filling disk",
  "corrupt batch",
  "old snapshots",
] as const;
type BadNodeKind = typeof badNodeKinds[number];

/** What a test fixes for every seed. */
export interface BadNodesShape {
  readonly faults?: readonly BadNodeKind[];
  readonly nodeCount?: number;
  readonly hasFastFailover?: boolean;
}

export const badNodesScenario: Scenario = {
  name: "bad-nodes",
  shows:
    "combined nodes that are half broken or old end with equal replicas, and health is true",
  run: (run) => runBadNodes(run),
};

export async function runBadNodes(
  run: ScenarioRun,
  shape: BadNodesShape = {},
): Promise<void> {
  await loadLazyModules();
  await new BadNodes(run, shape).run();
}

class BadNodes {
  readonly #logger: (line: string) => void;
  readonly #random: SimRandom;
  readonly #client: SimHost;
  readonly #world: KraftWorld;
  readonly #probe: NodeProbe;
  readonly #checker: LastCopyChecker;
  readonly #kinds: readonly BadNodeKind[];
  readonly #hasFastFailover: boolean;
  #failure: unknown = null;

  constructor(run: ScenarioRun, shape: BadNodesShape) {
    const random = this.#random = run.random.fork();
    this.#client = simHost(random.below(1e9), { name: "client" });
    this.#logger = (line) =>
      run.logger(`${Math.round(this.#client.loop.nowMs)} ${line}`);
    const roles = Array.from({
      length: shape.nodeCount ?? random.pick([3, 3, 5]),
    }, (_, index) => [index + 1, "broker,controller"] as const);
    const world = this.#world = new KraftWorld(
      this.#client,
      random.below(1e9),
      Object.fromEntries(roles),
    );
    this.#kinds = Array.from(
      { length: ROUND_COUNT },
      () => random.pick(shape.faults ?? badNodeKinds),
    );
    this.#hasFastFailover = shape.hasFastFailover ?? random.chance(0.85);
    world.onLine = this.#logger;
    world.settingsOf = () => ({
      "cluster.id": "same",
      "min.insync.replicas": 2,
      "log.retention.ms": -1,
      "log.dirs.min.free.bytes": RESERVE_BYTES,
      "metadata.recovery.timeout.ms": 10_000,
      "unclean.recovery.timeout.ms": 3000,
      "controller.fast.failover.enable": String(this.#hasFastFailover),
      ...!this.#hasFastFailover && { "replica.lag.time.max.ms": 4000 },
      // Otherwise it would hide a replica that joined with other records.
      "replica.check.interval.ms": this.#kinds.includes("corrupt batch")
        ? 5000
        : 0,
    });
    this.#probe = new NodeProbe(world);
    this.#checker = new LastCopyChecker(
      world.ids.map((id) => world.machine(id).disk),
      () => this.#probe.acknowledged,
    );
  }

  run(): Promise<void> {
    const world = this.#world;
    return this.#client.run(async () => {
      for (const id of world.ids) this.#start(id);
      await this.#until(
        () => world.nodes.size === world.ids.length,
        () => "started",
      );
      await world.untilSettled();
      const { cluster } = world.broker(1);
      await cluster.createTopic({
        name: TOPIC,
        partitionCount: PARTITION_COUNT,
        replicationFactor: 3,
      });
      await cluster.createTopic({
        name: OFFSETS_TOPIC,
        partitionCount: 1,
        replicationFactor: 3,
      });
      await this.#heal();
      for (const kind of this.#kinds) {
        await this.#strike(kind);
        await this.#heal();
      }
      for (const id of world.ids) world.machine(id).crash("kill");
    });
  }

  /** A node, and those that a network fault separates from it. */
  #pickTarget(): {
    readonly target: number;
    readonly peers: readonly number[];
  } {
    const random = this.#random;
    const { ids } = this.#world;
    const { controllerId } = this.#world.broker(1).cluster.image;
    // The hardest case: the controller reaches a leader that its followers cannot reach.
    const apart = this.#probe.partitionsOn(1).find(({ replicas }) =>
      !replicas.includes(controllerId)
    );
    if (apart !== undefined && random.chance(0.5)) {
      return {
        target: apart.leader,
        peers: apart.replicas.filter((id) => id !== apart.leader),
      };
    }
    const target = random.pick(ids);
    const others = ids.filter((id) => id !== target);
    return {
      target,
      peers: random.pick([others, [random.pick(others)], others.slice(0, 2)]),
    };
  }

  async #strike(kind: BadNodeKind): Promise<void> {
    const random = this.#random;
    const { net } = this.#client;
    const { target, peers } = this.#pickTarget();
    this.#logger(`-- ${kind} of ${target} (peers ${peers})`);
    switch (kind) {
      case "blocked port":
      case "blocked controller port":
        for (const id of peers) {
          net.blockPort(
            `n${id}`,
            `n${target}`,
            kind === "blocked port" ? PORT : CONTROLLER_PORT,
          );
        }
        if (!this.#hasFastFailover && kind === "blocked port") {
          await this.#expectNoRejoin(target, peers);
        }
        return await this.#observe(target);
      case "one-way cut": {
        const isOutgoing = random.chance(0.5);
        for (const id of peers) {
          const [from, to] = isOutgoing ? [target, id] : [id, target];
          net.partition(`n${from}`, `n${to}`, { isOneWay: true });
        }
        return await this.#observe(target);
      }
      case "filling disk":
        return await this.#fillDisk(target);
      case "corrupt batch":
        return await this.#corrupt();
      case "old snapshots":
        return await this.#restoreSnapshots();
    }
  }

  /** Checks health against real requests, and that writes resume. */
  async #observe(
    target: number,
    mustResume = this.#hasFastFailover,
  ): Promise<void> {
    const probe = this.#probe;
    const witness = () =>
      this.#random.pick(this.#world.ids.filter((id) => id !== target));
    const limitMs = this.#client.loop.nowMs + RESUME_MS;
    await this.#wait(NOTICE_MS);
    const expectResumed = async () => {
      for (
        let id = witness();
        !await probe.write(id) || !await probe.commitOffset(id);
        id = witness()
      ) {
        check(
          this.#client.loop.nowMs < limitMs,
          `Writes have not resumed within ${RESUME_MS} ms`,
        );
        await this.#wait(200);
      }
    };
    await Promise.all([
      this.#checkHealth(witness()),
      mustResume && expectResumed(),
    ]);
  }

  async #checkHealth(id: number): Promise<void> {
    const probe = this.#probe;
    if ((await probe.problems(id)).length > 0) return;
    const results = await Promise.all([
      probe.write(id),
      probe.commitOffset(id),
      probe.changeMetadata(id),
    ]);
    if (results.every(Boolean)) return;
    // The fault may have taken effect in between.
    const isHidden = (await probe.problems(id)).length === 0 &&
      !(await Promise.all([
        probe.write(id),
        probe.commitOffset(id),
        probe.changeMetadata(id),
      ])).every(Boolean);
    check(
      !isHidden,
      `Health finds no problem, but write, offset commit and metadata change give ${results}`,
    );
  }

  async #expectNoRejoin(
    leader: number,
    blocked: readonly number[],
  ): Promise<void> {
    const probe = this.#probe;
    await this.#wait(NOTICE_MS);
    await this.#checkHealth(leader);
    await probe.write(leader);
    await this.#wait(8000);
    for (let i = 0; i < 20; i++) {
      for (
        const { index, isr } of probe.partitionsOn(leader).filter((each) =>
          each.leader === leader
        )
      ) {
        check(
          !isr.some((id) => blocked.includes(id)),
          `The ISR of ${TOPIC}-${index} is ${isr} without a fetch`,
        );
      }
      await this.#wait(150);
    }
  }

  async #fillDisk(target: number): Promise<void> {
    const { disk } = this.#world.machine(target);
    disk.capacityBytes = disk.usedBytes +
      RESERVE_BYTES * this.#random.between(0.9, 1.5);
    const witness = target % this.#world.ids.length + 1;
    await this.#wait(1100);
    for (let i = 0; i < 12; i++) {
      await this.#probe.write(witness, 20_000);
      const freeBytes = disk.capacityBytes - disk.usedBytes;
      check(
        freeBytes > RESERVE_BYTES * 0.4,
        `Replication has left only ${
          Math.round(freeBytes)
        } bytes free on node ${target}`,
      );
    }
    await this.#observe(target, true);
  }

  async #corrupt(): Promise<void> {
    const { index, replicas } = this.#random.pick(this.#probe.partitionsOn(1));
    const { disk } = this.#world.machine(this.#random.pick(replicas));
    const path = segmentPath(index);
    disk.flipBit(
      path,
      this.#random.below(disk.readFile(path).length),
      this.#random.below(8),
    );
    await this.#wait(15_000);
  }

  /** A majority that starts in the same order as after its snapshots uses the same epochs again. */
  async #restoreSnapshots(): Promise<void> {
    const random = this.#random;
    const world = this.#world;
    const order = world.ids.map((id) => ({ id, rank: random.next() })).sort((
      a,
      b,
    ) => a.rank - b.rank).map(({ id }) => id);
    const first = order.slice(0, Math.floor(order.length / 2) + 1);
    const isCold = random.chance(0.7);
    const startAll = async (order: readonly number[], writeCount: number) => {
      for (const [place, id] of order.entries()) {
        if (place === first.length) {
          await this.#wait(8000);
          for (let i = 0; i < writeCount; i++) {
            await this.#probe.write(order[0]);
          }
        }
        this.#start(id);
      }
      await this.#heal();
    };
    if (isCold) { for (const id of order.toReversed()) await world.stop(id); }
    const volumes = new Map<number, Volume>(
      order.map((id) => [id, world.snapshot(id)]),
    );
    if (isCold) {
      for (const id of order) world.kill(id);
      await startAll(order, 0);
    }
    for (let left = random.below(6); left > 0; left--) {
      await this.#probe.write(order[0]);
    }
    const isClassic = random.chance(0.6);
    this.#checker.excuse(() => {
      for (const id of order) {
        world.kill(id);
        const usual = first.includes(id) ? "old" : "intact";
        const fate = isClassic ? usual : random.pick(
          id === order[0] ? ["old", "intact"] : ["old", "intact", "empty"],
        );
        this.#logger(`-- node ${id} will return ${fate}`);
        if (fate === "old") world.restore(id, volumes.get(id)!);
        if (fate === "empty") world.wipe(id);
      }
    });
    await startAll(
      isClassic ? order : random.pick([order, order.toReversed()]),
      1 + random.below(8),
    );
  }

  /** Ends all faults, waits until health finds no problem, and compares the replicas. */
  async #heal(): Promise<void> {
    const world = this.#world;
    const probe = this.#probe;
    this.#client.net.heal();
    for (const id of world.ids) world.machine(id).disk.capacityBytes = Infinity;
    this.#logger("-- healed");
    let problems: readonly string[] = [];
    let calmCount = 0;
    // Twice in a row, because a metadata recovery may be about to begin.
    await this.#until(async () => {
      problems = world.nodes.size < world.ids.length
        ? ["not all nodes have started"]
        : await probe.problems(1);
      calmCount = problems.length === 0 && await probe.write(1)
        ? calmCount + 1
        : 0;
      await this.#wait(700);
      return calmCount === 2;
    }, () => `healthy (${problems.join("; ")})`);
    for (const { index, isr } of probe.partitionsOn(1)) {
      const [first, ...others] = isr.map((id) =>
        world.machine(id).disk.readFile(segmentPath(index))
      );
      check(
        others.every((bytes) => bytesEqual(bytes, first)),
        `The in-sync replicas ${isr} of ${TOPIC}-${index} differ`,
      );
    }
    this.#checker.expectAllHeld();
  }

  #start(id: number): void {
    const isAlive = this.#world.machine(id).lifeTeller;
    this.#world.start([id]).then(async () => {
      const { node, running } = this.#world.nodes.get(id)!;
      throw await Promise.race([node.failed, running!.failed]);
    }).catch((error) => {
      if (isAlive()) this.#failure ??= error;
    });
  }

  async #wait(durationMs: number): Promise<void> {
    await sleep(this.#client.host.clock, durationMs);
    if (this.#failure !== null) throw this.#failure;
  }

  async #until(
    condition: () => boolean | Promise<boolean>,
    state: () => string,
  ): Promise<void> {
    const limitMs = this.#client.loop.nowMs + HEALING_MS;
    while (!await condition()) {
      check(
        this.#client.loop.nowMs < limitMs,
        `The cluster is not ${state()} after ${HEALING_MS} ms`,
      );
      await this.#wait(100);
    }
  }
}

function segmentPath(partition: number): string {
  return `/data/${TOPIC}-${partition}/00000000000000000000.log`;
}
