// Tells a broker from its clone, by what a copy of its data does not carry.
//
// A copy of the files has another creation time. A snapshot of the disk has the same, but
// runs on another machine or under another DNS name. Nothing that changes when a container
// is recreated on its volume counts: not its IP address, host name or mount point.

import {
  decodeUtf8Lossy,
  encodeHex,
  encodeUtf8,
} from "../../platform/base/bytes.ts";
import { hash } from "../../platform/base/hash.ts";
import { dataDirectories } from "../../platform/config/broker/broker_checks.ts";
import type { BrokerConfig } from "../../platform/config/broker/broker_config.ts";
import { brokerListeners } from "../../platform/config/broker/listeners.ts";
import { type Host, HostError } from "../../platform/host/host.ts";
import { META_PROPERTIES } from "../../log/directories/meta_properties.ts";
import { listenerBetweenBrokers } from "./inter_broker_security.ts";

/** Matches `10.0.0.1` and `ip-10-0-0-1.ec2.internal`. */
const HAS_ADDRESS = /\d+([.-]\d+){3}/;

/** One for each log directory that exists. */
export function diskFingerprints(host: Host, config: BrokerConfig): string[] {
  const name =
    listenerBetweenBrokers(config, brokerListeners(config))?.advertised?.host ??
      "";
  const stableName = name.includes(".") && !HAS_ADDRESS.test(name) ? name : "";
  return dataDirectories(config).flatMap((path) => {
    const creationId = unlessFailed(() => host.disk.stat(path)?.creationId);
    return creationId === undefined
      ? []
      : [digest(host, [creationId, stableName])];
  });
}

/** Stays the same when the broker's disks are replaced. */
export function placeFingerprint(host: Host, config: BrokerConfig): string {
  return digest(host, [
    config.listeners,
    config["advertised.listeners"],
    config["zookeeper.connect"],
    dataDirectories(config),
  ]);
}

/** Whether no broker has used the log directories yet, so that they are no copy. */
export function hasNewDisks({ disk }: Host, config: BrokerConfig): boolean {
  return dataDirectories(config).every((path) =>
    unlessFailed(() => disk.stat(`${path}/${META_PROPERTIES}`)) === null
  );
}

function digest(host: Host, parts: readonly unknown[]): string {
  // Containers have none, or that of their image.
  const machineId = unlessFailed(() =>
    decodeUtf8Lossy(host.readFile("/etc/machine-id")).trim()
  );
  const text = JSON.stringify([machineId ?? "", ...parts]);
  return encodeHex(hash("SHA-256", encodeUtf8(text)).subarray(0, 8));
}

function unlessFailed<T>(read: () => T): T | undefined {
  try {
    return read();
  } catch (error) {
    if (!(error instanceof HostError)) throw error;
  }
}
