// The erasures of one broker. They run one at a time, and outlive the request that starts them.
// A job keeps no state on disk: after a restart, the command finds what is left and starts another.
// The ledger only tells the owners of copies that an erasure has begun, and that it has ended.

import { isCompacted } from "../../../log/compaction/cleaner_schedule.ts";
import type { RunOptions } from "../../../log/compaction/cleaner_run.ts";
import { CleanerWorker } from "../../../log/compaction/cleaner_worker.ts";
import { ListedRecords } from "../../../log/compaction/listed_records.ts";
import { THROTTLE_STEP_MS } from "../../../log/compaction/throttle.ts";
import { CorruptFileError } from "../../../log/corrupt_file_error.ts";
import type { PartitionLog } from "../../../log/partition_log.ts";
import { counted } from "../../../platform/base/counted.ts";
import { ignore } from "../../../platform/base/ignore.ts";
import { race } from "../../../platform/base/race.ts";
import { Serial } from "../../../platform/base/serial.ts";
import { MIB, MINUTE_MS } from "../../../platform/base/units.ts";
import { sleep } from "../../../platform/host/host.ts";
import { JobTurn } from "../../../platform/host/turns.ts";
import { INFO } from "../../../platform/logging/logger.ts";
import { KafkaError } from "../../../platform/wire/kafka/errors.ts";
import type {
  eraseRecordsRequest,
  eraseRecordsResponse,
} from "../../../platform/wire/kafka/messages/erasure.ts";
import type { Infer } from "../../../platform/wire/kafka/schema.ts";
import type { Partition } from "../../../replication/replicas/partition.ts";
import type { BrokerView } from "../../api/broker.ts";
import { isTiered } from "../../common/remote_logs.ts";
import { beginErasure, endErasure, joinRanges } from "./erasure_history.ts";
import type { ErasedPartition, ErasureLedger } from "./erasure_ledger.ts";

type Broker = BrokerView<
  "cluster" | "partitions" | "logDirs" | "tiered" | "fetchPositions"
>;
type Request = Infer<typeof eraseRecordsRequest>;
type Response = Infer<typeof eraseRecordsResponse>;
type Result = Response["partitions"][number];

/** Each holds the list of its request. */
const JOBS_MAX = 16;
const RESPONSE_WAIT_MS = 1000;
/** A follower learns its leader's log start offset with the next fetch. */
const START_WAIT_MS = 5000;
const MIRROR_CLIENT_ID = "kq-mirror";

export class ErasureJobs {
  readonly ledger: ErasureLedger;
  readonly #broker: Broker;
  readonly #worker: CleanerWorker;
  readonly #queue = new Serial();
  readonly #jobs = new Map<
    number,
    { readonly topic: string; readonly results: Promise<Result[]> }
  >();
  /** Each cancels the removal of a result. */
  readonly #timers = new Set<() => void>();
  #isStopped = false;

  constructor(broker: Broker, ledger: ErasureLedger) {
    this.ledger = ledger;
    this.#broker = broker;
    this.#worker = new CleanerWorker(broker.host, broker.logger);
  }

  /** A job in progress ends when its log is closed. */
  stop(): void {
    this.#isStopped = true;
    this.ledger.stop();
    for (const cancel of this.#timers) cancel();
    this.#worker.close();
  }

  /** @returns The job's id. @throws {KafkaError} If too many are open. */
  start(request: Request): number {
    const { host } = this.#broker;
    if (this.#queue.waitingCount >= JOBS_MAX) {
      throw new KafkaError(
        "OPERATION_NOT_ATTEMPTED",
        `${JOBS_MAX} erasures are waiting on this broker`,
      );
    }
    // No id of an earlier process means a job of this one.
    const id = 1 + Math.floor(host.random() * 2 ** 48);
    const results = this.#queue.run(() => this.#run(request));
    this.#jobs.set(id, { topic: request.topic, results });
    results.catch(ignore).then(() => {
      if (this.#isStopped) return this.#worker.close();
      const cancel = host.clock.after(MINUTE_MS, () => {
        this.#timers.delete(cancel);
        this.#jobs.delete(id);
      });
      this.#timers.add(cancel);
    });
    return id;
  }

  /** Waits a moment for a job. @throws {KafkaError} The job's error. */
  async status(
    topic: string,
    jobId: number,
  ): Promise<Pick<Response, "jobId" | "partitions">> {
    const job = this.#jobs.get(jobId);
    if (job?.topic !== topic) {
      throw new KafkaError("OPERATION_NOT_ATTEMPTED", "it has restarted");
    }
    const late = Promise.withResolvers<null>();
    const cancel = this.#broker.host.clock.after(
      RESPONSE_WAIT_MS,
      () => late.resolve(null),
    );
    const partitions = await race([job.results, late.promise])
      .finally(cancel);
    return partitions === null
      ? { jobId, partitions: [] }
      : { jobId: 0, partitions };
  }

  async #run(request: Request): Promise<Result[]> {
    const { topic, topicId, validateOnly } = request;
    const { partitions, logDirs } = this.#broker;
    const results: Result[] = [], logs: PartitionLog[] = [];
    for (const wanted of request.partitions) {
      const partition = partitions.getById(topicId, wanted.partitionIndex);
      if (partition.topic !== topic) throw new KafkaError("UNKNOWN_TOPIC_ID");
      const log = partition.replicaLog(-1);
      logs.push(log);
      log.remote.uploadHoldCount++;
      try {
        results.push(await this.#erase(partition, log, wanted, request));
      } catch (error) {
        throw named(log, error);
      } finally {
        log.remote.uploadHoldCount--;
      }
    }
    if (!validateOnly) await logDirs.removeErased(topic, logs);
    // The copy of a move may have the records, also if that move began after they were erased here.
    if (
      logDirs.moves.unfinished().some(({ source }) => source.topic === topic)
    ) {
      throw new KafkaError(
        "REASSIGNMENT_IN_PROGRESS",
        `a replica of ${topic} is moving to another log directory`,
      );
    }
    if (request.isRecheck) await this.#recordEnd(request, results);
    return results;
  }

  /** Runs before the replica changes. */
  async #recordBegin(
    place: ErasedPartition,
    log: PartitionLog,
    listed: ListedRecords,
  ): Promise<void> {
    const ranges = joinRanges(listed.ranges());
    // A copy may have older values of the keys, which compaction has removed here.
    if (isCompacted(log)) ranges.push([0, ranges.at(-1)![1]]);
    const { brokerId } = this.#broker.cluster;
    await this.ledger.change(
      place,
      (history) => beginErasure(history, brokerId, ranges),
    );
  }

