// The layers of a running broker's configuration: its file, the dynamic cluster-wide
// defaults, and the dynamic per-broker settings. The last one wins.
//
// Source: Kafka documentation, "Updating Broker Configs"; KIP-226.

import { type BrokerConfig, brokerConfig } from "./broker_config.ts";
import { ConfigError, ConfigValueError } from "../config_error.ts";
import { readBrokerConfig } from "./release_defaults.ts";
import { parseValue } from "../value.ts";

/** The values of each layer as text, by setting name. */
export interface BrokerConfigLayers {
  /** From the file and the command line. */
  readonly fixed: ReadonlyMap<string, string>;
  /** From `/config/brokers/<default>`. */
  readonly clusterWide: ReadonlyMap<string, string>;
  /** From `/config/brokers/ID`. */
  readonly thisBroker: ReadonlyMap<string, string>;
}

/**
 * The effective configuration. A dynamic value that is invalid, or whose setting is not
 * dynamic, is skipped, so that a bad znode stops no broker.
 */
export function effectiveBrokerConfig(
  layers: BrokerConfigLayers,
): BrokerConfig {
  if (!effective.has(layers)) effective.set(layers, merged(layers));
  return effective.get(layers)!;
}

/** Layers are replaced, never changed; one request may ask for thousands of topics. */
const effective = new WeakMap<BrokerConfigLayers, BrokerConfig>();

function merged(layers: BrokerConfigLayers): BrokerConfig {
  const texts = new Map(layers.fixed);
  for (const layer of [layers.clusterWide, layers.thisBroker]) {
    for (const [key, text] of layer) {
      if (isUsable(key, text)) texts.set(key, text);
    }
  }
  return readBrokerConfig(texts);
}

function isUsable(key: string, text: string): boolean {
  const row = brokerConfig.row(key);
  if ((row?.dynamic ?? "no") === "no" || row === undefined) return false;
  // Passwords are stored encoded, and apply to single listeners only.
  if (row.type === "password") return false;
  try {
    parseValue(row, key, text);
    return true;
  } catch (error) {
    if (error instanceof ConfigError) return false;
    throw error;
  }
}

/**
 * Kafka's error message for an invalid value in an AlterConfigs or CreateTopics
 * request.
 */
export function invalidValueMessage(error: ConfigError): string {
  if (!(error instanceof ConfigValueError)) return error.reason;
  const got = /^"(.*)"/.exec(error.got)?.[1] ?? error.got;
  return `Invalid value ${got} for configuration ${error.key}: expected ${error.expected}`;
}
