// Watches one znode across changes and sessions.

import type { ZnodeClient } from "../../platform/coordination/znode_client.ts";
import { ZkError } from "../../platform/wire/zookeeper/errors.ts";

/**
 * Calls `onData` once for each new version of a znode that it sees. The znode need not exist.
 *
 * @returns A function that ends the calls.
 */
export function followZnode(
  znodes: ZnodeClient,
  path: string,
  onData: (data: Uint8Array) => void | Promise<void>,
  onError: (error: unknown) => void,
): () => void {
  let seenZxid = -1n;
  let isStopped = false;
  const read = async (): Promise<void> => {
    try {
      if (isStopped || await znodes.exists(path, read) === null) return;
      const { data, stat } = await znodes.get(path);
      if (isStopped || stat.mzxid === seenZxid) return;
      seenZxid = stat.mzxid;
      await onData(data);
    } catch (error) {
      // After a ZkError, the watch or the next connection reads again.
      if (!(error instanceof ZkError)) onError(error);
    }
  };
  const unsubscribe = znodes.onState((state) =>
    state === "connected" && void read()
  );
  void read();
  return () => {
    isStopped = true;
    unsubscribe();
  };
}
