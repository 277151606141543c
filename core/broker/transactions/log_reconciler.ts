// Reconciles a log that may have lost its end with the transaction and group coordinators.
//
// A transaction whose marker was lost looks open, and the producer's next commit would
// commit it even if it was aborted. So the leader holds back that producer and its
// markers, asks the coordinators how the transaction ended, and writes the marker again.
// It also has committed offsets in the lost tail moved back, and reports them. Until then, this
// broker's own group coordinator does not return the offsets of that topic.
//
// An undeleted log lacks the markers of the transactions that ended while it was deleted.

import {
  ERROR,
  type Logger,
  stackOf,
  WARN,
} from "../../platform/logging/logger.ts";
import { OFFSETS_TOPIC } from "../../coordinators/groups/group_coordinator.ts";
import { sleep } from "../../platform/host/host.ts";
import type { LogDirs } from "../../log/directories/log_dirs.ts";
import { durabilityOf } from "../../log/journal/journal_rules.ts";
import { hasSyncedWrites } from "../../log/log_recovery/last_stop.ts";
import { partitionName } from "../../log/partition_files.ts";
import type { PartitionLog } from "../../log/partition_log.ts";
import type { ActiveProducer } from "../../log/producers/producer_state.ts";
import {
  acksAllClause,
  type DataLosses,
  type DataLossKind,
} from "../../platform/metrics/data_loss.ts";
import { mayHaveLostTails } from "../../replication/metadata/broker_start.ts";
import type { Partition } from "../../replication/replicas/partition.ts";
import type { PeerBrokers } from "../../replication/replicas/peer_brokers.ts";
import { KafkaError } from "../../platform/wire/kafka/errors.ts";
import { exchange } from "../../platform/rpc/exchange.ts";
import {
  NO_MARKER,
  Outcome,
  UNKNOWN_MARKER,
} from "../../coordinators/transactions/lost_marker.ts";
import { TRANSACTIONS_TOPIC } from "../../coordinators/transactions/transaction_coordinator.ts";
import {
  reconcileLogsRequest,
  type ReconcileLogsResponse,
  reconcileLogsResponse,
} from "../../platform/wire/kafka/messages/reconcile_logs.ts";
import {
  type Coordinators,
  searchCoordinators,
} from "./search_coordinators.ts";
import type { LocalMarkers } from "./transaction_markers.ts";
import { type Backoff, backoffMs } from "../../platform/base/backoff.ts";
import {
  assessReplica,
  lacksOnlyUnsynced,
} from "../../replication/integrity/verdict.ts";

const RECONCILE_LOGS = exchange(reconcileLogsRequest, reconcileLogsResponse);

const BACKOFF: Backoff = { firstMs: 20, maxMs: 2000 };
/** While a log waits for its leader or its object store, its offsets are withheld no longer than this. */
const WITHHOLD_MS_MAX = 10_000;
/** How many segments are searched for a producer's previous marker. */
const SEARCHED_SEGMENTS = 2;

interface LogReconcilerOptions extends Coordinators {
  readonly logDirs: LogDirs;
  readonly markers: LocalMarkers;
  readonly peers: Pick<PeerBrokers, "ask">;
  /** The name under which the transaction coordinators know an undeleted topic. */
  readonly formerNameOf: (topicId: string) => Promise<string | undefined>;
  readonly losses: DataLosses;
  readonly logger: Logger;
}

interface HeldTransaction extends ActiveProducer {
  readonly partition: Partition;
  readonly log: PartitionLog;
  readonly previousMarkerMs: number;
  /** Whether it began before its topic was deleted and undeleted. */
  readonly isUndeleted: boolean;
}

interface LogEnd {
  readonly partition: Partition;
  readonly log: PartitionLog;
  endOffset: number;
  readonly leaderEpoch: number;
  readonly sinceMs: number;
  readonly mayLackSynced: boolean;
  /** This broker's partitions of `__consumer_offsets` that have no offset beyond the end any more. */
  readonly searched: Set<number>;
  readonly reportedGroups: Set<string>;
}

/** Reconciles the logs that one broker leads. */
export class LogReconciler {
  readonly #options: LogReconcilerOptions;
  /** The topics of this broker's partitions with one replica that were not complete at the start, by partition name, until they are led. */
  readonly #recovered = new Map<string, string>();
  readonly #startedMs: number;
  /** Logs that went through a power cut without an intact journal. */
  readonly #unjournaled: WeakSet<PartitionLog>;
  /** The `leadershipId` in which each partition was last examined. */
  readonly #examined = new WeakMap<Partition, number>();
  readonly #held = new Set<HeldTransaction>();
  readonly #logEnds = new Set<LogEnd>();
  #isRunning = false;
  #isClosed = false;

