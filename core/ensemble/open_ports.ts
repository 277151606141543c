// Detects coordinator ports that are open to any client that can reach them. As in
// ZooKeeper this is allowed, but it causes a prominent warning; `security.strict`
// rejects it.

import { ConfigError } from "../platform/config/config_error.ts";
import type { CoordinatorConfig } from "../platform/config/coordinator/coordinator_config.ts";
import type { Address } from "../platform/host/host.ts";
import { isLoopback } from "../platform/base/ip_network.ts";
import { checkPort, type PortName } from "../platform/config/ports.ts";

/** The addresses that a server listens on; `null` for none. */
export interface Ports {
  readonly clients: Address | null;
  readonly clientsWithTls: Address | null;
  readonly servers: Address | null;
}

/**
 * The schemes with one of which clients must authenticate; empty if they need not.
 *
 * @throws {ConfigError} If authentication is required and no scheme is named.
 */
export function requiredSchemes(config: CoordinatorConfig): readonly string[] {
  if (config.sessionRequireClientSASLAuth) return ["sasl"];
  if (!config["enforce.auth.enabled"]) return [];
  const key = "enforce.auth.schemes";
  if (config[key].length > 0) return config[key];
  throw new ConfigError(
    `${key}: expected sasl or x509, as enforce.auth.enabled is true, got nothing`,
    { key },
  );
}

/**
 * One line for each non-local port that requires no authentication.
 *
 * @throws {ConfigError} If there is one, and `security.strict` is set.
 */
export function openPorts(config: CoordinatorConfig, ports: Ports): string[] {
  const schemes = requiredSchemes(config);
  // Every client has an IP address, and can make up a digest.
  const asksClients = schemes.length > 0 &&
    schemes.every((each) => each === "sasl" || each === "x509");
  const needs = (key: "ssl" | "ssl.quorum") =>
    config[`${key}.clientAuth`].toLowerCase() === "need";
  const asksServers = config["quorum.auth.serverRequireSasl"] ||
    (config.sslQuorum && !config.portUnification && needs("ssl.quorum"));
  const servers = ports.servers && config.quorumListenOnAllIPs
    ? { ...ports.servers, host: "" }
    : ports.servers;
  const lines = ([
    [
      ports.clients,
      asksClients,
      "clients are not authenticated; use secureClientPort instead",
    ],
    [
      ports.clientsWithTls,
      asksClients || needs("ssl"),
      "client certificates are not required; set ssl.clientAuth=need",
    ],
    [
      servers,
      asksServers,
      "any host can impersonate a server; set sslQuorum=true, without " +
      "portUnification",
    ],
  ] as const).flatMap(([address, asks, why]) =>
    address === null || asks || isLoopback(address.host)
      ? []
      : `port ${address.port} is open to the network (${
        address.host || "all addresses"
      }): ${why}`
  );
  const key = "security.strict";
  if (config[key] && lines.length > 0) {
    throw new ConfigError(`${key}: ${lines.join("; ")}`, { key });
  }
  return [...lines, ...openHttpPorts(config)];
}

function openHttpPorts(config: CoordinatorConfig): string[] {
  const check = (name: PortName, host: string, port: number) =>
    checkPort(
      name,
      { host, port, authentication: "none" },
      config["security.strict"],
    );
  return [
    config["admin.enableServer"] &&
    check(
      "coordinator admin server",
      config["admin.serverAddress"],
      config["admin.serverPort"],
    ),
    /prometheus/i.test(config["metricsProvider.className"] ?? "") &&
    check(
      "coordinator metrics provider",
      config["metricsProvider.httpHost"],
      config["metricsProvider.httpPort"],
    ),
  ].flatMap((warning) => warning || []);
}
