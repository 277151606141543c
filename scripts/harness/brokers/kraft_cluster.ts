// A KRaft cluster on loopback. Each node has an ordinary `server.properties`, on which
// either Apache Kafka or kq is started.

import {
  KAFKA_4,
  requireKafkaClassPath,
  runKafkaTool,
  SMALL_JVM,
} from "../java/apache_kafka.ts";
import { kqCommand, KqProcess } from "../kq_process.ts";
import { ManagedProcess } from "../process.ts";
import { type Properties, writeProperties } from "../properties.ts";
import { freeMachinePorts } from "./machine.ts";

/** The cluster id that `format()` writes. */
export const KRAFT_CLUSTER_ID = "a3Eta3JhZnQtaGFybmVzcw";

const START_TIMEOUT_MS = 300_000;
/** If the other voters stop first, Kafka waits five minutes for them, and then shuts down cleanly. */
const STOP_TIMEOUT_MS = 420_000;

/** The value of `process.roles`. */
type Roles = "broker,controller" | "broker" | "controller";

/** One node; ids start at 1. */
export interface KraftNode {
  readonly id: number;
  readonly roles: Roles;
  /** The port of the listener PLAINTEXT. The next port is free for a listener in `settings`. */
  readonly port: number;
  readonly controllerPort: number;
  /** Its `server.properties`. */
  readonly file: string;
  /** Its `log.dirs`. */
  readonly dataDirectory: string;
  /** The output of every process that ran on this node. */
  readonly logFile: string;
}

export interface KraftClusterOptions {
  /** An empty directory for configuration, data and output. */
  readonly directory: string;
  /** The release of Apache Kafka; 4.4.0 by default. */
  readonly version?: string;
  /** A number of combined nodes (default 1), or the roles of each node. */
  readonly nodes?: number | readonly Roles[];
  /** Added to each `server.properties`; they override the defaults. */
  readonly settings?: Properties | ((node: KraftNode) => Properties);
  /** Uses `controller.quorum.bootstrap.servers` (Kafka 3.9 and later). */
  readonly isDynamicQuorum?: boolean;
  /** More arguments of `kafka-storage format`, such as `--add-scram`. */
  readonly formatArgs?: readonly string[];
  /** Formats with kq's `kafka-storage.sh` instead of Kafka's. */
  readonly isFormattedByKq?: boolean;
  /** Replaces `SMALL_JVM`, for measurements. */
  readonly jvmFlags?: readonly string[];
  /** kq's executable; by default it runs from source. */
  readonly kq?: string;
  /** More environment variables of kq's nodes. */
  readonly kqEnv?: Record<string, string>;
  /** kq's `brokers.per.machine`. */
  readonly brokersPerMachine?: number;
}

/** The nodes and their processes. `await using` kills what still runs. */
export class KraftCluster {
  readonly version: string;
  readonly nodes: readonly KraftNode[];
  readonly #options: KraftClusterOptions;
  readonly #processes = new Map<number, ManagedProcess>();

  /** Chooses ports and writes each `server.properties`. Starts nothing. */
  constructor(options: KraftClusterOptions) {
    const { directory, nodes = 1, settings, brokersPerMachine } = options;
    this.#options = options;
    this.version = options.version ?? KAFKA_4;
    const roles = typeof nodes === "number"
      ? Array<Roles>(nodes).fill("broker,controller")
      : nodes;
    this.nodes = roles.map((roles, index) => {
      const id = index + 1;
      const port = freeMachinePorts(3, brokersPerMachine ?? 1);
      return {
        id,
        roles,
        port,
        controllerPort: port + 2,
        file: `${directory}/server-${id}.properties`,
        dataDirectory: `${directory}/data-${id}`,
        logFile: `${directory}/server-${id}.log`,
      };
    });
    Deno.mkdirSync(directory, { recursive: true });
    for (const node of this.nodes) {
      writeProperties(node.file, {
        ...defaultSettings(node, this.nodes),
        ...quorumSettings(this.nodes, options.isDynamicQuorum ?? false),
        ...brokersPerMachine === undefined
          ? {}
          : { "brokers.per.machine": String(brokersPerMachine) },
        ...typeof settings === "function" ? settings(node) : settings,
      });
    }
  }

  /** Formats and starts Apache Kafka. @throws {UnavailableError} Without Java. */
  static async start(options: KraftClusterOptions): Promise<KraftCluster> {
    const cluster = new KraftCluster(options);
    await cluster.format();
    await cluster.startKafka();
    return cluster;
  }

  /** The value for `--bootstrap-server`. */
  get bootstrap(): string {
    return this.nodes.filter(isBroker).map(({ port }) => `127.0.0.1:${port}`)
      .join(",");
  }

  /** The process that was last started on a node. */
  process(id: number): ManagedProcess {
    const process = this.#processes.get(id);
    if (process === undefined) throw new Error(`node ${id} was not started`);
    return process;
  }

