// The epochs that a history went through. A zxid does not identify a transaction: a
// majority that lost its disks, or returned from old snapshots, uses its epochs again. So
// each leader gives its epoch a random id, and a learner compares the ids before it joins.
//
// Apache ZooKeeper's leaders send no lineage. A lineage has no gaps, so it begins again
// after such a leader, and nothing is known about the transactions before its first epoch.

import { Reader } from "../../platform/wire/reader.ts";
import { Writer } from "../../platform/wire/writer.ts";

export interface EpochEntry {
  readonly epoch: bigint;
  /** Chosen at random by the epoch's leader. */
  readonly id: bigint;
  /** The last transaction before the epoch. */
  readonly previousZxid: bigint;
}

/** Oldest first. */
export type Lineage = readonly EpochEntry[];

/** What a learner has. Invariant: `committedZxid` ≤ `lastZxid`. */
export interface LearnerHistory {
  readonly lineage: Lineage;
  readonly lastZxid: bigint;
  /** The newest transaction that it knows to be committed. */
  readonly committedZxid: bigint;
}

export type HistoryVerdict =
  /** ZooKeeper's synchronization by zxid applies, or nothing is known. */
  | "compatible"
  /** It ends with uncommitted transactions of an epoch that the leader never had. */
  | "abandonedEpoch"
  /** The leader lacks committed transactions, or has others under the same zxids. */
  | "diverged";

const ENTRIES_MAX = 1000;

/** The lineage of a new leader whose log ends at `entry.previousZxid`. */
export function extendLineage(own: Lineage, entry: EpochEntry): Lineage {
  const lastEpoch = entry.previousZxid >> 32n;
  const kept = own.filter(({ epoch }) => epoch <= lastEpoch);
  if (kept.at(-1)?.epoch !== lastEpoch) return [entry];
  return [...kept, entry].slice(-ENTRIES_MAX);
}

/** Compares a learner's history with the lineage of its leader. */
export function compareHistory(
  learner: LearnerHistory,
  leader: Lineage,
): HistoryVerdict {
  const committed = locate(learner.committedZxid, learner.lineage, leader);
  if (committed !== "shared" && committed !== "unknown") return "diverged";
  const last = locate(learner.lastZxid, learner.lineage, leader);
  if (last === "reusedEpoch") return "diverged";
  return last === "missingEpoch" ? "abandonedEpoch" : "compatible";
}

/** Where a learner's transaction lies in the leader's history. */
function locate(
  position: bigint,
  own: Lineage,
  leader: Lineage,
): "shared" | "unknown" | "pastEpochEnd" | "missingEpoch" | "reusedEpoch" {
  const zxid = transactionAt(position, own);
  if (zxid <= leader[0].previousZxid) return "unknown";
  const isItsEpoch = ({ epoch }: EpochEntry) => epoch === zxid >> 32n;
  const index = leader.findIndex(isItsEpoch);
  if (index < 0) return "missingEpoch";
  const ownId = own.find(isItsEpoch)?.id;
  if (ownId !== undefined && ownId !== leader[index].id) return "reusedEpoch";
  const endZxid = leader[index + 1]?.previousZxid ?? zxid;
  if (zxid > endZxid) return "pastEpochEnd";
  return ownId === undefined ? "unknown" : "shared";
}

/** A snapshot may end at the start of an epoch, which is no transaction; 0 if unknown. */
function transactionAt(zxid: bigint, lineage: Lineage): bigint {
  if ((zxid & 0xffffffffn) !== 0n) return zxid;
  const entry = lineage.find(({ epoch }) => epoch === zxid >> 32n);
  return entry && entry.previousZxid < zxid
    ? transactionAt(entry.previousZxid, lineage)
    : 0n;
}

export function encodeLineage(lineage: Lineage): Uint8Array {
  const writer = new Writer();
  for (const { epoch, id, previousZxid } of lineage) {
    writer.bigInt64(epoch);
    writer.bigInt64(id);
    writer.bigInt64(previousZxid);
  }
  return writer.written();
}

/** @throws {DecodeError} If the bytes end within an entry. */
export function decodeLineage(bytes: Uint8Array): Lineage {
  const reader = new Reader(bytes);
  const lineage: EpochEntry[] = [];
  while (reader.remaining > 0) {
    lineage.push({
      epoch: reader.bigInt64(),
      id: reader.bigInt64(),
      previousZxid: reader.bigInt64(),
    });
  }
  return lineage;
}
