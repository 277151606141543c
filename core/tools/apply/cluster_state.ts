// Reads a cluster's state, with a number of requests that does not depend on its size.

import type { Admin, ScramUser } from "../../client/admin.ts";
import type {
  AclEntry,
  QuotaDescription,
} from "../../client/admin/acls_and_quotas.ts";
import { isUnsupported } from "../../client/client_error.ts";
import { partitionKey, type TopicMetadata } from "../../client/metadata.ts";
import { knownNames, knownTopic, refresh } from "../../client/topic_lookups.ts";
import {
  describeSettings,
  NO_SETTINGS,
  ownSettings,
} from "../inventory/settings.ts";
import { orThrow } from "../inventory/read_errors.ts";
import {
  listConfiguredGroups,
  readGroupSettings,
} from "../inventory/groups.ts";

export interface TopicState {
  /** Internal topics, and those of tools (`_schemas`), are not pruned. */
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

/** Returns a function that gives a topic's `replicaCounts`. */
export async function replicaCounter(
  admin: Admin,
): Promise<(topic: TopicMetadata) => number[]> {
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
  return ({ partitions }) =>
    partitions.map((each) =>
      targets.get(partitionKey(each)) ?? each.replicas.length
    );
}

/** @param needsConfig Selects the topics whose settings are read. */
export async function readTopics(
  admin: Admin,
  needsConfig: (name: string) => boolean,
): Promise<Map<string, TopicState>> {
  await refresh(admin, null);
  const topics = knownNames(admin).map((name) => knownTopic(admin, name)!);
  const replicaCountsOf = await replicaCounter(admin);
  const names = topics.map(({ name }) => name).filter(needsConfig);
  const read = await describeSettings(admin, "topic", names);
  const settings = new Map(
    names.map((name, index) => [name, orThrow(read[index])]),
  );
  return new Map(topics.map((topic) => [topic.name, {
    isInternal: topic.isInternal || topic.name.startsWith("_"),
    replicaCounts: replicaCountsOf(topic),
    config: ownSettings(settings.get(topic.name) ?? NO_SETTINGS),
  }]));
}

/** @param names `null` for all groups that have settings. */
export async function readGroups(
  admin: Admin,
  names: readonly string[] | null,
): Promise<ClusterState["groups"]> {
  const groups = await readGroupSettings(
    admin,
    names ?? await listConfiguredGroups(admin),
  );
  return new Map(
    groups.filter(({ settings }) => settings.own.size > 0)
      .map(({ group, settings }) => [group, ownSettings(settings)]),
  );
}
