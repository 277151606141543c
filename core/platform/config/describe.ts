// The DescribeConfigs entry of a setting: its value, its source, and its synonyms,
// which would apply if that source were unset.
//
// Source: Kafka's protocol, DescribeConfigs; KIP-226 (sources and synonyms),
// KIP-569 (types and documentation).

import { brokerConfig } from "./broker/broker_config.ts";
import {
  type BrokerConfigLayers,
  effectiveBrokerConfig,
} from "./broker/broker_layers.ts";
import {
  effectiveGroupConfig,
  groupConfig,
  INTERNAL_GROUP_SETTINGS,
  isStreamsSetting,
  KQ_GROUP_SETTINGS,
  validValue,
} from "./group/group_config.ts";
import { defaultText } from "./broker/release_defaults.ts";
import type { ConfigRow, ConfigType, ConfigValue } from "./row.ts";
import { IGNORED_KEYS } from "./topic/topic_checks.ts";
import { topicConfig } from "./topic/topic_config.ts";
import { configuredTopic } from "./topic/topic_defaults.ts";
import { formatValue } from "./value.ts";
import { baseKey, isChangeableForListener } from "./broker/listener_keys.ts";
import { defaultMinIsr } from "./broker/replication_defaults.ts";

/** Where a value comes from, by the protocol's numbers. */
export const ConfigSource = {
  DYNAMIC_TOPIC_CONFIG: 1,
  DYNAMIC_BROKER_CONFIG: 2,
  DYNAMIC_DEFAULT_BROKER_CONFIG: 3,
  STATIC_BROKER_CONFIG: 4,
  DEFAULT_CONFIG: 5,
  DYNAMIC_BROKER_LOGGER_CONFIG: 6,
  DYNAMIC_GROUP_CONFIG: 8,
} as const;

/** Types of values, by the protocol's numbers; 0 is an unknown setting. */
export const CONFIG_TYPE_CODES: { readonly [T in ConfigType]: number } = {
  boolean: 1,
  string: 2,
  int: 3,
  short: 4,
  long: 5,
  double: 6,
  list: 7,
  class: 8,
  password: 9,
};

export interface ConfigSynonym {
  readonly name: string;
  /** `null` for a secret. */
  readonly value: string | null;
  readonly source: number;
}

export interface ConfigEntry extends ConfigSynonym {
  readonly readOnly: boolean;
  readonly isSensitive: boolean;
  /** In order of precedence; the first is the effective one. */
  readonly synonyms: readonly ConfigSynonym[];
  readonly configType: number;
  readonly documentation: string;
}

/**
 * Describes a topic's settings: all, or the requested ones.
 *
 * @param overrides The topic's own values by setting name.
 * @param layers The configuration of the broker that responds.
 * @param replicationFactor The topic's, which decides the default of `min.insync.replicas`.
 */
export function describeTopicConfig(
  overrides: ReadonlyMap<string, string>,
  layers: BrokerConfigLayers,
  replicationFactor: number,
  isWanted: (name: string) => boolean = () => true,
): ConfigEntry[] {
  const config = configuredTopic(
    effectiveBrokerConfig(layers),
    overrides,
  );
  // Apache Kafka would reject kq's own settings from tools that copy all of a topic's.
  const shown = topicConfig.keys.filter((name) =>
    name === "write.caching"
      ? overrides.has(name) || config[name]
      : !name.startsWith("mirror.") || overrides.has(name)
  );
  const entries = shown.filter(isWanted).map((name) => {
    const row: ConfigRow = topicConfig.row(name)!;
    const behind = row.synonyms?.[0];
    const synonyms = behind === undefined ? [] : brokerSynonyms(behind, layers);
    const text = overrides.get(name) ?? synonyms[0]?.value;
    const value = exactText(
      row,
      config[name as keyof typeof topicConfig.rows],
      text,
    );
    if (overrides.has(name)) {
      const source = ConfigSource.DYNAMIC_TOPIC_CONFIG;
      synonyms.unshift({ name, value, source });
    }
    return withReplicationDefault(
      entry(name, value, { row, synonyms, readOnly: false }),
      replicationFactor,
    );
  });
  for (const name of IGNORED_KEYS.filter(isWanted)) {
    const value = overrides.get(name);
    if (value === undefined) continue;
    const synonyms = [{
      name,
      value,
      source: ConfigSource.DYNAMIC_TOPIC_CONFIG,
    }];
    const row = { type: "int", doc: "Has no effect in kq." } as const;
    entries.push(entry(name, value, { row, synonyms, readOnly: false }));
  }
  return entries;
}

