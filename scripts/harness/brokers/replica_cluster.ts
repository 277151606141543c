// Brokers that replicate, with a coordinator or as combined KRaft-style nodes, as processes
// to be killed; and the partition leaders, as the metadata has them.

import { BROKER_ID_STEP } from "../../../core/platform/config/broker/machine_brokers.ts";
import {
  BROKER_IDS,
  CONTROLLER,
  statePath,
} from "../../../core/replication/metadata/znode_layout.ts";
import { freePorts } from "../../../core/testing/free_ports.ts";
import { pollUntil, waitUntil } from "../../../core/testing/wait_until.ts";
import {
  DEFAULT_SETTINGS,
  ServerProcess,
} from "../ensemble/ensemble_process.ts";
import { RequestFailure, ZnodeSession } from "../ensemble/znode_session.ts";
import type { OwnNetwork } from "../environment/own_network.ts";
import { SecureSite } from "../environment/secure_site.ts";
import { SmallDisk } from "../environment/small_disk.ts";
import { toolArgs } from "../java/apache_kafka.ts";
import { BrokerProcess } from "./broker_process.ts";
import { QuorumSession } from "./quorum_session.ts";

interface ReplicaClusterOptions {
  readonly directory: string;
  readonly brokerCount: number;
  /** `brokers.per.machine`. Each `ClusterBroker` is then a machine, with the id of its first broker. */
  readonly brokersPerMachine?: number;
  /** How many of the last brokers are Apache Kafka, and its class path. */
  readonly apache?: { readonly count: number; readonly classPath: string };
  /** `key=value`, for each broker. */
  readonly overrides: readonly string[];
  /** A network in which each broker has its own host and disk; `null` if all share this host. */
  readonly network: OwnNetwork | null;
  /** Whether all links use TLS, and brokers require SCRAM. */
  readonly isSecure?: boolean;
  /** Whether the brokers are combined nodes, without a coordinator process. */
  readonly isKraft?: boolean;
  /** The command that starts kq, if it is not this version. */
  readonly kq?: readonly string[];
  /** Called when an invariant is violated. */
  readonly problem: (text: string) => void;
}

/** A partition's state, as decided by the controller. */
export interface PartitionState {
  readonly leader: number;
  readonly leader_epoch: number;
  readonly isr: readonly number[];
}

interface ExternalCoordinator {
  readonly coordinator: ServerProcess;
  readonly session: ZnodeSession;
}

const SESSION_TIMEOUT_MS = 30_000;
const START_MAX_MS = 60_000;

/** One of its brokers. */
export class ClusterBroker extends BrokerProcess {
  /** Its own id, and those of its machine's further brokers. */
  readonly brokerIds: readonly number[];
  /** `null` for a kq broker. */
  apache: {
    readonly classPath: string;
    readonly isRegistered: () => Promise<boolean>;
  } | null = null;

  private constructor(
    readonly id: number,
    directory: string,
    overrides: readonly string[],
    /** `null` if it has no disk of its own. */
    readonly disk: SmallDisk | null,
    readonly site: SecureSite | null,
    brokersPerMachine: number,
    place?: { readonly host: string; readonly within: readonly string[] },
  ) {
    super(
      directory,
      [`broker.id=${id}`, ...overrides],
      place,
      site === null ? "PLAINTEXT" : "SASL_SSL",
      brokersPerMachine,
    );
    this.brokerIds = Array.from(
      { length: brokersPerMachine },
      (_, index) => id + index * BROKER_ID_STEP,
    );
  }

  static async make(
    id: number,
    directory: string,
    overrides: readonly string[],
    { network, brokersPerMachine = 1 }: ReplicaClusterOptions,
    site: SecureSite | null,
  ): Promise<ClusterBroker> {
    await Deno.mkdir(directory, { recursive: true });
    if (network === null) {
      return new ClusterBroker(
        id,
        directory,
        overrides,
        null,
        site,
        brokersPerMachine,
      );
    }
    const disk = await SmallDisk.make(directory);
    return new ClusterBroker(
      id,
      directory,
      overrides,
      disk,
      site,
      brokersPerMachine,
      {
        host: network.hostOf(id),
        within: [...network.within(id), ...disk.within],
      },
    );
  }

  override async start(): Promise<void> {
    const { apache } = this;
    if (apache !== null) {
      // Otherwise it would exit at once.
      await waitUntil(
        async () => !await apache.isRegistered(),
        "end of a session",
      );
    }
    await super.start();
  }

