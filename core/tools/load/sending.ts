// Sends records from an input to a topic and tracks the results.

import { outcomeOf } from "../../platform/base/change_outcome.ts";
import type { CommandContext } from "../cli/command.ts";
import { ExitCode, exitCodeOf } from "../cli/exit_code.ts";
import type { InputRecord } from "../cli/formats/printed_record.ts";
import { ExitError, UsageError } from "../cli/usage_error.ts";
import {
  AbortableTransactionError,
  FatalTransactionError,
} from "../../client/transactions/transaction_errors.ts";
import { sleep } from "../../platform/host/host.ts";
import { KafkaError } from "../../platform/wire/kafka/errors.ts";
import { errorText } from "../cli/item_errors.ts";
import type { Committing } from "./transactions.ts";
import type { RecordSource } from "./record_source.ts";
import { SentRecords } from "./sent_records.ts";
import type { BulkProducer } from "../records/bulk_producer.ts";
import type { TransferProgress } from "../records/transfer_progress.ts";
import type { InputPlace } from "../cli/formats/input_place.ts";
import type { Receipt } from "../../client/producer/producer_record.ts";
import { RejectedWithBatchError } from "../../client/producer/produce_call.ts";
import type { KeyPartitioner } from "../../client/producer/key_partitioners.ts";
import { changedRecord, type Checks, type Target } from "./target.ts";

interface SendingOptions {
  readonly target: Target;
  readonly checks: Checks;
  /** The producer's own partitioner. */
  readonly partitionOfKey: KeyPartitioner;
  /** Whether a person types the records, and sees each acknowledgement. */
  readonly isTyped: boolean;
  /** The minimum time between two records. */
  readonly intervalMs: number;
  /** `null` sends them without transactions. */
  readonly committing: Committing | null;
}

/** The maximum number of failed records that are reported individually. */
const NAMED_FAILURES_MAX = 10;

