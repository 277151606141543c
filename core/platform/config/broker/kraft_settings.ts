// The KRaft settings of a node: its roles, its controller listeners and its quorum.
//
//   controller.quorum.voters             ID@HOST:PORT,…   a static quorum
//   controller.quorum.bootstrap.servers  HOST:PORT,…      a dynamic quorum
//
// Source: Kafka documentation, "KRaft"; KIP-631, KIP-853.

import { ConfigError } from "../config_error.ts";
import type { BrokerConfig } from "./broker_config.ts";
import {
  type BrokerListener,
  controllerListenerNames,
  controllerListeners,
  controllerProtocol,
  parseAddresses,
  type SecurityProtocol,
} from "./listeners.ts";

const VOTERS = "controller.quorum.voters";
const BOOTSTRAP_SERVERS = "controller.quorum.bootstrap.servers";
const LISTENER_NAMES = "controller.listener.names";

/** The address of a controller listener. */
export interface ControllerAddress {
  readonly host: string;
  readonly port: number;
}

/** A controller that votes. */
export interface Voter extends ControllerAddress {
  readonly id: number;
}

/** A node whose metadata is in a controller quorum. */
export interface KraftSettings {
  readonly nodeId: number;
  readonly isBroker: boolean;
  readonly isController: boolean;
  /** `null` in a dynamic quorum, whose controllers store the voters. */
  readonly staticVoters: readonly Voter[] | null;
  /** Where to find controllers: the static voters, or the bootstrap servers. */
  readonly servers: readonly ControllerAddress[];
  /** The listener for connections to controllers: the first of `controller.listener.names`. */
  readonly listenerName: string;
  readonly securityProtocol: SecurityProtocol;
  /** The controller listeners that this node binds; none without the controller role. */
  readonly listeners: readonly BrokerListener[];
}

/**
 * Reads the KRaft settings.
 *
 * @returns `null` if the metadata is in the embedded coordinator or at `zookeeper.connect`.
 * @throws {ConfigError} If the settings describe no quorum, or contradict each other.
 */
export function kraftSettings(config: BrokerConfig): KraftSettings | null {
  const roles = config["process.roles"];
  if (roles.length === 0) return null;
  if (config["zookeeper.connect"]) {
    if (roles.includes("broker")) return null;
    throw invalid(
      "zookeeper.connect",
      "no value on a node with process.roles=controller",
      config["zookeeper.connect"],
    );
  }
  if (hasEmbeddedCoordinator(config)) return null;
  const nodeId = nodeIdOf(config);
  if (nodeId < 0) {
    throw invalid("node.id", "0 or more, because process.roles is set", "");
  }
  const [listenerName] = controllerListenerNames(config);
  if (listenerName === undefined) {
    throw invalid(
      LISTENER_NAMES,
      "the name of the controllers' listener, such as CONTROLLER",
      "",
    );
  }
  const staticVoters = config[VOTERS].length === 0
    ? null
    : parseVoters(VOTERS, config[VOTERS]);
  const isController = roles.includes("controller");
  const settings = {
    nodeId,
    isBroker: roles.includes("broker"),
    isController,
    staticVoters,
    servers: staticVoters ?? bootstrapServers(config),
    listenerName,
    securityProtocol: controllerProtocol(config, listenerName),
    listeners: isController ? controllerListeners(config) : [],
  };
  checkMembership(settings);
  checkListeners(config, settings);
  return settings;
}

/**
 * Whether the broker keeps its metadata in its embedded coordinator. A single combined
 * node does so if its settings are too incomplete to open a controller listener.
 */
export function hasEmbeddedCoordinator(config: BrokerConfig): boolean {
  if (config["zookeeper.connect"]) return false;
  if (config["process.roles"].length === 0) return true;
  if (!isSingleNode(config)) return false;
  return nodeIdOf(config) < 0 || controllerListeners(config).length === 0 ||
    config[VOTERS].length + config[BOOTSTRAP_SERVERS].length === 0;
}

/** Whether the settings name no node but this one. */
export function isSingleNode(config: BrokerConfig): boolean {
  if (config["zookeeper.connect"]) return false;
  const roles = config["process.roles"];
  if (roles.length === 0) return true;
  const servers =
    config[config[VOTERS].length > 0 ? VOTERS : BOOTSTRAP_SERVERS];
  return roles.includes("broker") && roles.includes("controller") &&
    new Set(servers).size <= 1;
}

