// Elects leaders for offline partitions that have no replica known to be complete. It
// requests the state of each live replica's log, waits a bounded time for the offline
// replicas, and elects the best log. It does not wait if most of the last ISR is back with
// all that was synced, as after a power cut.
//
// A report counts only for the leader epoch in which the partition has no leader, so
// the log cannot change between the report and the election.
//
// Source: KIP-966, "Unclean recovery".

import { withDeadline } from "../../../platform/host/deadline.ts";
import { ERROR, type Logger, WARN } from "../../../platform/logging/logger.ts";
import { type Clock, sleep } from "../../../platform/host/host.ts";
import {
  type ClusterImage,
  NO_LEADER,
  type PartitionImage,
  type TopicImage,
} from "../../metadata/cluster_image.ts";
import { effectiveMinIsr } from "../../metadata/eligible_replicas.ts";
import {
  brokerList,
  describeLoss,
  knownLossCount,
  lastEpochOf,
  type ReplicaLog,
} from "../../metadata/replica_logs.ts";
import {
  acksAllClause,
  type DataLoss,
} from "../../../platform/metrics/data_loss.ts";
import type { PartitionChange } from "./decide_changes.ts";
import {
  decideRecovery,
  lastKnownMembers,
  missingReplicas,
  type Recovery,
} from "./decide_unclean_recovery.ts";
import { recoveredState } from "./election.ts";
import { withChanges } from "../../metadata/state_changes.ts";

/** The longest wait for replicas in an unclean election, which prefers availability. */
const UNCLEAN_WAIT_MS = 5000;
const RETRY_MS = 200;
const CHECK_INTERVAL_MS = 1000;

/** A partition whose log is requested. */
export interface LogQuery {
  readonly topic: string;
  readonly index: number;
  /** The replica must know this leader epoch. */
  readonly leaderEpoch: number;
}

/** What the controller needs from its broker to compare logs. */
export interface RecoveryOptions {
  /** Returns one log for each query, in order; `null` if the replica cannot report it now. */
  readonly describeLogs: (
    brokerId: number,
    queries: readonly LogQuery[],
  ) => Promise<readonly (ReplicaLog | null)[]>;
  /** `unclean.recovery.timeout.ms`. */
  readonly timeoutMs: () => number;
  readonly onLoss: (loss: DataLoss) => void;
}

interface UncleanRecoveryOptions extends RecoveryOptions {
  readonly clock: Clock;
  readonly image: () => ClusterImage;
  /** Asks the controller to decide on these topics again. */
  readonly onDue: (topics: readonly string[]) => void;
  readonly logger: Logger;
}

/** An election together with what to log once it is written. */
export interface RecoveryChange extends PartitionChange {
  readonly announce: () => void;
}

interface Attempt extends LogQuery {
  readonly topicId: string;
  readonly startedMs: number;
  /** By broker. `log` is `null` while the request is in flight. */
  readonly reports: Map<number, { epoch: number; log: ReplicaLog | null }>;
  isLogged: boolean;
}

/** Holds the comparisons that one controller has in progress. */
export class UncleanRecovery {
  readonly #options: UncleanRecoveryOptions;
  readonly #attempts = new Map<string, Attempt>();
  #cancelCheck: (() => void) | null = null;

  constructor(options: UncleanRecoveryOptions) {
    this.#options = options;
  }

  /** The number of offline partitions whose logs are being compared. */
  get waitingCount(): number {
    return this.#attempts.values().filter((each) => this.#isCurrent(each))
      .toArray().length;
  }

