// The znode that publishes the ensemble's membership to clients: `/zookeeper/config`.
//
// A reconfiguration writes it as a transaction. A static configuration is written by
// each server itself when it starts serving. No digest covers it.

import { bytesEqual, encodeUtf8 } from "../../platform/base/bytes.ts";
import { READ_ONLY_ACL } from "./acl_cache.ts";
import type { QuorumConfig } from "../quorum/quorum_config.ts";
import { emptyZnode } from "./znode.ts";
import { CONFIG_PATH, type ZnodeTree } from "./znode_tree.ts";

/** Writes a configuration to the znode. */
export function putConfigZnode(
  tree: ZnodeTree,
  config: QuorumConfig,
  timeMs: number,
): void {
  const data = encodeUtf8(config.toText());
  const before = tree.get(CONFIG_PATH);
  if (before?.data && bytesEqual(before.data, data)) return;
  if (before === null) {
    // Data of a ZooKeeper older than 3.5.
    const node = emptyZnode();
    node.aclNumber = tree.acls.numberOf(READ_ONLY_ACL);
    node.aversion = -1;
    tree.restore(CONFIG_PATH, node);
  }
  const { lastZxid } = tree;
  const zxid = config.version;
  tree.apply(
    { sessionId: 0n, cxid: 0, zxid, timeMs },
    { kind: "reconfig", path: CONFIG_PATH, data, version: -1 },
  );
  if (zxid > lastZxid) tree.restoreZxid(lastZxid);
}
