// Combined nodes of which any subset returns empty or from an old volume snapshot, in any
// order, while voters are added and removed, and a follower's tree is corrupted.
//
//   always         one cluster: no node serves another origin while one had the first
//   all are back   every node serves, with the same voters and an equal digest;
//                  metadata changes and writes with acks=all succeed
//   lost change    every node that had it has set its history aside
//   corrupt tree   the follower finds it, and no other node takes it
//   no rollback    nothing is set aside

import { originIn } from "../../broker/kraft/bootstrap.ts";
import { roleOf } from "../../ensemble/server/server_view.ts";
import { sleep } from "../../platform/host/host.ts";
import { batchOf, produceOne } from "../fixtures/broker_fixture.ts";
import {
  CONTROLLER_PORT,
  KraftWorld,
  type Volume,
} from "../fixtures/kraft_world.ts";
import { loadLazyModules } from "../lazy_modules.ts";
import { simHost } from "../sim/host.ts";
import { check, type Scenario, type ScenarioRun } from "./scenario.ts";

const ROUND_COUNT = 3;
/** Longer than a metadata recovery waits for a broker. */
const SETTLE_MS = 60_000;
/** After this, a change is known to be committed, and is in the brokers' copies. */
const QUIET_MS = 1200;

export const votersScenario: Scenario = {
  name: "voters",
  shows:
    "voters that return empty or old end with one history, and report a lost one",
  run: (run) => new VoterDays(run).run(),
};

/** A snapshot, and the marks in its metadata. */
interface Saved {
  readonly volume: Volume;
  readonly marks: string[];
}

class VoterDays {
  readonly #run: ScenarioRun;
  readonly #clients;
  readonly #world: KraftWorld;
  readonly #isDynamic: boolean;
  readonly #snapshots = new Map<number, Saved[]>();
  /** Of the cluster that any disk still has; 0 if none has one. */
  #originMs = 0;
  #failure: unknown = null;
  #count = 0;

