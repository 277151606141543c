// The configuration files of a local cluster.
//
//   DIR/.lock                                 held by the command that runs it
//   DIR/broker-1/server.properties, …/data    each broker's configuration and logs
//   DIR/coordinator/1/zoo.cfg, …              the ensemble; see core/tools/zookeeper/ensemble_files.ts
//
// The user's edits are kept. Only the settings that connect the cluster's servers are
// rewritten at each start, so that the folder can be moved.

import { decodeUtf8, encodeUtf8 } from "../../core/platform/base/bytes.ts";
import { UsageError } from "../../core/tools/cli/usage_error.ts";
import {
  loadBrokerConfig,
  type LoadedBrokerConfig,
} from "../../core/platform/config/broker/broker_config_load.ts";
import { parseAddresses } from "../../core/platform/config/broker/listeners.ts";
import { parseProperties } from "../../core/platform/config/properties.ts";
import type { Disk, Host } from "../../core/platform/host/host.ts";
import {
  readWhole,
  replaceFileUnsynced,
} from "../../core/platform/host/replace_file.ts";
import { freePorts, takenPort } from "../../core/tools/servers/free_ports.ts";

export interface LocalCluster {
  /** An absolute path. */
  readonly directory: string;
  /** Defaults to the existing number of brokers, or three. */
  readonly brokerCount: number | undefined;
  /** The first broker's port. Defaults to the previous ports, or 9092; 0 picks free ports. */
  readonly port: number | undefined;
  /** `KEY=VALUE` each, for all brokers. */
  readonly overrides: readonly string[];
}

export const DEFAULT_BROKERS = 3;
export const DEFAULT_PORT = 9092;

/** Settings that differ between brokers, and so cannot be set for all of them. */
const OWN_KEYS: readonly string[] = [
  ...["broker.id", "node.id", "log.dir", "log.dirs", "zookeeper.connect"],
  ...["listeners", "advertised.listeners"],
];

function brokerFile(directory: string, id: number): string {
  return `${directory}/broker-${id}/server.properties`;
}

export function brokerData(directory: string, id: number): string {
  return `${directory}/broker-${id}/data`;
}

/** The number of brokers configured in a folder. */
export function configuredBrokers(disk: Disk, directory: string): number {
  let count = 0;
  while (disk.stat(brokerFile(directory, count + 1)) !== null) count++;
  return count;
}

/**
 * Writes the parts of each broker's configuration that do not exist yet.
 *
 * @param connect The ensemble, in the format of `zookeeper.connect`.
 * @returns The files, by broker.
 * @throws {UsageError} If the folder holds a larger cluster.
 */
export async function configureBrokers(
  host: Host,
  cluster: LocalCluster,
  connect: string,
): Promise<string[]> {
  const { directory, overrides } = cluster;
  const { disk } = host;
  const there = configuredBrokers(disk, directory);
  const count = cluster.brokerCount ?? (there || DEFAULT_BROKERS);
  if (there > count) {
    throw new UsageError(
      `${directory} holds a cluster of ${there} brokers, not ${count}: omit ` +
        "--brokers, or use another --data",
    );
  }
  const ports = await portsOf(host, cluster, count);
  return ports.map((port, index) => {
    const id = index + 1;
    const path = brokerFile(directory, id);
    const values = new Map([
      ["broker.id", String(id)],
      ["log.dirs", brokerData(directory, id)],
      ["zookeeper.connect", connect],
    ]);
    if (port !== null) values.set("listeners", `PLAINTEXT://127.0.0.1:${port}`);
    for (const text of overrides) values.set(...keyAndValue(text));
    disk.makeDirectory(`${directory}/broker-${id}`);
    setProperties(disk, path, values);
    return path;
  });
}

/**
 * Validates the brokers' configuration before any file is written.
 *
 * @throws {ConfigError} For the first error, with its location.
 * @throws {UsageError} For a per-broker setting.
 */
export function checkOverrides(
  disk: Disk,
  { directory, overrides }: LocalCluster,
): LoadedBrokerConfig {
  const name = brokerFile(directory, 1);
  const bytes = readWhole(disk, name);
  const loaded = loadBrokerConfig({
    file: bytes === null ? undefined : { name, bytes },
    overrides,
  });
  const own = overrides.map((text) => keyAndValue(text)[0])
    .find((key) => OWN_KEYS.includes(key));
  if (own === undefined) return loaded;
  throw new UsageError(
    `--override ${own}: this setting differs per broker; use --port and --data`,
  );
}

function keyAndValue(text: string): [key: string, value: string] {
  const end = text.indexOf("=");
  return [text.slice(0, end).trim(), text.slice(end + 1)];
}

/** `null` for a broker that keeps the port in its file. */
async function portsOf(
  host: Host,
  { directory, port }: LocalCluster,
  count: number,
): Promise<(number | null)[]> {
  if (port === 0) return await freePorts(host, count);
  const inFiles = Array.from(
    { length: count },
    (_, index) =>
      port === undefined ? portOf(host.disk, directory, index + 1) : null,
  );
  const first = port ?? inFiles[0] ?? DEFAULT_PORT;
  const taken = await takenPort(
    host,
    inFiles.map((each, index) => each ?? first + index),
  );
  if (taken !== null) {
    throw new UsageError(
      `127.0.0.1:${taken} is in use: stop the program that listens there, or ` +
        "use another --port",
    );
  }
  return inFiles.map((each, index) => each === null ? first + index : null);
}

/** The port in a broker's file; `null` if there is none. */
function portOf(disk: Disk, directory: string, id: number): number | null {
  const path = brokerFile(directory, id);
  const file = readWhole(disk, path);
  if (file === null) return null;
  const listeners = parseProperties(file, path).texts.get("listeners") ?? "";
  return parseAddresses("listeners", listeners)[0]?.port ?? null;
}

/** Sets keys in a `.properties` file, and keeps the rest of it. */
function setProperties(
  disk: Disk,
  path: string,
  values: ReadonlyMap<string, string>,
): void {
  const file = readWhole(disk, path) ?? new Uint8Array();
  const { texts } = parseProperties(file, path);
  const news = [...values].filter(([key, value]) => texts.get(key) !== value);
  if (news.length === 0) return;
  const changed = new Set(news.map(([key]) => key));
  let isDropped = false;
  const kept = decodeUtf8(file).split("\n").filter((line, index, all) => {
    const isContinued = index > 0 && /(?<!\\)(\\\\)*\\$/.test(all[index - 1]);
    isDropped = isContinued
      ? isDropped
      : changed.has(/^\s*([^\s=:]+)/.exec(line)?.[1] ?? "");
    return line !== "" && !isDropped;
  });
  // A backslash would escape what follows it.
  const lines = news.map(([key, value]) =>
    `${key}=${value.replaceAll("\\", "\\\\")}`
  );
  const text = [...kept, ...lines, ""].join("\n");
  replaceFileUnsynced(disk, path, encodeUtf8(text), "secret");
}
