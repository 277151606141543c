// What a start would do with the data of a broker in ZooKeeper mode.

import { describeDefaults } from "../../broker/adoption/changes.ts";
import {
  hasPartitions,
  zookeeperChanges,
} from "../../broker/adoption/zookeeper_changes.ts";
import { brokerSessionOptions } from "../../client/zookeeper/broker_znodes.ts";
import {
  connectZooKeeper,
  type ZooKeeperClient,
} from "../../client/zookeeper/zookeeper_client.ts";
import { asError } from "../../client/client_error.ts";
import { coordinatorLogin } from "../cli/jaas_file.ts";
import type { ExaminedFile, Findings } from "./check.ts";
import { NotAvailableError } from "./examined_cluster.ts";

/** Shorter than a broker's wait, because ZooKeeper may be stopped for the migration. */
const CONNECT_TIMEOUT_MS = 3000;

/** Connects to `zookeeper.connect` only if `log.dirs` has partitions. */
export async function examineZookeeperData(
  file: ExaminedFile,
): Promise<Findings> {
  const { host, config, texts } = file;
  if (!config["zookeeper.connect"] || !hasPartitions(file)) return [];
  // The static settings alone would give a wrong number.
  const unknown = (reason: string): Findings => [
    ...describeDefaults(config, texts).map((note) => ({ note })),
    new NotAvailableError(
      `the dynamic settings cannot be read, so what the first retention check will delete is unknown: ${reason}`,
    ),
  ];
  let zookeeper: ZooKeeperClient | undefined;
  try {
    const login = coordinatorLogin(file.readJaas()) ??
      file.container?.zookeeperLogin ?? null;
    zookeeper = await connectZooKeeper({
      ...brokerSessionOptions(host, config, login),
      connectTimeoutMs: CONNECT_TIMEOUT_MS,
    });
    const changes = await zookeeperChanges(file, zookeeper);
    if (changes === null) {
      return unknown("zookeeper.connect does not have the cluster of log.dirs");
    }
    return [
      ...[...changes.warnings, ...changes.notes].map((note) => ({ note })),
      ...changes.problems.map(({ what, fix }) => ({
        what,
        why: "kq does not adopt this broker's data",
        mend: fix,
      })),
    ];
  } catch (error) {
    return unknown(asError(error).message);
  } finally {
    await zookeeper?.close();
  }
}
