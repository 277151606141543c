// One broker of a `BrokerCluster`. kq and Apache Kafka start on the same port, settings and data.

import { BROKER_ID_STEP } from "../../../core/platform/config/broker/machine_brokers.ts";
import { waitUntil } from "../../../core/testing/wait_until.ts";
import type { LinkSecurity } from "../environment/link_security.ts";
import type { OwnNetwork } from "../environment/own_network.ts";
import type { SmallDisk } from "../environment/small_disk.ts";
import { toolArgs } from "../java/apache_kafka.ts";
import { writeProperties } from "../properties.ts";
import { BrokerProcess, overrideFlags } from "./broker_process.ts";

export type BrokerKind = "kq" | "kafka";

/** The options that all brokers of a cluster share. */
export interface BrokerOptions {
  /** `key=value` settings. If a setting appears twice, the last value wins. */
  readonly overrides: readonly string[];
  /** The command that starts kq, if it is not this version. */
  readonly kq?: readonly string[];
  /** How many of the last brokers are Apache Kafka at first, and how to start it. */
  readonly apache?: {
    readonly count: number;
    readonly classPath: string;
    readonly jvmFlags: readonly string[];
  };
  /** `brokers.per.machine`. Each `ClusterBroker` is then a machine, with the id of its first broker. */
  readonly brokersPerMachine?: number;
  /** The number of log directories of each broker; 1 by default. */
  readonly directoryCount?: number;
  /** Gives each broker its own host and disk. */
  readonly network?: OwnNetwork | null;
}

interface ClusterBrokerOptions extends BrokerOptions {
  readonly id: number;
  readonly directory: string;
  readonly disk: SmallDisk | null;
  readonly security: LinkSecurity | null;
  readonly isRegistered: () => Promise<boolean>;
}

export class ClusterBroker extends BrokerProcess {
  readonly id: number;
  /** Its own id, and those of its machine's further brokers. */
  readonly brokerIds: readonly number[];
  /** `null` if it has no disk of its own. */
  readonly disk: SmallDisk | null;
  /** May change while the broker is stopped. */
  kind: BrokerKind = "kq";
  readonly #options: ClusterBrokerOptions;

  constructor(options: ClusterBrokerOptions) {
    const { id, network, disk, brokersPerMachine = 1 } = options;
    super(
      options.directory,
      [`broker.id=${id}`, ...options.overrides],
      network && disk
        ? {
          host: network.hostOf(id),
          within: [...network.within(id), ...disk.within],
        }
        : undefined,
      options.security === null ? "PLAINTEXT" : "SASL_SSL",
      brokersPerMachine,
    );
    this.#options = options;
    this.id = id;
    this.disk = disk;
    this.kq = options.kq ?? this.kq;
    this.brokerIds = Array.from(
      { length: brokersPerMachine },
      (_, index) => id + index * BROKER_ID_STEP,
    );
  }

  get name(): string {
    return `broker ${this.id} (${this.kind})`;
  }

  override get logDirectories(): string[] {
    const { directory, directoryCount: length = 1 } = this.#options;
    return length === 1
      ? super.logDirectories
      : Array.from({ length }, (_, index) => `${directory}/${index}`);
  }

  override async spawn(): Promise<void> {
    if (this.kind === "kafka") {
      // Apache Kafka exits at once if its previous registration still exists.
      await waitUntil(
        async () => !await this.#options.isRegistered(),
        `end of the session of ${this.name}`,
      );
    }
    await super.spawn();
  }

  protected override command(settings: readonly string[]): string[] {
    const args = this.#configure(settings);
    if (this.kind === "kq") return [...this.kq, "broker", "start", ...args];
    const { classPath, jvmFlags } = this.#options.apache!;
    return ["java", ...jvmFlags, ...toolArgs(classPath, "kafka.Kafka", args)];
  }

  /** Returns the arguments that pass these settings to either kind. */
  #configure(settings: readonly string[]): string[] {
    const { directory, security } = this.#options;
    if (security !== null) {
      return [security.brokerFile, ...overrideFlags(settings)];
    }
    const file = `${directory}.properties`;
    writeProperties(
      file,
      Object.fromEntries(settings.map((each) => each.split(/=(.*)/, 2))),
    );
    return [file];
  }
}
