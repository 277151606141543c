// A share group on three brokers, under the cluster's faults, with dying consumers, poison
// records, deleted records, a recreated topic and a dead-letter topic that may be missing.
//
//   at every delivery   no record comes again after its acknowledgement was confirmed, nor
//   by the real leader  before its backoff ends; a stored delivery count never decreases
//   once healed         every record is accepted, dead-lettered or deleted from the log
//
// With every fourth seed, the clients are a tenant (../cluster/tenancy.ts).

import { decodeUtf8 } from "../../../platform/base/bytes.ts";
import type { Broker } from "../../../broker/api/broker.ts";
import { OFFSETS_TOPIC } from "../../../coordinators/groups/group_coordinator.ts";
import { sleep } from "../../../platform/host/host.ts";
import type { Partition } from "../../../replication/replicas/partition.ts";
import { recordsInLog } from "../../fixtures/share_fixture.ts";
import { loadLazyModules } from "../../lazy_modules.ts";
import { type SimHost, simHost } from "../../sim/host.ts";
import { SimLoop } from "../../sim/loop.ts";
import { SimNet } from "../../sim/net.ts";
import type { SimRandom } from "../../sim/random.ts";
import { ClusterBroker, PORT } from "../cluster/broker.ts";
import { ClusterWriter } from "../cluster/clients.ts";
import { ClusterCoordinator, COORDINATOR } from "../cluster/coordinator.ts";
import { clusterFaultKinds, ClusterFaults } from "../cluster/faults.ts";
import {
  AUTHORIZER_CONFIG,
  Tenancy,
  TENANT_PRINCIPAL,
} from "../cluster/tenancy.ts";
import { withOwner } from "../../../broker/share_partitions/dead_letter_owner.ts";
import { tenantGrants } from "../../fixtures/tenant_world.ts";
import { check, type Scenario, type ScenarioRun } from "../scenario.ts";
import {
  type ConsumerStage,
  GROUP,
  SimShareConsumer,
  TOPIC,
} from "./consumer.ts";
import { ShareLedger } from "./ledger.ts";

const DEAD_LETTERS = "dlq.jobs";
const PARTITION_COUNT = 2;
const CONSUMER_COUNT = 4;
const DELIVERY_COUNT_LIMIT = 4;
const SESSION_MS = 1500;
const STORY_MS = 8000;
const HEALING_MS = 120_000;

export const shareScenario: Scenario = {
  name: "share",
  shows:
    "a share group loses no record, and repeats none after a confirmed acknowledgement",
  run: async (run) => {
    await loadLazyModules();
    await new ShareStory(run).run();
  },
};

class ShareStory {
  readonly #run: ScenarioRun;
  readonly #random: SimRandom;
  readonly #loop = new SimLoop();
  readonly #net: SimNet;
  readonly #operator: SimHost;
  readonly #client: SimHost;
  readonly #brokers: readonly ClusterBroker[];
  readonly #backoffMs: number;
  readonly #ledger: ShareLedger;
  readonly #tenancy: Tenancy | null;
  /** By partition of the current topic: the offset before which records may be deleted. */
  #deletedBefore: number[] = [];
  #failure: { readonly error: unknown } | null = null;
  #isOver = false;

