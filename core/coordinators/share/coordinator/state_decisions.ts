// The share coordinator's requests, as pure decisions over one share partition's state.
//
// Two epochs fence stale writers: the leader epoch of the last leader that read the
// state, and the state epoch with which the group coordinator initialized it.
//
// Source: KIP-932.

import type { Decision } from "../../shards/shard_content.ts";
import { KafkaError } from "../../../platform/wire/kafka/errors.ts";
import {
  DeliveryState,
  type DeliveryTotals,
  NO_START_OFFSET,
  NO_TOTALS,
  type SharePartitionKey,
  type StateUpdate,
  type StoredState,
} from "../state_batch.ts";
import { completeCount } from "./merge_batches.ts";
import {
  applyUpdate,
  mergeTotals,
  NO_LEADER_EPOCH,
  type PartitionState,
  type StateRecord,
} from "./state_records.ts";

export interface Initialization {
  readonly stateEpoch: number;
  readonly startOffset: number;
}

export interface StateWrite extends StateUpdate {
  readonly stateEpoch: number;
  readonly leaderEpoch: number;
}

export interface ReadState extends StoredState {
  readonly stateEpoch: number;
}

export interface StateSummary {
  readonly stateEpoch: number;
  readonly leaderEpoch: number;
  readonly startOffset: number;
  readonly deliveryCompleteCount: number;
  readonly totals: DeliveryTotals;
  readonly acquiredCount: number;
}

/** An epoch in a request that skips the check. */
const ANY_EPOCH = -1;
const STORED_STATES: readonly number[] = Object.values(DeliveryState);
const NOTHING: Decision<StateRecord, null> = { records: [], response: null };

/** @throws {KafkaError} FENCED_STATE_EPOCH, INVALID_REQUEST. */
export function decideInitialize(
  state: PartitionState | undefined,
  key: SharePartitionKey,
  { stateEpoch, startOffset }: Initialization,
  wallMs: number,
): Decision<StateRecord, null> {
  if (stateEpoch < 0 || startOffset < NO_START_OFFSET) {
    throw new KafkaError(
      "INVALID_REQUEST",
      `Cannot initialize a share partition with state epoch ${stateEpoch} and start offset ${startOffset}.`,
    );
  }
  if (state !== undefined) checkStateEpoch(state, stateEpoch);
  // A delayed retry must not erase what was consumed since the first attempt.
  if (state?.stateEpoch === stateEpoch && startOffset === NO_START_OFFSET) {
    return NOTHING;
  }
  const initial: PartitionState = {
    key,
    snapshotEpoch: state?.snapshotEpoch ?? -1,
    stateEpoch,
    createTimestamp: wallMs,
    leaderEpoch: NO_LEADER_EPOCH,
    startOffset,
    stateBatches: [],
    totals: NO_TOTALS,
    acquiredCount: 0,
    updateCount: 0,
  };
  return { records: [nextSnapshot(initial, wallMs)], response: null };
}

/**
 * Reads the state for a leader, and fences all earlier leaders.
 *
 * @throws {KafkaError} FENCED_LEADER_EPOCH; INVALID_REQUEST if it is not initialized.
 */
export function decideRead(
  found: PartitionState | undefined,
  leaderEpoch: number,
): Decision<StateRecord, ReadState> {
  const state = initialized(found);
  checkLeaderEpoch(state, leaderEpoch);
  const { stateEpoch, startOffset, stateBatches, totals } = state;
  const update = {
    leaderEpoch,
    startOffset,
    deliveryCompleteCount: completeCount(stateBatches),
    stateBatches: [],
  };
  return {
    records: leaderEpoch > state.leaderEpoch ? [updateOf(state, update)] : [],
    response: {
      stateEpoch,
      startOffset,
      stateBatches: [...stateBatches],
      totals,
    },
  };
}

/**
 * A write without changes stores nothing; it tells the leader that it is not fenced.
 *
 * @throws {KafkaError} FENCED_LEADER_EPOCH, FENCED_STATE_EPOCH, INVALID_REQUEST.
 */
