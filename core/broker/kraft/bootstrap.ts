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
import {
  COUNTERS,
  find,
  RECOVERY,
} from "../../replication/controller/metadata_recovery/history.ts";
import { isZkError } from "../../platform/wire/zookeeper/errors.ts";

const QUORUM = `${KQ_ROOT}/quorum`;
const USERS = "/config/users";

/** SCRAM credentials in their stored form, by user and mechanism. */
export type ScramUsers = ReadonlyMap<string, ConfigOverrides>;

/**
 * Does nothing if the quorum is initialized, or already holds a cluster.
 *
 * @param awaitsRecovery Whether a broker has the data of a cluster that the quorum has lost.
 */
export async function bootstrapQuorum(
  znodes: ZnodeClient,
  clusterId: string | null,
  users: ScramUsers,
  awaitsRecovery: boolean,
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
        encodeJson({
          version: 1,
          cluster_id: clusterId,
          ...awaitsRecovery && { awaits_recovery: true },
        }),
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

/** Whether a broker without data has to wait, because it would create a second cluster. */
export async function isRecoveryDue(znodes: ZnodeClient): Promise<boolean> {
  const [quorum, id] = await Promise.all([
    find(znodes, QUORUM),
    znodes.exists(CLUSTER_ID),
  ]);
  return id === null && quorum !== null &&
    parseObject(QUORUM, quorum.data).awaits_recovery === true;
}

/**
 * When the tree's cluster was created, as `History.origin`. It is 0 until a broker has
 * joined: before that, the creation may be uncommitted, or part of a recovery.
 */
export function originIn(tree: ZnodeTree): number {
  if (tree.get(COUNTERS) === null || tree.get(RECOVERY) !== null) return 0;
  const root = tree.get(KQ_ROOT)!.data;
  const origin = root?.length ? parseObject(KQ_ROOT, root).origin : undefined;
  return Number(origin ?? tree.get(CLUSTER_ID)?.ctimeMs ?? 0);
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
