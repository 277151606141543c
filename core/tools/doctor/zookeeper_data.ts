// What a start would do with the data of a broker in ZooKeeper mode. The partitions are on
// this machine, and their dynamic settings are in ZooKeeper. Nothing is written to either.
// There are no streams groups to look for: they need Kafka 4.

import {
  describeDefaults,
  firstRetentionCheck,
  storedPartitions,
} from "../../broker/adoption/changes.ts";
import { brokerSessionOptions } from "../../client/zookeeper/broker_znodes.ts";
import {
  connectZooKeeper,
  type ZooKeeperClient,
} from "../../client/zookeeper/zookeeper_client.ts";
import { asError } from "../../client/client_error.ts";
import { readMetaProperties } from "../../log/directories/meta_properties.ts";
import { dataDirectories } from "../../platform/config/broker/broker_checks.ts";
import type { BrokerConfig } from "../../platform/config/broker/broker_config.ts";
import { effectiveBrokerConfig } from "../../platform/config/broker/broker_layers.ts";
import type { ConfigOverrides } from "../../replication/metadata/cluster_image.ts";
import { readOverrides } from "../../replication/metadata/config_reader.ts";
import {
  CLUSTER_ID,
  DEFAULT_ENTITY,
  parseClusterId,
  TOPICS,
} from "../../replication/metadata/znode_layout.ts";
import { coordinatorLogin } from "../cli/jaas_file.ts";
import type { ExaminedFile, Findings } from "./check.ts";
import { NotAvailableError } from "./examined_cluster.ts";

/** Shorter than a broker's wait, because ZooKeeper may be stopped for the migration. */
const CONNECT_TIMEOUT_MS = 3000;

interface DynamicSettings {
  readonly broker: BrokerConfig;
  /** The overrides of each stored topic that still exists. */
  readonly topics: ReadonlyMap<string, ConfigOverrides>;
}

/** Connects to `zookeeper.connect` only if `log.dirs` has partitions. */
export async function examineZookeeperData(
  file: ExaminedFile,
): Promise<Findings> {
  const { host, config, texts } = file;
  if (!config["zookeeper.connect"]) return [];
  const lines: string[] = [];
  const partitions = storedPartitions(
    host.disk,
    dataDirectories(config),
    lines,
  );
  const notes = () => lines.map((note) => ({ note }));
  if (partitions.length === 0) return notes();
  lines.push(...describeDefaults(config, texts));
  let zookeeper: ZooKeeperClient | undefined;
  try {
    const login = coordinatorLogin(file.readJaas()) ??
      file.container?.zookeeperLogin ?? null;
    zookeeper = await connectZooKeeper({
      ...brokerSessionOptions(host, config, login),
      connectTimeoutMs: CONNECT_TIMEOUT_MS,
    });
    const stored = new Set(partitions.map(({ topic }) => topic));
    const { broker, topics } = await readDynamicSettings(
      file,
      zookeeper,
      stored,
    );
    lines.push(...firstRetentionCheck(host, partitions, broker, topics));
    return notes();
  } catch (error) {
    // The static settings alone would give a wrong number.
    const reason = asError(error).message;
    return [
      ...notes(),
      new NotAvailableError(
        `what the first retention check will delete is unknown: ${reason}`,
      ),
    ];
  } finally {
    await zookeeper?.close();
  }
}

/** @throws If ZooKeeper has no cluster, or another one than the data directories. */
async function readDynamicSettings(
  { host, config, texts }: ExaminedFile,
  zookeeper: ZooKeeperClient,
  stored: ReadonlySet<string>,
): Promise<DynamicSettings> {
  const identity = dataDirectories(config)
    .map((path) => readMetaProperties(host.disk, path))
    .find((each) => each !== null);
  const clusterId = parseClusterId((await zookeeper.get(CLUSTER_ID)).data);
  if (identity?.clusterId && identity.clusterId !== clusterId) {
    throw new Error(
      `log.dirs belongs to cluster ${identity.clusterId}, and zookeeper.connect to ${clusterId}`,
    );
  }
  const ofBroker = (name: string) =>
    readOverrides(zookeeper, { kind: "brokers", name });
  const broker = effectiveBrokerConfig({
    fixed: texts,
    clusterWide: await ofBroker(DEFAULT_ENTITY),
    thisBroker: await ofBroker(
      String(identity?.brokerId ?? config["broker.id"]),
    ),
  });
  const { names } = await zookeeper.children(TOPICS);
  const topics = await Promise.all(
    names.filter((name) => stored.has(name)).map(async (name) =>
      [name, await readOverrides(zookeeper, { kind: "topics", name })] as const
    ),
  );
  return { broker, topics: new Map(topics) };
}