/** Tracks in-flight records and their results. */
export class Sending {
  readonly #context: CommandContext;
  readonly #progress: TransferProgress;
  readonly #writer: BulkProducer;
  readonly #options: SendingOptions;
  /** Records that are acknowledged and, if transactional, committed. */
  readonly #sent = new SentRecords();
  #partitionCount = 1;
  #turn = 0;
  #readCount = 0;
  /** When `--rate` allows the next record. */
  #dueMs = 0;
  /** Shared by the records of one source and one transaction. */
  #receipt: {
    readonly source: RecordSource;
    readonly sent: SentRecords;
    readonly callback: Receipt;
  } | null = null;
  #hasWarnedOfPartition = false;
  #failedCount = 0;
  /** Of the failed records, those that may have been stored. */
  #unknownCount = 0;
  #namedCount = 0;
  /** The records that failed only with their batch, and their first and last line. */
  readonly #neighbors = new Map<
    RecordSource,
    { count: number; first: number; last: number }
  >();
  /** Where a failure stopped the reading; `null` if the input was read to its end. */
  #hasSentAllInput = false;
  #stoppedAt: string | null = null;
  #firstError: Error | null = null;

  constructor(
    progress: TransferProgress,
    writer: BulkProducer,
    options: SendingOptions,
  ) {
    this.#context = progress.context;
    this.#progress = progress;
    this.#writer = writer;
    this.#options = options;
  }

  /**
   * Reads and sends until the input ends, a record fails or the user interrupts; then
   * ends the transaction that is open.
   */
  async sendAll(
    sources: AsyncIterable<RecordSource>,
    partitionCount: number,
  ): Promise<void> {
    this.#partitionCount = partitionCount;
    this.#hasSentAllInput = await this.#readAll(sources);
    if (this.#options.committing === null) return;
    const isWhole = this.#firstError === null &&
      !this.#context.interrupted.aborted;
    if (isWhole) await this.#commit();
    else await this.#options.committing.abort();
  }

  /** @returns Whether it has sent every record that it read. An interrupt ends a pipe. */
  async #readAll(sources: AsyncIterable<RecordSource>): Promise<boolean> {
    this.#dueMs = this.#context.host.clock.monotonicMs();
    let file: string | null = null;
    try {
      for await (const source of sources) {
        file = source.path;
        if (!await this.#read(source)) return false;
        // The next file may fail to open.
        file = null;
      }
      return true;
    } catch (error) {
      if (!(error instanceof UsageError)) {
        await this.#options.committing?.abort();
        throw error;
      }
      // The interrupt may have truncated the line.
      if (this.#context.interrupted.aborted) return false;
      // The line that cannot be read; those before it are sent.
      this.#fail(file, error);
      this.#stoppedAt = "the error";
      return false;
    }
  }

  /** @returns Whether the source was read to its end. */
  async #read(source: RecordSource): Promise<boolean> {
    const { host: { clock }, interrupted } = this.#context;
    const { committing, intervalMs } = this.#options;
    const { records, path } = source;
    let next = records.next();
    for (let record; (record = await next) !== null;) {
      // The interrupt may have truncated the input within this record.
      if (interrupted.aborted) return false;
      this.#progress.update(this.#readCount, source.shareRead);
      this.#writer.noteWait();
      const stop = this.#sendBuffered(record, source);
      if ("next" in stop) {
        next = stop.next;
        continue;
      }
      await stop.wait;
      if (committing?.isFull && !interrupted.aborted) await this.#commit();
      if (this.#firstError !== null) {
        this.#stoppedAt = `${records.place}${
          path === null ? "" : ` of ${path}`
        }`;
        return false;
      }
      // An interrupt ends the wait early, while the record may still use the input buffer.
      if (interrupted.aborted) return false;
      this.#dueMs += intervalMs;
      const waitMs = this.#dueMs - clock.monotonicMs();
      if (waitMs > 0) await sleep(clock, waitMs);
      next = records.next();
    }
    return true;
  }

  /** Sends a record and those after it, until the input or anything else has to be awaited. */
  #sendBuffered(first: InputRecord, source: RecordSource):
    | { readonly next: Promise<InputRecord | null> | null }
    | { readonly wait: Promise<void> | undefined } {
    const { committing, intervalMs } = this.#options;
    for (let record = first;;) {
      const wait = this.#send(record, source);
      if (
        wait !== undefined || intervalMs > 0 || committing?.isFull ||
        this.#firstError !== null
      ) return { wait };
      const next = source.records.next();
      if (next === null || next instanceof Promise) return { next };
      record = next;
    }
  }

  /** @returns What to wait for before the next record, if anything. */
  #send(given: InputRecord, source: RecordSource): Promise<void> | undefined {
    const { target, checks } = this.#options, { place } = source.records;
    const record = changedRecord(given, target);
    const confirmed = checks.confirm(record, place);
    if (confirmed !== undefined) {
      return confirmed.then(() => this.#send(given, source));
    }
    const sent = this.#options.committing?.accept() ?? this.#sent;
    if (this.#receipt?.source !== source || this.#receipt.sent !== sent) {
      this.#receipt = {
        source,
        sent,
        callback: this.#receiptFor(source, sent),
      };
    }
    this.#readCount++;
    const partition = target.partition ?? checks.tombstones.partition ??
      this.#partitionOf(record, place);
    const changed = partition === record.partition
      ? record
      : { ...record, partition };
    return this.#writer.send(changed, place.number, this.#receipt.callback);
  }

  #receiptFor(source: RecordSource, sent: SentRecords): Receipt {
    const { records, path } = source;
    const receipt: Receipt = (error, _, number) => {
      if (
        rootOf(error!) instanceof RejectedWithBatchError &&
        outcomeOf(error) !== "unknown"
      ) {
        return this.#failNeighbor(source, number!, error!);
      }
      const place = records.place.toString(number);
      this.#fail(path === null ? place : `${path}: ${place}`, error!);
    };
    receipt.onWritten = (partition, offset, count) => {
      sent.add(partition, offset, count);
      if (!this.#options.isTyped) return;
      // With acks=0, the offset is unknown.
      const offsets = offset < 0
        ? ""
        : count === 1
        ? ` at offset ${offset}`
        : ` at offsets ${offset} to ${offset + count - 1}`;
      this.#context.note(
        `sent to ${this.#options.target.topic}:${partition}${offsets}`,
      );
    };
    return receipt;
  }

  /** `undefined` leaves the choice to the producer. */
  #partitionOf(
    { partition, key }: InputRecord,
    place: InputPlace,
  ): number | undefined {
    const { partitioner, topic } = this.#options.target;
    if (partitioner === "round-robin" && key === null) {
      return this.#turn++ % this.#partitionCount;
    }
    if (partition === undefined || this.#hasWarnedOfPartition) return partition;
    if (partition >= this.#partitionCount) {
      this.#hasWarnedOfPartition = true;
      this.#context.note(
        `warning: ${place} keeps partition ${partition}, which ${topic} does not have; --partitioner key chooses the partitions again`,
      );
      return partition;
    }
    if (key === null) return partition;
    const own = this.#options.partitionOfKey(key, this.#partitionCount);
    if (own !== partition && own !== -1) {
      this.#hasWarnedOfPartition = true;
      this.#context.note(
        `warning: ${place} keeps partition ${partition}, but the partitioner sends its key to ${topic}:${own}; ` +
          "--partitioner key keeps each key in one partition",
      );
    }
    return partition;
  }

  async #commit(): Promise<void> {
    try {
      const sent = await this.#options.committing!.commit();
      if (sent !== null) this.#sent.addAll(sent);
    } catch (error) {
      // If a record caused the failure, it has already been reported.
      if (this.#firstError === null) this.#fail(null, error as Error);
    }
  }

  /** Only counts the record, since thousands of such errors would hide the invalid record. */
  #failNeighbor(source: RecordSource, number: number, error: Error): void {
    this.#failedCount++;
    this.#firstError ??= error;
    const { count = 0, first = number, last = number } =
      this.#neighbors.get(source) ?? {};
    this.#neighbors.set(source, {
      count: count + 1,
      first: Math.min(first, number),
      last: Math.max(last, number),
    });
  }

  #reportNeighbors(): void {
    for (
      const [{ records: { place }, path }, { count, first, last }] of this
        .#neighbors
    ) {
      const subject = count === 1
        ? `${place.toString(first)} was`
        : `${count} other records from ${place.toString(first)} to ${
          place.toString(last)
        } were`;
      this.#context.fail(
        (path === null ? "" : `${path}: `) +
          `${subject} not written, because the broker rejects a batch as a whole`,
      );
    }
  }

  #fail(place: string | null, error: Error): void {
    this.#failedCount++;
    if (outcomeOf(error) === "unknown") this.#unknownCount++;
    this.#firstError ??= error;
    // The first failure in a transaction fails its other records too, and a server
    // limitation is not specific to a line.
    const isOfServer = error instanceof KafkaError &&
      error.errorName === "UNSUPPORTED_VERSION";
    const namedCountMax = this.#options.committing === null && !isOfServer
      ? NAMED_FAILURES_MAX
      : 1;
    if (++this.#namedCount > namedCountMax) return;
    const text = errorText(error) + this.#offlineText();
    this.#context.fail(
      place === null || isOfServer ? text : `${place}: ${text}`,
    );
  }

  /** A record for an offline partition fails with a plain timeout. */
  #offlineText(): string {
    const { topic } = this.#options.target;
    const partitions =
      this.#writer.producer.cluster.metadata.topics.get(topic)?.partitions ??
        [];
    const offline = partitions.filter(({ leader }) => leader < 0).map((
      { partition },
    ) => partition);
    return offline.length === 0 ? "" : `; ${topic}:${offline} has no leader`;
  }

  /** Reports how many records went to each partition. @returns The exit code. */
  report(): number {
    const context = this.#context;
    const { target: { topic }, committing } = this.#options;
    if (committing === null) this.#reportNeighbors();
    const total = this.#sent.count;
    const failed = committing !== null
      ? committing.lostText()
      : countText(this.#failedCount - this.#unknownCount, "failed") +
        countText(this.#unknownCount, "with an unknown outcome");
    context.note(
      `${total} record${total === 1 ? "" : "s"} sent` +
        (committing?.transactionsText() ?? "") + this.#sent.toText(topic) +
        failed +
        (this.#stoppedAt === null || committing !== null
          ? ""
          : `; nothing after ${this.#stoppedAt} was sent`),
    );
    if (this.#firstError !== null) {
      const code = exitCodeOf(rootOf(this.#firstError));
      throw new ExitError(
        code === ExitCode.UNREACHABLE ? code : ExitCode.FAILED,
      );
    }
    const { aborted, reason } = context.interrupted;
    // An interrupt aborts the open transaction.
    const isCleanStop = reason === "SIGTERM" && this.#hasSentAllInput &&
      committing === null;
    return aborted && !isCleanStop ? ExitCode.INTERRUPTED : ExitCode.DONE;
  }
}

function countText(count: number, text: string): string {
  return count === 0 ? "" : `, ${count} ${text}`;
}

/** The root cause of a failed transaction. */
function rootOf(error: Error): unknown {
  const isTransactions = error instanceof AbortableTransactionError ||
    error instanceof FatalTransactionError;
  return isTransactions ? error.cause : error;
}
