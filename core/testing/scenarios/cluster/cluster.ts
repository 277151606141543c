// A whole cluster of three to five brokers and a coordinator, with producers, a consumer
// and an operator, under kills, power failures, broken and slow links, stalls, failing
// and full disks and lost sessions. Then all faults end, and the cluster must recover.
//
//   acknowledged → on every later leader, and read at the acknowledged offset
//   idempotent   → read once, in the order in which it was sent
//   healed       → soon all partitions have a leader, and all replicas are in sync
//
// While it runs, every state of a partition and every high watermark is judged;
// see the files beside. With every tenth seed, the clients are a tenant (tenancy.ts).

import { sleep } from "../../../platform/host/host.ts";
import { RECOVERY_MS } from "../../../replication/replicas/link_monitor.ts";
import { type SimHost, simHost } from "../../sim/host.ts";
import { BUSY_THREADS } from "../../sim/threads.ts";
import { SimLoop } from "../../sim/loop.ts";
import { SimNet } from "../../sim/net.ts";
import type { SimRandom } from "../../sim/random.ts";
import { check, type Scenario, type ScenarioRun } from "../scenario.ts";
import { loadLazyModules } from "../../lazy_modules.ts";
import { ClusterBroker, PORT } from "./broker.ts";
import {
  type ClientStage,
  ClusterOperator,
  ClusterReader,
  ClusterWriter,
} from "./clients.ts";
import {
  type ClusterFaultKind,
  clusterFaultKinds,
  ClusterFaults,
} from "./faults.ts";
import { checkIsrExpansions } from "./isr_expansions.ts";
import { ClusterJudge } from "./checker.ts";
import { AUTHORIZER_CONFIG, Tenancy } from "./tenancy.ts";
import { tenantGrants } from "../../fixtures/tenant_world.ts";
import { ClusterStates } from "./states.ts";
import {
  startZnodeServer,
  type ZnodeServer,
} from "../../fakes/znode_server.ts";

const TOPIC = "kept";
const PARTITION_COUNT = 2;
const REPLICATION_FACTOR = 3;
const SESSION_MS = 1500;
const STORY_MS = 10_000;
/** The cluster must recover within this time after the last fault. */
const HEALING_MS = 60_000;
const LIMIT_MS = 600_000;

export const clusterScenario: Scenario = {
  name: "cluster",
  shows: "what all replicas had is never lost, whoever leads",
  run: (run) => runCluster(run, { isTenant: run.seed % 10 === 0 }),
};

/** Options that are fixed instead of random. */
export interface ClusterShape {
  /** Broker settings. */
  readonly config?: { readonly [key: string]: string | number };
  readonly faults?: readonly ClusterFaultKind[];
  readonly isTenant?: boolean;
}

/** Runs the scenario; the shape applies to every seed. */
export async function runCluster(
  run: ScenarioRun,
  shape: ClusterShape = {},
): Promise<void> {
  await loadLazyModules();
  await new ClusterStory(run, shape).tell();
}

class ClusterStory {
  readonly #run: ScenarioRun;
  readonly #shape: ClusterShape;
  readonly #random: SimRandom;
  readonly #loop = new SimLoop();
  readonly #net: SimNet;
  readonly #coordinator: SimHost;
  readonly #client: SimHost;
  readonly #brokers: readonly ClusterBroker[];
  readonly #states: ClusterStates;
  readonly #judge: ClusterJudge;
  readonly #isFlushing: boolean;
  readonly #tenancy: Tenancy | null;
  #failure: { readonly error: unknown } | null = null;

