// The values that topics inherit from the brokers. The synonyms of a topic config omit broker
// settings in other units, such as log.retention.hours, so these need the broker's description.

import type { Admin } from "../../client/admin.ts";
import {
  type ConfigDescription,
  type ConfigEntry,
  ConfigResourceType,
  ConfigSource,
  type ConfigSynonym,
} from "../../client/admin/types.ts";
import { topicConfig } from "../../platform/config/topic/topic_config.ts";

/** The broker settings behind a topic config, in order of precedence. */
export function brokerKeysOf(topicKey: string): readonly string[] {
  return topicConfig.row(topicKey)?.synonyms ?? [];
}

/** The value of a topic config among a broker's values, in the topic config's unit. */
export function inheritedValue(
  topicKey: string,
  values: readonly ConfigSynonym[],
): ConfigSynonym | undefined {
  const [first] = brokerKeysOf(topicKey).flatMap((key) =>
    values.filter(({ name, value }) => name === key && value !== null).sort((
      a,
      b,
    ) => a.source - b.source)
  );
  const unitMs = first?.name.endsWith(".hours")
    ? 3_600_000
    : first?.name.endsWith(".minutes")
    ? 60_000
    : null;
  return unitMs === null
    ? first
    : { ...first, value: String(Math.max(Number(first.value) * unitMs, -1)) };
}

/** All values that a broker has for the described settings, from every source. */
export function valuesOf(
  { entries, error }: ConfigDescription,
): ConfigSynonym[] {
  if (error !== null) throw error;
  return entries.flatMap((entry) =>
    entry.synonyms.length > 0 ? entry.synonyms : [entry]
  );
}

export function describeBrokerDefaults(
  admin: Admin,
  ids: readonly number[],
  topicKeys: readonly string[],
): Promise<ConfigDescription[]> {
  return admin.describeConfigs(
    ids.map((id) => ({ type: ConfigResourceType.broker, name: `${id}` })),
    { keys: topicKeys.flatMap(brokerKeysOf), includeSynonyms: true },
  );
}

/**
 * The value that a topic config has once it is unset.
 *
 * @throws {KafkaError} If that needs a broker's settings, and the user may not describe them.
 */
export async function valueAfterUnset(
  admin: Admin,
  { name, synonyms }: Pick<ConfigEntry, "name" | "synonyms">,
): Promise<ConfigSynonym | undefined> {
  const listed = inheritedValue(
    name,
    synonyms.filter(({ source }) => source !== ConfigSource.dynamicTopic),
  );
  if (listed !== undefined) return listed;
  if (brokerKeysOf(name).length === 0) return undefined;
  const { nodes: [{ id }] } = await admin.describeCluster();
  const [broker] = await describeBrokerDefaults(admin, [id], [name]);
  return inheritedValue(name, valuesOf(broker));
}