/** Shows the default that is in force at this replication factor, if the setting follows it. */
export function withReplicationDefault(
  described: ConfigEntry,
  replicationFactor: number,
): ConfigEntry {
  const { name } = described;
  if (name !== "min.insync.replicas" && name !== "default.replication.factor") {
    return described;
  }
  const value = String(
    name === "min.insync.replicas"
      ? defaultMinIsr(replicationFactor)
      : replicationFactor,
  );
  const inForce = <T extends ConfigSynonym>(each: T): T =>
    each.source === ConfigSource.DEFAULT_CONFIG ? { ...each, value } : each;
  return { ...inForce(described), synonyms: described.synonyms.map(inForce) };
}

/** The settings of a group. Those that Apache Kafka lacks or hides are shown only if set. */
export function describeGroupConfig(
  overrides: ReadonlyMap<string, string>,
  layers: BrokerConfigLayers,
): ConfigEntry[] {
  const config = effectiveGroupConfig(effectiveBrokerConfig(layers), overrides);
  const hidden = [...KQ_GROUP_SETTINGS, ...INTERNAL_GROUP_SETTINGS];
  return groupConfig.keys
    .filter((name) => !hidden.includes(name) || overrides.has(name))
    .map((name) => {
      const row: ConfigRow = groupConfig.row(name)!;
      const behind = row.synonyms?.[0];
      const synonyms = behind === undefined
        ? []
        : brokerSynonyms(behind, layers);
      // A streams setting may be stored beyond its limits, and must read back as it was set.
      const stored = isStreamsSetting(name)
        ? validValue(name, overrides.get(name))
        : undefined;
      const value = formatValue(
        row,
        stored ?? config[name as keyof typeof config],
      );
      if (overrides.has(name)) {
        const source = ConfigSource.DYNAMIC_GROUP_CONFIG;
        synonyms.unshift({ name, value, source });
      }
      return entry(name, value, { row, synonyms, readOnly: false });
    });
}

/** Describes all settings of a broker, including unknown ones that it was given. */
export function describeBrokerConfig(
  layers: BrokerConfigLayers,
): ConfigEntry[] {
  const config = effectiveBrokerConfig(layers);
  const known = brokerConfig.keys.map((name) => {
    const row: ConfigRow = brokerConfig.row(name)!;
    const synonyms = brokerSynonyms(name, layers);
    const text = synonyms[0]?.value;
    const value = exactText(row, config[name as keyof typeof config], text);
    return entry(name, value, {
      row,
      synonyms,
      readOnly: (row.dynamic ?? "no") === "no",
    });
  });
  const { fixed, clusterWide, thisBroker } = layers;
  const dynamic = [...clusterWide.keys(), ...thisBroker.keys()]
    .filter((name) => baseKey(name) !== name);
  const others = [...new Set([...fixed.keys(), ...dynamic])]
    .filter((name) => brokerConfig.row(name) === undefined);
  return [...known, ...others.map((name) => listenerEntry(name, layers))];
}

