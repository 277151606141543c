// Truncates a replica's log: logs why, and first keeps records that may have been
// acknowledged.

import {
  ERROR,
  INFO,
  type LineFacts,
  type Logger,
  WARN,
} from "../../platform/logging/logger.ts";
import { eventFacts } from "../../platform/logging/events.ts";
import { type Host, HostError } from "../../platform/host/host.ts";
import type { PartitionLog } from "../../log/partition_log.ts";
import { keepTail } from "../../log/log_recovery/keep_tail.ts";
import {
  acksAllClause,
  type DataLosses,
} from "../../platform/metrics/data_loss.ts";
import { KafkaError } from "../../platform/wire/kafka/errors.ts";
import { defersOnlyRedundant } from "../../log/journal/journal_rules.ts";
import { isInternalTopic } from "../metadata/topic_name.ts";
import type { Partition } from "./partition.ts";

interface Truncation {
  readonly offset: number;
  /** Completes the log message. */
  readonly reason: string;
  /** Whether the leader has other records under the same leader epoch: both may be acknowledged. */
  readonly isEpochReused?: boolean;
  /** Checked again just before the records are dropped. */
  readonly isWanted: () => boolean;
}

const COPY_IS_KEPT = "that broker's log names the folder with a copy";
const MAY_BE_ACKNOWLEDGED = `they may have been acknowledged; ${COPY_IS_KEPT}`;
/** After a crash, a broker does not know the `acks` of its last writes. */
const NOT_REPLICATED =
  "any of them that were written with acks=1 or acks=0 are lost; with acks=all, they were not acknowledged";

/** Truncates the logs of one broker's followers. */
export class ReplicaTruncator {
  readonly #host: Host;
  readonly #losses: DataLosses;
  readonly #logger: Logger;

  constructor(host: Host, losses: DataLosses, logger: Logger) {
    this.#host = host;
    this.#losses = losses;
    this.#logger = logger;
  }

  /** Whether the records from an offset on may be the last copy of acknowledged ones. */
  mustKeep(
    partition: Partition,
    log: PartitionLog,
    { offset, isEpochReused = false }: Pick<
      Truncation,
      "offset" | "isEpochReused"
    >,
  ): boolean {
    // The leader of a mirror topic keeps what it truncates.
    if (offset >= log.logEndOffset || log.config["mirror.state"] === "copy") {
      return false;
    }
    // The high watermark is only a lower bound, and after a crash it is seconds old.
    const { recoveryEpoch = -1, elrElectionEpoch = -1 } = partition.leadership;
    // A leader from the ELR lacks only records with acks=1, which a clean shutdown has listed.
    const lossyEpoch = partition.acks.isAsAtCleanShutdown
      ? recoveryEpoch
      : Math.max(recoveryEpoch, elrElectionEpoch);
    return isEpochReused || offset < partition.acks.endOffset ||
      log.leaderEpochs.epochOf(offset) < lossyEpoch;
  }

