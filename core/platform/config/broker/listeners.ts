// A broker's listeners: the address that each binds and the one it advertises to
// clients.
//
//   listeners            = listener *("," listener)
//   listener             = NAME "://" [HOST] ":" PORT
//   security.protocol.map = NAME ":" PROTOCOL *("," …)
//
// An empty HOST binds every interface and advertises this machine's host name. PORT 0
// lets the system choose a port, which is then advertised.
//
// Source: Kafka documentation, "Configuration: Broker Configs"; KIP-103.

import { ConfigError } from "../config_error.ts";
import { type BrokerConfig, brokerConfig } from "./broker_config.ts";

export type SecurityProtocol =
  | "PLAINTEXT"
  | "SSL"
  | "SASL_PLAINTEXT"
  | "SASL_SSL";

const PROTOCOLS: readonly string[] = [
  "PLAINTEXT",
  "SSL",
  "SASL_PLAINTEXT",
  "SASL_SSL",
];

/** One address under its listener's name. */
export interface ListenerAddress {
  /** In upper case. */
  readonly name: string;
  /** Without the brackets of IPv6; `""` is every interface, or this machine's name. */
  readonly host: string;
  readonly port: number;
}

/** One listener of a broker. */
export interface BrokerListener extends ListenerAddress {
  readonly securityProtocol: SecurityProtocol;
  /**
   * The advertised address, if `advertised.listeners` has one; `null`: the listener's own
   * address once it is bound.
   */
  readonly advertised: ListenerAddress | null;
}

/**
 * Parses a list of addresses; an empty text has none.
 *
 * @throws {ConfigError} If one is not NAME://HOST:PORT, or two share a name.
 */
export function parseAddresses(key: string, text: string): ListenerAddress[] {
  const addresses = text.split(",").map((item) => item.trim())
    .filter((item) => item !== "").map((item) => parseAddress(key, item));
  const names = new Set<string>();
  for (const { name } of addresses) {
    if (names.has(name)) {
      throw reject(key, "each listener to have a name of its own", name);
    }
    names.add(name);
  }
  return addresses;
}

function parseAddress(key: string, item: string): ListenerAddress {
  // The brackets may be missing: the port follows the last colon.
  const match = /^([^:/]+):\/\/(?:\[([\w:.%-]*)\]|([\w:.%-]*)):(\d+)$/.exec(
    item,
  );
  const port = match === null ? NaN : Number(match[4]);
  if (match === null || port > 65_535) {
    throw reject(
      key,
      "a comma-separated list of NAME://HOST:PORT with a port from 0 to 65535",
      item,
    );
  }
  return {
    name: match[1].trim().toUpperCase(),
    host: match[2] ?? match[3],
    port,
  };
}

function reject(key: string, expected: string, got: string): ConfigError {
  return new ConfigError(
    `${key}: expected ${expected}, got ${JSON.stringify(got)}`,
    { key },
  );
}

/**
 * The listeners of a broker, with what each advertises.
 *
 * @throws {ConfigError} If the settings contradict each other: a listener without
 * protocol, two on one port, an address that no client can connect to.
 */
export function brokerListeners(config: BrokerConfig): BrokerListener[] {
  const own = withoutControllers(
    config,
    parseAddresses("listeners", config.listeners),
  );
  if (isDedicatedController(config)) return [];
  if (own.length === 0) {
    throw reject("listeners", "at least one address", config.listeners);
  }
  const protocols = parseProtocolMap(config["listener.security.protocol.map"]);
  const advertised = withoutControllers(
    config,
    parseAddresses(
      "advertised.listeners",
      config["advertised.listeners"] ?? "",
    ),
  );
  checkPorts(own);
  for (const address of advertised) checkAdvertised(address, own);
  for (const { name, host, port } of own) {
    if (host !== NOT_FOR_CLIENTS) continue;
    if (!advertised.some((other) => other.name === name)) {
      const key = "advertised.listeners";
      throw new ConfigError(
        `${key}: expected an address for ${name} that clients can connect to, ` +
          `because it listens on ${host}:${port}, got none`,
        { key },
      );
    }
  }
  return own.map((address) => ({
    ...address,
    securityProtocol: protocolOf(address.name, protocols),
    advertised: advertised.find((other) => other.name === address.name) ?? null,
  }));
}

/** Whether `process.roles` has only the controller role. */
export function isDedicatedController(config: BrokerConfig): boolean {
  const roles = config["process.roles"];
  return roles.length > 0 && !roles.includes("broker");
}

/** The names of the controller listeners; none without `process.roles`. */
export function controllerListenerNames(config: BrokerConfig): string[] {
  return config["process.roles"].length === 0
    ? []
    : parseControllerListenerNames(config);
}

