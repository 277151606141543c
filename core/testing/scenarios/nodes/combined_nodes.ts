// The cluster of the bad-nodes and fault-model scenarios, and the checks that hold whatever the fault.

import { originIn } from "../../../broker/kraft/bootstrap.ts";
import { OFFSETS_TOPIC } from "../../../coordinators/groups/group_coordinator.ts";
import { roleOf } from "../../../ensemble/server/server_view.ts";
import { bytesEqual } from "../../../platform/base/bytes.ts";
import { sleep } from "../../../platform/host/host.ts";
import {
  CONTROLLER_PORT,
  KraftWorld,
  type Settings,
} from "../../fixtures/kraft_world.ts";
import { segmentValues } from "../../segment_values.ts";
import { type SimHost, simHost } from "../../sim/host.ts";
import type { SimRandom } from "../../sim/random.ts";
import { checkIsrExpansions } from "../cluster/isr_expansions.ts";
import { LastCopyChecker } from "../cluster/last_copy.ts";
import { check, type ScenarioRun } from "../scenario.ts";
import { NodeProbe, TOPIC } from "./node_probe.ts";

export const RESERVE_BYTES = 400_000;
const PARTITION_COUNT = 3;
const STEP_MS = 100;
/** The tests of the protocols split every write. Here that would double the CPU time. */
const SPLIT_PROBABILITY = 0.02;
/** Several times what a busy cluster needs: more means that messages go round in a loop. */
const EVENTS_PER_STEP_MAX = 3000;
const BUSY_STEPS_MAX = 5;

export interface NodesShape {
  readonly nodeCount: number;
  /** Whether voters can be added and removed. */
  readonly isDynamic: boolean;
  readonly hasFastFailover: boolean;
  /** The background comparison would hide a replica that joined with other records. */
  readonly comparesReplicas: boolean;
}

export class CombinedNodes {
  readonly shape: NodesShape;
  readonly random: SimRandom;
  readonly logger: (line: string) => void;
  readonly client: SimHost;
  readonly world: KraftWorld;
  readonly probe: NodeProbe;
  readonly copies: LastCopyChecker;
  /** How often `until` checks. */
  pollMs = 300;
  /** When `until` gives up. */
  healingMs = 120_000;
  /** Called if a node stops by itself. Returns whether the run may continue. */
  onFailure: (id: number, error: unknown) => boolean = () => false;
  /** Of the cluster that any disk still has; 0 if none has one. */
  #originMs = 0;
  /** Acknowledged values that need only be on some disk, because several replicas lost data. */
  #excused = new Set<string>();
  /** The cluster in which the topics were created. */
  #topicsOriginMs = 0;
  #busyStepCount = 0;
  #failure: unknown = null;

  constructor({ random, logger }: ScenarioRun, shape: NodesShape) {
    this.shape = shape;
    this.random = random;
    this.client = simHost(random.below(1e9), {
      name: "client",
      network: { splitProbability: SPLIT_PROBABILITY },
    });
    this.logger = (line) => logger(`${Math.round(this.nowMs)} ${line}`);
    const ids = Array.from({ length: shape.nodeCount }, (_, i) => i + 1);
    const world = this.world = new KraftWorld(
      this.client,
      random.below(1e9),
      Object.fromEntries(ids.map((id) => [id, "broker,controller"] as const)),
    );
    world.onLine = this.logger;
    world.settingsOf = () => settingsOf(shape, ids);
    this.probe = new NodeProbe(world);
    this.copies = new LastCopyChecker(
      ids.map((id) => world.machine(id).disk),
      () => this.probe.acknowledged,
    );
  }

  get nowMs(): number {
    return this.client.loop.nowMs;
  }

  /** The ids of the voters, as a running node knows them. */
  get voters(): number[] {
    const [id] = this.world.nodes.keys();
    return this.world.controller(id)!.voters!.map(({ id }) => id);
  }

  /** Starts a node without waiting for it. The run fails if the node stops by itself. */
  start(id: number): void {
    const isAlive = this.world.machine(id).lifeTeller;
    this.world.start([id]).then(async () => {
      const { node, running } = this.world.nodes.get(id)!;
      checkIsrExpansions(
        running!.broker,
        (id) => this.world.nodes.get(id)?.running?.broker,
        (failure) => this.#failure ??= failure,
      );
      throw await Promise.race([node.failed, running!.failed]);
    }).catch((error) => {
      if (isAlive() && !this.onFailure(id, error)) this.#failure ??= error;
    });
  }

  /** Call it when every disk is empty: the nodes will found a new cluster. */
  forgetCluster(): void {
    this.#originMs = 0;
  }

  /** From now on, what was acknowledged so far need not be in the partitions' logs. */
  excuseAcknowledged(): void {
    this.#excused = new Set(this.probe.acknowledged);
  }

  /** Makes the probe's records survive a power cut of all nodes. */
  async flushProbeTopic(): Promise<void> {
    for (const id of this.world.ids) {
      for (const log of this.world.broker(id).logDirs.logs()) {
        if (log.topic === TOPIC) await log.flush();
      }
    }
  }