  /** The command rechecks only after every broker has erased. */
  async #recordEnd(
    { topic, topicId }: Request,
    results: readonly Result[],
  ): Promise<void> {
    const { brokerId, image } = this.#broker.cluster;
    for (const { partitionIndex: partition, recordCount } of results) {
      const replicas = image.topics.get(topic)?.partitions[partition]?.replicas;
      if (recordCount > 0 || replicas === undefined) continue;
      await this.ledger.change(
        { topic, topicId, partition },
        (history) => endErasure(history, brokerId, replicas),
      );
    }
  }

  async #erase(
    partition: Partition,
    log: PartitionLog,
    wanted: Request["partitions"][number],
    { topic, topicId, validateOnly, isRecheck }: Request,
  ): Promise<Result> {
    const { partitionIndex, beforeOffset } = wanted;
    const listed = new ListedRecords(wanted.listed);
    if (!listed.isValid) {
      throw new KafkaError("INVALID_REQUEST", "the offsets do not ascend");
    }
    if (listed.ceiling(log.logEndOffset) !== Infinity) {
      throw new KafkaError("OFFSET_OUT_OF_RANGE", "it lacks listed offsets");
    }
    if (!validateOnly || !isRecheck) {
      await this.#requireLocal(partition, log, listed.ceiling(0));
    }
    const isSearch = validateOnly && !isRecheck;
    const purgedSegmentEndOffset =
      isSearch && partition.isLeader && isTiered(log)
        ? await this.#broker.tiered.purgedSegmentEndOffset(partition, log)
        : null;
    await this.#awaitStart(log, beforeOffset);
    if (!validateOnly && listed.count > 0) {
      const place = { topic, topicId, partition: partitionIndex };
      await this.#recordBegin(place, log, listed);
    }
    const counts = validateOnly && listed.count === 0 && beforeOffset <= 0
      ? []
      : await log.compaction.erase(
        { listed, beforeOffset },
        this.#runOptions(log),
        validateOnly,
      );
    const recordCount = counts.reduce((sum, count) => sum + count, 0);
    if (recordCount > 0 && !validateOnly) {
      this.#broker.logger(
        `Erased ${counted(recordCount, "record")} from ${
          counted(counts.length, "segment")
        } of ${log.name}`,
        INFO,
      );
    }
    return {
      partitionIndex,
      recordCount,
      segmentCount: counts.length,
      startOffset: log.earliestOffset,
      purgedSegmentEndOffset: purgedSegmentEndOffset ?? -1,
      isCompacted: isCompacted(log),
      mirrorHosts: this.#broker.fetchPositions.hostsOf(
        partition,
        MIRROR_CLIENT_ID,
      ),
    };
  }

  /** Only the leader knows what is in tiered storage. */
  async #requireLocal(
    partition: Partition,
    log: PartitionLog,
    offset: number,
  ): Promise<void> {
    if (offset === Infinity || !partition.isLeader || !isTiered(log)) return;
    const endOffset = Math.max(
      log.remote.uploadEndOffset,
      await this.#broker.tiered.copiedEndOffset(partition, log) ?? 0,
    );
    if (offset >= endOffset) return;
    throw new KafkaError(
      "POLICY_VIOLATION",
      `offset ${offset} is in tiered storage, which cannot be rewritten; copy the other records with kq topic copy, or see kq topic purge --help`,
    );
  }

  async #awaitStart(log: PartitionLog, offset: number): Promise<void> {
    const { clock } = this.#broker.host;
    const deadlineMs = clock.monotonicMs() + START_WAIT_MS;
    while (log.earliestOffset < offset) {
      if (clock.monotonicMs() >= deadlineMs) {
        throw new KafkaError(
          "OFFSET_OUT_OF_RANGE",
          `it starts at offset ${log.earliestOffset}, not at ${offset}`,
        );
      }
      await sleep(clock, THROTTLE_STEP_MS);
    }
  }

  #runOptions(log: PartitionLog): RunOptions {
    const { clock } = this.#broker.host;
    const turn = new JobTurn(clock);
    return {
      worker: this.#worker,
      chunkBytes: MIB,
      pause: async () => {
        if (turn.isOver()) await turn.next();
        if (log.writer?.isBacklogged) await log.writer.whenDone();
      },
    };
  }
}

/** Adds the log's name to an error that is no bug. */
function named(log: PartitionLog, error: unknown): unknown {
  const name = error instanceof KafkaError
    ? error.errorName
    : error instanceof CorruptFileError
    ? "CORRUPT_MESSAGE"
    : null;
  return name === null
    ? error
    : new KafkaError(name, `${log.name}: ${(error as Error).message}`);
}
