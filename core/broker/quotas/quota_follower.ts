// Watches the stored quotas and credentials of users, client ids and addresses. Each change is
// announced by a znode under /config/changes.

import { Serial } from "../../platform/base/serial.ts";
import {
  type ClientEntityConfig,
  readClientEntities,
} from "../../replication/metadata/entity_admin.ts";
import {
  CONFIG_CHANGES,
  LayoutError,
  parseConfigChange,
} from "../../replication/metadata/znode_layout.ts";
import type { ZnodeClient } from "../../platform/coordination/znode_client.ts";
import { isZkError } from "../../platform/wire/zookeeper/errors.ts";

const KINDS: ReadonlySet<string> = new Set(["users", "clients", "ips"]);

/**
 * Reads all entities now, and again after each change.
 *
 * @param logger Logs a failure to read the quotas; the previous ones then stay in
 *   effect.
 * @returns A function that stops it.
 */
export async function followClientEntities(
  znodes: ZnodeClient,
  onRead: (entities: readonly ClientEntityConfig[]) => void | Promise<void>,
  logger: (line: string) => void,
): Promise<() => void> {
  const serial = new Serial();
  let isStopped = false;
  let last = "";
  const read = async (isNew: boolean) => {
    const { names } = await znodes.children(CONFIG_CHANGES, watch);
    const news = names.sort().filter((name) => name > last);
    last = news.at(-1) ?? last;
    if (isNew || await isAnyOfClients(znodes, news)) {
      await onRead(await readClientEntities(znodes));
    }
  };
  const inBackground = (isNew: boolean) => {
    serial.run(() => isStopped ? undefined : read(isNew)).catch((error) => {
      if (!isStopped) logger(`Could not read the quotas of clients: ${error}`);
    });
  };
  const watch = () => inBackground(false);
  await serial.run(() => read(true));
  let session = znodes.sessionId;
  const stopListening = znodes.onState((state) => {
    // A new session has no watches.
    if (state !== "connected" || znodes.sessionId === session) return;
    session = znodes.sessionId;
    inBackground(true);
  });
  return () => {
    isStopped = true;
    stopListening();
  };
}

async function isAnyOfClients(
  znodes: ZnodeClient,
  names: readonly string[],
): Promise<boolean> {
  for (const name of names) {
    const path = `${CONFIG_CHANGES}/${name}`;
    try {
      const change = parseConfigChange(path, (await znodes.get(path)).data);
      if (change !== null && KINDS.has(change.kind)) return true;
    } catch (error) {
      // An unreadable notification may concern any entity.
      if (error instanceof LayoutError) return true;
      if (!isZkError(error, "NO_NODE")) throw error;
    }
  }
  return false;
}
