// The records of `__share_group_state`, and the state that they build.
//
//   key:    int16 type (0 snapshot, 1 update), group id, topic id, partition
//   value:  int16 version, the value's fields; a snapshot without one deletes the state
//
// Source: Kafka's message schemas.

import { ShardBatch, writeRecord } from "../../shards/shard_batch.ts";
import type { ShardContent } from "../../shards/shard_content.ts";
import { codecFor } from "../../../platform/wire/kafka/codec.ts";
import {
  shareSnapshotKey,
  type ShareSnapshotValue,
  shareSnapshotValue,
  shareUpdateKey,
  type ShareUpdateValue,
  shareUpdateValue,
} from "../../../platform/wire/kafka/messages/share_state_records.ts";
import { Reader } from "../../../platform/wire/reader.ts";
import { Writer } from "../../../platform/wire/writer.ts";
import {
  coordinatorKeyOf,
  type DeliveryTotals,
  NO_TOTALS,
  type SharePartitionKey,
  type StateBatch,
  type StoredState,
} from "../state_batch.ts";
import { mergeBatch, trimBatches } from "./merge_batches.ts";

export type StateRecord =
  | {
    readonly kind: "snapshot";
    readonly key: SharePartitionKey;
    readonly value: ShareSnapshotValue | null;
  }
  | {
    readonly kind: "update";
    readonly key: SharePartitionKey;
    readonly value: ShareUpdateValue;
  };

/** The leader epoch of a state that no leader has read since it was initialized. */
export const NO_LEADER_EPOCH = -1;

/** The stored state of one share partition. */
export interface PartitionState {
  readonly key: SharePartitionKey;
  readonly snapshotEpoch: number;
  /** Set by the group coordinator; it rises whenever the offsets are reset. */
  readonly stateEpoch: number;
  readonly createTimestamp: number;
  leaderEpoch: number;
  startOffset: number;
  /** Ascending, without overlaps, and at or after the start offset. */
  readonly stateBatches: StateBatch[];
  totals: DeliveryTotals;
  /** As the leader last reported it; only in memory. */
  acquiredCount: number;
  /** Updates since the last snapshot. */
  updateCount: number;
}

/** By `coordinatorKeyOf`. */
export type PartitionStates = Map<string, PartitionState>;

const SNAPSHOT_TYPE = 0;
const UPDATE_TYPE = 1;
const VALUE_VERSION = 0;

export function applyStateRecord(
  states: PartitionStates,
  { kind, key, value }: StateRecord,
): void {
  const name = coordinatorKeyOf(key);
  if (value === null) return void states.delete(name);
  if (kind === "snapshot") {
    const {
      snapshotEpoch,
      stateEpoch,
      createTimestamp,
      leaderEpoch,
      startOffset,
    } = value;
    states.set(name, {
      key,
      snapshotEpoch,
      stateEpoch,
      createTimestamp,
      leaderEpoch,
      startOffset,
      stateBatches: [],
      totals: NO_TOTALS,
      acquiredCount: states.get(name)?.stateEpoch === stateEpoch
        ? states.get(name)!.acquiredCount
        : 0,
      updateCount: -1,
    });
  }
  const state = states.get(name);
  // An update whose snapshot was pruned is followed by a newer snapshot or a tombstone.
  if (state !== undefined) applyUpdate(state, value);
}

/** The later of two totals, field by field: a delayed retry must not lower them. */
export function mergeTotals(
  a: DeliveryTotals,
  b: DeliveryTotals = NO_TOTALS,
): DeliveryTotals {
  return {
    retried: Math.max(a.retried, b.retried),
    deadLettered: Math.max(a.deadLettered, b.deadLettered),
    discarded: Math.max(a.discarded, b.discarded),
    expired: Math.max(a.expired, b.expired),
    lastLossMs: Math.max(a.lastLossMs, b.lastLossMs),
  };
}

/** The leader epoch, the start offset and the totals never decrease. */
export function applyUpdate(
  state: PartitionState,
  update: StoredState & { readonly leaderEpoch: number },
): void {
  state.updateCount++;
  state.totals = mergeTotals(state.totals, update.totals);
  state.leaderEpoch = Math.max(state.leaderEpoch, update.leaderEpoch);
  state.startOffset = Math.max(state.startOffset, update.startOffset);
  for (const batch of update.stateBatches) {
    mergeBatch(state.stateBatches, batch);
  }
  trimBatches(state.stateBatches, state.startOffset);
}

/** @throws {DecodeError} */
function decodeStateRecord(
  keyBytes: Uint8Array,
  valueBytes: Uint8Array | null,
): StateRecord | null {
  const keyReader = new Reader(keyBytes);
  const type = keyReader.int16();
  if (type !== SNAPSHOT_TYPE && type !== UPDATE_TYPE) return null;
  const key = codecFor(shareSnapshotKey, SNAPSHOT_TYPE).decode(keyReader);
  if (valueBytes === null) return { kind: "snapshot", key, value: null };
  const reader = new Reader(valueBytes);
  const version = reader.int16();
  return type === SNAPSHOT_TYPE
    ? {
      kind: "snapshot",
      key,
      value: codecFor(shareSnapshotValue, version).decode(reader),
    }
    : {
      kind: "update",
      key,
      value: codecFor(shareUpdateValue, version).decode(reader),
    };
}

export function stateContent(): ShardContent<PartitionStates, StateRecord> {
  const scratch = new Writer();
  const batch = new ShardBatch<StateRecord>((writer, record, offsetDelta) => {
    scratch.position = 0;
    writeKey(scratch, record);
    const keySize = scratch.position;
    writeValue(scratch, record);
    const bytes = scratch.written();
    writeRecord(
      writer,
      bytes.subarray(0, keySize),
      record.value === null ? null : bytes.subarray(keySize),
      offsetDelta,
    );
  });
  return {
    name: "share partitions",
    newState: () => new Map(),
    count: (states) => states.size,
    apply: applyStateRecord,
    encode: (records, timestampMs) => batch.encode(records, timestampMs, null),
    decode: decodeStateRecord,
    abandon: () => {},
  };
}

function writeKey(writer: Writer, { kind, key }: StateRecord): void {
  writer.int16(kind === "snapshot" ? SNAPSHOT_TYPE : UPDATE_TYPE);
  if (kind === "snapshot") {
    codecFor(shareSnapshotKey, SNAPSHOT_TYPE).encode(writer, key);
  } else codecFor(shareUpdateKey, UPDATE_TYPE).encode(writer, key);
}

function writeValue(writer: Writer, { kind, value }: StateRecord): void {
  if (value === null) return;
  writer.int16(VALUE_VERSION);
  if (kind === "snapshot") {
    codecFor(shareSnapshotValue, VALUE_VERSION).encode(writer, value);
  } else codecFor(shareUpdateValue, VALUE_VERSION).encode(writer, value);
}
