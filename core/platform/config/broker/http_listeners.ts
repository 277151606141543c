// `http.listeners`: where a broker serves HTTP.
//
//   http.listeners = ["http://" / "https://"] HOST ":" PORT *("," …)

import type { BrokerConfig } from "./broker_config.ts";
import { ConfigError } from "../config_error.ts";
import type { Logger } from "../../logging/logger.ts";
import { authenticationOf, checkPort, type PortName } from "../ports.ts";
import { brokerListeners, isDedicatedController } from "./listeners.ts";

const KEY = "http.listeners";
const OPEN_KEY = "http.metrics.open";

/** The port of Strimzi's metrics exporter. */
export const USUAL_HTTP_PORT = 9404;

export interface HttpListener {
  readonly host: string;
  readonly port: number;
  /**
   * `local`: plaintext, for localhost only. `https`: for authenticated users. `open`:
   * plaintext, for any client, and so limited to health and metrics.
   */
  readonly kind: "local" | "https" | "open";
}

/**
 * @throws {ConfigError} If one is not HOST:PORT, is open without that being requested,
 *   or could authenticate no user.
 */
export function httpListeners(config: BrokerConfig): HttpListener[] {
  return itemsOf(config["http.listeners"]).map((item) => {
    const listener = listenerOf(item, KEY);
    if (config["http.metrics.open"]) return listener;
    if (listener.kind === "open") {
      throw mistake(
        "other machines could read the names of topics and groups on " +
          `${item}. Listen on 127.0.0.1, require authentication with ` +
          `https://HOST:PORT, or allow it with ${OPEN_KEY}=true`,
      );
    }
    if (listener.kind === "https" && !hasLogins(config)) {
      throw mistake(
        `${item} requires authentication, and the broker has no users. Add ` +
          `a SASL listener, or serve only metrics with ${OPEN_KEY}=true`,
      );
    }
    return listener;
  });
}

/** @throws {ConfigError} If an item of the setting is not HOST:PORT or https://HOST:PORT. */
export function parseHttpListeners(key: string, text: string): HttpListener[] {
  return itemsOf(text).map((item) => listenerOf(item, key));
}

/**
 * The addresses of a server that authenticates the broker's users, if the broker has any.
 *
 * @param warn Called for each one that is open to the network without protection.
 * @throws {ConfigError} If the setting is invalid, or violates `security.strict`.
 */
export function checkedListeners(
  config: BrokerConfig,
  key: "schema.registry.listeners" | "rest.listeners",
  name: PortName,
  warn: Logger,
): HttpListener[] {
  return parseHttpListeners(key, config[key]).map((listener) => {
    const authentication = authenticationOf(
      hasLogins(config),
      listener.kind === "https",
    );
    const warning = checkPort(
      name,
      { ...listener, authentication },
      config["security.strict"],
    );
    if (warning !== null) warn(warning);
    return listener;
  });
}

function itemsOf(text: string): string[] {
  return text.split(",").map((item) => item.trim()).filter(Boolean);
}

function listenerOf(item: string, key: string): HttpListener {
  const match = /^(?:http(s)?:\/\/)?(?:\[([\w:.%-]+)\]|([\w.-]+)):(\d+)$/i
    .exec(item);
  if (match === null || Number(match[4]) > 65_535) {
    throw mistake(
      "expected a comma-separated list of HOST:PORT or https://HOST:PORT " +
        `with a port from 0 to 65535, got ${JSON.stringify(item)}`,
      key,
    );
  }
  const host = match[2] ?? match[3];
  const kind = match[1] ? "https" : isOwn(host) ? "local" : "open";
  return { host, port: Number(match[4]), kind };
}

export function hasLogins(config: BrokerConfig): boolean {
  // A dedicated controller serves only /livez and /readyz over HTTPS.
  return isDedicatedController(config) || brokerListeners(config)
    .some(({ securityProtocol }) => securityProtocol.startsWith("SASL_"));
}

function isOwn(host: string): boolean {
  return host === "localhost" || host === "::1" || /^127(\.\d+){3}$/.test(host);
}

function mistake(text: string, key = KEY): ConfigError {
  return new ConfigError(`${key}: ${text}`, { key });
}