  /** Returns the elections that are due, and requests the logs that are still needed. */
  decide(
    image: ClusterImage,
    topics: readonly TopicImage[],
    rules: {
      readonly isUncleanAllowed: (topic: TopicImage) => boolean;
      readonly lostBy: (topic: string, index: number) => readonly number[];
    },
  ): RecoveryChange[] {
    const changes: RecoveryChange[] = [];
    const requests = new Map<number, Attempt[]>();
    for (const topic of topics) {
      for (const partition of topic.partitions) {
        if (!needsRecovery(image, topic, partition)) continue;
        const lost = rules.lostBy(topic.name, partition.index);
        const live = partition.replicas.filter((id) =>
          image.brokers.has(id) && !lost.includes(id)
        );
        const isUncleanAllowed = rules.isUncleanAllowed(topic);
        const mayStart = isUncleanAllowed
          ? live.length > 0
          : lastKnownMembers(partition).some(({ id }) => live.includes(id));
        if (!mayStart) {
          this.#attempts.delete(keyOf(topic, partition));
          continue;
        }
        const attempt = this.#attemptFor(topic, partition);
        for (const id of live) {
          const { epoch } = image.brokers.get(id)!;
          if (attempt.reports.get(id)?.epoch === epoch) continue;
          attempt.reports.set(id, { epoch, log: null });
          if (!requests.has(id)) requests.set(id, []);
          requests.get(id)!.push(attempt);
        }
        const change = this.#decideOne(image, partition, attempt, {
          live,
          isUncleanAllowed,
        });
        if (change !== null) changes.push(change);
      }
    }
    for (const [id, attempts] of requests) void this.#request(id, attempts);
    this.#scheduleCheck();
    return changes;
  }

  /**
   * Compares the logs of the live replicas for an unclean election by command.
   *
   * @returns `null` if the logs cannot be compared, or no replica reported one in time.
   */
  async compareNow(
    name: string,
    index: number,
  ): Promise<RecoveryChange | null> {
    const { clock, describeLogs } = this.#options;
    const image = this.#options.image();
    const topic = image.topics.get(name);
    const partition = topic?.partitions[index];
    if (!topic || !partition || !needsRecovery(image, topic, partition)) {
      return null;
    }
    const query = { topic: name, index, leaderEpoch: partition.leaderEpoch };
    const logs: ReplicaLog[] = [];
    const deadlineMs = clock.monotonicMs() + UNCLEAN_WAIT_MS;
    const collect = async (id: number) => {
      while (clock.monotonicMs() < deadlineMs) {
        const [log] = await describeLogs(id, [query]).catch(() => [null]);
        if (log !== null) return void logs.push(log);
        await sleep(clock, RETRY_MS);
      }
    };
    const live = partition.replicas.filter((id) => image.brokers.has(id));
    const collected = Promise.all(live.map(collect));
    await withDeadline(clock, UNCLEAN_WAIT_MS, collected, () => {});
    const recovery = decideRecovery(partition, {
      logs,
      isTimedOut: true,
      isUncleanAllowed: true,
      brokers: image.brokers,
    });
    return recovery &&
      this.#changeOf(image, name, partition, recovery, [...logs]);
  }

  /** Forgets all comparisons: this broker is no longer the controller. */
  clear(): void {
    this.#attempts.clear();
    this.#cancelCheck?.();
    this.#cancelCheck = null;
  }

  #attemptFor(topic: TopicImage, partition: PartitionImage): Attempt {
    const key = keyOf(topic, partition);
    const { index, leaderEpoch } = partition;
    let attempt = this.#attempts.get(key);
    if (attempt?.leaderEpoch !== leaderEpoch) {
      attempt = {
        topic: topic.name,
        topicId: topic.topicId,
        index,
        leaderEpoch,
        startedMs: this.#options.clock.monotonicMs(),
        reports: new Map(),
        isLogged: false,
      };
      this.#attempts.set(key, attempt);
    }
    return attempt;
  }

  #decideOne(
    image: ClusterImage,
    partition: PartitionImage,
    attempt: Attempt,
    { live, isUncleanAllowed }: {
      readonly live: readonly number[];
      readonly isUncleanAllowed: boolean;
    },
  ): RecoveryChange | null {
    const { clock, timeoutMs, logger } = this.#options;
    const logs = live.flatMap((id) => attempt.reports.get(id)?.log ?? []);
    const waitMs = Math.min(
      timeoutMs(),
      isUncleanAllowed ? UNCLEAN_WAIT_MS : Infinity,
    );
    const waitedMs = clock.monotonicMs() - attempt.startedMs;
    // Even with a timeout of 0, live replicas get time to respond.
    const isComplete = logs.length === live.length;
    const expectsReport = !isComplete && waitedMs < UNCLEAN_WAIT_MS;
    const recovery = decideRecovery(partition, {
      logs,
      expectsReport,
      isTimedOut: waitedMs >= waitMs && !expectsReport,
      isUncleanAllowed,
      brokers: image.brokers,
    });
    if (recovery !== null) {
      return this.#changeOf(image, attempt.topic, partition, recovery, logs);
    }
    if (isComplete && !attempt.isLogged) {
      attempt.isLogged = true;
      const missing = brokerList(missingReplicas(partition, logs));
      logger(
        `${attempt.topic}-${attempt.index} has no replica that is known to be complete. Waiting for ${missing} ` +
          `to compare logs (${waitMs} ms; without limit if too few ISR members are back with their data). To see what an election now would lose, run kq election unclean TOPIC --dry-run`,
        WARN,
      );
    }
    return null;
  }

  #changeOf(
    { brokers }: ClusterImage,
    topic: string,
    partition: PartitionImage,
    { elected, missing, hasAllSynced, wiped }: Recovery,
    logs: readonly ReplicaLog[],
  ): RecoveryChange {
    const { clock, onLoss, logger } = this.#options;
    const { index, partitionEpoch } = partition;
    const recordCount = knownLossCount(elected, logs);
    const unknown = hasAllSynced ? [] : missing;
    const isUnclean = unknown.length > 0 || recordCount > 0;
    const mayLoseRecords = isUnclean || wiped.length > 0 || elected.isDamaged;
    const state = withChanges(partition, {
      ...recoveredState(partition, elected.brokerId, { isUnclean }),
      ...hasAllSynced &&
        { lossEpoch: partition.lossEpoch ?? partition.recoveryEpoch ?? -1 },
      isrEpochs: [brokers.get(elected.brokerId)!.epoch],
    }, () => mayLoseRecords ? "recovery" : "logs-compared");
    const announce = () => {
      const compared = logs.map((log) =>
        `broker ${log.brokerId}: epoch ${
          lastEpochOf(log)
        }, end offset ${log.logEndOffset}`
      ).join("; ");
      const cause = wiped.length === 0
        ? ""
        : `${brokerList(wiped)} of the last ISR started with an empty log, so `;
      const isLoss = isUnclean || wiped.length > 0;
      const outcome = isLoss
        ? `${describeLoss(elected, logs, [...wiped, ...unknown])}. ${
          acksAllClause(!hasAllSynced)
        }`
        : missing.length > 0
        ? "it has every record that was acknowledged with acks=all"
        : describeLoss(elected, logs, []);
      const message =
        `Elected broker ${elected.brokerId} as leader of ${topic}-${index} by comparing logs (${compared}): ${cause}${outcome}`;
      logger(message, isLoss ? ERROR : WARN);
      if (recordCount === 0 && wiped.length === 0) return;
      const facts = { recordCount, timeMs: clock.wallMs(), message };
      onLoss({ topic, partition: index, kind: "missing", ...facts });
    };
    return { topic, index, state, partitionEpoch, announce };
  }

  async #request(brokerId: number, attempts: readonly Attempt[]) {
    const { clock, describeLogs, onDue } = this.#options;
    const reports = attempts.map(({ reports }) => reports.get(brokerId)!);
    const logs = await describeLogs(brokerId, attempts).catch(() => []);
    for (const [i, report] of reports.entries()) report.log = logs[i] ?? null;
    const topics = attempts.map(({ topic }) => topic);
    if (reports.some(({ log }) => log !== null)) onDue(topics);
    if (reports.every(({ log }) => log !== null)) return;
    await sleep(clock, RETRY_MS);
    for (const [i, attempt] of attempts.entries()) {
      const isFailed = reports[i].log === null &&
        attempt.reports.get(brokerId) === reports[i];
      if (isFailed) attempt.reports.delete(brokerId);
    }
    onDue(topics);
  }

  /** Timeouts pass without any change of the metadata, so they are polled. */
  #scheduleCheck(): void {
    if (this.#attempts.size === 0) return;
    const { clock, onDue } = this.#options;
    this.#cancelCheck ??= clock.after(CHECK_INTERVAL_MS, () => {
      this.#cancelCheck = null;
      for (const [key, attempt] of this.#attempts) {
        if (!this.#isCurrent(attempt)) this.#attempts.delete(key);
      }
      if (this.#attempts.size === 0) return;
      onDue([...this.#attempts.values()].map(({ topic }) => topic));
      this.#scheduleCheck();
    });
  }

  #isCurrent({ topicId, index, leaderEpoch }: Attempt): boolean {
    const topic = this.#options.image().topicsById.get(topicId);
    return topic?.partitions[index]?.leaderEpoch === leaderEpoch;
  }
}

function needsRecovery(
  image: ClusterImage,
  topic: TopicImage,
  partition: PartitionImage,
): boolean {
  return partition.leader === NO_LEADER && partition.partitionEpoch >= 0 &&
    effectiveMinIsr(image, topic, partition) !== null;
}

function keyOf({ topicId }: TopicImage, { index }: PartitionImage): string {
  return `${index} ${topicId}`;
}
