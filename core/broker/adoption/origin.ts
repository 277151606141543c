// The znodes of adoption and export.
//
//   /kq/kraft                      how the cluster began: new, or adopted from Kafka
//   /kq/kraft_adoption/ID          the end of a voter's KRaft metadata log
//   /kq/kraft_adoption/source      the voter whose log is adopted
//   /kq/kraft_directories/ID       the directory id of a voter of a dynamic quorum
//   /kq/kraft_export               exists once an export has begun; no node starts then
//   /kq/kraft_export/ID            a voter that has saved the exported snapshot

import { find } from "../../replication/controller/metadata_recovery/history.ts";
import { KRAFT_ORIGIN } from "../../replication/controller/metadata_recovery/snapshot.ts";
import type { ZnodeClient } from "../../platform/coordination/znode_client.ts";
import { KQ_ROOT } from "../../replication/metadata/tombstones.ts";
import { parseObject } from "../../replication/metadata/znode_layout.ts";
import type { LogPosition } from "../../log/metadata_log/snapshot_file.ts";

export const ORIGIN = KRAFT_ORIGIN;
export const ADOPTION = `${KQ_ROOT}/kraft_adoption`;
export const SOURCE = `${ADOPTION}/source`;
export const DIRECTORY_IDS = `${KQ_ROOT}/kraft_directories`;
export const EXPORT = `${KQ_ROOT}/kraft_export`;

/** How often a node that waits for the others reads these znodes. */
export const POLL_MS = 100;
/** A voter stays this long after its last read, because the others need a quorum for theirs. */
export const LINGER_MS = 1000;

/** What an export needs to remember of the Kafka cluster. */
export interface Origin {
  /** The position of the adopted metadata log; offset 0 for a new cluster. */
  readonly position: LogPosition;
  readonly features: Readonly<Record<string, number>>;
}

export const NEW_CLUSTER: Origin = {
  position: { epoch: 0, endOffset: 0 },
  features: {},
};

/** Reads a znode that this layer wrote as JSON; `null` if it does not exist. */
export async function readJson<T>(
  znodes: ZnodeClient,
  path: string,
): Promise<T | null> {
  const found = await find(znodes, path);
  return found && parseObject(path, found.data) as T;
}
