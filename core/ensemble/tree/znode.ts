// One znode: data, metadata, names of children, and its share of the digest.
//
// The digest of a tree is the sum of the CRC-32s of its znodes, each over path, data and
// metadata; znodes below /zookeeper are excluded.
//
// Source: ZooKeeper's DigestCalculator, version 2; checked against the digests
// in testdata/quorum/.

import { crc32, crc32OfText } from "../../platform/base/crc32.ts";
import { NO_BYTES } from "../../platform/base/bytes.ts";
import type { ZnodeStat } from "../../platform/coordination/znode_client.ts";
import { ROOT } from "../../platform/wire/zookeeper/znode_path.ts";

/** The version of the digest algorithm. */
export const DIGEST_VERSION = 2;

/** Where ZooKeeper keeps its own znodes. */
export const SYSTEM_PATH = "/zookeeper";

/** The owner that marks a container znode. */
export const CONTAINER_OWNER = -(2n ** 63n);
/** The highest byte of the owner of a znode with a time to live, and of its mask. */
const TTL_MARK = 0xffn << 56n;
const TTL_MASK = 2n ** 40n - 1n;
/** ZooKeeper 3.5.3 put the time to live beside the container's mark: no session has such a number. */
const OLD_TTL_BITS = 48n;
/** The longest time to live, in milliseconds. */
export const TTL_MAX_MS = TTL_MASK;

/** The owner value that encodes a TTL. */
export function ttlOwner(ttlMs: bigint): bigint {
  return BigInt.asIntN(64, TTL_MARK | (ttlMs & TTL_MASK));
}

/** The TTL that an owner value encodes, in milliseconds; `null` for none. */
export function ttlOf(owner: bigint): number | null {
  if (owner >= 0n || owner === CONTAINER_OWNER) return null;
  if (isOldTtl(owner)) return Number(owner - CONTAINER_OWNER);
  if (BigInt.asUintN(64, owner) >> 56n !== 0xffn) return null;
  return Number(owner & TTL_MASK);
}

function isOldTtl(owner: bigint): boolean {
  return (owner - CONTAINER_OWNER) >> OLD_TTL_BITS === 0n;
}

/** Whether an owner is a session, not a mark. */
export function isSession(owner: bigint): boolean {
  // Nearly all servers have an id below 128.
  if (owner >= 0n) return owner !== 0n;
  return owner !== CONTAINER_OWNER && ttlOf(owner) === null;
}

/** The owner that clients see: marks are internal to the server. */
export function shownOwner(owner: bigint): bigint {
  return isSession(owner) ? owner : 0n;
}

/** A node of the tree; only the tree changes it. */
export interface Znode {
  data: Uint8Array | null;
  aclNumber: bigint;
  czxid: bigint;
  mzxid: bigint;
  pzxid: bigint;
  ctimeMs: number;
  mtimeMs: number;
  version: number;
  /** How many children were ever created: the counter for sequential names. */
  creations: number;
  aversion: number;
  ephemeralOwner: bigint;
  /** Names; null until it has had a child. */
  children: Set<string> | null;
  /** What it adds to the tree's digest; -1 while that is not computed. */
  digest: number;
}

/** Marks a digest that is not computed yet. */
export const NO_DIGEST = -1;

/** An empty znode, created at zxid 0. */
export function emptyZnode(): Znode {
  return {
    data: NO_BYTES,
    aclNumber: -1n,
    czxid: 0n,
    mzxid: 0n,
    pzxid: 0n,
    ctimeMs: 0,
    mtimeMs: 0,
    version: 0,
    creations: 0,
    aversion: 0,
    ephemeralOwner: 0n,
    children: null,
    digest: NO_DIGEST,
  };
}

/** The stat that clients see. */
export function statOf(node: Znode): ZnodeStat {
  const numChildren = node.children?.size ?? 0;
  return {
    czxid: node.czxid,
    mzxid: node.mzxid,
    pzxid: node.pzxid,
    ctimeMs: node.ctimeMs,
    mtimeMs: node.mtimeMs,
    version: node.version,
    // Creations plus deletions; deletions are creations minus the remaining children.
    cversion: node.creations * 2 - numChildren,
    aversion: node.aversion,
    ephemeralOwner: shownOwner(node.ephemeralOwner),
    dataLength: node.data?.length ?? 0,
    numChildren,
  };
}

const STAT_BYTES = 60;
const DATA_STEP_BYTES = 512;
const stat = new Uint8Array(STAT_BYTES);
const view = new DataView(stat.buffer);

/** What a znode adds to the tree's digest. */
export function digestOf(path: string, node: Znode): number {
  if (path.startsWith(`${SYSTEM_PATH}/`)) return 0;
  view.setBigInt64(0, node.czxid);
  view.setBigInt64(8, node.mzxid);
  view.setBigInt64(16, node.pzxid);
  setTime(24, node.ctimeMs);
  setTime(32, node.mtimeMs);
  view.setInt32(40, node.version);
  view.setInt32(44, node.creations);
  view.setInt32(48, node.aversion);
  view.setBigInt64(52, node.ephemeralOwner);
  let crc = crc32OfText(path === ROOT ? "" : path);
  // Computed incrementally, so that no library is loaded.
  const { data } = node;
  for (let at = 0; data !== null && at < data.length; at += DATA_STEP_BYTES) {
    crc = crc32(data.subarray(at, at + DATA_STEP_BYTES), crc);
  }
  return crc32(stat, crc);
}

function setTime(at: number, timeMs: number): void {
  view.setInt32(at, Math.floor(timeMs / 2 ** 32));
  view.setInt32(at + 4, timeMs);
}
