// Settings for one listener, and for one SASL mechanism on it:
//
//   KEY                                  for all
//   listener.name.NAME.KEY               for one listener
//   listener.name.NAME.MECHANISM.KEY     for one mechanism of it
//
// Source: Kafka documentation, "Security: Listener Configuration"; KIP-103.

import { type BrokerConfig, brokerConfig } from "./broker_config.ts";
import { listenerPrefix } from "./listener_prefix.ts";
import type { ConfigValue } from "../row.ts";
import { parseValue } from "../value.ts";

export { listenerPrefix };

/** A setting's name without its listener and mechanism. */
export function baseKey(key: string): string {
  return /^listener\.name\.[^.]+\.(?:(?:plain|scram-sha-256|scram-sha-512|gssapi|oauthbearer)\.)?(.+)$/
    .exec(key)?.[1] ?? key;
}

/** Whether a setting is a password. */
export function isPassword(key: string): boolean {
  return brokerConfig.row(baseKey(key))?.type === "password";
}

/** Whether a setting is about one listener's key store or trust store. */
export function isOfListenerStore(key: string): boolean {
  return /^listener\.name\.[^.]+\.ssl\.(certificate|key|keystore|truststore)\./
    .test(key) &&
    brokerConfig.row(baseKey(key)) !== undefined;
}

/** Whether a setting is per-listener, and can be changed on a running broker. */
export function isChangeableForListener(key: string): boolean {
  return isOfListenerStore(key) ||
    /^listener\.name\.[^.]+\.max\.connection(s|\.creation\.rate)$/.test(key);
}

/**
 * The configuration of one listener: its own settings win over the broker-wide ones.
 *
 * @param config The broker-wide configuration.
 * @param texts All settings as they were given.
 * @throws {ConfigError} If a value is invalid.
 */
export function configOfListener(
  config: BrokerConfig,
  texts: ReadonlyMap<string, string>,
  listener: string,
  mechanism?: string,
): BrokerConfig {
  const own: Record<string, ConfigValue> = { ...config };
  const prefixes = [listenerPrefix(listener)];
  if (mechanism !== undefined) {
    prefixes.push(listenerPrefix(listener, mechanism));
  }
  // The listener's own key file also wins over a broker-wide key in another form.
  if (texts.get(`${prefixes[0]}ssl.key.location`)) {
    for (const name of ["location", "key", "certificate.chain"]) {
      own[`ssl.keystore.${name}`] = null;
    }
  }
  for (const prefix of prefixes) {
    for (const [key, text] of texts) {
      if (!key.startsWith(prefix)) continue;
      const row = brokerConfig.row(key.slice(prefix.length));
      if (row === undefined) continue;
      own[key.slice(prefix.length)] = parseValue(row, key, text);
    }
  }
  return own as unknown as BrokerConfig;
}

/** `kq broker reload` deletes this unused setting to tell a broker that all brokers change to a new CA together. */
export const REPLACE_CA_SETTING =
  "listener.name.kq-replace-ca.ssl.key.location";
