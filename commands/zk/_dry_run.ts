// ZooKeeper cannot only validate a write. But it checks the ACL before the version, and a multi
// stops at its first failure, so a request with a version that no znode has changes nothing.

import type { Step } from "../../core/client/zookeeper/operations.ts";
import type { ZooKeeperClient } from "../../core/client/zookeeper/zookeeper_client.ts";
import {
  isZkError,
  ZkError,
} from "../../core/platform/wire/zookeeper/errors.ts";
import type { Acl } from "../../core/platform/wire/zookeeper/records.ts";

const NO_SUCH_VERSION = -2;

/** @throws {ZkError} If the write would fail. */
export async function validateWrite(
  client: ZooKeeperClient,
  step: Step,
): Promise<void> {
  try {
    await client.multi([step, {
      kind: "check",
      path: "/",
      version: NO_SUCH_VERSION,
    }]);
  } catch (error) {
    if (!(error instanceof ZkError && error.operationIndex === 1)) throw error;
  }
}

/** @throws {ZkError} If the ACL is invalid, or the client may not set it. */
export async function validateAcl(
  client: ZooKeeperClient,
  path: string,
  acl: readonly Acl[],
): Promise<void> {
  try {
    await client.setAcl(path, acl, NO_SUCH_VERSION);
  } catch (error) {
    if (!isZkError(error, "BAD_VERSION")) throw error;
  }
}