  /** Runs `kafka-storage format` for each node. */
  async format(): Promise<void> {
    // Each voter of a dynamic quorum has a directory id, here made from its node id.
    const voters = this.nodes.filter(isController).map((node) =>
      `${voterOf(node)}:${`voter${node.id}`.padEnd(22, "A")}`
    );
    for (const node of this.nodes) {
      const { file } = node;
      const quorumArgs = this.#options.isDynamicQuorum && isController(node)
        ? ["--initial-controllers", voters.join(",")]
        : [];
      const args = ["format", "-t", KRAFT_CLUSTER_ID, "-c", file, ...quorumArgs]
        .concat(this.#options.formatArgs ?? []);
      if (this.#options.isFormattedByKq) {
        const { code, output } = await runKq(node, [
          "kafka-storage.sh",
          ...args,
        ]);
        if (code !== 0) throw new Error(`cannot format ${file}: ${output}`);
        continue;
      }
      const { code, out, err } = await runKafkaTool(
        this.version,
        "kafka.tools.StorageTool",
        args,
      );
      if (code !== 0) throw new Error(`cannot format ${file}: ${err}${out}`);
    }
  }

  /** Starts Apache Kafka on these nodes and waits until each is ready. */
  async startKafka(nodes = this.nodes): Promise<void> {
    const classPath = await requireKafkaClassPath(this.version);
    await this.#start(
      nodes,
      /Kafka Server started/,
      ({ file, logFile }) =>
        new ManagedProcess([
          "java",
          ...this.#options.jvmFlags ?? SMALL_JVM,
          "-Dorg.slf4j.simpleLogger.defaultLogLevel=warn",
          "-Dorg.slf4j.simpleLogger.log.kafka.server.KafkaRaftServer=info",
          "-cp",
          classPath,
          "kafka.Kafka",
          file,
        ], { out: logFile, err: logFile }),
    );
  }

  /** Runs `kq broker start FILE` on these nodes and waits until each is ready. */
  startKq(nodes = this.nodes, kq = this.#options.kq): Promise<void> {
    const { kqEnv } = this.#options;
    const command = kq === undefined ? kqCommand() : [kq];
    return this.#start(
      nodes,
      /ready on/,
      ({ file, logFile }) =>
        new ManagedProcess([...command, "broker", "start", file], {
          out: logFile,
          err: logFile,
        }, kqEnv),
    );
  }

  /** Stops these nodes, brokers before dedicated controllers. */
  async stop(
    signal: Deno.Signal = "SIGTERM",
    nodes = this.nodes,
  ): Promise<void> {
    const controllers = nodes.filter((node) => !isBroker(node));
    for (const group of [nodes.filter(isBroker), controllers]) {
      await Promise.all(
        group.map(({ id }) =>
          this.#processes.get(id)?.end(signal, STOP_TIMEOUT_MS)
        ),
      );
    }
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.stop("SIGKILL");
  }

  async #start(
    nodes: readonly KraftNode[],
    readyLine: RegExp,
    spawn: (node: KraftNode) => ManagedProcess,
  ): Promise<void> {
    const waits = nodes.map((node) => {
      Deno.writeTextFileSync(node.logFile, "", { append: true });
      const output = () => Deno.readTextFileSync(node.logFile);
      const earlierLength = output().length;
      const process = spawn(node);
      this.#processes.set(node.id, process);
      return process.waitUntilReady(
        `node ${node.id}`,
        () => readyLine.test(output().slice(earlierLength)),
        { timeoutMs: START_TIMEOUT_MS, intervalMs: 100 },
      );
    });
    try {
      await Promise.all(waits);
    } catch (error) {
      await this.stop("SIGKILL", nodes);
      throw error;
    }
  }
}

/** Runs a kq command for a node to its end. */
export async function runKq(
  { logFile }: KraftNode,
  args: readonly string[],
): Promise<{ code: number; output: string }> {
  const file = `${logFile}.command`;
  Deno.writeTextFileSync(file, "");
  const code = await new KqProcess(args, { out: file, err: file }).finished;
  return { code, output: Deno.readTextFileSync(file) };
}

function isBroker(node: KraftNode): boolean {
  return node.roles !== "controller";
}

function isController(node: KraftNode): boolean {
  return node.roles !== "broker";
}

function voterOf({ id, controllerPort }: KraftNode): string {
  return `${id}@127.0.0.1:${controllerPort}`;
}

function quorumSettings(
  nodes: readonly KraftNode[],
  isDynamic: boolean,
): Properties {
  const voters = nodes.filter(isController).map(voterOf).join(",");
  return isDynamic
    ? { "controller.quorum.bootstrap.servers": voters.replaceAll(/\d+@/g, "") }
    : { "controller.quorum.voters": voters };
}

function defaultSettings(
  node: KraftNode,
  nodes: readonly KraftNode[],
): Properties {
  const plaintext = `PLAINTEXT://127.0.0.1:${node.port}`;
  const controller = `CONTROLLER://127.0.0.1:${node.controllerPort}`;
  const replicas = String(Math.min(3, nodes.filter(isBroker).length));
  const minIsr = replicas === "3" ? "2" : "1";
  return {
    "process.roles": node.roles,
    "node.id": String(node.id),
    "controller.listener.names": "CONTROLLER",
    "listeners": {
      "broker,controller": `${plaintext},${controller}`,
      "broker": plaintext,
      "controller": controller,
    }[node.roles],
    ...isBroker(node) ? { "advertised.listeners": plaintext } : {},
    "log.dirs": node.dataDirectory,
    "offsets.topic.replication.factor": replicas,
    "transaction.state.log.replication.factor": replicas,
    "transaction.state.log.min.isr": minIsr,
    "share.coordinator.state.topic.replication.factor": replicas,
    "share.coordinator.state.topic.min.isr": minIsr,
    "group.initial.rebalance.delay.ms": "0",
    // The default of 128 MiB is allocated at the start.
    "log.cleaner.dedupe.buffer.size": String(8 << 20),
  };
}
