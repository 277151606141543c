// `brokers.per.machine`: the settings of a machine's further brokers, and each broker's
// share of the machine's limits. Pure.
//
//   broker   id           ports         directories
//   0        ID           PORT          DIR
//   1        ID + 10000   PORT + 100    DIR/broker.(its id)
//   2        ID + 20000   PORT + 200    …
//
// Nothing depends on the number of brokers, so changing it moves no broker.

import { ConfigError } from "../config_error.ts";
import { INT_MAX } from "../row.ts";
import type { BrokerConfig } from "./broker_config.ts";
import { dataDirectories } from "./broker_checks.ts";
import { httpListeners, parseHttpListeners } from "./http_listeners.ts";
import { formatAddress, hasEmbeddedCoordinator } from "./kraft_settings.ts";
import {
  controllerListenerNames,
  isDedicatedController,
  parseAddresses,
} from "./listeners.ts";
import { BROKER_ID_STEP, PORT_STEP } from "./machine_steps.ts";

export { BROKER_ID_STEP, PORT_STEP };

const KEY = "brokers.per.machine";

/** Limits of a machine, of which each of its brokers gets an equal share. */
const SHARED_LIMITS = [
  "follower.replication.throttled.rate",
  "leader.replication.throttled.rate",
  "log.cleaner.dedupe.buffer.size",
  "log.cleaner.io.max.bytes.per.second",
  "max.connection.creation.rate",
  "max.connections",
  "max.connections.per.ip",
  "num.io.threads",
  "num.network.threads",
  "queued.max.request.bytes",
  "remote.log.manager.copy.max.bytes.per.second",
  "remote.log.manager.fetch.max.bytes.per.second",
  "remote.log.reader.cache.bytes",
  "replica.alter.log.dirs.io.max.bytes.per.second",
  "replica.check.bytes.per.second",
] as const satisfies readonly (keyof BrokerConfig)[];

/** The ids of the machine's brokers, by index. */
export function machineBrokerIds(config: BrokerConfig): number[] {
  const firstId = Math.max(config["broker.id"], config["node.id"]);
  return Array.from(
    { length: config[KEY] },
    (_, index) => firstId + index * BROKER_ID_STEP,
  );
}

/** The folder of a further broker in each of the machine's directories. It is no partition's name. */
export function brokerFolder(id: number): string {
  return `broker.${id}`;
}

/** The reverse of `brokerFolder`; `null` for any other name. */
export function parseBrokerFolder(name: string): number | null {
  const id = Number(/^broker\.([1-9]\d*)$/.exec(name)?.[1]);
  return id >= BROKER_ID_STEP ? id : null;
}

/** What a further broker sets on top of the machine's settings, as `KEY=VALUE`. */
export function brokerOverrides(config: BrokerConfig, index: number): string[] {
  const id = machineBrokerIds(config)[index];
  const inside = (directory: string) => `${directory}/${brokerFolder(id)}`;
  const controllerNames = controllerListenerNames(config);
  const shifted = (key: "listeners" | "advertised.listeners") =>
    parseAddresses(key, config[key] ?? "")
      .filter(({ name }) => !controllerNames.includes(name))
      .map(({ name, host, port }) =>
        `${name}://${formatAddress({ host, port: portOf(port, index) })}`
      )
      .join() || null;
  const { "metadata.log.dir": metadataDirectory, "jmx.port": jmxPort } = config;
  return Object.entries({
    "broker.id": id,
    "node.id": id,
    "broker.id.generation.enable": false,
    "process.roles": config["process.roles"].length > 0 ? "broker" : null,
    "listeners": shifted("listeners"),
    "advertised.listeners": shifted("advertised.listeners") ?? "",
    "log.dirs": dataDirectories(config).map(inside).join(),
    "cordoned.log.dirs": config["cordoned.log.dirs"].map((entry) =>
      entry === "*" ? entry : inside(entry)
    ).join() || null,
    "metadata.log.dir": metadataDirectory ? inside(metadataDirectory) : null,
    "jmx.port": jmxPort === null ? null : portOf(jmxPort, index),
    // The first broker serves these for the whole machine.
    "http.listeners": "",
    "http.console": "off",
    "schema.registry.listeners": "",
    "rest.listeners": "",
  }).flatMap(([key, value]) => value === null ? [] : `${key}=${value}`);
}

/** Port 0 lets the system choose, for every broker; only `jmx.port` may be 0. */
export function portOf(firstPort: number, index: number): number {
  return firstPort === 0 ? 0 : firstPort + index * PORT_STEP;
}

/** One broker's share of a machine's limit. It is never 0 unless the limit is. */
export function shareOf(limit: number, config: BrokerConfig): number {
  const isUnlimited = limit < 0 || limit === INT_MAX ||
    limit >= Number.MAX_SAFE_INTEGER;
  return isUnlimited ? limit : Math.ceil(limit / config[KEY]);
}

/** The configuration that one broker enforces. DescribeConfigs shows the machine's values. */
export function withSharedLimits(config: BrokerConfig): BrokerConfig {
  if (config[KEY] === 1) return config;
  const shares = SHARED_LIMITS.map((
    key,
  ) => [key, shareOf(Number(config[key]), config)]);
  return { ...config, ...Object.fromEntries(shares) };
}

/** Checks a machine's settings, before those of a further broker are derived. @throws {ConfigError} */
export function checkMachine(config: BrokerConfig): void {
  const count = config[KEY];
  if (count === 1) return;
  const reject = (reason: string): never => {
    throw new ConfigError(`${KEY}: ${count} brokers ${reason}`, { key: KEY });
  };
  if (isDedicatedController(config)) {
    reject("need the role broker in process.roles");
  }
  if (hasEmbeddedCoordinator(config)) {
    reject(
      "cannot share an embedded coordinator: set process.roles and a controller quorum, or zookeeper.connect",
    );
  }
  const [firstId] = machineBrokerIds(config);
  if (firstId < 0 || firstId >= BROKER_ID_STEP) {
    reject(
      `need a node.id or broker.id from 0 to ${
        BROKER_ID_STEP - 1
      }, from which theirs are derived`,
    );
  }
  const controllerNames = controllerListenerNames(config);
  const listeners = parseAddresses("listeners", config.listeners);
  const ports = listeners.filter(({ name }) => !controllerNames.includes(name))
    .map(({ port }) => port);
  // The cluster recognizes the brokers of a machine by their ports.
  if (ports.includes(0)) reject("need fixed ports in listeners, not 0");
  const derived = ports.concat(config["jmx.port"] ?? []);
  const taken = new Set([
    ...derived,
    ...[
      ...listeners,
      ...httpListeners(config),
      ...parseHttpListeners(
        "schema.registry.listeners",
        config["schema.registry.listeners"],
      ),
      ...parseHttpListeners("rest.listeners", config["rest.listeners"]),
    ].map(({ port }) => port),
  ]);
  for (const first of derived.filter((port) => port !== 0)) {
    for (let index = 1; index < count; index++) {
      const port = portOf(first, index);
      if (port <= 65_535 && !taken.has(port)) continue;
      reject(
        `need port ${first} and every ${PORT_STEP}th after it, but ${port} is ${
          taken.has(port) ? "in another setting" : "no port"
        }: change one of them`,
      );
    }
  }
}
