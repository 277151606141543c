// Detects listeners that are open to any client that can reach them. As in Apache Kafka
// this is allowed, but it causes a prominent warning; `security.strict` rejects it.

import type { BrokerConfig } from "./broker_config.ts";
import { ConfigError } from "../config_error.ts";
import { kraftSettings } from "./kraft_settings.ts";
import { configOfListener, listenerPrefix } from "./listener_keys.ts";
import { type BrokerListener, brokerListeners } from "./listeners.ts";
import { isLoopback } from "../../base/ip_network.ts";

/**
 * One line for each non-local listener that requires no authentication, or accepts
 * passwords in clear text.
 *
 * @param texts All settings as they were given.
 */
export function openListeners(
  config: BrokerConfig,
  texts: ReadonlyMap<string, string>,
): string[] {
  const controllers = kraftSettings(config)?.listeners ?? [];
  return [...brokerListeners(config), ...controllers].flatMap((listener) => {
    const { name, host, port } = listener;
    const why = isLoopback(host) ? null : opennessOf(listener, config, texts);
    if (why === null) return [];
    const place = host === "" ? `port ${port} of all addresses` : host;
    return [`listener ${name} is open to the network (${place}): ${why}`];
  });
}

/** Why a broker does not start with such listeners; `null` if it does. */
export function rejectionOfOpen(
  config: BrokerConfig,
  open: readonly string[],
): ConfigError | null {
  const key = "security.strict";
  return config[key] && open.length > 0
    ? new ConfigError(`${key}: ${open.join("; ")}`, { key })
    : null;
}

function opennessOf(
  { name, securityProtocol }: BrokerListener,
  config: BrokerConfig,
  texts: ReadonlyMap<string, string>,
): string | null {
  const own = configOfListener(config, texts, name);
  const prefix = listenerPrefix(name);
  if (securityProtocol === "SASL_SSL") return null;
  if (securityProtocol === "SASL_PLAINTEXT") {
    return own["sasl.enabled.mechanisms"].includes("PLAIN")
      ? "PLAIN passwords are sent unencrypted; use SASL_SSL"
      : null;
  }
  if (securityProtocol === "PLAINTEXT") {
    return "clients are not authenticated; use SASL_SSL, or SSL with " +
      "ssl.client.auth=required";
  }
  return own["ssl.client.auth"].toLowerCase() === "required"
    ? null
    : "client certificates are not required; set " +
      `${prefix}ssl.client.auth=required`;
}
