// What befalls a simulated cluster: faults drawn by chance from those that a run
// allows, each undone after a while.

import type { SimNet } from "../../sim/net.ts";
import type { SimRandom } from "../../sim/random.ts";
import type { ClusterBroker } from "./broker.ts";

export const clusterFaultKinds = [
  "kill",
  "power",
  "cut by disk",
  "stop",
  "cut off",
  "one way",
  "no coordinator",
  "slow",
  "reset",
  "held for dead",
  "stall",
  "disk error",
  "disk full",
  "disk hang",
  "all down",
] as const;
export type ClusterFaultKind = typeof clusterFaultKinds[number];

interface ClusterFaultsOptions {
  readonly random: SimRandom;
  readonly net: SimNet;
  readonly brokers: readonly ClusterBroker[];
  /** Nodes of the coordinator and of clients. */
  readonly coordinator: string;
  readonly clients: readonly string[];
  readonly kinds: readonly ClusterFaultKind[];
  /** Whether what is acknowledged is on the disk, so that any power cut is survived. */
  readonly isFlushing: boolean;
  /** Waits a while for all partitions to be led and in sync; says whether they are. */
  readonly untilWell: () => Promise<boolean>;
  readonly logger: (line: string) => void;
  /** Runs something after a while. */
  readonly later: (delayMs: number, run: () => void) => void;
}

/** Injects random faults into a simulated cluster and undoes each after a while. */
export class ClusterFaults {
  readonly #options: ClusterFaultsOptions;

  constructor(options: ClusterFaultsOptions) {
    this.#options = options;
  }

  /** One fault, now; a power cut may have to wait for a good moment. */
  async strike(): Promise<void> {
    const { random, kinds, brokers, logger, isFlushing } = this.#options;
    const kind = random.pick(kinds);
    const up = brokers.filter(({ isDown }) => !isDown);
    if (up.length === 0) return;
    const target = random.pick(up);
    logger(`-- ${kind} ${target.name}`);
    switch (kind) {
      case "kill":
        return target.crash("kill");
      case "power":
        if (await this.#mayLose(target)) target.crash("power");
        return;
      case "cut by disk":
        if (isFlushing) target.sim.disk.crashAtCall(1 + random.below(60));
        return;
      case "stop":
        return target.stop();
      case "all down":
        for (const each of up) {
          each.crash(isFlushing ? random.pick(["power", "kill"]) : "kill");
        }
        return;
      case "disk error":
        if (await this.#mayLose(target)) {
          target.sim.disk.failNthCall(
            1 + random.below(3),
            "io",
            ({ action }) => action === "sync" || action === "write",
          );
        }
        return;
      default:
        return this.#disturb(kind, target);
    }
  }

  /**
   * What was not flushed is lost: the others must be well then, or it was the last
   * copy, and nobody promises that.
   */
  async #mayLose(target: ClusterBroker): Promise<boolean> {
    const { isFlushing, net, untilWell } = this.#options;
    if (isFlushing) return true;
    net.heal();
    return await untilWell() && !target.isDown;
  }

  #disturb(kind: ClusterFaultKind, { sim, name }: ClusterBroker): void {
    const { random, net, later, coordinator } = this.#options;
    switch (kind) {
      case "no coordinator":
        net.partition(name, coordinator);
        return later(random.between(100, 5000), () => net.heal());
      case "reset":
        return net.resetConnections(name);
      case "held for dead":
        return this.#refuseConnections(name);
      case "stall":
        return sim.stall(random.between(50, 5000));
      case "disk hang":
        sim.disk.writers!.hungPath = "/";
        return later(
          random.between(100, 5000),
          () => sim.disk.writers!.resume(),
        );
      case "disk full":
        sim.disk.capacityBytes = sim.disk.usedBytes + random.below(20_000);
        return later(random.between(100, 3000), () => {
          sim.disk.capacityBytes = Infinity;
        });
      default:
        return this.#disturbNet(kind, name);
    }
  }

  /** Others are refused by a broker that lives, and may not hear what comes of it. */
  #refuseConnections(name: string): void {
    const { random, net, brokers, coordinator, later } = this.#options;
    for (const { name: other } of brokers) {
      if (other !== name && random.chance(0.8)) {
        net.refuseConnections(other, name);
      }
    }
    if (random.chance(0.5)) net.partition(name, coordinator);
    later(random.between(100, 5000), () => net.heal());
  }

  #disturbNet(kind: ClusterFaultKind, name: string): void {
    const { random, net, brokers, clients, coordinator, later } = this.#options;
    const others = [
      coordinator,
      ...brokers.map((each) => each.name),
      ...clients,
    ]
      .filter((other) => other !== name && random.chance(0.6));
    for (const other of others) {
      if (kind === "cut off") net.partition(name, other);
      else if (kind === "one way") {
        const isOut = random.chance(0.5);
        net.partition(isOut ? name : other, isOut ? other : name, {
          isOneWay: true,
        });
      } else {
        net.slow(name, other, random.between(5, 300));
        net.slow(other, name, random.between(5, 300));
      }
    }
    later(random.between(100, 5000), () => net.heal());
  }
}