  protected override command(): string[] {
    const file = this.site?.brokerFile;
    if (this.apache === null) {
      return [...super.command(), ...file ? [file] : []];
    }
    const args = toolArgs(this.apache.classPath, "kafka.Kafka", [
      file ?? "/dev/null",
    ]);
    return ["java", "-XX:TieredStopAtLevel=1", ...args];
  }
}

/**
 * A coordinator and replicating brokers, as processes that can be killed. Brokers have
 * the ids 1, 2, 3 …
 */
export class ReplicaCluster {
  readonly brokers: readonly ClusterBroker[];
  readonly network: OwnNetwork | null;
  /** `null` unless the brokers are combined nodes. */
  readonly quorum: QuorumSession | null;
  readonly #directory: string;
  /** `null` with combined nodes. */
  readonly #external: ExternalCoordinator | null;

  private constructor(
    { directory, network, kq }: ReplicaClusterOptions,
    metadata: ExternalCoordinator | QuorumSession,
    brokers: readonly ClusterBroker[],
  ) {
    this.#directory = directory;
    this.network = network;
    this.quorum = metadata instanceof QuorumSession ? metadata : null;
    this.#external = metadata instanceof QuorumSession ? null : metadata;
    this.brokers = brokers;
    for (const broker of brokers) broker.kq = kq ?? broker.kq;
  }

  /** Starts everything, and waits until all brokers are registered. */
  static async start(options: ReplicaClusterOptions): Promise<ReplicaCluster> {
    if (options.isKraft) return await ReplicaCluster.#startCombined(options);
    const { directory, brokerCount, overrides, network, problem } = options;
    const coordinator = new ServerProcess(
      1,
      "kq",
      `${directory}/coordinator`,
      "",
    );
    if (options.kq) coordinator.kq = options.kq;
    coordinator.configure({
      ...DEFAULT_SETTINGS,
      clientPortAddress: network === null ? "127.0.0.1" : "0.0.0.0",
    }, []);
    const host = network?.hostOf("outside") ?? "127.0.0.1";
    const hosts = Array.from(
      { length: brokerCount },
      (_, index) => network?.hostOf(index + 1) ?? host,
    );
    const site = options.isSecure
      ? await SecureSite.make(directory, [host, ...hosts])
      : null;
    const connect = `${host}:${
      site?.secure(coordinator, host) ?? coordinator.clientPort
    }`;
    coordinator.spawn();
    await coordinator.untilServes(START_MAX_MS);
    const port = coordinator.clientPort;
    const session = new ZnodeSession({
      ports: [port],
      timeoutMs: SESSION_TIMEOUT_MS,
      problem,
    });
    const brokers: ClusterBroker[] = [];
    for (let id = 1; id <= brokerCount; id++) {
      const all = [`zookeeper.connect=${connect}`, ...overrides];
      const own = `${directory}/broker-${id}`;
      brokers.push(await ClusterBroker.make(id, own, all, options, site));
    }
    const cluster = new ReplicaCluster(
      options,
      { coordinator, session },
      brokers,
    );
    const { count = 0, classPath = "" } = options.apache ?? {};
    for (const broker of brokers.slice(brokerCount - count)) {
      const path = `${BROKER_IDS}/${broker.id}`;
      const isRegistered = async () => await cluster.read(path) !== null;
      broker.apache = { classPath, isRegistered };
    }
    try {
      await site?.createUsers(connect);
      await Promise.all(brokers.map((broker) => broker.start()));
      await cluster.#untilRegistered();
    } catch (error) {
      await cluster.end();
      throw error;
    }
    return cluster;
  }

