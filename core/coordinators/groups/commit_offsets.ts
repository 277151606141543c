// OffsetCommit, TxnOffsetCommit and OffsetFetch as decisions over a shard's state.
//
// Source: Kafka protocol guide; KIP-447; observed on Kafka 3.9.

import { addInt64, type Int64 } from "../../platform/base/int64.ts";
import { MINUTE_MS } from "../../platform/base/units.ts";
import type { Decision, InTransaction, Now } from "../shards/shard_content.ts";
import { ErrorCode, KafkaError } from "../../platform/wire/kafka/errors.ts";
import type { CoordinatorRecord } from "./coordinator_record.ts";
import type { Committer, Group, OffsetReader } from "./group.ts";
import type { CommittedOffset } from "./group_offsets.ts";
import type { ShardState } from "./shard_state.ts";

const ZERO_UUID = "AAAAAAAAAAAAAAAAAAAAAA";

/** A decision about groups. */
export type GroupDecision<T> = Decision<CoordinatorRecord, T>;

/** One partition of a commit. */
export interface OffsetToCommit {
  readonly partition: number;
  readonly offset: Int64;
  readonly leaderEpoch: number;
  readonly metadata: string | null;
  /** -1 means the current time. */
  readonly commitTimestampMs: Int64;
}

export interface CommitRequest {
  readonly groupId: string;
  readonly by: Committer;
  readonly topics: readonly {
    readonly name: string;
    readonly partitions: readonly OffsetToCommit[];
  }[];
  /** -1 means the broker's retention. */
  readonly retentionMs: Int64;
  /** Longest metadata, in UTF-16 units as Kafka counts. */
  readonly metadataMax: number;
}

/** Error codes by topic and partition, in the order of the request. */
export type PartitionCodes = readonly (readonly number[])[];

/**
 * Decides a commit.
 *
 * @throws {KafkaError} If the group rejects the committer.
 */
export function commitOffsets(
  state: ShardState,
  request: CommitRequest,
  now: Now,
): GroupDecision<PartitionCodes> {
  checkCommitter(state.groups.get(request.groupId), request, now);
  const { records, response } = offsetsOf(request, now);
  const isRedundant = records.every((record) => isRepeated(state, record));
  return { records, response, isRedundant };
}

/** Whether a commit changes only an offset's timestamp, as an idle consumer's does. */
function isRepeated(state: ShardState, record: CoordinatorRecord): boolean {
  if (record.kind !== "offsetCommit" || record.value === null) return false;
  const { key: { group, topic, partition }, value } = record;
  const kept = state.offsets.get(group, topic, partition);
  return kept?.offset === value.offset &&
    kept.leaderEpoch === value.leaderEpoch &&
    kept.metadata === value.metadata &&
    kept.expireTimestampMs === value.expireTimestamp &&
    // A rare repetition may be what keeps the offset from expiring.
    Number(value.commitTimestamp) - Number(kept.commitTimestampMs) <
      MINUTE_MS &&
    // It would override the offset of an open transaction.
    !state.pending.has(group, topic, partition);
}

/** A commit as part of a producer's transaction. */
interface TransactionalCommitRequest
  extends Omit<CommitRequest, "retentionMs"> {
  readonly transaction: InTransaction;
}

/**
 * Decides a commit that takes effect once its transaction commits. If the request names a
 * member, it must belong to the group's current generation.
 *
 * @throws {KafkaError} If the group rejects the committer.
 */
export function commitInTransaction(
  state: ShardState,
  { transaction, ...request }: TransactionalCommitRequest,
  now: Now,
): GroupDecision<PartitionCodes> {
  const { by, groupId, topics } = request;
  const code = state.groups.get(groupId)
    ?.checkCommit({ ...by, isTransactional: true }, now, topics) ??
    (by.generationIdOrMemberEpoch < 0
      ? ErrorCode.NONE
      : ErrorCode.GROUP_ID_NOT_FOUND);
  if (code !== ErrorCode.NONE) {
    const isUnknownToClient = by.apiVersion < TXN_MEMBER_EPOCH_SINCE &&
      (code === ErrorCode.STALE_MEMBER_EPOCH || !state.groups.has(groupId));
    throw KafkaError.ofCode(
      isUnknownToClient ? ErrorCode.ILLEGAL_GENERATION : code,
    );
  }
  const decided = offsetsOf({ ...request, retentionMs: -1 }, now);
  return { ...decided, transaction };
}

