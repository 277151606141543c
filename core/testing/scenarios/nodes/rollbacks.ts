// Faults in which nodes return empty or from old volume snapshots.

import type { Volume } from "../../fixtures/kraft_world.ts";
import { check } from "../scenario.ts";
import type { CombinedNodes } from "./combined_nodes.ts";
import { cut, CUTS } from "./half_broken.ts";

/** After this, a change is known to be committed, and is in the brokers' copies. */
const QUIET_MS = 1200;

/** A snapshot, and the marks in its metadata. */
interface Saved {
  readonly volume: Volume;
  readonly marks: readonly string[];
}

/** With what a node returns. */
type Fate = "intact" | "empty" | Saved;

export class Rollbacks {
  readonly #nodes: CombinedNodes;
  /** Oldest first; each has every node. */
  #snapshots: ReadonlyMap<number, Saved>[] = [];
  #count = 0;

  constructor(nodes: CombinedNodes) {
    this.#nodes = nodes;
  }

  /** Takes a snapshot of every running node. */
  async takeSnapshots(): Promise<void> {
    await this.#mark();
    this.#save(this.#marksOf(1));
  }

  /** Any nodes go down, and return in any order, sometimes into a network with a cut. */
  async loseDisks(): Promise<void> {
    const nodes = this.#nodes;
    const { random, world, probe } = nodes;
    await this.#mark();
    const down = this.#shuffledIds().filter(() => random.chance(0.8));
    const fates = new Map(down.map((id) => {
      const saved = this.#snapshots.length > 0
        ? random.pick(this.#snapshots).get(id)!
        : "intact";
      return [id, random.pick<Fate>(["intact", "empty", saved, saved])];
    }));
    await this.#bringBack(fates, async () => {
      if (random.chance(0.25)) cut(nodes, random.pick(CUTS));
      for (const id of down) {
        nodes.logger(`-- start ${id}`);
        nodes.start(id);
        await nodes.wait(random.pick([0, 300, 3000, 9000]));
        // A node that serves takes changes, so that the histories differ.
        world.controller(id)?.znodes
          .create(`/change-${++this.#count}`, null, "persistent")
          .catch(() => {});
        await probe.write(id);
      }
    });
  }

  /** A majority that starts in the same order as after its snapshots uses the same epochs again. */
  async reuseEpochs(): Promise<void> {
    const nodes = this.#nodes;
    const { random, world, probe } = nodes;
    const order = this.#shuffledIds();
    const majority = order.slice(0, Math.floor(order.length / 2) + 1);
    const startAll = async (writeCount: number) => {
      for (const id of order) {
        if (id === order[majority.length]) {
          await nodes.wait(8000);
          for (let i = 0; i < writeCount; i++) await probe.write(order[0]);
        }
        nodes.logger(`-- start ${id}`);
        nodes.start(id);
      }
    };
    await this.#mark();
    const marks = this.#marksOf(1);
    const isCold = random.chance(0.7);
    // Without a majority of voters, a controlled shutdown waits for its timeout.
    if (isCold) { for (const id of order.toReversed()) await world.stop(id); }
    const saved = this.#save(marks);
    if (isCold) {
      for (const id of order) world.kill(id);
      await startAll(0);
      await nodes.heal();
    }
    for (let left = random.below(6); left > 0; left--) {
      await probe.write(order[0]);
    }
    await this.#mark();
    await this.#bringBack(
      new Map(order.map((
        id,
      ) => [id, majority.includes(id) ? saved.get(id)! : "intact"])),
      () => startAll(1 + random.below(8)),
    );
  }

  /** Kills nodes and changes their disks. Once they are back, no change is lost in silence. */
  async #bringBack(
    fates: ReadonlyMap<number, Fate>,
    startAll: () => Promise<void>,
  ): Promise<void> {
    const nodes = this.#nodes;
    const { world } = nodes;
    const held = new Map(world.ids.map((id) => [id, this.#marksOf(id)]));
    nodes.copies.excuse(() => {
      for (const [id, fate] of fates) {
        world.kill(id);
        const name = typeof fate === "string"
          ? fate
          : `as of ${fate.marks.at(-1)}`;
        nodes.logger(`-- node ${id} will return ${name}`);
        if (fate === "intact") continue;
        if (fate === "empty") world.wipe(id);
        else world.restore(id, fate.volume);
        held.set(id, fate === "empty" ? [] : fate.marks);
      }
    });
    if (world.ids.every((id) => fates.get(id) === "empty")) {
      nodes.forgetCluster();
      this.#snapshots = [];
    }
    const lostCount =
      [...fates.values()].filter((fate) => fate !== "intact").length;
    const before = new Map(
      world.ids.map((id) => [id, this.#setAsideCount(id)]),
    );
    await startAll();
    // Each of two histories may have acknowledged records.
    if (lostCount > 1) nodes.excuseAcknowledged();
    await nodes.heal();
    const kept = this.#marksOf(1);
    for (const id of world.ids) {
      const isSetAside = this.#setAsideCount(id) > before.get(id)!;
      const lost = held.get(id)!.filter((mark) => !kept.includes(mark));
      check(
        lost.length === 0 || isSetAside,
        `Node ${id} lost ${lost} in silence`,
      );
      check(
        !isSetAside || lostCount > 0,
        `Node ${id} set its history aside without a reason`,
      );
    }
    await this.#createTopic();
  }

  #save(marks: readonly string[]): ReadonlyMap<number, Saved> {
    const { world, logger } = this.#nodes;
    logger(`-- snapshots as of ${marks.at(-1)}`);
    const saved = new Map(
      world.ids.map((id) => [id, { volume: world.snapshot(id), marks }]),
    );
    this.#snapshots.push(saved);
    return saved;
  }

  /** Commits a znode, which unlike a topic no metadata recovery brings back. */
  async #mark(): Promise<void> {
    const { world, random } = this.#nodes;
    await world.controller(random.pick(world.ids))!.znodes
      .create(`/mark-${++this.#count}`, null, "persistent");
    await this.#nodes.wait(QUIET_MS);
  }

  #marksOf(id: number): readonly string[] {
    const { tree } = this.#nodes.world.controller(id)!.view!.store;
    return [...tree.get("/")!.children!].filter((name) =>
      name.startsWith("mark-")
    );
  }

  #setAsideCount(id: number): number {
    return this.#nodes.world.machine(id).disk.paths().filter((path) =>
      path.endsWith("/reason")
    ).length;
  }

  /** The controller must be at work: a new topic gets a leader. */
  async #createTopic(): Promise<void> {
    const { world } = this.#nodes;
    await world.broker(1).cluster.createTopic({
      name: `t${++this.#count}`,
      assignments: new Map([[0, this.#shuffledIds().slice(0, 3)]]),
    });
    await this.#nodes.settle();
  }

  #shuffledIds(): number[] {
    const { world, random } = this.#nodes;
    return world.ids.map((id) => ({ id, rank: random.next() }))
      .sort((a, b) => a.rank - b.rank).map(({ id }) => id);
  }
}