  constructor(run: ScenarioRun) {
    const { random, logger } = this.#run = run;
    const ids = random.pick([[1, 2, 3], [1, 2, 3], [1, 2, 3, 4, 5]]);
    this.#isDynamic = random.chance(0.6);
    this.#clients = simHost(random.below(1e9), { name: "client" });
    const roles = Object.fromEntries(
      ids.map((id) => [id, "broker,controller" as const]),
    );
    const world = this.#world = new KraftWorld(
      this.#clients,
      random.below(1e9),
      roles,
    );
    world.onLine = (line) =>
      logger(`${Math.round(this.#clients.loop.nowMs)} ${line}`);
    world.settingsOf = () => ({
      "cluster.id": "same",
      "metadata.recovery.timeout.ms": 5000,
      "broker.session.timeout.ms": 3000,
      ...this.#isDynamic && {
        "controller.quorum.voters": "",
        "controller.quorum.bootstrap.servers": ids.map((id) =>
          `n${id}:${CONTROLLER_PORT}`
        ).join(),
      },
    });
  }

  async run(): Promise<void> {
    await loadLazyModules();
    const { ids } = this.#world;
    await this.#clients.run(async () => {
      for (const id of ids) this.#start(id);
      await this.#settle();
      for (let round = 0; round < ROUND_COUNT; round++) {
        await this.#work();
        await this.#badDay();
      }
      for (const id of ids) this.#world.machine(id).crash("kill");
    });
  }

  async #work(): Promise<void> {
    const { random } = this.#run;
    for (let left = 2 + random.below(3); left > 0; left--) {
      await this.#mark(random.pick(this.#world.ids));
      const step = random.pick([
        "snapshot",
        "snapshot",
        "voters",
        "voters",
        "restart",
        "rot",
      ]);
      if (step === "voters" && this.#isDynamic) await this.#changeVoters();
      if (step === "rot") await this.#rot();
      if (step === "restart") {
        const id = this.#world.leaderId()!;
        this.#run.logger(`-- restart ${id}`);
        this.#world.kill(id);
        this.#start(id);
        await this.#settle();
      }
      if (step !== "snapshot") continue;
      this.#run.logger("-- snapshots");
      for (const id of this.#world.ids) {
        const saved = {
          volume: this.#world.snapshot(id),
          marks: this.#marksOf(id),
        };
        this.#snapshots.set(id, [...this.#snapshots.get(id) ?? [], saved]);
      }
    }
    await this.#mark(random.pick(this.#world.ids));
  }

  async #changeVoters(): Promise<void> {
    const world = this.#world;
    const id = this.#run.random.pick(world.ids);
    const voters = world.controller(id)!.voters!;
    const isVoter = voters.some((voter) => voter.id === id);
    if (isVoter && voters.length === 1) return;
    this.#run.logger(`-- ${isVoter ? "remove" : "add"} voter ${id}`);
    await (isVoter ? world.removeVoter(id, id) : world.addVoter(id, id));
    await this.#settle();
  }

  /** Changes a follower's tree outside any transaction, as bad memory would. */
  async #rot(): Promise<void> {
    const world = this.#world;
    const id = this.#run.random.pick(
      world.ids.filter((id) => id !== world.leaderId()),
    );
    this.#run.logger(`-- the tree of node ${id} rots`);
    const { guard } = world.controller(id)!.view!.peer!;
    const before = guard.mismatchCount;
    world.corruptTree(id);
    await this.#settle();
    check(
      guard.mismatchCount > before,
      `Node ${id} replaced its tree in silence`,
    );
    check(
      world.controller(id)!.view!.store.tree.get("/brokers")!.version === 0,
      `The corrupt tree of node ${id} has replaced the others`,
    );
  }

  async #badDay(): Promise<void> {
    const { random, logger } = this.#run;
    const world = this.#world;
    const held = new Map(world.ids.map((id) => [id, this.#marksOf(id)]));
    const down = world.ids.filter(() => random.chance(0.8))
      .map((id) => ({ id, order: random.next() }))
      .sort((a, b) => a.order - b.order).map(({ id }) => id);
    const emptied = new Set<number>();
    let isRollback = false;
    for (const id of down) {
      world.kill(id);
      const saved = this.#snapshots.get(id);
      const fate = random.pick(
        saved ? ["intact", "empty", "old", "old"] : ["intact", "empty"],
      );
      logger(`-- node ${id} will return ${fate}`);
      if (fate === "empty") {
        world.wipe(id);
        held.set(id, []);
        emptied.add(id);
      } else if (fate === "old") {
        const { volume, marks } = random.pick(saved!);
        world.restore(id, volume);
        held.set(id, marks);
        isRollback = true;
      }
    }
    if (emptied.size === world.ids.length) {
      this.#originMs = 0;
      this.#snapshots.clear();
    }
    const before = new Map(
      world.ids.map((id) => [id, this.#setAsideCount(id)]),
    );
    for (const id of down) {
      logger(`-- start ${id}`);
      this.#start(id);
      await this.#pass(random.pick([0, 300, 3000, 9000]));
      // Whoever serves takes changes, so that the histories differ.
      world.nodes.get(id)?.node.controller?.znodes
        .create(`/change-${++this.#count}`, null, "persistent").catch(() => {});
    }
    await this.#settle();
    const kept = this.#marksOf(world.ids[0]);
    for (const id of world.ids) {
      const isSetAside = this.#setAsideCount(id) > before.get(id)!;
      const lost = held.get(id)!.filter((mark) => !kept.includes(mark));
      check(
        lost.length === 0 || isSetAside,
        `Node ${id} lost ${lost} in silence`,
      );
      // Empty voters can elect one that had fallen behind, or that had lost its vote.
      check(
        !isSetAside || isRollback || emptied.size > 0,
        `Node ${id} set its history aside without a reason`,
      );
    }
    await this.#write();
  }

  #start(id: number): void {
    const isAlive = this.#world.machine(id).lifeTeller;
    const fail = (error: unknown) => {
      if (isAlive()) this.#failure ??= error;
    };
    this.#world.start([id]).then(async () => {
      const { node, running } = this.#world.nodes.get(id)!;
      throw await Promise.race([node.failed, running!.failed]);
    }).catch(fail);
  }

  /** Commits a znode, which unlike a topic no metadata recovery brings back. */
  async #mark(id: number): Promise<void> {
    await this.#world.controller(id)!.znodes.create(
      `/mark-${++this.#count}`,
      null,
      "persistent",
    );
    await this.#pass(QUIET_MS);
  }

  #marksOf(id: number): string[] {
    const { tree } = this.#world.controller(id)!.view!.store;
    return [...tree.get("/")!.children!].filter((name) =>
      name.startsWith("mark-")
    );
  }

  #setAsideCount(id: number): number {
    return this.#world.machine(id).disk.paths().filter((path) =>
      path.endsWith("/reason")
    ).length;
  }

  async #write(): Promise<void> {
    const world = this.#world;
    const name = `t${++this.#count}`;
    const [leader] = world.ids;
    await world.broker(leader).cluster.createTopic({
      name,
      assignments: new Map([[0, world.ids]]),
    });
    await this.#settle();
    const { errorCode } = await produceOne(
      await world.connect(leader),
      name,
      batchOf([name]),
    );
    check(errorCode === 0, `A write to ${name} failed with ${errorCode}`);
  }

  /** Lets time pass, and checks what must always hold. */
  async #pass(durationMs: number): Promise<void> {
    for (let leftMs = durationMs; leftMs > 0; leftMs -= 100) {
      await sleep(this.#world.host.clock, 100);
      if (this.#failure !== null) throw this.#failure;
      for (const id of this.#world.nodes.keys()) {
        const originMs = originIn(this.#world.controller(id)!.view!.store.tree);
        this.#originMs ||= originMs;
        check(
          [0, this.#originMs].includes(originMs),
          `Node ${id} serves a second cluster`,
        );
      }
    }
  }

  async #settle(): Promise<void> {
    // Two calm moments in a row: a recovery or a reconfiguration may be about to begin.
    let calmCount = 0;
    for (let waitedMs = 0; calmCount < 2; waitedMs += 1000) {
      await this.#pass(1000);
      const problem = this.#problem();
      calmCount = problem === null ? calmCount + 1 : 0;
      check(
        problem === null || waitedMs < SETTLE_MS,
        `The cluster does not settle: ${problem}`,
      );
    }
  }

  #problem(): string | null {
    const world = this.#world;
    const states = new Set<string>();
    for (const id of world.ids) {
      if (!world.nodes.has(id)) return `node ${id} has not started`;
      const view = world.controller(id)!.view!;
      if (roleOf(view) === null) return `node ${id} has no leader`;
      const { tree } = view.store;
      if (originIn(tree) === 0) return "a recovery is in progress";
      states.add(`${tree.lastZxid} ${tree.digest} ${view.members()!.toText()}`);
      const { cluster: { image }, monitoring } = world.broker(id);
      if (monitoring.isStopping) return `broker ${id} restarts`;
      if (image.brokers.size < world.ids.length) {
        return `broker ${id} misses a broker`;
      }
      for (
        const { name, partitions: [{ leader, isr }] } of image.topics.values()
      ) {
        if (leader < 0 || isr.length < world.ids.length) {
          return `${name} has leader ${leader} and ISR ${isr}`;
        }
      }
    }
    return states.size === 1
      ? null
      : `the voters differ: ${[...states].join(" | ")}`;
  }
}
