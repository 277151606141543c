// The coordinators' side of `log_reconciler.ts`: looks up the outcomes of transactions,
// aborts those that may have lost records, and moves committed offsets back to their log's end.

import { JobTurn } from "../../platform/host/turns.ts";
import { loadShard } from "../../coordinators/shards/load_shard.ts";
import {
  decideOutcome,
  Outcome,
} from "../../coordinators/transactions/lost_marker.ts";
import {
  transactionContent,
  type TransactionShard,
} from "../../coordinators/transactions/transaction_content.ts";
import type { TransactionRecord } from "../../coordinators/transactions/transaction_record.ts";
import {
  listPartitions,
  type TransactionState,
} from "../../coordinators/transactions/transaction_state.ts";
import { ErrorCode, KafkaError } from "../../platform/wire/kafka/errors.ts";
import type {
  ReconcileLogsRequest,
  ReconcileLogsResponse,
} from "../../platform/wire/kafka/messages/reconcile_logs.ts";
import type { Host } from "../../platform/host/host.ts";
import type { ClusterMembership } from "../../replication/controller/cluster.ts";
import { rewindOffsets } from "../../coordinators/groups/rewind_offsets.ts";
import type { GroupCoordinator } from "../../coordinators/groups/group_coordinator.ts";
import type { TransactionCoordinator } from "../../coordinators/transactions/transaction_coordinator.ts";

/** The assumed difference between the clocks of two brokers. */
const SKEW_MS = 1000;
const READ_BYTES = 1024 * 1024;

export interface Coordinators {
  readonly host: Host;
  readonly cluster: ClusterMembership;
  readonly groups: GroupCoordinator;
  readonly transactions: TransactionCoordinator;
}

/** Handles a ReconcileLogs request. Partitions that are still loading are left out. */
export async function searchCoordinators(
  broker: Coordinators,
  request: ReconcileLogsRequest,
): Promise<ReconcileLogsResponse> {
  const nowMs = broker.host.clock.wallMs();
  const logEnds = new Map(request.logEnds.map((each, logIndex) => [
    `${each.partition} ${each.topic}`,
    { ...each, logIndex, sinceMs: nowMs - each.ageMs },
  ]));
  const outcomes: number[] = request.transactions.map(() => Outcome.NOT_FOUND);
  const transactionPartitions: number[] = [];
  for (const shard of [...broker.transactions.shards()]) {
    if (!shard.isActive) continue;
    try {
      for (const state of [...shard.state.open.values()]) {
        const mayLackRecords = state.status === "Ongoing" &&
          listPartitions(state.partitions).some(({ topic, partition }) =>
            state.startTimeMs <
              (logEnds.get(`${partition} ${topic}`)?.sinceMs ?? -Infinity)
          );
        if (mayLackRecords) await broker.transactions.fence(state);
      }
      const found = await findOutcomes(broker, shard, request);
      for (const [index, outcome] of found) outcomes[index] = outcome;
      transactionPartitions.push(shard.partition);
    } catch (error) {
      // The partition has moved or is not writable; the leader retries.
      if (!(error instanceof KafkaError)) throw error;
    }
  }
  const offsetsPartitions: number[] = [];
  const offsetsBeyondEnd: ReconcileLogsResponse["offsetsBeyondEnd"] = [];
  const turn = new JobTurn(broker.host.clock);
  await Promise.all([...broker.groups.shards()].map(async (shard) => {
    try {
      const { found, isDone } = await rewindOffsets(
        shard,
        (topic, partition) => logEnds.get(`${partition} ${topic}`),
        turn,
      );
      for (const { end: { logIndex }, ...beyond } of found) {
        offsetsBeyondEnd.push({ logIndex, ...beyond });
      }
      if (isDone) offsetsPartitions.push(shard.partition);
    } catch (error) {
      // The partition is loading, has moved or is not writable; the leader retries.
      if (!(error instanceof KafkaError)) throw error;
    }
  }));
  return {
    errorCode: ErrorCode.NONE,
    transactionPartitions,
    offsetsPartitions,
    outcomes,
    offsetsBeyondEnd,
  };
}

/** Returns outcomes by their index in the request, for the producers of one shard. */
async function findOutcomes(
  broker: Coordinators,
  shard: TransactionShard,
  request: ReconcileLogsRequest,
): Promise<Map<number, number>> {
  const { host, cluster, transactions } = broker;
  const outcomes = new Map<number, number>();
  const wanted = new Set(request.transactions.map((each) => each.producerId));
  if (wanted.size === 0) return outcomes;
  const turn = new JobTurn(host.clock);
  const owners = new Map<number, string>();
  for (const state of shard.state.values()) {
    for (const id of [state.producerId, state.previousProducerId]) {
      if (wanted.has(id)) owners.set(id, state.transactionalId);
    }
    if (turn.isOver()) await turn.next();
  }
  if (owners.size === 0) return outcomes;
  const { log } = shard.log;
  const fromOffset = Math.max(log.logStartOffset, log.cleanedOffset ?? 0);
  const history: TransactionState[] = [];
  await loadShard(
    shard.log,
    {
      decode: transactionContent.decode,
      apply: (states: TransactionState[], { state }: TransactionRecord) => {
        if (state !== null && owners.has(state.producerId)) states.push(state);
      },
    },
    history,
    {
      clock: host.clock,
      fromOffset,
      bufferBytes: READ_BYTES,
      isWanted: () => shard.isActive,
      report: () => {},
    },
  );
  await shard.log.committed();
  shard.assertActive();
  let isAborted = false;
  for (const [index, open] of request.transactions.entries()) {
    const current = shard.state.get(owners.get(open.producerId) ?? "");
    if (current === undefined) continue;
    const outcome = decideOutcome(open, {
      states: history.filter(({ producerId }) =>
        producerId === open.producerId
      ),
      isComplete: fromOffset === 0,
      skewMs: cluster.image.brokers.size === 1 ? 0 : SKEW_MS,
    });
    // Otherwise the producer could still commit, and get a successful response.
    const mayCommit = outcome === Outcome.IN_DOUBT &&
      current.producerId === open.producerId &&
      current.producerEpoch === open.producerEpoch;
    if (mayCommit) await transactions.fence(current);
    isAborted ||= mayCommit && current.status === "Ongoing";
    outcomes.set(index, outcome);
  }
  // If the open transaction was the ongoing one, the history has its abort now.
  return isAborted ? await findOutcomes(broker, shard, request) : outcomes;
}
