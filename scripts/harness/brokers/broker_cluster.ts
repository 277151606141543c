// Three replicating brokers for comparisons: kq's with its own coordinator, Apache
// Kafka's with ZooKeeper. Starts them, kills them, and measures their resource usage.

import { BROKER_IDS } from "../../../core/replication/metadata/znode_layout.ts";
import { freePorts } from "../../../core/testing/free_ports.ts";
import { waitUntil } from "../../../core/testing/wait_until.ts";
import {
  DEFAULT_SETTINGS,
  ServerProcess,
} from "../ensemble/ensemble_process.ts";
import { ZnodeSession } from "../ensemble/znode_session.ts";
import { toolArgs } from "../java/apache_kafka.ts";
import { cpuSeconds, memoryMb, timed } from "../probe.ts";
import { ManagedProcess } from "../process.ts";
import { writeProperties } from "../properties.ts";
import { waitForBroker } from "./single_broker.ts";

export const BROKER_COUNT = 3;
/** Generous, because the machine may be busy. */
const START_MAX_MS = 300_000;
const SESSION_TIMEOUT_MS = 30_000;

interface ClusterOptions {
  readonly name: "kq" | "kafka";
  readonly directory: string;
  /** kq's executable. */
  readonly kq: string;
  /** Apache Kafka's class path. */
  readonly classPath: string;
  /** More lines of each broker's `server.properties`. */
  readonly settings?: Readonly<Record<string, string>>;
  /** Log directories of each broker; 1 if omitted. */
  readonly directoryCount?: number;
}

/** One broker, on the same port and data at each start. */
export class ClusterBroker {
  readonly id: number;
  readonly port = freePorts();
  readonly #command: (id: number, port: number) => Promise<string[]>;
  #child: ManagedProcess | null = null;

  constructor(
    id: number,
    command: (id: number, port: number) => Promise<string[]>,
  ) {
    this.id = id;
    this.#command = command;
  }

  get pid(): number {
    return this.#child!.pid;
  }

  async start(): Promise<void> {
    this.#child = new ManagedProcess(
      await this.#command(this.id, this.port),
      null,
    );
    await waitForBroker(this.#child, this.port, START_MAX_MS);
  }

  signal(signal: Deno.Signal): void {
    this.#child?.signal(signal);
  }

  async end(signal: Deno.Signal): Promise<void> {
    await this.#child?.end(signal);
    this.#child = null;
  }
}

/** A three-broker cluster of kq or of Apache Kafka. Brokers have the ids 1, 2 and 3. */
export class BrokerCluster {
  readonly name: "kq" | "kafka";
  readonly brokers: readonly ClusterBroker[];
  readonly #coordinator: ServerProcess;
  readonly #kq: string;
  readonly #directory: string;
  readonly #directoryCount: number;

  constructor(options: ClusterOptions) {
    const { name, directory, classPath } = options;
    this.name = name;
    this.#kq = options.kq;
    this.#directory = directory;
    this.#directoryCount = options.directoryCount ?? 1;
    this.#coordinator = new ServerProcess(
      1,
      name === "kq" ? "kq" : "zookeeper",
      `${directory}/coordinator`,
      classPath,
    );
    this.brokers = Array.from(
      { length: BROKER_COUNT },
      (_, index) =>
        new ClusterBroker(
          index + 1,
          (id, port) => this.#command(options, id, port),
        ),
    );
  }

  async start(): Promise<void> {
    this.#coordinator.configure(DEFAULT_SETTINGS, []);
    this.#coordinator.spawn();
    await this.#coordinator.untilServes(START_MAX_MS);
    await Promise.all(this.brokers.map((broker) => broker.start()));
  }

  /** Restarts a stopped broker as soon as possible. */
  async startAgain(broker: ClusterBroker): Promise<void> {
    // Apache Kafka exits at once if its previous registration still exists.
    if (this.name === "kafka") await this.#untilUnregistered(broker);
    await broker.start();
  }

  async #untilUnregistered({ id }: ClusterBroker): Promise<void> {
    const session = new ZnodeSession({
      ports: [this.coordinatorPort],
      timeoutMs: SESSION_TIMEOUT_MS,
      problem: console.error,
    });
    await waitUntil(
      async () => await session.exists(`${BROKER_IDS}/${id}`) === null,
      `end of the session of broker ${id}`,
    ).finally(() => session.abandon());
  }

  /** Retries if the controller's own elections interfere. */
  electPreferred(): Promise<void> {
    const args = ["election", "preferred", "-b", this.addresses];
    return waitUntil(
      () => timed(this.#kq, args).then(() => true, () => false),
      "election of the preferred leaders",
    );
  }

  get addresses(): string {
    return this.brokers.map(({ port }) => `127.0.0.1:${port}`).join(",");
  }

  /** The port of the coordinator that holds its znodes. */
  get coordinatorPort(): number {
    return this.#coordinator.clientPort;
  }

  /** CPU time of each broker so far. */
  brokerCpuSeconds(): number[] {
    return this.brokers.map(({ pid }) => cpuSeconds(pid));
  }

  /** CPU time of all brokers together. */
  cpuSeconds(): number {
    return this.brokerCpuSeconds().reduce((sum, each) => sum + each, 0);
  }

  /** The memory of the broker that uses most. */
  memoryMb(): number {
    return Math.max(
      ...this.brokers.map(({ pid }) => memoryMb(pid, "VmRSS")),
    );
  }

  /** A broker's log directory. */
  dataDirectory(id: number): string {
    return `${this.#directory}/broker-${id}`;
  }

  /** The same, if it has several. */
  logDirectories(id: number): string[] {
    const data = this.dataDirectory(id);
    return this.#directoryCount === 1
      ? [data]
      : Array.from({ length: this.#directoryCount }, (_, i) => `${data}/${i}`);
  }

  /** Stops everything; brokers stopped with SIGTERM leave their logs intact. */
  async end(signal: "SIGKILL" | "SIGTERM" = "SIGKILL"): Promise<void> {
    await Promise.all(this.brokers.map((broker) => broker.end(signal)));
    await this.#coordinator.end();
  }

  async #command(
    { name, kq, classPath, settings }: ClusterOptions,
    id: number,
    port: number,
  ): Promise<string[]> {
    const data = this.dataDirectory(id);
    const directories = this.logDirectories(id);
    for (const each of directories) await Deno.mkdir(each, { recursive: true });
    const file = `${data}.properties`;
    const properties = {
      "broker.id": id,
      "zookeeper.connect": `127.0.0.1:${this.coordinatorPort}`,
      "listeners": `PLAINTEXT://127.0.0.1:${port}`,
      "log.dirs": directories.join(","),
      "default.replication.factor": BROKER_COUNT,
      "min.insync.replicas": 2,
      "offsets.topic.replication.factor": BROKER_COUNT,
      "transaction.state.log.replication.factor": BROKER_COUNT,
      "group.initial.rebalance.delay.ms": 0,
      ...settings,
    };
    writeProperties(file, properties);
    return name === "kq"
      ? [kq, "broker", "start", "--config", file]
      : ["java", ...toolArgs(classPath, "kafka.Kafka", [file])];
  }
}
