// Reads a cluster's state, with a number of requests that does not depend on its size.

import {
  type Admin,
  ConfigResourceType,
  ConfigSource,
  type ScramUser,
} from "../../client/admin.ts";
import type {
  AclEntry,
  QuotaDescription,
} from "../../client/admin/acls_and_quotas.ts";
import { isUnsupported } from "../../client/client_error.ts";
import { partitionKey } from "../../client/metadata.ts";
import { MANAGED_TOPIC_SETTINGS } from "../../broker/features/managed_settings.ts";
import { KafkaError } from "../../platform/wire/kafka/errors.ts";

export interface TopicState {
  /** Internal topics, and those of tools (`_schemas`), are neither exported nor pruned. */
  readonly isInternal: boolean;
  /** By partition; the target, while a reassignment is in progress. */
  readonly replicaCounts: readonly number[];
  /** The settings of the topic itself; `null` is a sensitive value. */
  readonly config: Map<string, string | null>;
}

export interface ClusterState {
  readonly topics: ReadonlyMap<string, TopicState>;
  /** The settings of the groups that have some. */
  readonly groups: ReadonlyMap<string, ReadonlyMap<string, string | null>>;
  readonly users: readonly ScramUser[];
  readonly acls: readonly AclEntry[];
  readonly quotas: readonly QuotaDescription[];
}

/** Reassignments set and remove these. */
export const THROTTLE_SETTING = /\.replication\.throttled\.replicas$/;

/** True for a topic setting that reassignments or a broker feature set and remove. */
export function isManagedSetting(name: string): boolean {
  return THROTTLE_SETTING.test(name) ||
    MANAGED_TOPIC_SETTINGS.has(name);
}

/** @param needsConfig Selects the topics whose settings are read. */
export async function readTopics(
  admin: Admin,
  needsConfig: (name: string, topic: TopicState) => boolean,
): Promise<Map<string, TopicState>> {
  const { cluster } = admin;
  const metadata = await cluster.fetchMetadata(null, {
    deadlineMs: cluster.deadline(),
  });
  const moves = await admin.listPartitionReassignments().catch((error) => {
    // Without this API or the permission for it, the current replicas count.
    if (
      isUnsupported(error) || error.errorName === "CLUSTER_AUTHORIZATION_FAILED"
    ) return [];
    throw error;
  });
  const targets = new Map(
    moves.map((
      move,
    ) => [
      partitionKey(move),
      move.replicas.length - move.removingReplicas.length,
    ]),
  );
  const topics = new Map<string, TopicState>();
  for (const { name, isInternal, partitions } of metadata.topics) {
    if (name === null || partitions.length === 0) continue;
    topics.set(name, {
      isInternal: isInternal || name.startsWith("_"),
      replicaCounts: partitions.map((
        { partitionIndex: partition, replicaNodes },
      ) =>
        targets.get(partitionKey({ topic: name, partition })) ??
          replicaNodes.length
      ),
      config: new Map(),
    });
  }
  const described = await admin.describeConfigs(
    [...topics].filter(([name, topic]) => needsConfig(name, topic))
      .map(([name]) => ({ type: ConfigResourceType.topic, name })),
  );
  for (const { resource, error, entries } of described) {
    if (error !== null) throw settingsError("topic", resource.name, error);
    for (const { name, value, source } of entries) {
      if (source === ConfigSource.dynamicTopic) {
        topics.get(resource.name)!.config.set(name, value);
      }
    }
  }
  return topics;
}

/** @param names `null` for all groups that have settings. */
export async function readGroups(
  admin: Admin,
  names: readonly string[] | null,
): Promise<ClusterState["groups"]> {
  const type = ConfigResourceType.group;
  const resources = names?.map((name) => ({ type, name })) ??
    await admin.listConfigResources([type]);
  const groups = new Map<string, Map<string, string | null>>();
  for (
    const { resource, error, entries } of await admin.describeConfigs(resources)
  ) {
    if (error !== null) throw settingsError("group", resource.name, error);
    const own = entries.filter(({ source }) => source === ConfigSource.group);
    if (own.length > 0) {
      groups.set(
        resource.name,
        new Map(own.map(({ name, value }) => [name, value])),
      );
    }
  }
  return groups;
}

/** A broker's denial names neither the resource nor the permission. */
function settingsError(
  kind: "topic" | "group",
  name: string,
  error: Error,
): Error {
  return error instanceof KafkaError &&
      error.errorName.endsWith("_AUTHORIZATION_FAILED")
    ? new KafkaError(
      error.errorName,
      `cannot read the settings of ${kind} ${
        JSON.stringify(name)
      }: this user needs the permission DescribeConfigs on it`,
      { cause: error },
    )
    : error;
}