/** A per-listener setting; it falls back to the broker-wide one. */
function listenerEntry(name: string, layers: BrokerConfigLayers): ConfigEntry {
  const row = brokerConfig.row(baseKey(name));
  if (row === undefined) return unknownEntry(name);
  const synonyms = [name, baseKey(name)].flatMap((key) =>
    brokerSynonyms(key, layers)
  );
  const readOnly = !isChangeableForListener(name);
  return entry(name, synonyms[0].value, { row, synonyms, readOnly });
}

/**
 * Prints a value with full precision: beyond 2^53 the typed one is the nearest double,
 * but its original text is exact.
 */
function exactText(
  row: ConfigRow,
  value: ConfigValue,
  text: string | null | undefined,
): string | null {
  const isRounded = row.type === "long" && typeof value === "number" &&
    !Number.isSafeInteger(value);
  const isOfText = isRounded && text && Number(text) === value;
  return isOfText
    ? BigInt(text.trim().replace(/^\+/, "")).toString()
    : formatValue(row, value);
}

/** Describes the cluster-wide defaults: only the settings that are set. */
export function describeClusterConfig(
  clusterWide: ReadonlyMap<string, string>,
): ConfigEntry[] {
  const source = ConfigSource.DYNAMIC_DEFAULT_BROKER_CONFIG;
  return [...clusterWide].map(([name, text]) => {
    const row = brokerConfig.row(baseKey(name));
    if (row === undefined) return unknownEntry(name, source);
    const value = row.type === "password" ? null : text;
    return entry(name, value, {
      row,
      synonyms: [{ name, value, source }],
      readOnly: (row.dynamic ?? "no") === "no",
    });
  });
}

function entry(
  name: string,
  value: string | null,
  details: {
    row: Pick<ConfigRow, "type" | "doc">;
    synonyms: readonly ConfigSynonym[];
    readOnly: boolean;
  },
): ConfigEntry {
  const { row, synonyms, readOnly } = details;
  const isSensitive = row.type === "password";
  return {
    name,
    value: isSensitive ? null : value,
    source: synonyms[0]?.source ?? ConfigSource.DEFAULT_CONFIG,
    readOnly,
    isSensitive,
    synonyms,
    configType: CONFIG_TYPE_CODES[row.type],
    documentation: row.doc,
  };
}

// An unknown setting may be a secret: Kafka hides it too.
function unknownEntry(
  name: string,
  source: number = ConfigSource.STATIC_BROKER_CONFIG,
): ConfigEntry {
  return {
    name,
    value: null,
    source,
    readOnly: true,
    isSensitive: true,
    synonyms: [{ name, value: null, source }],
    configType: 0,
    documentation: "",
  };
}

// If several settings mean the same, the list starts at the requested one, as in Kafka:
// `log.retention.hours` by itself is not a synonym of `log.retention.ms`.
function brokerSynonyms(
  key: string,
  layers: BrokerConfigLayers,
): ConfigSynonym[] {
  const names = brokerConfig.row(key)?.synonyms ?? [key];
  const found: ConfigSynonym[] = [];
  const sources = [
    [layers.thisBroker, ConfigSource.DYNAMIC_BROKER_CONFIG],
    [layers.clusterWide, ConfigSource.DYNAMIC_DEFAULT_BROKER_CONFIG],
    [layers.fixed, ConfigSource.STATIC_BROKER_CONFIG],
  ] as const;
  for (const [texts, source] of sources) {
    for (const name of names) {
      const text = texts.get(name);
      if (text !== undefined) {
        found.push({ name, value: shown(name, text), source });
      }
    }
  }
  for (const name of names) {
    const row = brokerConfig.row(name);
    const value = row && defaultText(name, row, layers.fixed);
    if (value !== undefined && value !== null) {
      found.push({ name, value, source: ConfigSource.DEFAULT_CONFIG });
    }
  }
  const first = found.findIndex((synonym) => synonym.name === key);
  return first === -1 ? [] : found.slice(first);
}

function shown(name: string, text: string): string | null {
  return brokerConfig.row(baseKey(name))?.type === "password"
    ? null
    : text.trim();
}