  /** Lets time pass, and checks what must always hold. */
  async wait(durationMs: number): Promise<void> {
    const { world, client: { loop, host } } = this;
    for (let leftMs = durationMs; leftMs > 0; leftMs -= STEP_MS) {
      const { eventCount } = loop;
      await sleep(host.clock, Math.min(leftMs, STEP_MS));
      if (this.#failure !== null) throw this.#failure;
      const isBusy = loop.eventCount - eventCount > EVENTS_PER_STEP_MAX;
      this.#busyStepCount = isBusy ? this.#busyStepCount + 1 : 0;
      check(this.#busyStepCount < BUSY_STEPS_MAX, "A node is in a busy loop");
      for (const id of world.nodes.keys()) {
        const tree = world.controller(id)!.view?.store.tree;
        const originMs = tree === undefined ? 0 : originIn(tree);
        this.#originMs ||= originMs;
        check(
          [0, this.#originMs].includes(originMs),
          `Node ${id} serves a second cluster`,
        );
      }
    }
  }

  /**
   * If health finds no problem, real requests must succeed.
   *
   * @returns What health found, or what failed.
   */
  async checkHealth(id: number): Promise<readonly string[]> {
    let failed: readonly string[] = [];
    // A fault may take effect between the report and the requests, but not twice.
    for (let attempt = 0; attempt < 2; attempt++) {
      const problems = await this.probe.problems(id);
      if (problems.length > 0) return problems;
      const before = failed;
      failed = await this.probe.failingRequests(id);
      if (failed.length === 0) return before;
      await this.wait(1000);
    }
    check(false, `Health finds no problem, but these fail: ${failed}`);
  }

  /** Ends all faults, waits until the cluster is healthy, and compares voters and replicas. */
  async heal(): Promise<void> {
    const { world } = this;
    this.client.net.heal();
    for (const id of world.ids) world.machine(id).disk.capacityBytes = Infinity;
    this.logger("-- healed");
    await this.until(async () => {
      const problem = this.#unsettled();
      if (problem !== null) return problem;
      await this.#createTopics();
      const problems = await this.checkHealth(this.random.pick(world.ids));
      if (problems.length > 0) return problems.join("; ");
      // A metadata recovery or a reconfiguration may be about to begin.
      await this.wait(700);
      return this.#unsettled();
    });
    this.#compareReplicas();
  }

  /** Waits until all nodes serve with equal metadata and full ISRs. */
  settle(): Promise<void> {
    return this.until(() => this.#unsettled());
  }

  /** Waits until `findProblem` returns `null`. */
  async until(
    findProblem: () => string | null | Promise<string | null>,
  ): Promise<void> {
    const limitMs = this.nowMs + this.healingMs;
    for (;;) {
      await this.wait(this.pollMs);
      const problem = await findProblem();
      if (problem === null) return;
      check(this.nowMs < limitMs, `The cluster does not heal: ${problem}`);
    }
  }

  /** Only a new cluster gets them, so a recovery that loses a topic is noticed. */
  async #createTopics(): Promise<void> {
    if (this.#topicsOriginMs === this.#originMs) return;
    this.#topicsOriginMs = this.#originMs;
    for (const name of [TOPIC, OFFSETS_TOPIC]) {
      await this.world.broker(1).cluster.createTopic({
        name,
        partitionCount: name === TOPIC ? PARTITION_COUNT : 1,
        replicationFactor: 3,
      });
    }
    await this.settle();
  }

  #unsettled(): string | null {
    const { world } = this;
    const states = new Set<string>();
    for (const id of world.ids) {
      if (!world.nodes.has(id)) return `node ${id} has not started`;
      const { view } = world.controller(id)!;
      if (!view || roleOf(view) === null) return `node ${id} has no leader`;
      const { tree } = view.store;
      if (originIn(tree) === 0) return "a recovery is in progress";
      states.add(`${tree.lastZxid} ${tree.digest} ${view.members()!.toText()}`);
      const { cluster: { image }, monitoring } = world.broker(id);
      if (monitoring.isStopping) return `broker ${id} restarts`;
      if (image.brokers.size < world.ids.length) {
        return `broker ${id} misses a broker`;
      }
      for (const { name, partitions } of image.topics.values()) {
        for (const { index, leader, isr, replicas } of partitions) {
          if (leader < 0 || isr.length < replicas.length) {
            return `${name}-${index} has leader ${leader} and ISR ${isr} on node ${id}`;
          }
        }
      }
    }
    return states.size === 1
      ? null
      : `the voters differ: ${[...states].join(" | ")}`;
  }

  #compareReplicas(): void {
    const served = new Set(this.#excused);
    for (const { index, isr } of this.probe.partitionsOn(1)) {
      const [first, ...others] = isr.map((id) =>
        this.world.machine(id).disk.readFile(segmentPath(index))
      );
      check(
        others.every((bytes) => bytesEqual(bytes, first)),
        `The in-sync replicas ${isr} of ${TOPIC}-${index} differ`,
      );
      for (const value of segmentValues(first)) served.add(value);
    }
    this.copies.expectAllHeld();
    this.copies.expectIn(served, "its partition has lost it");
  }
}

export function segmentPath(partition: number): string {
  return `/data/${TOPIC}-${partition}/00000000000000000000.log`;
}

function settingsOf(shape: NodesShape, ids: readonly number[]): Settings {
  return {
    "cluster.id": "same",
    "min.insync.replicas": 2,
    "log.retention.ms": -1,
    "log.dirs.min.free.bytes": RESERVE_BYTES,
    "metadata.recovery.timeout.ms": 5000,
    "unclean.recovery.timeout.ms": 3000,
    "controller.fast.failover.enable": String(shape.hasFastFailover),
    ...!shape.hasFastFailover && { "replica.lag.time.max.ms": 4000 },
    "replica.check.interval.ms": shape.comparesReplicas ? 5000 : 0,
    ...shape.isDynamic && {
      "controller.quorum.voters": "",
      "controller.quorum.bootstrap.servers": ids.map((id) =>
        `n${id}:${CONTROLLER_PORT}`
      ).join(),
    },
  };
}
