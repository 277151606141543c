// Reads the mark of `kq broker remove` on a controller, which has no broker's metadata image.

import type { ZnodeClient } from "../../platform/coordination/znode_client.ts";
import { isZkError } from "../../platform/wire/zookeeper/errors.ts";
import { removedBrokers } from "../../replication/metadata/broker_marks.ts";
import { readConfig } from "../../replication/metadata/config_writes.ts";
import {
  configPath,
  DEFAULT_ENTITY,
} from "../../replication/metadata/znode_layout.ts";

const BROKER_DEFAULTS = { kind: "brokers", name: DEFAULT_ENTITY } as const;

export async function isRemovedNode(
  znodes: ZnodeClient,
  nodeId: number,
): Promise<boolean> {
  const { config } = await readConfig(znodes, BROKER_DEFAULTS);
  return removedBrokers({ brokerDefaultConfig: config }).has(nodeId);
}

/** Calls `onReturn` whenever the node's mark is cleared, until the session is closed. */
export function watchRemoval(
  znodes: ZnodeClient,
  nodeId: number,
  { onReturn, onError }: {
    readonly onReturn: () => void;
    readonly onError: (error: Error) => void;
  },
): void {
  let wasRemoved = false;
  const read = async (): Promise<void> => {
    await znodes.exists(configPath(BROKER_DEFAULTS), check);
    const isRemoved = await isRemovedNode(znodes, nodeId);
    if (wasRemoved && !isRemoved) onReturn();
    wasRemoved = isRemoved;
  };
  const check = (): void =>
    void read().catch((error) => {
      if (!isZkError(error, "SESSION_EXPIRED")) onError(error);
    });
  // A new session has no watches.
  znodes.onState((state) => {
    if (state === "connected") check();
  });
  check();
}
