// Initializes a new quorum with what its storage was formatted with.
//
// The first controller to do so creates the znode /kq/quorum in the same transaction, so
// a user that is deleted later does not come back with the next new controller.

import type {
  ZnodeClient,
  ZnodeOperation,
} from "../../platform/coordination/znode_client.ts";
import { missingOf } from "../../replication/controller/fenced_writes.ts";
import type { ZnodeTree } from "../../ensemble/tree/znode_tree.ts";
import type { ConfigOverrides } from "../../replication/metadata/cluster_image.ts";
import { encodeName } from "../../replication/metadata/entity_admin.ts";
import { createOperation } from "../../replication/metadata/saved_topic.ts";
import { KQ_ROOT } from "../../replication/metadata/tombstones.ts";
import {
  CLUSTER_ID,
  encodeConfig,
  encodeJson,
  parseClusterId,
  parseConfig,
  parseObject,
} from "../../replication/metadata/znode_layout.ts";
import { isZkError } from "../../platform/wire/zookeeper/errors.ts";

const QUORUM = `${KQ_ROOT}/quorum`;
const USERS = "/config/users";

/** SCRAM credentials in their stored form, by user and mechanism. */
export type ScramUsers = ReadonlyMap<string, ConfigOverrides>;

/** Does nothing if the quorum is initialized, or already holds a cluster. */
export async function bootstrapQuorum(
  znodes: ZnodeClient,
  clusterId: string | null,
  users: ScramUsers,
): Promise<void> {
  const parents = [KQ_ROOT, "/config", USERS];
  for (;;) {
    const missing = await missingOf(znodes, [...parents, QUORUM, CLUSTER_ID]);
    if (!missing.has(QUORUM) || !missing.has(CLUSTER_ID)) return;
    const operations: ZnodeOperation[] = [
      ...parents.filter((path) => missing.has(path))
        .map((path) => createOperation(path)),
      createOperation(
        QUORUM,
        encodeJson({ version: 1, cluster_id: clusterId }),
      ),
      ...[...users].map(([name, credentials]) =>
        createOperation(userPath(name), encodeConfig(credentials))
      ),
    ];
    try {
      await znodes.multi(operations);
      return;
    } catch (error) {
      if (!isZkError(error, "NODE_EXISTS")) throw error;
    }
  }
}

export function isBootstrapped(tree: ZnodeTree): boolean {
  return tree.get(QUORUM) !== null || tree.get(CLUSTER_ID) !== null;
}

/** `null` until the first broker registers, if no controller was given an id. */
export function clusterIdIn(tree: ZnodeTree): string | null {
  const cluster = tree.get(CLUSTER_ID)?.data;
  if (cluster) return parseClusterId(cluster);
  const quorum = tree.get(QUORUM)?.data;
  const id = quorum && parseObject(QUORUM, quorum).cluster_id;
  return typeof id === "string" ? id : null;
}

/** A user's stored settings, read from the local copy, which needs no leader. */
export function userConfigIn(tree: ZnodeTree, name: string): ConfigOverrides {
  const path = userPath(name);
  const data = tree.get(path)?.data;
  return data?.length ? parseConfig(path, data) : new Map();
}

function userPath(name: string): string {
  return `${USERS}/${encodeName(name)}`;
}
