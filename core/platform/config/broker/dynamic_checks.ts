// Validates dynamic configuration changes. It rejects read-only settings, per-broker
// settings set cluster-wide, invalid values, and changes that are too large for one
// step.
//
// Source: Kafka documentation, "Updating Broker Configs"; KIP-226; observed:
// responses of Apache Kafka 3.9.1.

import { type BrokerConfig, brokerConfig } from "./broker_config.ts";
import { checkBrokerConfig, unknownKeyError } from "./broker_checks.ts";
import {
  type BrokerConfigLayers,
  effectiveBrokerConfig,
} from "./broker_layers.ts";
import { ConfigError } from "../config_error.ts";
import { followsMemoryLimit } from "./memory_budgets.ts";
import { parseValue } from "../value.ts";
import { baseKey, isChangeableForListener } from "./listener_keys.ts";
import { CORDONED_KEY, cordonProblem } from "./cordoned_directories.ts";

/** Where dynamic broker configuration is written. */
export type DynamicScope = "cluster-wide" | "per-broker";

/** A thread count may at most double or halve in one change, as in Kafka. */
const THREAD_COUNTS = [
  "background.threads",
  "log.cleaner.threads",
  "num.io.threads",
  "num.network.threads",
  "num.recovery.threads.per.data.dir",
  "num.replica.fetchers",
] as const;

/** Limits that may be 0 in a file, but not in a dynamic change. */
const POSITIVE = ["max.connections", "max.connection.creation.rate"] as const;

/** TLS and authentication settings that Kafka changes only for one listener at a time. */
const OF_ONE_LISTENER = /^ssl\./;

/** Settings that Kafka changes by binding other listeners. */
const BOUND: readonly string[] = [
  "listener.security.protocol.map",
  "listeners",
  "sasl.enabled.mechanisms",
  "sasl.mechanism.inter.broker.protocol",
];

/** Settings that list broker ids, with the command that adds an id. */
const BROKER_LISTS: ReadonlyMap<string, string> = new Map([
  ["maintenance.brokers", "kq broker demote ID --maintenance"],
  ["removed.brokers", "kq broker remove ID --dry-run"],
]);

/** A change of the dynamic settings of one scope. */
interface DynamicChange {
  readonly scope: DynamicScope;
  readonly before: BrokerConfigLayers;
  readonly after: BrokerConfigLayers;
}

/**
 * Checks the dynamic settings that a scope would have after a change. Unchanged values
 * are accepted as they are: another broker may have stored them.
 *
 * @param running The values that the broker uses and describes, which its memory limit may have lowered.
 * @throws {ConfigError} If a setting is unknown, cannot be changed while the broker runs,
 * cannot be changed for all brokers at once, has a bad value, or contradicts another.
 */
export function checkDynamicConfig(
  { scope, before, after }: DynamicChange,
  running?: BrokerConfig,
): void {
  const layer = scope === "cluster-wide" ? "clusterWide" : "thisBroker";
  for (const [key, text] of after[layer]) {
    if (before[layer].get(key) !== text) checkDynamicKey(scope, key, text);
  }
  const now = effectiveBrokerConfig(before);
  const wanted = effectiveBrokerConfig(after);
  checkSteps(now, wanted, running ?? now);
  checkBrokerConfig(wanted);
  const problem = cordonProblem(wanted);
  if (
    problem !== null && now[CORDONED_KEY].join() !== wanted[CORDONED_KEY].join()
  ) {
    throw new ConfigError(problem, { key: CORDONED_KEY });
  }
}

/** Checks one new value, apart from all other settings. @throws {ConfigError} */
export function checkDynamicKey(
  scope: DynamicScope,
  key: string,
  text: string,
): void {
  const row = brokerConfig.row(
    isChangeableForListener(key) ? baseKey(key) : key,
  );
  if (row === undefined) {
    throw listenerKeyError(key) ?? unknownKeyError(key);
  }
  const dynamic = row.dynamic ?? "no";
  if (dynamic === "no") {
    throw new ConfigError(
      `Cannot update these configs dynamically: [${key}] is read only at ` +
        "startup. Set it in server.properties and restart the broker",
      { key },
    );
  }
  if (OF_ONE_LISTENER.test(key)) {
    throw new ConfigError(
      "These security configs can be dynamically updated only per-listener " +
        `using the listener prefix: ${key}. Set listener.name.NAME.${key}`,
      { key },
    );
  }
  if (dynamic === "per-broker" && scope === "cluster-wide") {
    throw new ConfigError(
      "Cannot update these configs at default cluster level, broker id must " +
        `be specified: ${key}`,
      { key },
    );
  }
  if (BOUND.includes(key)) {
    throw new ConfigError(
      `${key}: expected no change while this broker runs, because its ` +
        "listeners are bound only at startup. Set it in server.properties" +
        (key === "listeners" ? "; advertised.listeners can change" : ""),
      { key },
    );
  }
  if (
    BROKER_LISTS.has(key) &&
    (scope === "per-broker" || !/^\s*(\d+\s*(,\s*|$))*$/.test(text))
  ) {
    throw new ConfigError(
      `${key}: expected broker ids, set for all brokers at once; use ${
        BROKER_LISTS.get(key)
      }`,
      { key },
    );
  }
  const value = parseValue(row, key, text);
  if (value === 0 && key.startsWith("listener.name.")) {
    throw new ConfigError(`${key}: expected 1 or more, got 0`, { key });
  }
}

function listenerKeyError(key: string): ConfigError | null {
  if (baseKey(key) === key) return null;
  return new ConfigError(
    `${key}: only a listener's TLS stores and connection limits can change ` +
      "while this broker runs. Set it in server.properties and restart the " +
      "broker",
    { key },
  );
}

function checkSteps(
  now: BrokerConfig,
  wanted: BrokerConfig,
  running: BrokerConfig,
): void {
  for (const key of POSITIVE) {
    if (wanted[key] === now[key] || wanted[key] > 0) continue;
    throw new ConfigError(`${key}: expected 1 or more, got ${wanted[key]}`, {
      key,
    });
  }
  for (const key of THREAD_COUNTS) {
    const to = wanted[key];
    // So that a step from a lowered default can be undone.
    if (followsMemoryLimit(key) && to === brokerConfig.rows[key].default) {
      continue;
    }
    const from = to > now[key] ? now[key] : Math.min(now[key], running[key]);
    if (to * 2 >= from && to <= now[key] * 2) continue;
    throw new ConfigError(
      `Dynamic thread count update validation failed for ${key}=${to}, value ` +
        (to > from
          ? `should not be greater than double the current value ${from}`
          : `should be at least half the current value ${from}`),
      { key },
    );
  }
}
