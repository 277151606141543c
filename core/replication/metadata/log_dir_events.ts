// The znodes through which brokers notify the controller of a failed log directory.
//
// Source: KIP-112; observed in a ZooKeeper that Apache Kafka 3.9.1 uses.

import type {
  ZnodeClient,
  ZnodeWatcher,
} from "../../platform/coordination/znode_client.ts";
import { isZkError } from "../../platform/wire/zookeeper/errors.ts";
import {
  encodeLogDirEvent,
  LayoutError,
  LOG_DIR_EVENT_PREFIX,
  LOG_DIR_EVENTS,
  parseLogDirEvent,
} from "./znode_layout.ts";

/**
 * Writes a notification znode for the controller, which then asks for the state of each
 * replica.
 */
export async function reportLostDirectory(
  znodes: ZnodeClient,
  brokerId: number,
): Promise<void> {
  await znodes.create(
    `${LOG_DIR_EVENTS}/${LOG_DIR_EVENT_PREFIX}`,
    encodeLogDirEvent(brokerId),
    "persistentSequential",
  );
}

/** Consumes the pending notifications; returns the brokers that wrote them. */
export async function takeLostDirectories(
  znodes: ZnodeClient,
  watch: ZnodeWatcher,
): Promise<ReadonlySet<number>> {
  const { names } = await znodes.children(LOG_DIR_EVENTS, watch);
  const brokers = new Set<number>();
  for (const name of names) {
    const path = `${LOG_DIR_EVENTS}/${name}`;
    try {
      const { data } = await znodes.get(path);
      brokers.add(parseLogDirEvent(path, data));
      await znodes.delete(path, -1);
    } catch (error) {
      // Another controller was faster, or the content is invalid.
      if (!isZkError(error, "NO_NODE") && !(error instanceof LayoutError)) {
        throw error;
      }
    }
  }
  return brokers;
}