/** The records of a commit, and the result for each offset. */
function offsetsOf(
  request: CommitRequest,
  now: Now,
): GroupDecision<PartitionCodes> {
  const hasOwnEnd = request.retentionMs >= 0;
  const expireTimestamp = hasOwnEnd ? expiryOf(request.retentionMs, now) : -1;
  const records: CoordinatorRecord[] = [];
  const codes = request.topics.map(({ name, partitions }) =>
    partitions.map((each) => {
      const metadata = each.metadata ?? "";
      if (metadata.length > request.metadataMax) {
        return ErrorCode.OFFSET_METADATA_TOO_LARGE;
      }
      records.push({
        kind: "offsetCommit",
        key: { group: request.groupId, topic: name, partition: each.partition },
        value: {
          offset: each.offset,
          // The record version with an expiry time has no field for it.
          leaderEpoch: hasOwnEnd ? -1 : each.leaderEpoch,
          metadata,
          commitTimestamp: each.commitTimestampMs < 0
            ? now.wallMs
            : each.commitTimestampMs,
          expireTimestamp,
          topicId: ZERO_UUID,
        },
      });
      return ErrorCode.NONE;
    })
  );
  return { records, response: codes };
}

/** The expiry time; one that overflows 64 bits means never. */
function expiryOf(retentionMs: Int64, now: Now): Int64 {
  const end = addInt64(now.wallMs, retentionMs);
  return end < 0 ? 2n ** 63n - 1n : end;
}

/** First version of OffsetCommit that knows KIP-848 consumer groups. */
const MEMBER_EPOCH_SINCE = 9;
/** First version of TxnOffsetCommit that knows STALE_MEMBER_EPOCH and GROUP_ID_NOT_FOUND. */
const TXN_MEMBER_EPOCH_SINCE = 6;

function checkCommitter(
  group: Group | undefined,
  { by, topics }: CommitRequest,
  now: Now,
): void {
  // A non-member may commit for a group that does not exist, which creates it.
  const code = group === undefined
    ? by.generationIdOrMemberEpoch < 0
      ? 0
      : by.apiVersion >= MEMBER_EPOCH_SINCE
      ? ErrorCode.GROUP_ID_NOT_FOUND
      : ErrorCode.ILLEGAL_GENERATION
    : group.checkCommit(by, now, topics);
  if (code !== ErrorCode.NONE) throw KafkaError.ofCode(code);
}

/** A partition's result: an error, or what is committed, if anything. */
export interface FetchedOffset {
  readonly topic: string;
  readonly partition: number;
  readonly errorCode: number;
  readonly committed: CommittedOffset | null;
}

export interface OffsetQuery {
  readonly groupId: string;
  readonly by: OffsetReader;
  /** `null` for all that the group has. */
  readonly topics:
    | readonly {
      readonly name: string;
      readonly partitionIndexes: readonly number[];
    }[]
    | null;
  /** Rejects offsets that an open transaction may change. */
  readonly requireStable: boolean;
}

/**
 * Reads offsets, by topic.
 *
 * @throws {KafkaError} If the group rejects the reader.
 */
export function fetchOffsets(
  state: ShardState,
  { groupId, by, topics, requireStable }: OffsetQuery,
): Map<string, FetchedOffset[]> {
  const code = state.groups.get(groupId)?.checkFetch(by) ?? ErrorCode.NONE;
  if (code !== ErrorCode.NONE) throw KafkaError.ofCode(code);
  const fetch = (topic: string, partition: number): FetchedOffset => {
    const isUnstable = requireStable &&
      state.pending.has(groupId, topic, partition);
    const kept = state.offsets.get(groupId, topic, partition);
    return {
      topic,
      partition,
      errorCode: isUnstable ? ErrorCode.UNSTABLE_OFFSET_COMMIT : ErrorCode.NONE,
      // The response may wait; a commit meanwhile must not show in it.
      committed: isUnstable || kept === undefined ? null : { ...kept },
    };
  };
  const found = new Map<string, FetchedOffset[]>();
  if (topics === null) {
    for (const [topic, partitions] of state.offsets.of(groupId)) {
      found.set(
        topic,
        [...partitions.keys()].map((each) => fetch(topic, each)),
      );
    }
    return found;
  }
  for (const { name, partitionIndexes } of topics) {
    found.set(name, [
      ...found.get(name) ?? [],
      ...partitionIndexes.map((each) => fetch(name, each)),
    ]);
  }
  return found;
}
