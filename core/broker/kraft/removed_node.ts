// Reads the mark of `kq broker remove` on a controller, which has no broker's metadata image.

import type { ZnodeClient } from "../../platform/coordination/znode_client.ts";
import { removedBrokers } from "../../replication/metadata/broker_marks.ts";
import { readConfig } from "../../replication/metadata/config_writes.ts";
import { DEFAULT_ENTITY } from "../../replication/metadata/znode_layout.ts";

export async function isRemovedNode(
  znodes: ZnodeClient,
  nodeId: number,
): Promise<boolean> {
  const { config } = await readConfig(znodes, {
    kind: "brokers",
    name: DEFAULT_ENTITY,
  });
  return removedBrokers({ brokerDefaultConfig: config }).has(nodeId);
}
