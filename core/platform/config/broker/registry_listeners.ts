// The settings of a broker's schema registry.

import type { Logger } from "../../logging/logger.ts";
import { ConfigError } from "../config_error.ts";
import type { BrokerConfig } from "./broker_config.ts";
import { checkedListeners, type HttpListener } from "./http_listeners.ts";
import { parseHttpUrls } from "../../base/http_urls.ts";

/** The port that clients of Confluent's registry expect. */
export const USUAL_REGISTRY_PORT = 8081;

/**
 * The addresses of `schema.registry.listeners`.
 *
 * @param warn Called for each one that is open to the network without protection.
 * @throws {ConfigError} If a registry setting is invalid, or violates `security.strict`.
 */
export function registryListeners(
  config: BrokerConfig,
  warn: Logger,
): HttpListener[] {
  const url = config["confluent.schema.registry.url"];
  if (url && (url.includes("@") || parseHttpUrls(url) === null)) {
    const key = "confluent.schema.registry.url";
    throw new ConfigError(
      `${key}: expected http:// or https:// URLs, separated by commas; put credentials in confluent.basic.auth.user.info`,
      { key },
    );
  }
  return checkedListeners(
    config,
    "schema.registry.listeners",
    "broker's schema registry",
    warn,
  );
}