export function decideWrite(
  found: PartitionState | undefined,
  write: StateWrite,
  { wallMs, updatesPerSnapshot }: {
    readonly wallMs: number;
    readonly updatesPerSnapshot: number;
  },
): Decision<StateRecord, null> {
  const state = initialized(found);
  checkLeaderEpoch(state, write.leaderEpoch);
  checkStateEpoch(state, write.stateEpoch);
  if (state.leaderEpoch === NO_LEADER_EPOCH) {
    // A recreated group counts its state epochs from the beginning again.
    throw new KafkaError(
      "FENCED_STATE_EPOCH",
      "The share partition was initialized after the leader read it.",
    );
  }
  for (
    const { firstOffset, lastOffset, deliveryState, deliveryCount } of write
      .stateBatches
  ) {
    if (
      firstOffset >= 0 && firstOffset <= lastOffset && deliveryCount >= 0 &&
      STORED_STATES.includes(deliveryState)
    ) continue;
    throw new KafkaError(
      "INVALID_REQUEST",
      `The state batch for offsets ${firstOffset}-${lastOffset} is invalid.`,
    );
  }
  const isUnchanged = write.stateBatches.length === 0 &&
    write.startOffset <= state.startOffset &&
    write.leaderEpoch <= state.leaderEpoch;
  if (isUnchanged) return NOTHING;
  const totals = mergeTotals(state.totals, write.totals);
  const hasLoss = totals.discarded + totals.expired >
    state.totals.discarded + state.totals.expired;
  const update = {
    ...write,
    totals: hasLoss ? { ...totals, lastLossMs: wallMs } : totals,
  };
  if (state.updateCount < updatesPerSnapshot) {
    return { records: [updateOf(state, update)], response: null };
  }
  const merged = { ...state, stateBatches: [...state.stateBatches] };
  applyUpdate(merged, update);
  return { records: [nextSnapshot(merged, wallMs)], response: null };
}

export function decideDelete(
  state: PartitionState | undefined,
): Decision<StateRecord, null> {
  return state === undefined ? NOTHING : {
    records: [{ kind: "snapshot", key: state.key, value: null }],
    response: null,
  };
}

export function summaryOf(state: PartitionState | undefined): StateSummary {
  const {
    stateEpoch = 0,
    leaderEpoch = NO_LEADER_EPOCH,
    startOffset = NO_START_OFFSET,
    stateBatches = [],
    totals = NO_TOTALS,
    acquiredCount = 0,
  } = state ?? {};
  const deliveryCompleteCount = startOffset === NO_START_OFFSET
    ? -1
    : completeCount(stateBatches);
  return {
    stateEpoch,
    leaderEpoch,
    startOffset,
    deliveryCompleteCount,
    totals,
    acquiredCount,
  };
}

/** A snapshot of the whole state, which makes all its earlier records unnecessary. */
export function nextSnapshot(
  state: PartitionState,
  wallMs: number,
): StateRecord {
  const { key, snapshotEpoch, createTimestamp, stateBatches } = state;
  const { acquiredCount: _, ...summary } = summaryOf(state);
  return {
    kind: "snapshot",
    key,
    value: {
      ...summary,
      snapshotEpoch: snapshotEpoch + 1,
      createTimestamp,
      writeTimestamp: wallMs,
      stateBatches,
    },
  };
}

function updateOf(
  state: PartitionState,
  write: Omit<StateWrite, "stateEpoch">,
): StateRecord {
  return {
    kind: "update",
    key: state.key,
    value: {
      snapshotEpoch: state.snapshotEpoch,
      leaderEpoch: Math.max(write.leaderEpoch, state.leaderEpoch),
      startOffset: Math.max(write.startOffset, state.startOffset),
      deliveryCompleteCount: write.deliveryCompleteCount,
      stateBatches: [...write.stateBatches],
      totals: write.totals ?? state.totals,
    },
  };
}

function initialized(state: PartitionState | undefined): PartitionState {
  if (state !== undefined) return state;
  throw new KafkaError(
    "INVALID_REQUEST",
    "The share partition is not initialized: no member of the group was assigned it.",
  );
}

function checkLeaderEpoch(state: PartitionState, leaderEpoch: number): void {
  if (leaderEpoch === ANY_EPOCH || leaderEpoch >= state.leaderEpoch) return;
  throw new KafkaError(
    "FENCED_LEADER_EPOCH",
    `The share partition has leader epoch ${state.leaderEpoch}, not ${leaderEpoch}.`,
  );
}

function checkStateEpoch(state: PartitionState, stateEpoch: number): void {
  if (stateEpoch === ANY_EPOCH || stateEpoch >= state.stateEpoch) return;
  throw new KafkaError(
    "FENCED_STATE_EPOCH",
    `The share partition has state epoch ${state.stateEpoch}, not ${stateEpoch}.`,
  );
}
