// `meta.properties`: which broker of which cluster a log directory belongs to.
//
//   # comments
//   version=0, broker.id=<int>                    written by Kafka with ZooKeeper, and here
//   version=1, node.id=<int>, directory.id=<uuid> written by Kafka with KRaft
//   cluster.id=<base64url uuid>
//
// Source: observed in testdata/log/kafka-data.tar.gz; Kafka's kafka-cluster layout.

import { encodeUtf8 } from "../../platform/base/bytes.ts";
import { decodeLines } from "../../platform/config/properties.ts";
import { ConfigError } from "../../platform/config/config_error.ts";
import type { Disk } from "../../platform/host/host.ts";
import { readWhole } from "../../platform/host/replace_file.ts";

/** The file's name. */
export const META_PROPERTIES = "meta.properties";

/** The contents of a directory's `meta.properties`. */
interface MetaProperties {
  /** `null` if the line is missing. */
  readonly brokerId: number | null;
  /** `null` if the line is missing. */
  readonly clusterId: string | null;
  /** Set if Apache Kafka wrote the file in KRaft mode (version 1). */
  readonly isKraft?: true;
  /** Written in KRaft mode since Kafka 3.7. */
  readonly directoryId?: string;
}

/** The broker that opens a directory. */
export interface BrokerIdentity {
  readonly brokerId: number;
  readonly clusterId: string;
}

export function formatMetaProperties(identity: BrokerIdentity): Uint8Array {
  return encodeUtf8(
    `#\nbroker.id=${identity.brokerId}\nversion=0\ncluster.id=${identity.clusterId}\n`,
  );
}

/**
 * Reads a directory's `meta.properties`; `null` if there is none.
 *
 * @throws {ConfigError} If a line is invalid, or the version is newer.
 */
export function readMetaProperties(
  disk: Disk,
  directory: string,
): MetaProperties | null {
  const path = `${directory}/${META_PROPERTIES}`;
  const bytes = readWhole(disk, path);
  if (bytes === null) return null;
  const values = new Map<string, string>();
  for (const line of decodeLines(bytes, path)) {
    const match = /^\s*([^#!=:\s]+)\s*[=:]\s*(.*?)\s*$/.exec(line);
    if (match !== null) values.set(match[1], match[2]);
  }
  const version = values.get("version") ?? "0";
  if (version !== "0" && version !== "1") {
    throw new ConfigError(
      `"${path}" has version ${version}, newer than this program knows (0 and 1); use the program that wrote it`,
    );
  }
  const id = values.get("broker.id") ?? values.get("node.id");
  if (id !== undefined && !/^\d{1,10}$/.test(id)) {
    throw new ConfigError(`"${path}" has the broker id ${JSON.stringify(id)}`);
  }
  return {
    brokerId: id === undefined ? null : Number(id),
    clusterId: values.get("cluster.id") ?? null,
    ...(values.has("directory.id") &&
      { directoryId: values.get("directory.id") }),
    ...(version === "1" && { isKraft: true }),
  };
}

/**
 * Rejects a directory that belongs to another broker or cluster.
 *
 * @throws {ConfigError} In one line that says what to do.
 */
export function checkMetaProperties(
  directory: string,
  found: MetaProperties,
  wanted: BrokerIdentity,
): void {
  if (found.clusterId !== null && found.clusterId !== wanted.clusterId) {
    throw new ConfigError(
      `"${directory}" belongs to the cluster ${found.clusterId}, not to ${wanted.clusterId}; set log.dirs to this cluster's directory, or correct zookeeper.connect`,
      { key: "log.dirs" },
    );
  }
  if (found.brokerId !== null && found.brokerId !== wanted.brokerId) {
    throw new ConfigError(
      `"${directory}" belongs to broker ${found.brokerId}, not to ${wanted.brokerId}; set broker.id or log.dirs accordingly`,
      { key: "broker.id" },
    );
  }
}