  constructor(run: ScenarioRun) {
    this.#run = run;
    const random = this.#random = run.random.fork();
    const loop = this.#loop;
    const net = this.#net = new SimNet(loop, random.fork(), {
      latencyMs: random.pick([[0.05, 0.5], [1, 20]]),
    });
    const machine = (name: string) =>
      simHost(random.below(1e9), {
        name,
        loop,
        net,
        disk: { syncDelayMs: [0.1, 4] },
      });
    this.#operator = machine("zk");
    this.#client = machine("c1");
    this.#backoffMs = random.pick([0, 200]);
    this.#ledger = new ShareLedger(DELIVERY_COUNT_LIMIT, {
      firstMs: this.#backoffMs,
      maxMs: Infinity,
    });
    this.#tenancy = run.seed % 4 === 0
      ? new Tenancy((error) => this.#failure ??= { error })
      : null;
    const config = {
      ...this.#tenancy && AUTHORIZER_CONFIG,
      "zookeeper.connect": COORDINATOR,
      "zookeeper.session.timeout.ms": SESSION_MS,
      "controller.fast.failover.timeout.ms": random.pick([900, 3000]),
      "auto.create.topics.enable": "false",
      "replica.lag.time.max.ms": 2000,
      "min.insync.replicas": 2,
      "offsets.topic.num.partitions": 1,
      "group.share.min.record.lock.duration.ms": 1000,
      "group.share.record.lock.duration.ms": 1000,
      "group.share.delivery.count.limit": DELIVERY_COUNT_LIMIT,
      "share.coordinator.state.topic.num.partitions": 2,
      "share.coordinator.state.topic.segment.bytes": 4000,
      "share.coordinator.state.topic.prune.interval.ms": random.pick([
        2000,
        300_000,
      ]),
      "share.coordinator.snapshot.update.records.per.snapshot": random.pick([
        3,
        500,
      ]),
    };
    this.#brokers = [1, 2, 3].map((id) =>
      new ClusterBroker({
        id,
        sim: machine(`b${id}`),
        config,
        isFlushing: true,
        inSync: () => [],
        logger: (line) => {
          run.logger(line);
          this.#tenancy?.onLine(line);
        },
      })
    );
  }

  async run(): Promise<void> {
    await this.#loop.settle(this.#story(), {
      limitMs: 900_000,
      check: () => {
        if (this.#failure !== null) throw this.#failure.error;
      },
    });
    for (const { sim } of this.#brokers) sim.crash("kill");
  }

  async #story(): Promise<void> {
    const random = this.#random;
    await new ClusterCoordinator(this.#operator.host, SESSION_MS / 4).start();
    for (const broker of this.#brokers) broker.start();
    await this.#heal(0);
    await this.#tenancy?.grant(this.#brokers, this.#client, [
      ...tenantGrants(TOPIC),
      ["Write", "Topic", DEAD_LETTERS],
    ]);
    const owner = this.#tenancy &&
      { principal: TENANT_PRINCIPAL, peerHost: this.#client.name };
    await this.#admin.cluster.setGroupConfig(
      GROUP,
      withOwner(
        new Map([
          ["share.auto.offset.reset", "earliest"],
          ["share.redelivery.backoff.ms", `${this.#backoffMs}`],
          ["errors.deadletterqueue.topic.name", DEAD_LETTERS],
          ["errors.deadletterqueue.copy.record.enable", "true"],
        ]),
        owner,
      ),
    );
    await this.#admin.offsetsTopic.ensure();
    const isMissing = random.chance(0.3);
    if (!isMissing) await this.#createDeadLetterTopic();
    const consuming = Promise.all(
      Array.from(
        { length: CONSUMER_COUNT },
        (_, i) => new SimShareConsumer(this.#consumerStage(), `m${i}`).run(),
      ),
    );
    this.#watch(consuming);
    if (random.chance(0.2)) {
      await this.#produceUnderFaults("old");
      await this.#admin.cluster.deleteTopic({ name: TOPIC });
    }
    const { topicId, writer } = await this.#produceUnderFaults("new");
    if (isMissing) await this.#createDeadLetterTopic();
    await this.#until(
      () => this.#isDrained(topicId),
      "the group has not finished all records",
    );
    this.#isOver = true;
    await consuming;
    this.#checkRecords(topicId, writer);
  }

  async #createDeadLetterTopic(): Promise<void> {
    const config = new Map([["errors.deadletterqueue.group.enable", "true"]]);
    await this.#admin.cluster.createTopic({
      name: DEAD_LETTERS,
      partitionCount: 1,
      replicationFactor: 3,
      config,
    });
  }

  /** Creates the topic and writes to it while faults strike; returns when all is healed. */
  async #produceUnderFaults(
    name: string,
  ): Promise<{ topicId: string; writer: ClusterWriter }> {
    const { topicId } = await this.#admin.cluster.createTopic({
      name: TOPIC,
      partitionCount: PARTITION_COUNT,
      replicationFactor: 3,
    });
    this.#deletedBefore = Array(PARTITION_COUNT).fill(0);
    await this.#heal(0);
    const writer = new ClusterWriter({
      host: this.#client.host,
      random: this.#random.fork(),
      bootstrap: this.#brokers.map(({ name }) => `${name}:${PORT}`).join(","),
      logger: this.#run.logger,
      judge: (act) => act(),
      isCommitted: () => true,
    }, {
      name,
      topic: TOPIC,
      partitionCount: PARTITION_COUNT,
      isIdempotent: true,
    });
    let isWritten = false;
    this.#watch(writer.run(40).then(() => isWritten = true));
    await this.#strike();
    writer.end();
    await this.#heal(2 * SESSION_MS);
    await this.#until(() => isWritten, "not all records are written");
    return { topicId, writer };
  }

  async #strike(): Promise<void> {
    const random = this.#random;
    const faults = new ClusterFaults({
      random,
      kinds: [
        "kill",
        ...clusterFaultKinds.filter((kind) =>
          !kind.includes("disk") && random.chance(0.5)
        ),
      ],
      net: this.#net,
      brokers: this.#brokers,
      coordinator: "zk",
      clients: ["c1"],
      isFlushing: true,
      untilWell: () => Promise.resolve(true),
      logger: (line) =>
        this.#run.logger(`${Math.round(this.#loop.nowMs)} ${line}`),
      later: (delayMs, run) => void this.#loop.schedule(delayMs, run),
    });
    const meanMs = random.pick([500, 1500]);
    for (
      const untilMs = this.#loop.nowMs + STORY_MS;
      this.#loop.nowMs < untilMs;
    ) {
      await this.#wait(random.between(0, 2 * meanMs));
      if (random.chance(0.1)) {
        this.#deleteRecords(random.below(PARTITION_COUNT));
      }
      await faults.strike();
      await this.#wait(random.between(0, meanMs));
      for (const broker of this.#brokers) {
        if (broker.isDown && random.chance(0.8)) broker.start();
      }
    }
  }

  /** As retention does. */
  #deleteRecords(index: number): void {
    const log = this.#leaderOf(TOPIC, index)?.log;
    if (log == null) return;
    const offset = Math.max(0, log.highWatermark - this.#random.below(10));
    this.#deletedBefore[index] = Math.max(this.#deletedBefore[index], offset);
    log.deleteRecordsBefore(offset);
  }

  #consumerStage(): ConsumerStage {
    const random = this.#random.fork();
    const image = () =>
      random.pick(this.#brokers).running?.broker.cluster.image;
    const machine = (id = -1) => id < 0 ? null : `b${id}`;
    return {
      host: this.#client.host,
      random,
      ledger: this.#ledger,
      nowMs: () => this.#loop.nowMs,
      coordinator: () =>
        machine(image()?.topics.get(OFFSETS_TOPIC)?.partitions[0].leader),
      leader: (topicId, partition) =>
        machine(image()?.topicsById.get(topicId)?.partitions[partition].leader),
      isStaleLeader: (name, partition) => this.#isStaleLeader(name, partition),
      isOver: () => this.#isOver,
    };
  }

  #isStaleLeader(machine: string, index: number): boolean {
    const own = this.#brokers.find(({ name }) => name === machine)!.running
      ?.broker.partitions.find(TOPIC, index);
    if (!own?.isLeader) return false;
    const { leaderId, leaderEpoch } = own.leadership;
    return this.#running.some(({ partitions }) => {
      const other = partitions.find(TOPIC, index);
      return other?.topicId === own.topicId &&
        other.leadership.leaderEpoch > leaderEpoch &&
        other.leadership.leaderId !== leaderId;
    });
  }

  /** Whether the stored start offsets have reached the ends of the logs. */
  #isDrained(topicId: string): boolean {
    const states = this.#running.flatMap(({ shares }) =>
      [...shares.coordinator.shards()].flatMap((
        { state },
      ) => [...state.values()])
    )
      .filter(({ key }) => key.topicId === topicId);
    return states.length === PARTITION_COUNT &&
      states.every(({ key, startOffset }) =>
        startOffset === this.#leaderOf(TOPIC, key.partition)?.log?.logEndOffset
      );
  }

  #checkRecords(topicId: string, writer: ClusterWriter): void {
    const letters = recordsInLog(this.#leaderOf(DEAD_LETTERS, 0)!.log!);
    const dead = new Set(
      letters.map(({ value }) => value && decodeUtf8(value)),
    );
    for (const [partition, offsets] of writer.acknowledged.entries()) {
      for (const [value, offset] of offsets) {
        const id = `${topicId}:${partition}:${offset}`;
        check(
          this.#ledger.mayBeAccepted(id) || dead.has(value) ||
            offset < this.#deletedBefore[partition],
          `${id} is lost: it is neither accepted nor dead-lettered`,
        );
      }
    }
    this.#run.logger(
      `${writer.acknowledgedCount} records, ${this.#ledger.deliveryCount} deliveries, ${letters.length} dead letters`,
    );
  }

  get #running(): Broker[] {
    return this.#brokers.flatMap(({ running }) => running?.broker ?? []);
  }

  get #admin(): Broker {
    return this.#running[0];
  }

  #leaderOf(topic: string, index: number): Partition | undefined {
    return this.#running.flatMap(({ partitions }) =>
      partitions.find(topic, index) ?? []
    )
      .find(({ isLeader }) => isLeader);
  }

  /** Ends all faults, and waits until all replicas have been in sync for a time. */
  async #heal(settleMs: number): Promise<void> {
    this.#net.heal();
    let wellSinceMs = this.#loop.nowMs;
    await this.#until(() => {
      for (const broker of this.#brokers) if (broker.isDown) broker.start();
      const isWell = this.#running.length === this.#brokers.length &&
        this.#running.every(({ cluster, partitions }) =>
          cluster.image.brokers.size === this.#brokers.length &&
          [...partitions].every(({ leadership: { isr, replicas } }) =>
            isr.length === replicas.length
          )
        );
      if (!isWell) wellSinceMs = this.#loop.nowMs;
      return this.#loop.nowMs - wellSinceMs > settleMs;
    }, "not all replicas are in sync");
  }

  async #until(condition: () => boolean, otherwise: string): Promise<void> {
    const limitMs = this.#loop.nowMs + HEALING_MS;
    while (!condition()) {
      check(
        this.#loop.nowMs < limitMs,
        `After ${HEALING_MS} ms without faults ${otherwise}`,
      );
      await this.#wait(50);
    }
  }

  #watch(work: Promise<unknown>): void {
    work.catch((error) => this.#failure ??= { error });
  }

  #wait(durationMs: number): Promise<void> {
    return sleep(this.#operator.host.clock, durationMs);
  }
}
