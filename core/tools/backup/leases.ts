// A reader's lease keeps pruning from deleting the backups that it reads. It is an empty
// object `reading/BACKUP_RANDOM`, which is renewed while the reader runs.

import { encodeHex, NO_BYTES } from "../../platform/base/bytes.ts";
import { DAY_MS, HOUR_MS } from "../../platform/base/units.ts";
import type { ClientHost } from "../../platform/host/host.ts";
import { LEASES, type Repository } from "./format/repository.ts";

const RENEW_EVERY_MS = HOUR_MS;
const EXPIRES_AFTER_MS = DAY_MS;

/**
 * Runs `read` with a lease, if the store can be written. After a failure the lease stays
 * until it expires, so that a restore can be resumed.
 */
export async function withLease<T>(
  host: ClientHost,
  { store }: Repository,
  ids: readonly string[],
  read: () => Promise<T>,
): Promise<T> {
  const keys = ids.map((id) =>
    `${LEASES}${id}_${encodeHex(host.randomBytes(8))}`
  );
  let cancel = () => {};
  const renew = () => {
    cancel = host.clock.after(RENEW_EVERY_MS, renew);
    return Promise.allSettled(keys.map((key) => store.put(key, NO_BYTES)));
  };
  await renew();
  const result = await read().finally(() => cancel());
  await Promise.allSettled(keys.map((key) => store.delete(key)));
  return result;
}

/** The backups that are being read, and the keys of the leases that have expired. */
export async function listLeases(
  { store }: Repository,
  nowMs: number,
): Promise<{ ids: Set<string>; expiredKeys: string[] }> {
  const ids = new Set<string>(), expiredKeys: string[] = [];
  for await (const { key, modifiedMs } of store.list(LEASES)) {
    const id = /^(.+)_[\da-f]{16}$/.exec(key.slice(LEASES.length))?.[1];
    if (id === undefined) continue;
    if (nowMs - modifiedMs > EXPIRES_AFTER_MS) expiredKeys.push(key);
    else ids.add(id);
  }
  return { ids, expiredKeys };
}
