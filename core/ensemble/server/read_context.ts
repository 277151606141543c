// What a read needs of the server: the tree, the watches, and the client's identity.

import type { Identity } from "../tree/acl.ts";
import type { WatchTable } from "../tree/watch_table.ts";
import type { ZnodeTree } from "../tree/znode_tree.ts";

/** The client of a read, and the state that it reads. */
export interface ReadContext<W> {
  readonly tree: ZnodeTree;
  readonly watches: WatchTable<W>;
  readonly watcher: W;
  readonly sessionId: bigint;
  readonly identities: readonly Identity[];
  /** Whether ACL checks are skipped. */
  readonly skipsAcl?: boolean;
}
