// Snapshots of the whole state, `snapshot.<last zxid applied at its start in hex>`.
//
//   FileHeader: int "ZKSN", int version 2, long dbid -1
//   int count, sessions: long id, int timeout
//   int count, access control lists: long number, vector<ACL>
//   znodes, parents first: ustring path ("" is the root), buffer data,
//     long number of its ACL, StatPersisted; the path "/" ends them
//   seal: long Adler-32 of all before, ustring "/"
//   from 3.6 on, unless digest.enabled=false: long zxid, int version, long digest;
//     a seal again
//   from 3.9 on: long zxid, the last one when it was finished; a seal again
//
// A snapshot is fuzzy: it is written while transactions continue, so a znode may be newer
// than the zxid in the name, and the log from that zxid on is replayed over it.
//
// Source: ZooKeeper 3.4 to 3.9; checked against testdata/quorum/.

import { adler32 } from "../../platform/base/adler32.ts";
import { DecodeError, Reader } from "../../platform/wire/reader.ts";
import { utf8Size, Writer } from "../../platform/wire/writer.ts";
import { juteCodec, record } from "../../platform/wire/zookeeper/jute.ts";
import {
  acl,
  fileHeader,
  statPersisted,
} from "../../platform/wire/zookeeper/records.ts";
import { OPEN_ACL_NUMBER } from "../tree/acl_cache.ts";
import { DIGEST_VERSION, emptyZnode, type Znode } from "../tree/znode.ts";
import {
  childPath,
  parentOf,
  ROOT,
} from "../../platform/wire/zookeeper/znode_path.ts";
import { ZnodeTree } from "../tree/znode_tree.ts";

const MAGIC = 0x5a4b534e;
const VERSION = 2;
const DIGEST_BYTES = 20;
const SEAL_BYTES = 13;
/** The size of a znode without its path and data. */
const NODE_BYTES = 76;
/** How many znodes are written before yielding. */
const NODES_PER_TURN = 500;

const aclList = record("AclList", { number: "long", list: { vector: acl } });
const sessionRow = record("SessionRow", { id: "long", timeoutMs: "int" });
const zxidDigest = record("ZxidDigest", {
  zxid: "long",
  version: "int",
  digest: "long",
});
const nodeRow = record("NodeRow", {
  path: "ustring",
  data: "buffer",
  aclNumber: "long",
  stat: statPersisted,
});

/** The contents of a decoded snapshot. */
export interface SnapshotContents {
  readonly tree: ZnodeTree;
  /** The digest when the snapshot was finished, after `zxid`; null in older files. */
  readonly digest: { readonly zxid: bigint; readonly digest: bigint } | null;
}

/**
 * Encodes the state in parts, so that the caller can yield between them; the receiver
 * owns each part.
 *
 * @param isExact Whether the tree is exactly that of its zxid, so that its digest is
 * meaningful. A tree from another server already has later changes.
 */
export function* encodeSnapshot(
  tree: ZnodeTree,
  isExact = true,
): Generator<Uint8Array> {
  let checksum = 1;
  const summed = (bytes: Uint8Array) => {
    checksum = adler32(bytes, checksum);
    return bytes;
  };
  const header = new Writer();
  juteCodec(fileHeader).encode(header, {
    magic: MAGIC,
    version: VERSION,
    dbid: -1n,
  });
  yield summed(header.written());
  for (const bytes of encodeState(tree)) {
    if (isExact) tree.prepareDigest(NODES_PER_TURN);
    yield summed(bytes);
  }
  yield* encodeSeal(checksum, summed);
  if (!isExact) return;
  const digest = new Writer();
  juteCodec(zxidDigest).encode(digest, {
    zxid: tree.lastZxid,
    version: DIGEST_VERSION,
    digest: tree.digest,
  });
  yield summed(digest.written());
  yield* encodeSeal(checksum, () => {});
}

/**
 * Sessions, access control lists and znodes, as a snapshot has them between its
 * header and its checksum, and as a leader sends them; in parts, as `encodeSnapshot`.
 */
export function* encodeState(tree: ZnodeTree): Generator<Uint8Array> {
  const startZxid = tree.lastZxid;
  let writer = new Writer();
  const part = () => {
    const bytes = writer.written();
    writer = new Writer();
    return bytes;
  };
  writer.int32(tree.sessions.size);
  for (const [id, timeoutMs] of tree.sessions) {
    juteCodec(sessionRow).encode(writer, { id, timeoutMs });
  }
  writer.int32(tree.acls.size);
  for (const [number, list] of tree.acls.entries()) {
    juteCodec(aclList).encode(writer, { number, list });
  }
  const known = new Set([...tree.acls.entries()].map(([number]) => number));
  let count = 0;
  for (const [path, node] of nodesUntil(tree, startZxid)) {
    // An ACL created while this is written is set again by its transaction.
    const isKnown = known.has(node.aclNumber) ||
      tree.acls.isLost(node.aclNumber);
    encodeNode(writer, path, node, isKnown ? node.aclNumber : OPEN_ACL_NUMBER);
    if (++count % NODES_PER_TURN === 0) yield part();
  }
  encodeEnd(writer);
  yield part();
}

function* encodeSeal(
  checksum: number,
  sealed: (bytes: Uint8Array) => void,
): Generator<Uint8Array> {
  const writer = new Writer();
  writer.bigInt64(BigInt(checksum));
  encodeEnd(writer);
  sealed(writer.written());
  yield writer.written();
}