  constructor(options: LogReconcilerOptions) {
    this.#options = options;
    this.#startedMs = options.host.clock.monotonicMs();
    const { image, brokerId, brokerEpoch } = options.cluster;
    const own = image.brokers.get(brokerId);
    const isAnyShort = own !== undefined &&
      mayHaveLostTails(own, brokerEpoch - 1);
    for (const { name, partitions } of image.topics.values()) {
      for (const { index, replicas, partitionEpoch } of partitions) {
        if (replicas.length > 1 || replicas[0] !== brokerId) continue;
        const integrity = options.logDirs.log(name, index)?.integrity;
        const isRecovered = isAnyShort && partitionEpoch >= 0 ||
          integrity !== undefined && assessReplica(integrity) !== "complete";
        if (isRecovered) this.#recovered.set(partitionName(name, index), name);
      }
    }
    this.#unjournaled = new WeakSet(
      options.logDirs.directories.flatMap(({ logs, replayed }) =>
        hasSyncedWrites(replayed.lastStop) && !replayed.mayLackRecords
          ? []
          : [...logs.values()]
      ),
    );
  }

  /** Call it synchronously after every update of a partition. */
  updated(partition: Partition): void {
    const { log, leaderState, leadership, leadershipId } = partition;
    const isLeader = log !== null && leaderState !== null;
    if (isLeader && this.#examined.get(partition) === leadershipId) return;
    for (const each of this.#held) {
      if (each.partition === partition) this.#release(each);
    }
    if (!isLeader) return;
    this.#examined.set(partition, leadershipId);
    const { undeleteEpoch } = leadership;
    if (log.config["mirror.state"] === "copy") return;
    if (undeleteEpoch !== undefined) {
      const { endOffset } = log.endOffsetForEpoch(undeleteEpoch - 1);
      this.#hold(partition, log, endOffset, true);
    }
    this.#holdAfterRecovery(partition, log);
    if (!this.#isRunning && this.#hasWork) void this.#run();
  }

  #holdAfterRecovery(partition: Partition, log: PartitionLog): void {
    const { recoveryEpoch, leaderEpoch, isRecovering } = partition.leadership;
    const isFresh = recoveryEpoch === leaderEpoch ||
      this.#recovered.has(log.name);
    this.#recovered.delete(log.name);
    const hasAllMarkers = !isRecovering && !this.#unjournaled.has(log) &&
      durabilityOf(log.topic, log.config, false) === "awaited" &&
      assessReplica(log.integrity) === "complete";
    if (isFresh) {
      const mayLackSynced = isRecovering === true ||
        log.logEndOffset === 0 || this.#unjournaled.has(log) ||
        !lacksOnlyUnsynced(log.integrity) ||
        durabilityOf(log.topic, log.config, false) !== "awaited";
      // Records with acks=1 may be lost, although a group has committed them or a transaction has them.
      this.#logEnds.add({
        partition,
        log,
        endOffset: log.logEndOffset,
        leaderEpoch,
        mayLackSynced,
        searched: new Set(),
        sinceMs: this.#options.host.clock.monotonicMs(),
        reportedGroups: new Set(),
      });
    }
    if (hasAllMarkers) return;
    if (isFresh) {
      this.#hold(partition, log, log.logEndOffset);
    } else if (recoveryEpoch !== undefined) {
      // The leader of that epoch may have handed over before it was done.
      this.#hold(
        partition,
        log,
        log.endOffsetForEpoch(recoveryEpoch - 1).endOffset,
      );
    }
  }

  /** The topics of which a partition of `__consumer_offsets` on this broker may still have offsets in a lost tail. */
  unsettledIn(offsetsPartition: number): string[] {
    if (this.#recovered.size + this.#logEnds.size === 0) return [];
    const fromMs = this.#options.host.clock.monotonicMs() - WITHHOLD_MS_MAX;
    return [
      ...this.#startedMs > fromMs ? this.#recovered.values() : [],
      ...this.#logEnds.values()
        .filter((end) =>
          !end.searched.has(offsetsPartition) &&
          (end.sinceMs > fromMs || hasFinalEnd(end))
        ).map(({ log }) => log.topic),
    ];
  }

  close(): void {
    this.#isClosed = true;
  }

  get #hasWork(): boolean {
    return !this.#isClosed && this.#held.size + this.#logEnds.size > 0;
  }

  /** Holds the open transactions that began before an offset. */
  #hold(
    partition: Partition,
    log: PartitionLog,
    endOffset: number,
    isUndeleted = false,
  ): void {
    for (const producer of log.producers.openProducers()) {
      const first = producer.currentTxnStartOffset;
      if (first >= endOffset) continue;
      if (log.producers.isHeld(producer.producerId)) continue;
      log.producers.hold(producer.producerId);
      const previousMarkerMs = findPreviousMarker(log, producer);
      this.#held.add({
        ...producer,
        partition,
        log,
        previousMarkerMs,
        isUndeleted,
      });
    }
  }

  #release(held: HeldTransaction): void {
    held.log.producers.release(held.producerId);
    this.#held.delete(held);
  }

  async #run(): Promise<void> {
    const { host, logger } = this.#options;
    this.#isRunning = true;
    for (let attempt = 1; this.#hasWork; attempt++) {
      await sleep(host.clock, backoffMs(BACKOFF, attempt));
      if (!this.#hasWork) break;
      await this.#askCoordinators().catch((error) =>
        logger(`Cannot reconcile recovered logs: ${stackOf(error)}`, ERROR)
      );
    }
    this.#isRunning = false;
  }

  async #askCoordinators(): Promise<void> {
    const { host, cluster, peers, formerNameOf, logger } = this.#options;
    const held = [...this.#held];
    // A topic of the same name may follow a deleted one.
    for (const end of this.#logEnds) {
      if (!cluster.image.topicsById.has(end.partition.topicId)) {
        this.#logEnds.delete(end);
      }
    }
    const logEnds = [...this.#logEnds].filter(hasFinalEnd);
    const others = [...cluster.image.brokers.values()]
      .filter(({ id }) => id !== cluster.brokerId);
    if (others.some(({ start }) => start === undefined)) {
      for (const each of held) {
        logger(
          `Cannot reconcile the open transaction of producer ${each.producerId} in ${each.log.name}: the cluster has brokers of Apache Kafka or an older kq. Check it with kq txn find-hanging`,
          WARN,
        );
        this.#release(each);
      }
      return this.#logEnds.clear();
    }
    const names: string[] = [];
    for (const { partition: { topic, topicId }, isUndeleted } of held) {
      names.push(isUndeleted && await formerNameOf(topicId) || topic);
    }
    const nowMs = host.clock.monotonicMs();
    const request = {
      transactions: held.map((
        { log, producerId, producerEpoch, previousMarkerMs },
        index,
      ) => ({
        topic: names[index],
        partition: log.partition,
        producerId,
        producerEpoch,
        previousMarkerMs,
      })),
      logEnds: logEnds.map((
        {
          log: { topic, partition },
          endOffset,
          leaderEpoch,
          sinceMs,
        },
      ) => (
        {
          topic,
          partition,
          endOffset,
          leaderEpoch,
          ageMs: Math.ceil(nowMs - sinceMs),
        }
      )),
    };
    const responses = (await Promise.all([
      searchCoordinators(this.#options, request).then((response) => {
        for (const { searched } of logEnds) {
          for (const each of response.offsetsPartitions) searched.add(each);
        }
        return response;
      }),
      ...others.map(({ id }) =>
        peers.ask(id, RECONCILE_LOGS, request).catch(() => null)
      ),
    ])).filter((response) => response !== null);
    if (this.#isClosed) return;
    const covers = (
      topic: string,
      field: "transactionPartitions" | "offsetsPartitions",
    ) =>
      new Set(responses.flatMap((response) => response[field])).size >=
        (cluster.image.topics.get(topic)?.partitions.length ?? 0);
    const hasAllTransactions = covers(
      TRANSACTIONS_TOPIC,
      "transactionPartitions",
    );
    for (const [index, each] of held.entries()) {
      const outcome = responses.map(({ outcomes }) => outcomes[index]).find(
        Boolean,
      );
      if (!this.#held.has(each)) continue;
      if (outcome !== undefined || hasAllTransactions) {
        this.#end(each, outcome ?? Outcome.IN_DOUBT);
      }
    }
    for (const response of responses) this.#reportOffsets(logEnds, response);
    if (hasAllTransactions && covers(OFFSETS_TOPIC, "offsetsPartitions")) {
      for (const each of logEnds) this.#logEnds.delete(each);
    }
  }

  #end(held: HeldTransaction, outcome: number): void {
    const { log, producerId, producerEpoch, currentTxnStartOffset } = held;
    const isCommit = outcome === Outcome.COMMITTED;
    const coordinatorEpoch = Math.max(0, held.coordinatorEpoch);
    const endOffset = log.logEndOffset;
    log.producers.release(producerId);
    // The append is synchronous; only its replication is not.
    void this.#options.markers.write(
      { producerId, producerEpoch, isCommit, coordinatorEpoch },
      [{ topic: log.topic, partition: log.partition }],
    );
    if (log.producers.hasOpenTransaction(producerId, producerEpoch)) {
      return log.producers.hold(producerId);
    }
    this.#held.delete(held);
    const subject =
      `the transaction of producer ${producerId} at offset ${currentTxnStartOffset} of ${log.name}`;
    if (outcome === Outcome.IN_DOUBT) {
      return this.#reportLoss(
        log,
        "transaction",
        endOffset - currentTxnStartOffset,
        `Aborted ${subject}: its marker was lost, and the transaction coordinator cannot prove a commit. Its records remain readable with read_uncommitted`,
      );
    }
    const cause = held.isUndeleted
      ? "when the topic was deleted"
      : "in a log that may have lost its end";
    this.#options.logger(
      `${
        isCommit ? "Committed" : "Aborted"
      } ${subject}, as its coordinator did: it was open ${cause}`,
      WARN,
    );
  }

  #reportOffsets(
    logEnds: readonly LogEnd[],
    { offsetsBeyondEnd }: ReconcileLogsResponse,
  ): void {
    for (const { logIndex, groupId, offset, isRewound } of offsetsBeyondEnd) {
      const { log, endOffset, mayLackSynced, reportedGroups } =
        logEnds[logIndex];
      if (reportedGroups.has(groupId)) continue;
      reportedGroups.add(groupId);
      const outcome = isRewound
        ? `, so its offset was moved back to ${endOffset}`
        : `. If the group reads this partition, it would skip new records; reset it to offset ${endOffset}`;
      this.#reportLoss(
        log,
        "offsets",
        offset - endOffset,
        `Group ${
          JSON.stringify(groupId)
        } had committed offset ${offset} of ${log.name}, but the log ended at ${endOffset} after recovery${outcome}. ${
          acksAllClause(mayLackSynced)
        }`,
      );
    }
  }

  #reportLoss(
    { topic, partition }: PartitionLog,
    kind: DataLossKind,
    recordCount: number,
    message: string,
  ): void {
    const { host, losses, logger } = this.#options;
    logger(message, ERROR);
    losses.add({
      topic,
      partition,
      kind,
      recordCount,
      timeMs: host.clock.wallMs(),
      message,
    });
  }
}