  constructor(run: ScenarioRun, shape: ClusterShape) {
    this.#run = run;
    this.#shape = shape;
    const random = this.#random = run.random.fork();
    const loop = this.#loop;
    const net = this.#net = new SimNet(loop, random.fork(), {
      splitProbability: random.pick([0, 0.02]),
      latencyMs: random.pick([[0.05, 0.5], [0.1, 5], [1, 20]]),
    });
    const machine = (name: string) =>
      simHost(random.below(1e9), {
        name,
        threads: BUSY_THREADS,
        loop,
        net,
        clock: { driftPpm: random.pick([0, random.between(-1e4, 1e4)]) },
        disk: {
          syncDelayMs: random.pick([0.2, [0.1, 4], [0.5, 40]]),
          writeDelayMs: random.pick([[0, 0.05], [0, 5]]),
          lateChance: random.pick([0, 0.2]),
        },
      });
    this.#coordinator = machine("zk");
    this.#client = machine("c1");
    this.#isFlushing = random.chance(0.5);
    this.#tenancy = shape.isTenant
      ? new Tenancy((error) => this.#failure ??= { error })
      : null;
    const config = {
      ...this.#tenancy && AUTHORIZER_CONFIG,
      "zookeeper.connect": "zk:2181",
      "zookeeper.session.timeout.ms": SESSION_MS,
      "min.insync.replicas": random.pick([1, 2, 2]),
      "replica.lag.time.max.ms": random.pick([800, 2000]),
      "replica.fetch.wait.max.ms": 300,
      "log.dir.stall.timeout.ms": 1000,
      // With the small value, followers need several fetches to catch up.
      "replica.fetch.max.bytes": random.pick([600, 1_048_576]),
      "log.segment.bytes": random.pick([2000, 1_000_000]),
      ...!this.#isFlushing && { "write.caching": "true" },
      // Below the session timeout, so that stalls and partitions cause false alarms.
      ...(run.seed % 3 === 0 && { "controller.fast.failover.timeout.ms": 900 }),
      ...shape.config,
    };
    const brokerCount = random.pick([3, 3, 4, 5]);
    this.#brokers = Array.from(
      { length: brokerCount },
      (_, index) =>
        new ClusterBroker({
          id: index + 1,
          sim: machine(`b${index + 1}`),
          config,
          isFlushing: this.#isFlushing,
          inSync: (id) =>
            [...this.#states.states].filter(([, { isr }]) => isr.includes(id))
              .map(([key]) => key),
          onStarted: ({ broker }) =>
            checkIsrExpansions(broker, (id) =>
              this.#brokers[id - 1].running?.broker, (error) =>
              this.#failure ??= { error }),
          logger: (line) => {
            run.logger(line);
            this.#tenancy?.onLine(line);
          },
        }),
    );
    this.#states = new ClusterStates((key, isr) => {
      for (const broker of this.#brokers) {
        if (!isr.includes(broker.id)) broker.tainted.delete(key);
      }
    });
    this.#judge = new ClusterJudge(this.#brokers, this.#states);
    run.logger(`${brokerCount} brokers, ${JSON.stringify(config)}`);
  }

  async tell(): Promise<void> {
    const check = () => {
      this.#judging(() => this.#judge.look());
      if (this.#failure !== null) throw this.#failure.error;
    };
    await this.#loop.settle(this.#live(), { limitMs: LIMIT_MS, check });
    this.#run.logger(
      `${this.#states.electionCount} elections, ${this.#states.joinCount} joins, ${
        Math.round(this.#loop.nowMs)
      } ms, ${this.#loop.eventCount} events`,
    );
    for (const { sim } of this.#brokers) sim.crash("kill");
  }

  /** Records the first failure, however deep in the stack it is thrown. */
  #judging(act: () => void): void {
    if (this.#failure !== null) return;
    try {
      act();
    } catch (error) {
      this.#failure = { error };
    }
  }

  #wait(durationMs: number): Promise<void> {
    return sleep(this.#coordinator.host.clock, durationMs);
  }

  #logger(line: string): void {
    this.#run.logger(`${Math.round(this.#loop.nowMs)} ${line}`);
  }

  async #live(): Promise<void> {
    await this.#startCoordinator();
    for (const broker of this.#brokers) broker.start();
    await this.#until(
      () => this.#brokers.every(({ running }) => running !== null),
      "not all brokers serve",
    );
    await this.#tenancy?.grant(
      this.#brokers,
      this.#client,
      tenantGrants(TOPIC),
    );
    await this.#brokers[0].running!.createTopic(TOPIC, {
      partitionCount: PARTITION_COUNT,
      replicationFactor: REPLICATION_FACTOR,
    });
    const stage = this.#clientStage();
    const writers = [true, false].map((isIdempotent) =>
      new ClusterWriter(stage, {
        name: isIdempotent ? "once" : "plain",
        topic: TOPIC,
        partitionCount: PARTITION_COUNT,
        isIdempotent,
      })
    );
    const reader = new ClusterReader(stage, TOPIC, PARTITION_COUNT);
    const operator = new ClusterOperator(
      stage,
      REPLICATION_FACTOR,
      `${this.#tenancy ? TOPIC : ""}passing`,
    );
    const paceMs = this.#random.pick([50, 120, 300]);
    const writing = Promise.all(writers.map((each) => each.run(paceMs)));
    const reading = reader.run();
    const operating = operator.run(1000);
    for (const each of [writing, reading, operating]) {
      each.catch((error) =>
        this.#judging(() => {
          throw error;
        })
      );
    }
    const chosen = clusterFaultKinds.filter(() => this.#random.chance(0.4));
    const kinds = this.#shape.faults ?? chosen;
    this.#logger(`faults: ${kinds.join(", ") || "none"}`);
    if (kinds.length > 0) await this.#suffer(kinds);
    operator.end();
    await this.#heal();
    for (const each of writers) each.end();
    await this.#within(writing, "not all records are acknowledged");
    await this.#until(
      () =>
        reader.values.every((values, partition) =>
          values.length >= this.#judge.committedEnd(this.#topicId, partition)
        ),
      "the reader has not read everything",
    );
    reader.end();
    await reading;
    await this.#within(operating, "the operator waits");
    for (const writer of writers) checkRead(writer, reader);
    this.#logger(
      `${
        writers.map((each) => each.acknowledgedCount).join(" + ")
      } acknowledged, ${
        reader.values.map(({ length }) => length).join(" + ")
      } read, ${operator.changeCount} changes of topics`,
    );
  }

  async #startCoordinator(): Promise<ZnodeServer> {
    const server = await startZnodeServer(this.#coordinator.host, {
      name: "zk",
      port: 2181,
      directory: "/zk",
      tickMs: SESSION_MS / 4,
    });
    const { service } = server;
    const { applied } = service;
    service.applied = (context, txn, result) => {
      this.#judging(() => this.#states.applied(txn));
      applied.call(service, context, txn, result);
    };
    return server;
  }

  get #topicId(): string {
    return this.#brokers.find(({ running }) => running !== null)?.running
      ?.broker.cluster.image.topics.get(TOPIC)?.topicId ?? "";
  }

  #clientStage(): ClientStage {
    const topicId = this.#topicId;
    return {
      host: this.#client.host,
      random: this.#random.fork(),
      bootstrap: this.#brokers.map(({ name }) => `${name}:${PORT}`).join(","),
      logger: (line) => this.#logger(line),
      judge: (act) => this.#judging(act),
      isCommitted: (_topic, partition, offset) =>
        offset < this.#judge.committedEnd(topicId, partition),
    };
  }

  async #suffer(kinds: readonly ClusterFaultKind[]): Promise<void> {
    const random = this.#random;
    const faults = new ClusterFaults({
      random,
      kinds,
      net: this.#net,
      brokers: this.#brokers,
      coordinator: "zk",
      clients: ["c1"],
      isFlushing: this.#isFlushing,
      untilWell: () => this.#untilWell(),
      logger: (line) => this.#logger(line),
      later: (delayMs, run) => void this.#loop.schedule(delayMs, run),
    });
    const untilMs = this.#loop.nowMs + STORY_MS;
    const meanMs = random.pick([300, 1000, 2500]);
    while (this.#loop.nowMs < untilMs) {
      await this.#wait(random.between(0, meanMs));
      await faults.strike();
      await this.#wait(random.between(0, meanMs));
      this.#raise(0.5);
      await this.#untilClean();
    }
  }

  /** Waits until the cluster has stayed healthy for a whole session timeout. */
  async #untilWell(): Promise<boolean> {
    let wellMs = 0;
    for (let round = 0; round < 100 && wellMs < 1.5 * SESSION_MS; round++) {
      this.#raise(1);
      await this.#wait(50);
      wellMs = this.#isWell ? wellMs + 50 : 0;
    }
    return wellMs >= 1.5 * SESSION_MS;
  }

  /** After a data loss, the other brokers must be spared until the controller has learned of it. */
  async #untilClean(): Promise<void> {
    const isClean = () =>
      this.#brokers.every(({ tainted }) => tainted.size === 0);
    for (let round = 0; round < 100 && !isClean(); round++) {
      await this.#wait(50);
      if (this.#random.chance(0.1)) this.#raise(1);
    }
  }

  /** Restarts each stopped broker with the given probability. */
  #raise(probability: number): void {
    for (const broker of this.#brokers) {
      if (broker.isDown && this.#random.chance(probability)) broker.start();
    }
  }

  /** Ends all faults; the cluster must recover soon. */
  async #heal(): Promise<void> {
    this.#logger("-- healed");
    this.#net.heal();
    for (const { sim } of this.#brokers) {
      sim.disk.clearFaults();
      sim.disk.capacityBytes = Infinity;
    }
    const isWell = (): boolean => {
      this.#raise(1);
      return this.#isWell;
    };
    // A link that has failed repeatedly keeps one end out of the ISRs until it has worked for a while.
    // It can be found lossy shortly after the last fault.
    const trustedMs = this.#loop.nowMs + RECOVERY_MS;
    await this.#until(
      isWell,
      "not all is led and in sync",
      () => this.#hasLossyLink && this.#loop.nowMs < trustedMs,
    );
  }

  get #hasLossyLink(): boolean {
    return this.#brokers.some(({ running }) =>
      running?.broker.heartbeats.links.faults.some(({ kind }) =>
        kind === "lossy"
      )
    );
  }

  get #isWell(): boolean {
    return this.#brokers.every(({ running }) => running !== null) &&
      [...this.#states.states.values()].every((
        { leader, isr, topic, index },
      ) =>
        leader >= 0 &&
        isr.length === this.#states.replicas(topic, index).length
      );
  }

  /** @param isExcused The time limit starts again whenever this is true. */
  async #until(
    condition: () => boolean,
    otherwise: string,
    isExcused = (): boolean => false,
  ): Promise<void> {
    let limitMs = this.#loop.nowMs + HEALING_MS;
    while (!condition()) {
      if (isExcused()) limitMs = this.#loop.nowMs + HEALING_MS;
      if (this.#loop.nowMs >= limitMs) this.#describe();
      check(
        this.#loop.nowMs < limitMs,
        `After ${HEALING_MS} ms without faults ${otherwise}`,
      );
      await this.#wait(20);
    }
  }

  /** Logs each broker's view of each partition, for debugging. */
  #describe(): void {
    for (const { name, running } of this.#brokers) {
      for (const each of running?.broker.partitions ?? []) {
        const { log, leaderState, leadership } = each;
        const followers = [...leaderState?.followers.values() ?? []];
        this.#logger(
          `${name}: ${each.topic}-${each.partition} ${
            JSON.stringify({ ...leadership, followers })
          } ${log?.logStartOffset} ${log?.highWatermark} ${log?.logEndOffset}`,
        );
      }
    }
  }

  async #within(work: Promise<unknown>, otherwise: string): Promise<void> {
    let isDone = false;
    work.then(() => isDone = true, () => {});
    await this.#until(() => isDone, otherwise);
  }
}

/** Checks that every acknowledged record is read at its acknowledged offset. */
function checkRead(writer: ClusterWriter, reader: ClusterReader): void {
  for (const [partition, acknowledged] of writer.acknowledged.entries()) {
    const values = reader.values[partition];
    for (const [value, offset] of acknowledged) {
      check(
        values[offset] === value,
        `${value} was acknowledged at ${offset} of partition ${partition}, where ${
          values[offset]
        } is read`,
      );
    }
    if (!writer.isIdempotent) continue;
    const own = values.filter((value) => value.startsWith(`${writer.name}.`));
    const sent = writer.sent[partition];
    const at = own.findIndex((value, index) => value !== sent[index]);
    check(
      at === -1 && own.length === sent.length,
      `Of partition ${partition} ${own[at]} is read after ${
        own[at - 1]
      }; sent were ${sent.length}, read ${own.length}`,
    );
  }
}
