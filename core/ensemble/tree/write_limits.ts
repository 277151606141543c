// The limits that a write request must meet, independent of the tree's state.
//
// Source: observed on ZooKeeper 3.8.

import { ZkError } from "../../platform/wire/zookeeper/errors.ts";
import { QUOTA_PATH } from "./quota.ts";
import type { SingleTxn, Txn } from "./txn.ts";
import { SYSTEM_PATH, TTL_MAX_MS } from "./znode.ts";
import { pathProblem, ROOT } from "../../platform/wire/zookeeper/znode_path.ts";
import { CONFIG_PATH } from "./znode_tree.ts";

/** Znodes that the server itself needs. */
export const OWN_PATHS: ReadonlySet<string> = new Set([
  ROOT,
  SYSTEM_PATH,
  QUOTA_PATH,
  CONFIG_PATH,
]);

/** @throws {ZkError} BAD_ARGUMENTS if it is not a valid path. */
export function checkPath(path: string): void {
  const problem = pathProblem(path);
  if (problem === null) return;
  throw new ZkError("BAD_ARGUMENTS", `path "${path}": ${problem}`);
}

/** The part of the path check that precedes all other checks. @throws {ZkError} BAD_ARGUMENTS. */
export function checkParented(path: string): void {
  if (path.includes("/") && !path.includes("\0")) return;
  throw new ZkError("BAD_ARGUMENTS", `path "${path}": it must start with /`);
}

/**
 * Checks that the TTL matches the mode.
 *
 * @throws {ZkError} UNIMPLEMENTED if TTL znodes are disabled; BAD_ARGUMENTS.
 */
export function checkTimeToLive(
  { mode, path, ttlMs }: {
    readonly mode: string;
    readonly path: string;
    readonly ttlMs?: bigint;
  },
  isAllowed: boolean,
): void {
  const isTtl = mode.startsWith("ttl");
  if (isTtl && !isAllowed) {
    throw new ZkError("UNIMPLEMENTED", `${path}: extendedTypesEnabled is off`);
  }
  const isValid = isTtl
    ? ttlMs !== undefined && ttlMs > 0n && ttlMs <= TTL_MAX_MS
    : ttlMs === undefined;
  if (isValid) return;
  throw new ZkError("BAD_ARGUMENTS", `${path}: time to live ${ttlMs} ms`);
}

/** The suffix of a sequential name: ten digits, or a sign and more once the counter has overflowed. */
export function sequentialEnd(counter: number): string {
  const digits = String(Math.abs(counter));
  return counter < 0 ? `-${digits.padStart(9, "0")}` : digits.padStart(10, "0");
}

/** The size of a transaction without names and data, and of an ACL entry. */
const FIXED_BYTES = 40;
const ACL_BYTES = 12;

/**
 * Rejects a transaction that is too large for other servers to read.
 *
 * @throws {ZkError} BAD_ARGUMENTS.
 */
export function checkTxnSize(txn: Txn, maxBytes: number): void {
  const sizeBytes = txn.kind === "multi"
    ? txn.txns.reduce((sum, each) => sum + sizeOf(each), 0)
    : sizeOf(txn);
  if (sizeBytes <= maxBytes) return;
  throw new ZkError(
    "BAD_ARGUMENTS",
    `a transaction of ${sizeBytes} bytes, at most ${maxBytes} are read`,
  );
}

/** The approximate size of a transaction in the log, in bytes. */
function sizeOf(txn: SingleTxn): number {
  let sizeBytes = FIXED_BYTES;
  if ("path" in txn) sizeBytes += txn.path.length;
  if ("data" in txn) sizeBytes += txn.data?.length ?? 0;
  if (!("acl" in txn)) return sizeBytes;
  for (const { id } of txn.acl) {
    sizeBytes += ACL_BYTES + id.scheme.length + id.id.length;
  }
  return sizeBytes;
}