  static async #startCombined(
    options: ReplicaClusterOptions,
  ): Promise<ReplicaCluster> {
    const { directory, brokerCount, network } = options;
    const addresses = Array.from(
      { length: brokerCount },
      (_, index) =>
        `${network?.hostOf(index + 1) ?? "127.0.0.1"}:${freePorts()}`,
    );
    const voters = addresses.map((each, index) => `${index + 1}@${each}`)
      .join();
    const overrides = [
      "process.roles=broker,controller",
      "controller.listener.names=CONTROLLER",
      `controller.quorum.voters=${voters}`,
      ...options.overrides,
    ];
    const brokers: ClusterBroker[] = [];
    for (const [index, address] of addresses.entries()) {
      const own = `${directory}/broker-${index + 1}`;
      const broker = await ClusterBroker.make(
        index + 1,
        own,
        overrides,
        options,
        null,
      );
      broker.addListener({ name: "CONTROLLER", address, advertised: address });
      brokers.push(broker);
    }
    const cluster = new ReplicaCluster(
      options,
      new QuorumSession(voters),
      brokers,
    );
    try {
      await Promise.all(brokers.map((broker) => broker.start()));
      await cluster.#untilRegistered();
    } catch (error) {
      await cluster.end();
      throw error;
    }
    return cluster;
  }

  get addresses(): string {
    return this.brokers.map(({ address }) => address).join(",");
  }

  /** The settings that clients need besides the addresses. */
  get login(): Readonly<Record<string, string>> {
    return this.brokers[0].site?.clientConfig ?? {};
  }

  /** A broker, or the machine that it runs on. */
  broker(id: number): ClusterBroker {
    return this.brokers[id % BROKER_ID_STEP - 1];
  }

  /** The state of each partition of a topic. */
  async statesOf(
    topic: string,
    partitionCount: number,
  ): Promise<PartitionState[]> {
    const states = await Promise.all(
      Array.from(
        { length: partitionCount },
        (_, partition) => this.read(statePath(topic, partition)),
      ),
    );
    return states.map((data) => JSON.parse(data!));
  }

  /** The broker that is controller; `null` while there is none. */
  async controller(): Promise<ClusterBroker | null> {
    const data = await this.read(CONTROLLER);
    return data === null ? null : this.broker(JSON.parse(data).brokerid);
  }

  /** A znode's data, retried until the read succeeds; `null` if there is no such znode. */
  async read(path: string): Promise<string | null> {
    if (this.quorum !== null) return await this.quorum.read(path);
    for (;;) {
      try {
        return (await this.#external!.session.get(path)).data;
      } catch (error) {
        if (!(error instanceof RequestFailure)) throw error;
        if (error.failure === "NO_NODE") return null;
        if (error.failure !== "lost") throw error;
      }
    }
  }

  /**
   * Waits until each machine has an in-sync replica of every partition. A broker that has exited is
   * restarted, as a supervisor would do.
   *
   * @returns Whether they got in sync in time.
   */
  untilInSync(
    topic: string,
    partitionCount: number,
    { limitMs, onEnded }: {
      readonly limitMs: number;
      readonly onEnded: (broker: ClusterBroker) => void;
    },
  ): Promise<boolean> {
    return pollUntil(async () => {
      for (const broker of this.brokers.filter(({ hasEnded }) => hasEnded)) {
        onEnded(broker);
        await broker.start();
      }
      const states = await this.statesOf(topic, partitionCount);
      return states.every(({ leader, isr }) =>
        leader >= 0 &&
        new Set(isr.map((id) => this.broker(id))).size === this.brokers.length
      );
    }, { timeoutMs: limitMs });
  }

  async killCoordinator(): Promise<void> {
    await this.#external!.coordinator.end("SIGKILL");
  }

  /** @param kq The command that starts it from now on. */
  async startCoordinator(kq?: readonly string[]): Promise<void> {
    const { coordinator } = this.#external!;
    coordinator.kq = kq ?? coordinator.kq;
    coordinator.spawn();
    await coordinator.untilServes(START_MAX_MS);
  }

  async end(): Promise<void> {
    await Promise.all(this.brokers.map((broker) => broker.end("SIGKILL")));
    await this.quorum?.close();
    await this.#external?.session.abandon();
    await this.#external?.coordinator.end();
  }

  /** Removes all files; the cluster must have stopped. */
  async remove(): Promise<void> {
    for (const { disk } of this.brokers) await disk?.remove();
    await Deno.remove(this.#directory, { recursive: true });
  }

  async #untilRegistered(): Promise<void> {
    const all = this.brokers.flatMap(({ brokerIds }) => brokerIds);
    let ids: readonly number[] = [];
    await waitUntil(
      async () => {
        const found = await Promise.all(
          all.map((id) => this.read(`${BROKER_IDS}/${id}`)),
        );
        ids = all.filter((_, index) => found[index] !== null);
        return ids.length === all.length;
      },
      () => `only the brokers ${ids} have registered`,
      { timeoutMs: START_MAX_MS, intervalMs: 50 },
    );
  }
}