  /**
   * Empties a replica that may have missed tombstones. The ISR has committed records beyond
   * its end, so it has no last copy, unless an unclean election came in between.
   *
   * @throws {KafkaError} As `truncate`.
   */
  async startOver(
    partition: Partition,
    log: PartitionLog,
    leaderStartOffset: number,
    isWanted: () => boolean,
  ): Promise<void> {
    const { leaderId, recoveryEpoch = -1 } = partition.leadership;
    const { logStartOffset: offset, logEndOffset } = log;
    const note =
      `Rebuilding ${log.name} from broker ${leaderId}: compaction there may have removed ` +
      `tombstones or transaction markers after offset ${
        logEndOffset - 1
      }, where this replica ends`;
    const path = log.leaderEpochs.latestEpoch < recoveryEpoch
      ? await keepTruncated(this.#host, log, { offset, note })
      : null;
    // Only this kind of truncation lowers the recovery point durably.
    if (isWanted()) await log.truncate(offset, isWanted);
    if (log.logEndOffset === logEndOffset) {
      if (path !== null) this.#host.disk.removeTree(path);
      return;
    }
    if (isWanted()) log.truncateFullyTo(leaderStartOffset);
    partition.acks.forget();
    if (path === null) this.#logger(note, INFO);
    else {
      this.#logger(`${note}. The old records are kept in "${path}"`, {
        ...truncationEvent(
          partition,
          [offset, logEndOffset],
          MAY_BE_ACKNOWLEDGED,
        ),
        ...WARN,
      });
    }
  }

  /** @throws {KafkaError} KAFKA_STORAGE_ERROR; the log is unchanged if the copy failed. */
  async truncate(
    partition: Partition,
    log: PartitionLog,
    truncation: Truncation,
  ): Promise<void> {
    const { offset, reason, isWanted, isEpochReused } = truncation;
    const { logEndOffset } = log;
    const knownEnd = Math.min(partition.acks.endOffset, logEndOffset);
    const { coversEarlierRuns } = partition.acks;
    const acknowledgedEnd = isEpochReused ? logEndOffset : knownEnd;
    const { recoveryEpoch = -1, lossEpoch = recoveryEpoch } =
      partition.leadership;
    const mayHaveAcksAll = isEpochReused === true ||
      log.leaderEpochs.epochOf(offset) < lossEpoch;
    const summary =
      `Truncated ${log.name} from offset ${logEndOffset} to ${offset}: ${reason}`;
    const path = this.mustKeep(partition, log, truncation)
      ? await keepTruncated(this.#host, log, { offset, note: summary })
      : null;
    if (isWanted()) await log.truncate(offset, isWanted);
    if (log.logEndOffset === logEndOffset) {
      if (path !== null) this.#host.disk.removeTree(path);
      return;
    }
    partition.acks.forget();
    const event = (verdict: string): LineFacts =>
      truncationEvent(partition, [offset, logEndOffset], verdict);
    if (path === null) {
      // Unless it has crashed, this broker knows that it acknowledged none of them. It writes
      // its own topics with acks=all, and a mirror copies its records again.
      const isHarmless = coversEarlierRuns || isInternalTopic(log.topic) ||
        log.config["mirror.state"] === "copy";
      return this.#logger(summary, isHarmless ? INFO : event(NOT_REPLICATED));
    }
    const kept =
      `The records are kept in "${path}"; read them with kq log dump`;
    if (!mayHaveAcksAll && defersOnlyRedundant(log.topic, log.config)) {
      return this.#logger(`${summary}. ${kept}`, INFO);
    }
    if (offset >= acknowledgedEnd) {
      const verdict = mayHaveAcksAll
        ? "may have been acknowledged"
        : "were not acknowledged with acks=all, but may have been with acks=1";
      return this.#logger(
        `${summary}. They ${verdict}. ${kept}`,
        { ...event(`they ${verdict}; ${COPY_IS_KEPT}`), ...WARN },
      );
    }
    // The high watermark that this replica knows may be behind the leader's.
    const acknowledged = `${
      acknowledgedEnd < logEndOffset ? "at least " : ""
    }offsets ${offset} to ${acknowledgedEnd - 1} ${
      acknowledgedEnd > knownEnd ? "may have been" : "were"
    } acknowledged`;
    const message = `${summary}; ${acknowledged}. ${
      acksAllClause(mayHaveAcksAll)
    }. ${kept}`;
    this.#logger(message, {
      ...event(`${acknowledged}; ${COPY_IS_KEPT}`),
      ...ERROR,
    });
    this.#losses.add({
      topic: log.topic,
      partition: log.partition,
      kind: "truncated",
      recordCount: acknowledgedEnd - offset,
      timeMs: this.#host.clock.wallMs(),
      message,
    });
  }
}

/** @param verdict What is known about the acknowledgement of the records. */
function truncationEvent(
  { topic, partition, leadership, brokerId }: Partition,
  [startOffset, endOffset]: readonly [number, number],
  verdict: string,
): LineFacts {
  const { leaderId, leaderEpoch } = leadership;
  return eventFacts({
    kind: "replica-truncated",
    topics: [{ name: topic, partitions: [partition], epochs: [leaderEpoch] }],
    brokerId,
    cause: `broker ${brokerId} truncated offsets ${startOffset} to ${
      endOffset - 1
    } to follow leader ${leaderId}: ${verdict}`,
  });
}

/** As `keepTail`. @throws {KafkaError} KAFKA_STORAGE_ERROR. */
export async function keepTruncated(
  ...args: Parameters<typeof keepTail>
): Promise<string> {
  try {
    return await keepTail(...args);
  } catch (error) {
    if (!(error instanceof HostError)) throw error;
    throw new KafkaError("KAFKA_STORAGE_ERROR", error.message);
  }
}
