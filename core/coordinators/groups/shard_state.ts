// The state of one partition of `__consumer_offsets`: its groups and their offsets. It
// changes only through records and transaction markers, in log order, so replaying the
// log gives the same state.
//
// Some state is in memory only: members that are joining a classic group, and
// deadlines. It is lost on restart, and the members rejoin.

import { ClassicGroup } from "./classic/classic_group.ts";
import type { CoordinatorRecord, RecordOf } from "./coordinator_record.ts";
import { applyConsumerRecord } from "./consumer/apply_consumer_record.ts";
import { type DeletedOffsets, parseMarker } from "./deleted_offsets.ts";
import type { Group } from "./group.ts";
import { GroupOffsets } from "./group_offsets.ts";
import { PendingOffsets } from "./pending_offsets.ts";
import {
  applyShareRecord,
  isShareRecord,
  ShareGroup,
} from "./share/share_group.ts";
import {
  applyStreamsRecord,
  isStreamsRecord,
} from "./streams/apply_streams_record.ts";

type OffsetKey = RecordOf<"offsetCommit">["key"];
type OffsetValue = NonNullable<RecordOf<"offsetCommit">["value"]>;

export class ShardState {
  /** By group id. */
  readonly groups = new Map<string, Group>();
  /** The groups whose state is not `Empty`. Empty groups accumulate until they expire. */
  readonly activeGroups = new Map<string, Group>();
  readonly shareGroups = new Map<string, ShareGroup>();
  readonly offsets = new GroupOffsets();
  /** Offsets that open transactions have written. */
  readonly pending = new PendingOffsets();
  /** Offsets of deleted topics that still need their tombstones, by marker id. */
  readonly deleted = new Map<string, DeletedOffsets>();

  apply(record: CoordinatorRecord): void {
    if (record.kind === "offsetCommit") return this.#applyOffset(record);
    if (record.kind === "groupMetadata") this.#applyGroup(record);
    else if (isShareRecord(record)) applyShareRecord(this.groups, record);
    else if (isStreamsRecord(record)) applyStreamsRecord(this.groups, record);
    else applyConsumerRecord(this.groups, record);
    this.reindex("group" in record.key ? record.key.group : record.key.groupId);
  }

  /** Updates `activeGroups` and `shareGroups`. Call it after changing a group without a record. */
  reindex(groupId: string): void {
    const group = this.groups.get(groupId);
    if (group?.isEmpty === false) this.activeGroups.set(groupId, group);
    else this.activeGroups.delete(groupId);
    if (group instanceof ShareGroup) this.shareGroups.set(groupId, group);
    else this.shareGroups.delete(groupId);
  }

  /** Applies a transactional record: an offset stays pending until the transaction ends. */
  hold(producerId: number, record: CoordinatorRecord): void {
    if (record.kind !== "offsetCommit" || record.value === null) {
      return this.apply(record);
    }
    this.pending.add(producerId, { key: record.key, value: record.value });
    this.#ensureGroup(record.key.group);
  }

  /** Ends a producer's transaction: its offsets take effect, or are discarded. */
  endTransaction(producerId: number, isCommit: boolean): void {
    for (const { key, value } of this.pending.end(producerId, isCommit)) {
      this.#set(key, value);
    }
  }

  #applyOffset({ key, value }: RecordOf<"offsetCommit">): void {
    if (value === null) return this.#applyTombstone(key);
    if (!this.pending.isEmpty) this.pending.supersede(key);
    this.#set(key, value);
  }

  #applyTombstone(key: OffsetKey): void {
    const { group, topic, partition } = key;
    const marker = parseMarker(key);
    if (marker === null) {
      this.offsets.delete(group, topic, partition);
      this.pending.delete(group, topic, partition);
    } else if (marker.isBegin) {
      this.deleted.set(group, {
        markerId: group,
        topic,
        topicId: marker.topicId,
        committed: this.offsets.detach(topic),
        pending: this.pending.deleteTopic(topic),
      });
    } else this.deleted.delete(group);
  }

  #set(key: OffsetKey, value: OffsetValue): void {
    this.offsets.set(key.group, key.topic, key.partition, {
      offset: value.offset,
      leaderEpoch: value.leaderEpoch,
      metadata: value.metadata,
      commitTimestampMs: value.commitTimestamp,
      expireTimestampMs: value.expireTimestamp,
    });
    this.#ensureGroup(key.group);
  }

  /** Committed offsets create a group without members. */
  #ensureGroup(groupId: string): void {
    if (this.groups.has(groupId)) return;
    this.groups.set(groupId, new ClassicGroup(groupId));
  }

  #applyGroup({ key, value }: RecordOf<"groupMetadata">): void {
    const group = this.groups.get(key.group);
    if (value === null) {
      if (group?.type === "classic") this.groups.delete(key.group);
      return;
    }
    if (group instanceof ClassicGroup) {
      group.restore(value);
      return;
    }
    const created = new ClassicGroup(key.group);
    created.restore(value);
    this.groups.set(key.group, created);
  }
}
