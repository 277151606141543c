// The quota commands of ZooKeeper's command line client. The protocol has no quota request:
// a client edits the znodes below /zookeeper/quota.
//
// Source: ZooKeeper documentation, "Quotas"; observed on ZooKeeper 3.8.4.

import {
  formatQuota,
  limitedBy,
  limitsPath,
  parseQuota,
  QUOTA_PATH,
  statsPath,
} from "../../ensemble/tree/quota.ts";
import { decodeUtf8 } from "../../platform/base/bytes.ts";
import { isZkError } from "../../platform/wire/zookeeper/errors.ts";
import { parentOf, ROOT } from "../../platform/wire/zookeeper/znode_path.ts";
import { UsageError } from "../cli/usage_error.ts";
import {
  ignoreMissing,
  integer,
  type ShellCall,
  subtree,
  validPath,
} from "./shell_call.ts";

/** The stored name of each limit, by the letter of its option. */
const LIMITS: Readonly<Record<string, string>> = {
  n: "count",
  b: "bytes",
  N: "countHardLimit",
  B: "byteHardLimit",
};
const NO_LIMIT = -1;

/** Sets the given limits of a path, and keeps its other limits. */
export async function setQuota(call: ShellCall): Promise<void> {
  const { client, options } = call;
  const changes = Object.entries(options).map(([letter, text]) =>
    [LIMITS[letter], integer(text!)] as const
  );
  if (changes.length === 0) {
    throw new UsageError("specify a limit with -n, -b, -N or -B");
  }
  const path = await limitedPath(call);
  if (await client.exists(path) === null) {
    throw new UsageError(`${path} does not exist.`);
  }
  await rejectNesting(call, path);
  const ensure = (path: string, data: Uint8Array | null) =>
    client.create({ path, data, mode: "persistent" }).catch((error) => {
      if (!isZkError(error, "NODE_EXISTS")) throw error;
    });
  for (const each of pathsUpFrom(path).reverse()) {
    await ensure(QUOTA_PATH + each, null);
  }
  await ensure(
    limitsPath(path),
    formatQuota(new Map(Object.values(LIMITS).map((name) => [name, NO_LIMIT]))),
  );
  // The server counts the existing znodes when this znode is created.
  await ensure(
    statsPath(path),
    formatQuota(new Map([["count", 0], ["bytes", 0]])),
  );
  await changeLimits(call, path, changes);
}

/** Prints the limits and the usage of a path. */
export async function listQuota(call: ShellCall): Promise<void> {
  const { client, out, note } = call;
  const path = await limitedPath(call);
  note(`absolute path is ${limitsPath(path)}`);
  for (
    const [kind, znode] of [["quota", limitsPath(path)], [
      "stat",
      statsPath(path),
    ]]
  ) {
    const found = await client.get(znode).catch(ignoreMissing);
    if (found === null) return note(`quota for ${path} does not exist.`);
    await out.line(`Output ${kind} for ${path} ${decodeUtf8(found.data)}`);
  }
}

/** Removes the given limits of a path, or without options its whole quota. */
export async function deleteQuota(call: ShellCall): Promise<void> {
  const { client, out, options } = call;
  const path = await limitedPath(call);
  if (await client.exists(limitsPath(path)) === null) {
    return await out.line(`Quota does not exist for ${path}`);
  }
  const changes = Object.keys(options).map((letter) =>
    [LIMITS[letter], NO_LIMIT] as const
  );
  if (changes.length > 0) return await changeLimits(call, path, changes);
  await client.delete(statsPath(path), -1).catch(ignoreMissing);
  await client.delete(limitsPath(path), -1);
  try {
    for (const each of pathsUpFrom(path)) {
      await client.delete(QUOTA_PATH + each, -1);
    }
  } catch (error) {
    if (!isZkError(error, "NOT_EMPTY")) throw error;
  }
}

async function limitedPath(
  { client, args: [path] }: ShellCall,
): Promise<string> {
  if (validPath(path) === ROOT || path.startsWith(QUOTA_PATH)) {
    throw new UsageError(`${path} cannot have a quota`);
  }
  if (await client.exists(QUOTA_PATH) === null) {
    throw new UsageError(
      `${QUOTA_PATH} is not visible: connect without a chroot, and pass the full path`,
    );
  }
  return path;
}

/** A server counts a znode only toward its nearest quota, so quotas must not nest. */
async function rejectNesting(call: ShellCall, path: string): Promise<void> {
  const nested = (relation: string, other: string) =>
    new UsageError(`${path} has a ${relation} ${other} which has a quota`);
  for (const parent of pathsUpFrom(parentOf(path))) {
    if (await call.client.exists(limitsPath(parent))) {
      throw nested("parent", parent);
    }
  }
  const below = await Array.fromAsync(
    subtree({ ...call, args: [QUOTA_PATH + path] }),
  ).catch(ignoreMissing);
  const child = below?.map(limitedBy).find((other) =>
    other !== null && other !== path
  );
  if (child) throw nested("child", child);
}

async function changeLimits(
  { client }: ShellCall,
  path: string,
  changes: readonly (readonly [name: string, limit: number])[],
): Promise<void> {
  const { data, stat } = await client.get(limitsPath(path));
  await client.set(
    limitsPath(path),
    formatQuota(new Map([...parseQuota(data), ...changes])),
    stat.version,
  );
}

/** A path and its ancestors, without the root. */
function pathsUpFrom(path: string): string[] {
  return path === ROOT ? [] : [path, ...pathsUpFrom(parentOf(path))];
}