/** The names in `controller.listener.names`, in upper case. */
export function parseControllerListenerNames(config: BrokerConfig): string[] {
  return (config["controller.listener.names"] ?? "").toUpperCase().split(",")
    .map((name) => name.trim()).filter((name) => name !== "");
}

/**
 * The controller listeners among `listeners`.
 *
 * @throws {ConfigError} If one has no security protocol, or shares a port.
 */
export function controllerListeners(config: BrokerConfig): BrokerListener[] {
  const names = controllerListenerNames(config);
  const all = parseAddresses("listeners", config.listeners);
  checkPorts(all);
  const advertised = parseAddresses(
    "advertised.listeners",
    config["advertised.listeners"] ?? "",
  );
  return all.filter(({ name }) => names.includes(name)).map((address) => ({
    ...address,
    securityProtocol: controllerProtocol(config, address.name),
    advertised: advertised.find(({ name }) => name === address.name) ?? null,
  }));
}

/**
 * The security protocol of a controller listener. As in Kafka, it is PLAINTEXT by default
 * only if the protocol map is not set and no listener is named after a secure protocol.
 *
 * @throws {ConfigError} If the map has no entry for it.
 */
export function controllerProtocol(
  config: BrokerConfig,
  name: string,
): SecurityProtocol {
  const key = "listener.security.protocol.map";
  const protocols = parseProtocolMap(config[key]);
  const hasSecureName = [
    ...controllerListenerNames(config),
    ...parseAddresses("listeners", config.listeners).map((each) => each.name),
  ].some((each) => each !== "PLAINTEXT" && PROTOCOLS.includes(each));
  return config[key] === brokerConfig.rows[key].default && !hasSecureName
    ? "PLAINTEXT"
    : protocolOf(name, protocols);
}

function withoutControllers(
  config: BrokerConfig,
  addresses: readonly ListenerAddress[],
): ListenerAddress[] {
  const names = controllerListenerNames(config);
  return addresses.filter(({ name }) => !names.includes(name));
}

function parseProtocolMap(text: string): Map<string, SecurityProtocol> {
  const key = "listener.security.protocol.map";
  const protocols = new Map<string, SecurityProtocol>();
  for (const item of text.split(",").map((part) => part.trim())) {
    if (item === "") continue;
    const [name, protocol, ...more] = item.split(":").map((part) =>
      part.trim().toUpperCase()
    );
    if (more.length > 0 || !PROTOCOLS.includes(protocol)) {
      throw reject(key, `NAME:PROTOCOL of ${PROTOCOLS.join(", ")}`, item);
    }
    protocols.set(name, protocol as SecurityProtocol);
  }
  return protocols;
}

function protocolOf(
  name: string,
  protocols: ReadonlyMap<string, SecurityProtocol>,
): SecurityProtocol {
  const protocol = protocols.get(name);
  if (protocol !== undefined) return protocol;
  throw reject(
    "listener.security.protocol.map",
    `a protocol for the listener ${name}`,
    [...protocols].map(([key, value]) => `${key}:${value}`).join(","),
  );
}

// One port may be shared by an IPv4 and an IPv6 address, as Kafka allows; a name
// may be either.
function checkPorts(addresses: readonly ListenerAddress[]): void {
  for (const [index, { name, host, port }] of addresses.entries()) {
    if (port === 0) continue;
    const other = addresses.slice(0, index).find((earlier) =>
      earlier.port === port &&
      [familyOf(host), familyOf(earlier.host)].sort().join() !== "4,6"
    );
    if (other !== undefined) {
      throw reject(
        "listeners",
        "each listener to have a port of its own",
        `${other.name} and ${name} on ${port}`,
      );
    }
  }
}

function familyOf(host: string): "4" | "6" | "name" {
  if (host.includes(":")) return "6";
  return /^\d+(\.\d+){3}$/.test(host) ? "4" : "name";
}

/** It binds all interfaces, but no client can connect to it. */
const NOT_FOR_CLIENTS = "0.0.0.0";

function checkAdvertised(
  address: ListenerAddress,
  own: readonly ListenerAddress[],
): void {
  const key = "advertised.listeners";
  const { name, host, port } = address;
  if (!own.some((listener) => listener.name === name)) {
    throw reject(
      key,
      `names from listeners (${own.map((other) => other.name).join(", ")})`,
      name,
    );
  }
  if (host === NOT_FOR_CLIENTS) {
    throw reject(
      key,
      "an address that clients can connect to",
      `${name}://${host}:${port}`,
    );
  }
}