/** A tiered log may still continue after the records in its object store. */
function hasFinalEnd(end: LogEnd): boolean {
  const { partition, log } = end;
  if (!log.config["remote.storage.enable"] || !log.isOpen) return true;
  try {
    if (partition.leaderState !== null) partition.leaderLog(-1);
  } catch (error) {
    if (error instanceof KafkaError) return false;
    throw error;
  }
  end.endOffset = Math.max(end.endOffset, log.logStartOffset);
  return true;
}

/** The time of the producer's last marker before its open transaction, in the same epoch. */
function findPreviousMarker(
  { segments }: PartitionLog,
  { producerId, producerEpoch, currentTxnStartOffset }: ActiveProducer,
): number {
  const last = segments.floorIndex(currentTxnStartOffset);
  let isFirstOfEpoch = false;
  for (let i = last; i >= 0 && i > last - SEARCHED_SEGMENTS; i--) {
    let found: number | null = null;
    const scan = segments.at(i)!.scan(0);
    for (let batch = scan.next(); batch !== null; batch = scan.next()) {
      if (batch.producerId !== producerId) continue;
      if (batch.baseOffset >= currentTxnStartOffset) {
        isFirstOfEpoch = batch.baseSequence === 0;
        break;
      }
      if (!batch.isControl) continue;
      found = batch.producerEpoch === producerEpoch
        ? Number(batch.maxTimestampMs)
        : NO_MARKER;
    }
    if (found !== null) return found;
  }
  return isFirstOfEpoch ? NO_MARKER : UNKNOWN_MARKER;
}