/** How long a broker stays registered after its last contact with the coordinator. */
export function brokerSessionTimeoutMs(config: BrokerConfig): number {
  return kraftSettings(config) === null
    ? config["zookeeper.session.timeout.ms"]
    : config["broker.session.timeout.ms"];
}

/**
 * Explains that the static voters name another port for this controller than it listens on.
 * That is no error by itself, because the port may be forwarded.
 */
export function voterPortMismatch(
  { nodeId, staticVoters, listeners }: KraftSettings,
): string | null {
  const own = staticVoters?.find(({ id }) => id === nodeId);
  if (!own || listeners.some(({ port }) => port === own.port)) return null;
  const ports = listeners.map(({ port }) => port).join(" and ");
  return `${VOTERS} lists this node at ${
    formatAddress(own)
  }, but its controller listener has port ${ports}; ` +
    `unless that port is forwarded, correct listeners or ${VOTERS}`;
}

/** Parses a list of `ID@HOST:PORT`. @throws {ConfigError} */
export function parseVoters(key: string, items: readonly string[]): Voter[] {
  const voters = new Map<number, Voter>();
  for (const item of items) {
    const [, id, rest] = /^\+?(\d{1,10})@(.*)$/.exec(item) ?? [];
    const address = rest === undefined ? null : parseAddress(rest);
    if (address === null) {
      throw invalid(key, "a comma-separated list of ID@HOST:PORT", item);
    }
    // As in Kafka, the last entry of an id wins.
    voters.set(Number(id), { id: Number(id), ...address });
  }
  return [...voters.values()];
}

/** `HOST:PORT`, with brackets around an IPv6 address. */
export function formatAddress({ host, port }: ControllerAddress): string {
  return `${host.includes(":") ? `[${host}]` : host}:${port}`;
}

function nodeIdOf(config: BrokerConfig): number {
  return Math.max(config["node.id"], config["broker.id"]);
}

function bootstrapServers(config: BrokerConfig): ControllerAddress[] {
  const items = [...new Set(config[BOOTSTRAP_SERVERS])];
  if (items.length === 0) {
    throw invalid(
      VOTERS,
      `the controllers as ID@HOST:PORT,… (or set ${BOOTSTRAP_SERVERS})`,
      "",
    );
  }
  return items.map((item) => {
    const address = parseAddress(item);
    if (address !== null) return address;
    throw invalid(
      BOOTSTRAP_SERVERS,
      "a comma-separated list of HOST:PORT",
      item,
    );
  });
}

/** Kafka also accepts, and ignores, a listener name before the host. */
function parseAddress(text: string): ControllerAddress | null {
  const match = /^(?:[\w.%-]*:\/\/)?\[?([\w.%:-]*)\]?:(\d{1,5})$/.exec(text);
  if (match === null || Number(match[2]) > 65_535) return null;
  return { host: match[1] || "localhost", port: Number(match[2]) };
}

function checkMembership(settings: KraftSettings): void {
  const { nodeId, isController, staticVoters } = settings;
  if (staticVoters === null) return;
  const ids = staticVoters.map(({ id }) => id);
  if (ids.includes(nodeId) === isController) return;
  throw invalid(
    "node.id",
    isController
      ? `one of the ids in ${VOTERS} (${
        ids.join(", ")
      }), because this node is a controller`
      : `an id that is not in ${VOTERS}, because this node is not a controller`,
    String(nodeId),
  );
}

function checkListeners(config: BrokerConfig, settings: KraftSettings): void {
  const { isBroker, isController, listenerName, listeners } = settings;
  const names = parseAddresses("listeners", config.listeners)
    .map(({ name }) => name);
  if (isController && !names.includes(listenerName)) {
    throw invalid(
      "listeners",
      `an address for the controller listener ${listenerName}`,
      config.listeners,
    );
  }
  if (!isBroker && names.length > listeners.length) {
    throw invalid(
      "listeners",
      `only the listeners in ${LISTENER_NAMES}, because this node is not a broker`,
      config.listeners,
    );
  }
}

function invalid(key: string, expected: string, got: string): ConfigError {
  const shown = got === "" ? "nothing" : JSON.stringify(got);
  return new ConfigError(`${key}: expected ${expected}, got ${shown}`, { key });
}
