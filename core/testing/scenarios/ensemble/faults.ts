// Faults for a simulated ensemble, chosen at random from those that a run allows. Each is
// undone after a while.

import type { SimNet } from "../../sim/net.ts";
import type { SimRandom } from "../../sim/random.ts";
import type { EnsembleClient } from "./client.ts";
import type { EnsembleServer } from "./server.ts";

export const faultKinds = [
  "power",
  "kill",
  "cut by disk",
  "restart",
  "partition",
  "one way",
  "slow",
  "reset",
  "stall",
  "abandoned connect",
  "disk error",
  "clock jump",
  "all down",
] as const;
export type FaultKind = typeof faultKinds[number];

interface FaultsOptions {
  readonly random: SimRandom;
  readonly net: SimNet;
  readonly servers: readonly EnsembleServer[];
  readonly clients: readonly EnsembleClient[];
  readonly kinds: readonly FaultKind[];
  readonly logger: (line: string) => void;
  /** Runs a callback after a delay. */
  readonly later: (delayMs: number, run: () => void) => void;
}

/** Injects random faults into a simulated ensemble and undoes each after a while. */
export class EnsembleFaults {
  readonly #options: FaultsOptions;
  count = 0;

  constructor(options: FaultsOptions) {
    this.#options = options;
  }

  /** Injects one fault now. */
  strike(): void {
    const { random, kinds, servers, logger } = this.#options;
    const kind = random.pick(kinds);
    const up = servers.filter(({ sim }) => !sim.isCrashed);
    if (up.length === 0) return;
    // Leaders have the most to lose.
    const leader = up.find(({ isLeading }) => isLeading);
    const target = leader !== undefined && random.chance(0.4)
      ? leader
      : random.pick(up);
    this.count++;
    logger(`-- ${kind} ${target.name}`);
    this.#befall(kind, target, up);
  }

  #befall(
    kind: FaultKind,
    target: EnsembleServer,
    up: readonly EnsembleServer[],
  ): void {
    const { random, net } = this.#options;
    switch (kind) {
      case "power":
      case "kill":
        return target.crash(kind);
      case "restart":
        return void target.stop().catch(() => {});
      case "cut by disk":
        return target.sim.disk.crashAtCall(1 + random.below(30));
      case "disk error":
        return target.sim.disk.failNthCall(
          1 + random.below(3),
          "io",
          random.chance(0.7)
            ? ({ action }) => action === "sync"
            : ({ action }) => ["write", "rename", "open"].includes(action),
        );
      case "clock jump":
        return target.sim.clock.jumpWall(random.between(-3_600_000, 3_600_000));
      case "reset":
        return net.resetConnections(target.name);
      case "stall":
        return target.sim.stall(random.between(50, 1500));
      case "abandoned connect":
        // The server reads the request after the client has connected to another one.
        target.sim.stall(random.between(300, 900));
        return random.pick(this.#options.clients).reconnectTo(target.name);
      case "all down":
        for (const each of up) each.crash(random.pick(["power", "kill"]));
        return;
      default:
        return this.#disturbNet(kind, target.name);
    }
  }

  #disturbNet(kind: "partition" | "one way" | "slow", name: string): void {
    const { random, net, servers, clients, later } = this.#options;
    const others = [...servers, ...clients].map((each) => each.name).filter(
      (other) => other !== name && random.chance(0.7),
    );
    for (const other of others) {
      if (kind === "partition") net.partition(name, other);
      else if (kind === "one way") {
        const isOut = random.chance(0.5);
        net.partition(isOut ? name : other, isOut ? other : name, {
          isOneWay: true,
        });
      } else {
        net.slow(name, other, random.between(5, 150));
        net.slow(other, name, random.between(5, 150));
      }
    }
    later(random.between(100, 2500), () => net.heal());
  }
}
