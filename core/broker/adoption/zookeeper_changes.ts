// What changes when kq takes over a broker in ZooKeeper mode. The partitions are on this
// machine, and their dynamic settings are in ZooKeeper. Nothing is written to either.
// There are no streams groups to look for: they need Kafka 4.

import { INFO, type Logger, WARN } from "../../platform/base/logger.ts";
import { dataDirectories } from "../../platform/config/broker/broker_checks.ts";
import type { LoadedBrokerConfig } from "../../platform/config/broker/broker_config_load.ts";
import { effectiveBrokerConfig } from "../../platform/config/broker/broker_layers.ts";
import { isPassword } from "../../platform/config/broker/listener_keys.ts";
import type { ZnodeClient } from "../../platform/coordination/znode_client.ts";
import type { Host } from "../../platform/host/host.ts";
import { isZkError } from "../../platform/wire/zookeeper/errors.ts";
import {
  countPartitions,
  isWrittenByKq,
} from "../../log/directories/kraft_directory.ts";
import { ConfigResource } from "../../log/metadata_log/records.ts";
import type { ConfigOverrides } from "../../replication/metadata/cluster_image.ts";
import { readOverrides } from "../../replication/metadata/config_reader.ts";
import {
  CLUSTER_ID,
  DEFAULT_ENTITY,
  parseClusterId,
  TOPICS,
} from "../../replication/metadata/znode_layout.ts";
import { knownIdentity } from "../config/start_settings.ts";
import {
  describeDefaults,
  firstRetentionCheck,
  storedPartitions,
} from "./changes.ts";
import {
  checkSettings,
  type ImageReport,
  rejectProblems,
} from "./check_image.ts";

type Znodes = Pick<ZnodeClient, "get" | "children">;

/** A broker's static settings, and its machine. */
interface LocalBroker extends Pick<LoadedBrokerConfig, "config" | "texts"> {
  readonly host: Host;
}

export interface ZookeeperChanges extends ImageReport {
  /** Defaults that differ, and what retention deletes; one line each. */
  readonly notes: string[];
}

/** Whether `log.dirs` has any partition. */
export function hasPartitions({ host, config }: LocalBroker): boolean {
  return dataDirectories(config)
    .some((path) => countPartitions(host.disk, path) > 0);
}

/**
 * Logs what changes, if this is kq's first start on the broker's data.
 *
 * @throws {ConfigError} If kq would ignore a dynamic setting that protects a listener.
 */
export async function adoptZookeeperData(
  broker: LocalBroker,
  znodes: Znodes,
  logger: Logger,
): Promise<void> {
  if (hasRunKq(broker) || !hasPartitions(broker)) return;
  const changes = await zookeeperChanges(broker, znodes);
  // The start reports another cluster's data.
  if (changes === null) return;
  rejectProblems("this broker's data", changes.problems);
  for (const line of changes.warnings) logger(`Adoption: ${line}`, WARN);
  for (const line of changes.notes) logger(`Adoption: ${line}`, INFO);
}

/** @returns `null` if ZooKeeper has no cluster, or another one than the data directories. */
export async function zookeeperChanges(
  broker: LocalBroker,
  znodes: Znodes,
): Promise<ZookeeperChanges | null> {
  const { host, config, texts } = broker;
  const { brokerId, clusterId } = knownIdentity(host, config);
  if (!await hasCluster(znodes, clusterId)) return null;
  const notes = describeDefaults(config, texts);
  const partitions = storedPartitions(
    host.disk,
    dataDirectories(config),
    notes,
  );
  const [clusterWide, thisBroker] = await Promise.all(
    [DEFAULT_ENTITY, String(brokerId)]
      .map((name) => readOverrides(znodes, { kind: "brokers", name })),
  );
  const topics = await readTopicOverrides(
    znodes,
    new Set(partitions.map(({ topic }) => topic)),
  );
  // kq decrypts the passwords that Kafka stored, and a value that is also in the file applies.
  const ofBroker = (name: string, overrides: ConfigOverrides) => ({
    resourceType: ConfigResource.BROKER,
    resourceName: name,
    values: new Map(
      [...overrides].filter(([key, text]) =>
        !isPassword(key) && texts.get(key)?.trim() !== text.trim()
      ),
    ),
  });
  // It may be kq's own tiering. Kafka's stops the start through its static setting.
  const ofTopic = ([name, overrides]: [string, ConfigOverrides]) => ({
    resourceType: ConfigResource.TOPIC,
    resourceName: name,
    values: new Map(
      [...overrides].filter(([key]) => key !== "remote.storage.enable"),
    ),
  });
  const { problems, warnings } = checkSettings([
    ofBroker(
      "",
      new Map([...clusterWide].filter(([key]) => !thisBroker.has(key))),
    ),
    ofBroker(String(brokerId), thisBroker),
    ...[...topics].map(ofTopic),
  ], config);
  if (problems.length > 0 && !hasRunKq(broker)) {
    return { problems, warnings, notes };
  }
  const effective = effectiveBrokerConfig({
    fixed: texts,
    clusterWide,
    thisBroker,
  });
  notes.push(...firstRetentionCheck(host, partitions, effective, topics));
  return { problems: [], warnings, notes };
}

function hasRunKq({ host, config }: LocalBroker): boolean {
  return isWrittenByKq(host.disk, dataDirectories(config));
}

/** @param clusterId `null` for the data of Kafka 2.3 and older, which fits any cluster. */
async function hasCluster(
  znodes: Znodes,
  clusterId: string | null,
): Promise<boolean> {
  try {
    const found = parseClusterId((await znodes.get(CLUSTER_ID)).data);
    return clusterId === null || clusterId === found;
  } catch (error) {
    if (isZkError(error, "NO_NODE")) return false;
    throw error;
  }
}

/** The overrides of each stored topic that still exists. */
async function readTopicOverrides(
  znodes: Znodes,
  stored: ReadonlySet<string>,
): Promise<Map<string, ConfigOverrides>> {
  const { names } = await znodes.children(TOPICS);
  return new Map(
    await Promise.all(
      names.filter((name) => stored.has(name)).sort().map(async (name) =>
        [name, await readOverrides(znodes, { kind: "topics", name })] as const
      ),
    ),
  );
}
