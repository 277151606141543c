// A cluster on the operator's bad days. Unlike in `cluster.ts`, faults strike at any time
// and may destroy every copy of a record. What must hold:
//
//   after every event   some disk has each acknowledged record, unless a fault destroyed
//                       its last copy; no log has expired anything
//   once healed         all replicas are in sync and equal; if the controller waited for all
//                       replicas and no fault destroyed an acknowledged record, they have all

import { readCopy } from "../../../broker/metadata_copy/metadata_copy.ts";
import { sleep } from "../../../platform/host/host.ts";
import { loadLazyModules } from "../../lazy_modules.ts";
import { segmentValues } from "../../segment_values.ts";
import { type SimHost, simHost } from "../../sim/host.ts";
import { BUSY_THREADS } from "../../sim/threads.ts";
import { SimLoop } from "../../sim/loop.ts";
import { SimNet } from "../../sim/net.ts";
import type { SimRandom } from "../../sim/random.ts";
import { check, type Scenario, type ScenarioRun } from "../scenario.ts";
import { ClusterBroker, PORT } from "./broker.ts";
import { ClusterWriter } from "./clients.ts";
import { ClusterCoordinator, COORDINATOR } from "./coordinator.ts";
import { LastCopyChecker } from "./last_copy.ts";

const TOPIC = "kept";
const LOGS = "/data/logs";
const SESSION_MS = 1500;
const FAULT_COUNT = 6;
const HEALING_MS = 60_000;
const MONTH_MS = 30 * 86_400_000;

const badDayKinds = [
  "power cut",
  "wiped disk",
  "old copy",
  "clock jump",
  "stop",
  "kill",
  "pause",
  "restored coordinator",
  "empty coordinator",
] as const;
type BadDayKind = typeof badDayKinds[number];

/** Options that a test fixes for all seeds. */
export interface BadDaysShape {
  readonly faults?: readonly BadDayKind[];
  /** Whether the controller waits for all replicas before it compares logs. */
  readonly isPatient?: boolean;
  readonly config?: { readonly [key: string]: string | number };
}

export const badDaysScenario: Scenario = {
  name: "bad-days",
  shows:
    "the last copy of an acknowledged record survives lost disks and power cuts",
  run: (run) => runBadDays(run),
};

export async function runBadDays(
  run: ScenarioRun,
  shape: BadDaysShape = {},
): Promise<void> {
  await loadLazyModules();
  await new BadDays(run, shape).run();
}

class BadDays {
  readonly #run: ScenarioRun;
  readonly #random: SimRandom;
  readonly #loop = new SimLoop();
  readonly #operator: SimHost;
  readonly #coordinator: ClusterCoordinator;
  readonly #brokers: readonly ClusterBroker[];
  readonly #writer: ClusterWriter;
  readonly #checker: LastCopyChecker;
  readonly #kinds: readonly BadDayKind[];
  readonly #isPatient: boolean;
  readonly #isFlushing: boolean;
  /** Copies of log directories, by broker. */
  readonly #backups = new Map<number, ReadonlyMap<string, Uint8Array>>();

  #clusterId = "";
  /** By then all running brokers have noticed the last loss of the coordinator's data. */
  #noticedMs = 0;

