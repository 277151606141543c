// Emulates incremental config changes on brokers that can only replace a whole config:
// reads the entity's overrides and applies the changes to them.
//
// A concurrent change between the read and the write would be lost; Kafka 2.2 and older
// offer no better way.
//
// Source: KIP-133, KIP-339; observed: Kafka's own ConfigCommand of that time.

import { KafkaError } from "../../platform/wire/kafka/errors.ts";
import {
  type ConfigChange,
  type ConfigEntry,
  type ConfigResource,
  ConfigResourceType,
  ConfigSource,
} from "./types.ts";

/** The config source of an entity's own overrides. */
export function ownSource({ type, name }: ConfigResource): number {
  if (type === ConfigResourceType.topic) return ConfigSource.dynamicTopic;
  if (type === ConfigResourceType.group) return ConfigSource.group;
  return name === ""
    ? ConfigSource.dynamicDefaultBroker
    : ConfigSource.dynamicBroker;
}

/**
 * Computes the replacement for an entity's configuration.
 *
 * @param entries All its effective settings.
 * @throws {KafkaError} `INVALID_CONFIG` if a value that brokers do not report would be
 * lost.
 */
export function withChanges(
  resource: ConfigResource,
  entries: readonly ConfigEntry[],
  changes: readonly ConfigChange[],
): Record<string, string> {
  const own = ownSource(resource);
  const configs: Record<string, string> = {};
  const changed = new Set(changes.map(({ name }) => name));
  for (const { name, value, source, isSensitive } of entries) {
    if (source !== own) continue;
    if (value !== null) configs[name] = value;
    else if (isSensitive && !changed.has(name)) throw hidden(resource, name);
  }
  for (const change of changes) {
    const { name } = change;
    const inForce = entries.find((entry) => entry.name === name)?.value;
    const text = changedText(change, configs[name] ?? inForce);
    if (text === null) delete configs[name];
    else configs[name] = text;
  }
  return configs;
}

/** An entity's override after a change; `null` for none. */
export function changedText(
  { operation, value }: ConfigChange,
  current: string | null | undefined,
): string | null {
  if (operation === "delete") return null;
  if (operation === "set") return value ?? "";
  const before = listItems(current);
  const given = listItems(value);
  return operation === "append"
    ? [...before, ...given.filter((item) => !before.includes(item))].join(",")
    : before.filter((item) => !given.includes(item)).join(",");
}

/** The items of a list setting. */
export function listItems(list: string | null | undefined): string[] {
  return (list ?? "").split(",").map((item) => item.trim())
    .filter((item) => item !== "");
}

function hidden(resource: ConfigResource, key: string): KafkaError {
  return new KafkaError(
    "INVALID_CONFIG",
    `Cannot change individual settings of ${resource.name}: brokers before ` +
      `Kafka 2.3 replace all of them, and do not return the value of ${key}; ` +
      "set it too",
  );
}
