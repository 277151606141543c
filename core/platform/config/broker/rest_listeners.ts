// The settings of a broker's REST server.

import type { Logger } from "../../logging/logger.ts";
import { ConfigError } from "../config_error.ts";
import type { BrokerConfig } from "./broker_config.ts";
import { checkedListeners, type HttpListener } from "./http_listeners.ts";

/** The port that clients of Confluent's REST Proxy expect. */
export const USUAL_REST_PORT = 8082;

/**
 * The addresses of `rest.listeners`.
 *
 * @param warn Called for each one that is open to the network without protection.
 * @throws {ConfigError} If a setting of the REST server is invalid, or violates `security.strict`.
 */
export function restListeners(
  config: BrokerConfig,
  warn: Logger,
): HttpListener[] {
  allowedOrigins(config["rest.allowed.origins"]);
  return checkedListeners(
    config,
    "rest.listeners",
    "broker's REST server",
    warn,
  );
}

/** The origins as browsers send them. @throws {ConfigError} If one is not an origin. */
export function allowedOrigins(
  texts: readonly string[],
  key = "rest.allowed.origins",
): string[] {
  return texts.map((text) => {
    const url = URL.parse(text);
    const isOrigin = url !== null && /^https?:$/.test(url.protocol) &&
      url.href === `${url.origin}/` && !url.host.includes("*");
    if (isOrigin) return url.origin;
    throw new ConfigError(
      `${key}: expected an origin such as https://app.example.com, without a path or a wildcard, got "${text}"`,
      { key },
    );
  });
}