  constructor(run: ScenarioRun, shape: BadDaysShape) {
    this.#run = run;
    const random = this.#random = run.random.fork();
    const loop = this.#loop;
    const net = new SimNet(loop, random.fork(), {
      latencyMs: random.pick([[0.05, 0.5], [1, 20]]),
    });
    const machine = (name: string) =>
      simHost(random.below(1e9), {
        name,
        threads: BUSY_THREADS,
        loop,
        net,
        disk: { syncDelayMs: [0.1, 4] },
      });
    this.#operator = machine("zk");
    this.#coordinator = new ClusterCoordinator(
      this.#operator.host,
      SESSION_MS / 4,
    );
    this.#kinds = shape.faults ??
      ["stop", ...badDayKinds.filter(() => random.chance(0.6))];
    this.#isPatient = shape.isPatient ?? random.chance(0.7);
    this.#isFlushing = random.chance(0.3);
    const config = {
      "zookeeper.connect": COORDINATOR,
      "zookeeper.session.timeout.ms": SESSION_MS,
      "controller.fast.failover.timeout.ms": random.pick([900, 3000]),
      "min.insync.replicas": random.pick([1, 2, 2]),
      "auto.create.topics.enable": "false",
      "replica.lag.time.max.ms": 2000,
      "replica.high.watermark.checkpoint.interval.ms": random.pick([300, 5000]),
      "log.retention.check.interval.ms": 500,
      "log.initial.task.delay.ms": 0,
      // A leader's clock does expire records, so the broker whose clock jumps must not lead.
      "auto.leader.rebalance.enable": String(
        !this.#kinds.includes("clock jump"),
      ),
      ...!this.#isPatient && {
        "unclean.recovery.timeout.ms": 0,
        "metadata.recovery.timeout.ms": 1000,
        "unclean.leader.election.enable": String(random.chance(0.5)),
      },
      ...!this.#isFlushing && { "write.caching": "true" },
      ...shape.config,
    };
    this.#brokers = [1, 2, 3].map((id) =>
      new ClusterBroker({
        id,
        sim: machine(`b${id}`),
        config,
        isFlushing: false,
        inSync: () => [],
        logger: run.logger,
      })
    );
    this.#writer = new ClusterWriter({
      host: machine("c1").host,
      random: random.fork(),
      bootstrap: this.#brokers.map(({ name }) => `${name}:${PORT}`).join(","),
      logger: run.logger,
      judge: (act) => act(),
      isCommitted: () => true,
    }, { name: "w", topic: TOPIC, partitionCount: 1, isIdempotent: false });
    this.#checker = new LastCopyChecker(
      this.#brokers.map(({ sim }) => sim.disk),
      () => this.#writer.acknowledged[0].keys(),
    );
    run.logger(`${this.#kinds}; ${JSON.stringify(config)}`);
  }

  async run(): Promise<void> {
    await this.#loop.settle(this.#story(), {
      limitMs: 600_000,
      check: () => {
        this.#checker.look();
        for (const broker of this.#brokers) {
          const start = partitionOn(broker)?.log?.logStartOffset ?? 0;
          check(
            start === 0,
            `${broker.name} has expired records up to ${start}`,
          );
        }
      },
    });
    for (const { sim } of this.#brokers) sim.crash("kill");
  }

  async #story(): Promise<void> {
    const random = this.#random;
    await this.#coordinator.start();
    for (const broker of this.#brokers) broker.start();
    await this.#until(
      () => this.#brokers.every(({ running }) => running),
      "serving",
    );
    this.#clusterId = this.#brokers[0].running!.broker.cluster.clusterId;
    await this.#coordinator.backUp();
    await this.#brokers[0].running!.createTopic(TOPIC, {
      partitionCount: 1,
      replicationFactor: 3,
    });
    // A recovery that waits for no broker keeps the replicas only if the copies have the topic.
    if (!this.#isPatient) await this.#wait(1000);
    let isWritten = false;
    void this.#writer.run(100).then(() => isWritten = true);
    for (let i = 0; i < FAULT_COUNT; i++) {
      await this.#wait(random.between(0, 2000));
      for (const broker of this.#brokers) {
        if (random.chance(0.3)) this.#backUp(broker);
      }
      if (random.chance(0.2)) await this.#coordinator.backUp();
      await this.#strike(random.pick(this.#kinds), random.pick(this.#brokers));
      for (const broker of this.#brokers) {
        await this.#wait(random.between(0, 800));
        if (broker.isDown && random.chance(0.6)) broker.start();
      }
    }
    this.#writer.end();
    await this.#heal();
    await this.#until(() => {
      this.#startAll();
      return isWritten && this.#isReplicated;
    }, "done writing");
    // Only now is the whole log below the followers' high watermarks, and so deletable.
    if (this.#kinds.includes("clock jump")) await this.#jumpClock();
    this.#checkReplicas();
  }

  async #strike(kind: BadDayKind, target: ClusterBroker): Promise<void> {
    const random = this.#random;
    this.#run.logger(
      `${Math.round(this.#loop.nowMs)} -- ${kind} ${target.name}`,
    );
    switch (kind) {
      case "power cut":
        return this.#cutPower(
          this.#brokers.filter((each) => each === target || random.chance(0.6)),
        );
      case "wiped disk":
        return await this.#replaceLogs(target, new Map());
      case "old copy":
        if (!this.#backups.has(target.id)) return;
        return await this.#replaceLogs(target, this.#backups.get(target.id)!);
      case "clock jump":
        return await this.#jumpClock();
      case "stop":
        return target.stop();
      case "kill":
        return target.crash("kill");
      case "pause":
        return target.sim.stall(random.between(100, 3000));
      case "restored coordinator":
      case "empty coordinator":
        return await this.#loseCoordinator(kind === "restored coordinator");
    }
  }

  /** Brokers keep running, and the writer keeps writing. */
  async #loseCoordinator(isRestored: boolean): Promise<void> {
    if (!this.#brokers.some((each) => this.#hasMetadata(each))) return;
    // The manual says so: a broker with an empty disk would create a new cluster.
    for (const broker of this.#brokers) {
      if (!isRestored && !broker.isDown && broker.running === null) {
        broker.crash("kill");
      }
    }
    await this.#coordinator.lose();
    await this.#wait(this.#random.between(0, 2000));
    if (isRestored) {
      await this.#coordinator.restore(
        this.#run.seed % 2 === 0 ? "snapshot" : "backup",
      );
    }
    await this.#coordinator.start();
    if (!isRestored) {
      await this.#wait(this.#random.between(0, 4000));
      await this.#coordinator.beginRecovery(this.#clusterId, this.#run.logger);
    }
    this.#noticedMs = this.#loop.nowMs + 12_000;
  }

  /** Whether a broker's copy of the metadata has the topic. */
  #hasMetadata({ id, sim }: ClusterBroker): boolean {
    const owner = { clusterId: this.#clusterId, brokerId: id };
    return !sim.isCrashed &&
      readCopy(sim.host.disk, [LOGS], owner, () => {})?.snapshot.topics.has(
          TOPIC,
        ) === true;
  }

  #cutPower(victims: readonly ClusterBroker[]): void {
    const { destroyed } = this.#checker;
    const before = new Set(destroyed);
    this.#checker.excuse(() => {
      for (const broker of victims) {
        // The page cache of a killed process is lost too.
        if (broker.sim.isCrashed) broker.sim.restart();
        broker.crash("power");
      }
    });
    // Without write.caching, only a lost disk may take a synced copy.
    const isSafe = this.#isFlushing && !this.#kinds.includes("wiped disk") &&
      !this.#kinds.includes("old copy");
    if (isSafe) {
      for (const value of destroyed.difference(before)) {
        destroyed.delete(value);
      }
    }
  }

  #backUp({ id, sim: { disk } }: ClusterBroker): void {
    const paths = disk.paths().filter((path) => path.startsWith(`${LOGS}/`));
    this.#backups.set(
      id,
      new Map(paths.map((path) => [path, disk.readFile(path)])),
    );
  }

  async #replaceLogs(
    broker: ClusterBroker,
    files: ReadonlyMap<string, Uint8Array>,
  ): Promise<void> {
    // Often during maintenance, when this broker is the last one to stop.
    const others = this.#brokers.filter((each) =>
      each !== broker && this.#random.chance(0.5)
    );
    for (const each of [...others, broker]) {
      if (each.running === null || this.#random.chance(0.3)) continue;
      each.stop();
      await this.#until(() => each.isDown, "stopped");
    }
    // The writer needs its topic, so the metadata must survive somewhere.
    const isLastCopy =
      this.#kinds.some((kind) => kind.endsWith("coordinator")) &&
      !this.#brokers.some((each) => each !== broker && this.#hasMetadata(each));
    if (isLastCopy) return;
    const { sim } = broker;
    this.#checker.excuse(() => {
      broker.crash("kill");
      sim.restart();
      const { disk } = sim.host;
      if (disk.stat(LOGS) !== null) disk.removeTree(LOGS);
      for (const [path, bytes] of files) {
        disk.makeDirectory(path.slice(0, path.lastIndexOf("/")));
        sim.disk.writeFile(path, bytes);
      }
      sim.disk.tree.syncAll();
      broker.crash("kill");
    });
  }

  async #jumpClock(): Promise<void> {
    // A recovery that is still to come would elect another leader.
    await this.#wait(Math.max(0, this.#noticedMs - this.#loop.nowMs));
    await this.#heal();
    await this.#wait(3000);
    const follower = this.#brokers.find((each) =>
      partitionOn(each)?.isLeader === false
    );
    if (follower === undefined || !this.#isInSync) return;
    follower.sim.clock.jumpWall(MONTH_MS);
    await this.#wait(1200);
    follower.sim.clock.jumpWall(-MONTH_MS);
  }

  async #heal(): Promise<void> {
    const lacksTopic = () =>
      this.#brokers.every(({ running }) =>
        running?.broker.cluster.image.topics.has(TOPIC) === false
      );
    await this.#until(() => {
      this.#startAll();
      return this.#isInSync || lacksTopic();
    }, "in sync");
    if (this.#isInSync) return;
    // The brokers had not yet saved the new topic, and have set its logs aside.
    this.#run.logger("-- kq cluster recover");
    await this.#coordinator.beginRecovery(this.#clusterId, this.#run.logger);
    await this.#until(() => {
      this.#startAll();
      return this.#isInSync;
    }, "recovered");
  }

  #startAll(): void {
    for (const broker of this.#brokers) if (broker.isDown) broker.start();
  }

  get #isInSync(): boolean {
    const partitions = this.#brokers.map(partitionOn);
    return partitions.some((each) => each?.isLeader) &&
      partitions.every((each) => each?.leadership.isr.length === 3);
  }

  get #isReplicated(): boolean {
    const logs = this.#brokers.map((broker) => partitionOn(broker)?.log);
    return this.#isInSync &&
      logs.every((log) =>
        log?.highWatermark === logs[0]?.logEndOffset &&
        log?.logEndOffset === logs[0]?.logEndOffset
      );
  }

  #checkReplicas(): void {
    const [first, ...others] = this.#brokers.map((broker) =>
      partitionOn(broker)!.log!.segments.all().flatMap(({ log }) =>
        segmentValues(broker.sim.disk.readFile(log.path))
      )
    );
    for (const values of others) {
      check(values.join() === first.join(), "The replicas differ");
    }
    // After a real loss, an old copy can bring back records that contradict newer ones.
    const isWhole = !this.#writer.acknowledged[0].keys()
      .some((value) => this.#checker.destroyed.has(value));
    if (this.#isPatient && (isWhole || !this.#kinds.includes("old copy"))) {
      this.#checker.expectIn(new Set(first), "the partition has lost it");
    }
  }

  #describe(): void {
    for (const broker of this.#brokers) {
      const partition = partitionOn(broker);
      const cluster = broker.running?.broker.cluster;
      this.#run.logger(`${broker.name}: ${
        JSON.stringify({
          controllerId: cluster?.image.controllerId,
          state: cluster?.image.topics.get(TOPIC)?.partitions[0],
          leadership: partition?.leadership,
          end: partition?.log?.logEndOffset,
        })
      }`);
    }
  }

  #wait(durationMs: number): Promise<void> {
    return sleep(this.#operator.host.clock, durationMs);
  }

  async #until(condition: () => boolean, state: string): Promise<void> {
    const limitMs = this.#loop.nowMs + HEALING_MS;
    while (!condition()) {
      if (this.#loop.nowMs >= limitMs) this.#describe();
      check(
        this.#loop.nowMs < limitMs,
        `The cluster is not ${state} after ${HEALING_MS} ms`,
      );
      await this.#wait(20);
    }
  }
}

function partitionOn({ running }: ClusterBroker) {
  return running?.broker.partitions.find(TOPIC, 0);
}
