// Faults for a simulated cluster, chosen at random from those that a run allows. Each is
// undone after a while.

import type { SimNet } from "../../sim/net.ts";
import type { SimRandom } from "../../sim/random.ts";
import type { ClusterBroker } from "./broker.ts";
import { delayIsrProposals } from "./isr_expansions.ts";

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
  "quick restart",
] as const;
export type ClusterFaultKind = typeof clusterFaultKinds[number];

interface ClusterFaultsOptions {
  readonly random: SimRandom;
  readonly net: SimNet;
  readonly brokers: readonly ClusterBroker[];
  /** The coordinator node and the client nodes. */
  readonly coordinator: string;
  readonly clients: readonly string[];
  readonly kinds: readonly ClusterFaultKind[];
  /** Whether acknowledged records are flushed to disk, so that they survive any power failure. */
  readonly isFlushing: boolean;
  /** Waits a while for all partitions to have a leader and be in sync; returns whether they are. */
  readonly untilWell: () => Promise<boolean>;
  readonly logger: (line: string) => void;
  /** Runs a callback after a delay. */
  readonly later: (delayMs: number, run: () => void) => void;
}

/** Injects random faults into a simulated cluster and undoes each after a while. */
export class ClusterFaults {
  readonly #options: ClusterFaultsOptions;

  constructor(options: ClusterFaultsOptions) {
    this.#options = options;
  }

  /** Injects one fault now; a power failure may have to wait for a safe moment. */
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
      case "quick restart":
        for (const { running } of up) {
          if (running !== null) delayIsrProposals(running.broker, random, 3000);
        }
        if (random.chance(0.5)) return target.stop(() => target.start());
        target.crash("kill");
        return target.start();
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
   * Unflushed data is lost, so the other brokers must be healthy. Otherwise it could be
   * the last copy, which no guarantee covers.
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

  /** A live broker refuses connections from others, and may not learn of the consequences. */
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
