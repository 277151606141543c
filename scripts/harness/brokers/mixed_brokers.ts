// Brokers that can be started as either kq or Apache Kafka on the same directory and
// configuration, and their state in the cluster's znodes.

import { decodeUtf8 } from "../../../core/platform/base/bytes.ts";
import {
  encodeController,
  statePath,
} from "../../../core/replication/metadata/znode_layout.ts";
import { denoHost } from "../../../core/platform/host/deno_host.ts";
import { HostError } from "../../../core/platform/host/host.ts";
import { KafkaConnection } from "../../../core/platform/rpc/client.ts";
import { exchange } from "../../../core/platform/rpc/exchange.ts";
import { freePorts } from "../../../core/testing/free_ports.ts";
import { waitUntil } from "../../../core/testing/wait_until.ts";
import { KafkaError } from "../../../core/platform/wire/kafka/errors.ts";
import {
  electLeadersRequest,
  electLeadersResponse,
} from "../../../core/platform/wire/kafka/messages/elect_leaders.ts";
import {
  type EnsembleProcesses,
  makeOrSkip,
} from "../ensemble/ensemble_process.ts";
import { RequestFailure, ZnodeSession } from "../ensemble/znode_session.ts";
import type { JavaPrograms } from "../java/java_programs.ts";
import { KqProcess } from "../kq_process.ts";
import { ManagedProcess } from "../process.ts";
import { writeProperties } from "../properties.ts";
import type { PartitionState } from "./replica_cluster.ts";

export type Kind = "kq" | "Apache";

/** The partition count of each internal topic. */
export const INTERNAL_PARTITIONS = 3;
const CHROOT = "/kafka";
const ELECT_LEADERS = exchange(electLeadersRequest, electLeadersResponse);
const NOBODY = 999;
const PREFERRED = 0;
const SESSION_TIMEOUT_MS = 20_000;

/** One broker. */
export class MixedBroker {
  readonly id: number;
  readonly port = freePorts();
  readonly dataDirectory: string;
  /** The output of every process that ran as this broker. */
  readonly logFile: string;
  kind: Kind = "Apache";
  readonly #programs: JavaPrograms;
  readonly #file: string;
  #process: ManagedProcess | null = null;