function encodeEnd(writer: Writer): void {
  writer.int32(1);
  writer.int8(0x2f);
}

/** Znodes created no later than a transaction, parents first; the log restores newer ones. */
function* nodesUntil(
  tree: ZnodeTree,
  zxid: bigint,
): Generator<[string, Readonly<Znode>]> {
  const waiting = [ROOT];
  for (let path = waiting.pop(); path !== undefined; path = waiting.pop()) {
    const node = tree.get(path);
    // It may have been deleted, or deleted and recreated, since it was listed.
    if (node === null || node.czxid > zxid) continue;
    yield [path, node];
    for (const name of node.children ?? []) waiting.push(childPath(path, name));
  }
}

/** The same format as `nodeRow`, in a fifth less time: there may be hundreds of thousands. */
function encodeNode(
  writer: Writer,
  path: string,
  node: Readonly<Znode>,
  aclNumber: bigint,
): void {
  const shown = path === ROOT ? "" : path;
  const pathBytes = utf8Size(shown);
  writer.reserve(pathBytes + NODE_BYTES);
  writer.int32(pathBytes);
  writer.text(shown, pathBytes);
  writer.int32(node.data?.length ?? -1);
  if (node.data !== null) writer.raw(node.data);
  writer.bigInt64(aclNumber);
  writer.bigInt64(node.czxid);
  writer.bigInt64(node.mzxid);
  writer.int64(node.ctimeMs);
  writer.int64(node.mtimeMs);
  writer.int32(node.version);
  writer.int32(node.creations);
  writer.int32(node.aversion);
  writer.bigInt64(node.ephemeralOwner);
  writer.bigInt64(node.pzxid);
}

/**
 * Decodes a snapshot.
 *
 * @param zxid From the file's name.
 * @throws {DecodeError} If the file is truncated or does not match its checksums.
 */
export function decodeSnapshot(
  bytes: Uint8Array,
  zxid: bigint,
): SnapshotContents {
  const reader = new Reader(bytes, { elementCountMax: Infinity });
  const header = juteCodec(fileHeader).decode(reader);
  if (header.magic !== MAGIC || header.version !== VERSION) {
    throw new DecodeError("not a snapshot of version 2", 0);
  }
  const tree = new ZnodeTree();
  for (let left = reader.int32(); left > 0; left--) decodeSession(reader, tree);
  for (let left = reader.int32(); left > 0; left--) decodeAcl(reader, tree);
  while (decodeNode(reader, tree));
  checkSeal(reader, bytes);
  let digest: SnapshotContents["digest"] = null;
  // The remaining size shows which optional parts follow.
  if (reader.remaining >= DIGEST_BYTES + SEAL_BYTES) {
    const row = juteCodec(zxidDigest).decode(reader);
    checkSeal(reader, bytes);
    // ZooKeeper has 0 for the state before the first transaction.
    if (row.version === DIGEST_VERSION && row.digest !== 0n) digest = row;
  }
  if (reader.remaining > 0) {
    reader.bigInt64();
    checkSeal(reader, bytes);
  }
  if (digest?.zxid === zxid && digest.digest !== tree.digest) {
    throw new DecodeError("snapshot does not match its digest", 0);
  }
  tree.restoreZxid(zxid);
  return { tree, digest };
}

/** Reads a session of a snapshot into a tree. @throws {DecodeError} */
export function decodeSession(reader: Reader, tree: ZnodeTree): void {
  const { id, timeoutMs } = juteCodec(sessionRow).decode(reader);
  tree.sessions.set(id, timeoutMs);
}

/** Reads an access control list of a snapshot into a tree. @throws {DecodeError} */
export function decodeAcl(reader: Reader, tree: ZnodeTree): void {
  const { number, list } = juteCodec(aclList).decode(reader);
  tree.acls.restore(number, list);
}

/**
 * Reads a znode of a snapshot into a tree.
 *
 * @returns False if the znodes end here.
 * @throws {DecodeError} If the bytes end early, or do not form a tree.
 */
export function decodeNode(reader: Reader, tree: ZnodeTree): boolean {
  const position = reader.position;
  if (reader.utf8(reader.int32()) === ROOT) return false;
  reader.position = position;
  const row = juteCodec(nodeRow).decode(reader);
  const { stat } = row;
  if (tree.acls.listOf(row.aclNumber) === null) {
    tree.acls.noteLost(row.aclNumber);
  }
  const node = emptyZnode();
  node.data = row.data?.slice() ?? null;
  node.aclNumber = row.aclNumber;
  node.czxid = stat.czxid;
  node.mzxid = stat.mzxid;
  node.pzxid = stat.pzxid;
  node.ctimeMs = Number(stat.ctime);
  node.mtimeMs = Number(stat.mtime);
  node.version = stat.version;
  node.creations = stat.cversion;
  node.aversion = stat.aversion;
  node.ephemeralOwner = stat.ephemeralOwner;
  const path = row.path === "" ? ROOT : row.path;
  if (path !== ROOT && tree.get(parentOf(path)) === null) {
    throw new DecodeError(`znode ${path} before its parent`, position);
  }
  tree.restore(path, node);
  return true;
}

function checkSeal(reader: Reader, bytes: Uint8Array): void {
  const position = reader.position;
  const checksum = adler32(bytes.subarray(0, position));
  const stored = reader.bigInt64();
  if (stored !== BigInt(checksum) || reader.utf8(reader.int32()) !== ROOT) {
    throw new DecodeError("snapshot does not match its checksum", position);
  }
}
