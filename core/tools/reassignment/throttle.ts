// The reassignment throttle, which limits each broker's replication traffic: the flag,
// and how it is set and removed on a cluster whose controller does not do that itself.
//
// Entries are added to the topics' existing lists and removed individually. A rate that
// was already set on a broker is kept.
//
// Source: Kafka documentation, "Limiting Bandwidth Usage during Data Migration".

import type { FlagRow } from "../cli/args/flags.ts";
import { formatBytes, parseRate } from "../cli/expressions/rate_expression.ts";
import { UsageError } from "../cli/usage_error.ts";
import type { Admin } from "../../client/admin.ts";
import {
  type ConfigChange,
  type ConfigDescription,
  ConfigResourceType,
  ConfigSource,
} from "../../client/admin/types.ts";
import { asError } from "../../client/client_error.ts";
import type { TopicPartition } from "../../client/metadata.ts";

/** Replicas by topic, and rates by broker. */
const SIDES = ["leader", "follower"] as const;
const listKey = (side: string) => `${side}.replication.throttled.replicas`;
const rateKey = (side: string) => `${side}.replication.throttled.rate`;

export function throttleFlag(doc: string) {
  return {
    throttle: { kind: "text", value: "RATE", doc },
  } as const satisfies { readonly throttle: FlagRow };
}

/** @returns Bytes per second; `null` if none is given. */
export function parseThrottle(text: string | undefined): number | null {
  if (text === undefined) return null;
  const rate = parseRate(text);
  if (rate !== null && rate >= 1024) return rate;
  throw new UsageError(
    `--throttle: expected a rate of at least 1024 bytes a second, as 30MB/s, got ${
      JSON.stringify(text)
    }`,
  );
}

/** A partition whose replication is to be throttled. */
export interface ThrottledMove extends TopicPartition {
  readonly sources: readonly number[];
  readonly targets: readonly number[];
}

/** Sets throttles. @returns Messages about brokers that keep a different rate. */
export async function setThrottles(
  admin: Admin,
  moves: readonly ThrottledMove[],
  bytesPerSecond: number,
): Promise<string[]> {
  const ids = new Set(moves.flatMap(({ sources, targets }) => [
    ...sources,
    ...targets,
  ]));
  const rate = String(Math.floor(bytesPerSecond));
  const kept: string[] = [];
  const rates = await brokerRates(admin, [...ids]);
  const brokers = [...ids].map((id) => {
    const changes: ConfigChange[] = [];
    for (const side of SIDES) {
      const name = rateKey(side);
      const present = rates.get(`${id} ${name}`);
      if (present === undefined) {
        changes.push({ name, operation: "set", value: rate });
      } else if (present !== rate) {
        kept.push(
          `broker ${id} keeps its ${name} of ${formatBytes(Number(present))}/s`,
        );
      }
    }
    return {
      resource: { type: ConfigResourceType.broker, name: `${id}` },
      changes,
    };
  }).filter(({ changes }) => changes.length > 0);
  const topics = [...Map.groupBy(moves, ({ topic }) => topic)].map((
    [name, items],
  ) => ({
    resource: { type: ConfigResourceType.topic, name },
    changes: SIDES.map((side) => ({
      name: listKey(side),
      operation: "append" as const,
      value: items.flatMap(({ partition, sources, targets }) =>
        (side === "leader" ? sources : targets).map((id) =>
          `${partition}:${id}`
        )
      ).join(","),
    })).filter(({ value }) => value !== ""),
  }));
  await change(admin, [...topics, ...brokers]);
  return kept;
}

/**
 * Removes the throttles of partitions that are no longer being reassigned, and the
 * brokers' rates once no topic lists a throttled replica.
 */
export async function clearThrottles(
  admin: Admin,
  partitions: readonly TopicPartition[],
): Promise<void> {
  const listings = await admin.listTopics({ includeInternal: true });
  const lists = await admin.describeConfigs(
    listings.map(({ name }) => ({ type: ConfigResourceType.topic, name })),
    { keys: SIDES.map(listKey) },
  );
  const done = Map.groupBy(partitions, ({ topic }) => topic);
  let isAnyLeft = false;
  let isAnyGone = false;
  const topics = lists.map(({ resource, entries }) => {
    const ended = new Set(
      done.get(resource.name)?.map(({ partition }) => `${partition}`),
    );
    const changes: ConfigChange[] = [];
    for (const { name, value, source } of entries) {
      if (!value || source !== ConfigSource.dynamicTopic) continue;
      const items = value.split(",");
      const left = items.filter((item) => !ended.has(item.split(":")[0]));
      if (left.length > 0) isAnyLeft = true;
      if (left.length === items.length) continue;
      isAnyGone = true;
      changes.push(
        left.length === 0 ? { name, operation: "delete", value: null } : {
          name,
          operation: "subtract",
          value: items.filter((item) => !left.includes(item)).join(","),
        },
      );
    }
    return { resource, changes };
  }).filter(({ changes }) => changes.length > 0);
  await change(admin, topics);
  if (isAnyLeft || !isAnyGone) return;
  const { nodes } = await admin.describeCluster();
  const rates = await brokerRates(admin, nodes.map(({ id }) => id));
  await change(
    admin,
    nodes.map(({ id }) => ({
      resource: { type: ConfigResourceType.broker, name: `${id}` },
      changes: SIDES.map(rateKey)
        .filter((name) => rates.has(`${id} ${name}`))
        .map((name) => ({ name, operation: "delete" as const, value: null })),
    })).filter(({ changes }) => changes.length > 0),
  );
}

/** Like `clearThrottles`, but returns a failure for `reportItems`, so that the command can finish. */
export async function tryClearThrottles(
  admin: Admin,
  partitions: readonly TopicPartition[],
): Promise<{ name: string; error: Error }[]> {
  try {
    await clearThrottles(admin, partitions);
    return [];
  } catch (error) {
    return [{
      name: "cannot remove the replication throttles; check the " +
        "*.replication.throttled.* settings of the topics and brokers",
      error: asError(error),
    }];
  }
}

/** The throttled replicas, by topic: `P:B` each, or `*`. */
export async function throttledReplicas(
  admin: Admin,
  topics: readonly string[],
): Promise<Map<string, readonly string[]>> {
  const described = await admin.describeConfigs(
    topics.map((name) => ({ type: ConfigResourceType.topic, name })),
    { keys: [listKey("follower")] },
  );
  return new Map(described.map(({ resource, entries }) => [
    resource.name,
    entries.flatMap(({ value }) => value ? value.split(",") : []),
  ]));
}

/** The rates set on individual brokers, by `ID KEY`. */
async function brokerRates(
  admin: Admin,
  ids: readonly number[],
): Promise<Map<string, string>> {
  const described: readonly ConfigDescription[] = await admin.describeConfigs(
    ids.map((id) => ({ type: ConfigResourceType.broker, name: `${id}` })),
    { keys: SIDES.map(rateKey) },
  );
  return new Map(
    described.flatMap(({ resource, entries }) =>
      entries.filter(({ source, value }) =>
        source === ConfigSource.dynamicBroker && value !== null
      ).map(({ name, value }) => [`${resource.name} ${name}`, value!] as const)
    ),
  );
}

async function change(
  admin: Admin,
  changes: Parameters<Admin["incrementalAlterConfigs"]>[0],
): Promise<void> {
  if (changes.length === 0) return;
  for (const { error } of await admin.incrementalAlterConfigs(changes)) {
    if (error !== null) throw error;
  }
}