  constructor(
    id: number,
    { directory, coordinator, programs, brokerCount }: {
      readonly directory: string;
      readonly coordinator: string;
      readonly programs: JavaPrograms;
      readonly brokerCount: number;
    },
  ) {
    this.id = id;
    this.#programs = programs;
    this.dataDirectory = `${directory}/data-${id}`;
    this.#file = `${directory}/broker-${id}.properties`;
    this.logFile = `${directory}/broker-${id}.log`;
    const properties = {
      "broker.id": id,
      "zookeeper.connect": coordinator,
      "zookeeper.session.timeout.ms": 10_000,
      "listeners": `PLAINTEXT://127.0.0.1:${this.port}`,
      "log.dirs": this.dataDirectory,
      "min.insync.replicas": 2,
      "default.replication.factor": brokerCount,
      "offsets.topic.replication.factor": brokerCount,
      "offsets.topic.num.partitions": INTERNAL_PARTITIONS,
      "transaction.state.log.replication.factor": brokerCount,
      "transaction.state.log.num.partitions": INTERNAL_PARTITIONS,
      "transaction.state.log.min.isr": 2,
      "group.initial.rebalance.delay.ms": 0,
      "log.index.size.max.bytes": 100_000,
    };
    writeProperties(this.#file, properties);
  }

  get address(): string {
    return `127.0.0.1:${this.port}`;
  }

  get name(): string {
    return `broker ${this.id} (${this.kind})`;
  }

  start(kind: Kind = this.kind): void {
    this.kind = kind;
    const files = { out: this.logFile, err: this.logFile };
    this.#process = kind === "kq"
      ? new KqProcess(["broker", "start", this.#file], files)
      : this.#programs.spawn("-Xmx384m", "kafka.Kafka", [this.#file], files);
  }

  /** Only reaches a kq broker. */
  signal(signal: "SIGSTOP" | "SIGCONT"): void {
    if (this.#process instanceof KqProcess) this.#process.signal(signal);
  }

  async stop(signal: "SIGTERM" | "SIGKILL" = "SIGTERM"): Promise<void> {
    await this.#process?.end(signal);
    this.#process = null;
  }
}

/** Brokers with the ids 1, 2, 3 …, and a coordinator of kq. */
export class MixedCluster {
  readonly brokers: readonly MixedBroker[];
  readonly #ensemble: EnsembleProcesses;
  readonly #reader: ZnodeSession;

  private constructor(
    ensemble: EnsembleProcesses,
    reader: ZnodeSession,
    brokers: readonly MixedBroker[],
  ) {
    this.#ensemble = ensemble;
    this.#reader = reader;
    this.brokers = brokers;
  }

  /** Starts the coordinator, and no broker yet. */
  static async open(
    { directory, programs, brokerCount, problem }: {
      readonly directory: string;
      readonly programs: JavaPrograms;
      readonly brokerCount: number;
      readonly problem: (text: string) => void;
    },
  ): Promise<MixedCluster> {
    const ensemble = await makeOrSkip(["kq"], directory);
    const coordinator = `127.0.0.1:${ensemble.ports[0]}${CHROOT}`;
    const common = { directory, coordinator, programs, brokerCount };
    const brokers = Array.from(
      { length: brokerCount },
      (_, index) => new MixedBroker(index + 1, common),
    );
    await ensemble.start();
    const reader = new ZnodeSession({
      ports: ensemble.ports,
      timeoutMs: SESSION_TIMEOUT_MS,
      problem,
    });
    return new MixedCluster(ensemble, reader, brokers);
  }

  get addresses(): string {
    return this.brokers.map(({ address }) => address).join();
  }

  broker(id: number): MixedBroker | undefined {
    return this.brokers[id - 1];
  }

  /** A znode's children; empty if it does not exist. */
  async children(path: string): Promise<readonly string[]> {
    return await this.#known(() => this.#reader.children(CHROOT + path)) ?? [];
  }

  /** A znode's data; `null` if it does not exist. */
  async read<T>(path: string): Promise<T | null> {
    const found = await this.#known(() => this.#reader.get(CHROOT + path));
    return found && JSON.parse(found.data) as T;
  }

  async #known<T>(ask: () => Promise<T>): Promise<T | null> {
    try {
      return await ask();
    } catch (error) {
      if (error instanceof RequestFailure) return null;
      throw error;
    }
  }

  /** Waits until `count` brokers are registered, and there is a controller. */
  async untilRegistered(count: number): Promise<void> {
    await waitUntil(
      async () =>
        (await this.children("/brokers/ids")).length === count &&
        await this.controller() !== undefined,
      `${count} brokers and a controller`,
    );
  }

  /** When a broker registered; `null` while it is not registered. */
  async registered({ id }: MixedBroker): Promise<string | null> {
    const found = await this.read<{ timestamp: string }>(`/brokers/ids/${id}`);
    return found?.timestamp ?? null;
  }

  /** Starts a broker, and waits until it has registered again. */
  async startAgain(broker: MixedBroker): Promise<void> {
    const before = await this.registered(broker);
    broker.start();
    await waitUntil(async () => {
      const now = await this.registered(broker);
      return now !== null && now !== before;
    }, `new registration of ${broker.name}`);
  }

  async controller(): Promise<MixedBroker | undefined> {
    const found = await this.read<{ brokerid: number }>("/controller");
    return this.broker(found?.brokerid ?? -1);
  }

  /** Runs work while no broker is controller; afterwards an Apache Kafka broker becomes controller. */
  async withoutController(work: () => Promise<void>): Promise<void> {
    const path = `${CHROOT}/controller`;
    const nobody = decodeUtf8(encodeController(NOBODY, Date.now()));
    await waitUntil(async () =>
      await this.#known(async () => {
        // Sent together, so that no broker comes in between.
        await Promise.all([
          this.#reader.delete(path),
          this.#reader.create(path, nobody),
        ]);
      }) !== null, "end of the controller");
    await work();
    for (const broker of this.brokers) broker.signal("SIGSTOP");
    await this.#reader.delete(path);
    await this.untilRegistered(this.brokers.length);
    for (const broker of this.brokers) broker.signal("SIGCONT");
  }

  /** The states of all partitions of a topic that have one. */
  async states(topic: string): Promise<readonly PartitionState[]> {
    const indexes = await this.children(`/brokers/topics/${topic}/partitions`);
    const found = await Promise.all(
      indexes.map(Number).sort((a, b) => a - b).map((index) =>
        this.read<PartitionState>(statePath(topic, index))
      ),
    );
    return found.filter((state) => state !== null);
  }

  /** Waits until all partitions of a topic have a leader and an ISR of the given size. */
  async untilInSync(
    topic: string,
    partitionCount: number,
    brokerCount = this.brokers.length,
  ): Promise<void> {
    await waitUntil(async () => {
      const states = await this.states(topic);
      return states.length === partitionCount &&
        states.every(({ leader, isr }) =>
          leader > 0 && isr.length === brokerCount
        );
    }, `${brokerCount} replicas in sync of ${topic}`);
  }

  /** Elects the preferred leader of every partition, and waits until all brokers lead. */
  async electPreferred(topic: string): Promise<void> {
    await waitUntil(async () => {
      await this.#askForPreferred();
      const leaders = (await this.states(topic)).map(({ leader }) => leader);
      return new Set(leaders).size === this.brokers.length;
    }, "leader on every broker");
  }

  async #askForPreferred(): Promise<void> {
    const controller = await this.controller();
    if (controller === undefined) return;
    const { port } = controller;
    try {
      const connection = await KafkaConnection.open(
        denoHost(),
        { host: "127.0.0.1", port },
        { clientId: "mixed-cluster" },
      );
      try {
        await connection.send(ELECT_LEADERS, {
          electionType: PREFERRED,
          topicPartitions: null,
          timeoutMs: 30_000,
        });
      } finally {
        connection.close();
      }
    } catch (error) {
      // It may have exited; try the next one.
      if (!(error instanceof HostError || error instanceof KafkaError)) {
        throw error;
      }
    }
  }

  /** How many partitions of a topic each kind leads, as `4 kq, 2 Apache`. */
  async leadersOf(topic: string): Promise<string> {
    const led = Map.groupBy(
      await this.states(topic),
      ({ leader }) => this.broker(leader)?.kind ?? "nobody",
    );
    return Array.from(led, ([kind, { length }]) => `${length} ${kind}`)
      .join(", ");
  }

  async end(): Promise<void> {
    await this.#reader.abandon();
    await Promise.all(this.brokers.map((broker) => broker.stop("SIGKILL")));
    await this.#ensemble.end();
  }
}
