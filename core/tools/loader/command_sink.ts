// `consume --group G -- COMMAND`: runs the command for each batch of records, and commits the
// batch after exit code 0. At least once: a crash before the commit repeats the records.

import type { OffsetToCommit } from "../../client/group_consumer.ts";
import { partitionKey, type TopicPartition } from "../../client/metadata.ts";
import { commandLine } from "../../platform/base/command_call.ts";
import { delay } from "../transfer/retries.ts";
import type { CommandContext } from "../cli/command.ts";
import { ExitCode } from "../cli/exit_code.ts";
import type { PrintedRecord } from "../cli/formats/printed_record.ts";
import { ExitError, UsageError } from "../cli/usage_error.ts";
import type { GroupSink } from "../sinks/group_sink.ts";
import type { MemberCalls } from "../sinks/member_calls.ts";
import {
  type BatchCommand,
  type PendingRecord,
  placesText,
} from "./batch_command.ts";
import type { DeadLetterTopic } from "./dead_letter_topic.ts";
import { LoadQueue, type LoadRules, type Setback } from "./load_queue.ts";

/** The metadata of a commit while `LoadQueue.isTargetInDoubt`. See docs/internals/formats.md. */
const IN_DOUBT = "kq-loader-1:in-doubt";

export interface CommandSinkOptions extends Omit<LoadRules, "hasDeadLetters"> {
  /** How long a batch waits for more records. */
  readonly ageMs: number;
  readonly command: BatchCommand;
  readonly deadLetters: DeadLetterTopic | null;
}

/** Ends the work on the queue, after an interrupt or the loss of the partitions. */
class Abandoned extends Error {}

export class CommandSink implements GroupSink {
  readonly isExport = true;
  readonly decodes = true;
  dueMs = Infinity;
  #queue: LoadQueue<PendingRecord>;
  /** The consumer's positions, if no record was printed after them. They have passed transaction markers. */
  #positions: readonly OffsetToCommit[] | null = null;
  /** No run starts before this time, on the monotonic clock. */
  #retryAtMs = 0;
  #hasFailed = false;

  constructor(
    private readonly context: CommandContext,
    private readonly calls: MemberCalls,
    private readonly options: CommandSinkOptions,
  ) {
    this.#queue = this.#createQueue();
  }

  async assigned(added: readonly TopicPartition[]): Promise<[]> {
    if (this.options.deadLetters === null || added.length === 0) return [];
    const stored = await this.calls.committed(added) ?? [];
    this.#queue.isTargetInDoubt ||= stored.some(({ metadata }) =>
      metadata === IN_DOUBT
    );
    return [];
  }

  print(record: PrintedRecord): Promise<void> | void {
    const { command, deadLetters } = this.options;
    this.#positions = null;
    if (this.#isStopped) return;
    if (record.topic === deadLetters?.name) {
      throw new UsageError(
        `--dead-letter-topic: this command also reads ${record.topic}; name another topic`,
      );
    }
    const pending = command.prepare(record, deadLetters !== null);
    return pending instanceof Promise
      ? pending.then((each) => this.#add(each))
      : this.#add(pending);
  }

  async take<T>(_: boolean, print: () => Promise<T>): Promise<T> {
    const result = await print();
    this.#positions = this.calls.consumer.positions();
    if (this.#nowMs >= this.dueMs) await this.#load(false);
    return result;
  }

  end(): Promise<void> {
    return this.#load(true);
  }

  commit(): Promise<void> {
    // Without an end, a rebalance does not wait for retries: the next owner gets the records.
    return this.#load(this.options.hasEnd);
  }

  release(partitions: readonly TopicPartition[]): void {
    const { records, isTargetInDoubt } = this.#queue;
    const released = new Set(partitions.map(partitionKey));
    const queue = this.#queue = this.#createQueue();
    queue.isTargetInDoubt = isTargetInDoubt;
    // With the KIP-848 consumer protocol, the other partitions keep their positions.
    for (const record of records) {
      if (!released.has(partitionKey(record.stored))) queue.add(record);
    }
    this.#positions = null;
    this.#retryAtMs = 0;
    this.dueMs = queue.records.length > 0 ? 0 : Infinity;
    this.calls.isExpelled = false;
  }

  async close(): Promise<void> {
    await this.options.command.close();
    await this.options.deadLetters?.close();
  }

  get #nowMs(): number {
    return this.context.host.clock.monotonicMs();
  }

  /** Once a record is dropped, no later one may be committed. */
  get #isStopped(): boolean {
    return this.#hasFailed || this.calls.isExpelled ||
      this.context.interrupted.aborted;
  }

  #createQueue(): LoadQueue<PendingRecord> {
    const { command, deadLetters } = this.options;
    const hasDeadLetters = deadLetters !== null;
    return new LoadQueue({ ...this.options, hasDeadLetters }, {
      run: (records) =>
        this.#isStopped
          ? Promise.reject(new Abandoned())
          : command.run(records),
      commit: (records) => this.#commitRecords(records),
      writeDeadLetter: async (record, { reason }, attemptCount) => {
        await deadLetters!.write(record.stored, reason, attemptCount);
        this.context.note(
          `${reason} for ${placesText([record])}; the record goes to ${
            deadLetters!.name
          }`,
        );
      },
    });
  }

  #add(record: PendingRecord): Promise<void> | void {
    const queue = this.#queue;
    if (queue.records.length === 0) {
      this.dueMs = this.#nowMs + this.options.ageMs;
    }
    queue.add(record);
    if (queue.isFull) return this.#load(false);
  }

  /** @param isLast Whether to wait for retries even if more records could be read meanwhile. */
  async #load(isLast: boolean): Promise<void> {
    const { host: { clock }, interrupted } = this.context, queue = this.#queue;
    this.dueMs = Infinity;
    try {
      while (queue.records.length > 0 && !this.#isStopped) {
        if (this.#nowMs < this.#retryAtMs) {
          if (!isLast && !queue.isFull) break;
          await delay({ clock, interrupted }, this.#retryAtMs - this.#nowMs);
        }
        const setback = await queue.step();
        if (setback === null) continue;
        this.#scheduleRetry(setback);
        if (!isLast && !queue.isFull) break;
      }
      if (this.#isStopped) return;
      if (queue.records.length > 0) this.dueMs = this.#retryAtMs;
      else if (this.#positions !== null) await this.#commitRecords([]);
    } catch (error) {
      if (error instanceof Abandoned) return;
      this.#hasFailed = true;
      throw error;
    }
  }

  /** @throws {ExitError} If there is no retry. */
  #scheduleRetry(setback: Setback): void {
    const { failure, count, delayMs } = setback;
    const records = this.#queue.records.slice(0, count);
    const what = `${failure.reason} for ${placesText(records)}`;
    if (delayMs === null) {
      throw new ExitError(
        ExitCode.FAILED,
        `${what}; ${this.#advice(records[0].stored, setback)}`,
      );
    }
    this.#retryAtMs = this.#nowMs + delayMs;
    this.context.note(
      this.#isStopped
        ? `warning: ${what}; the next run gets these records again`
        : `warning: ${what}; retrying in ${delayMs / 1000} s`,
    );
  }

  #advice(
    { topic, partition, offset }: PrintedRecord,
    { failure: { code }, mayBeOutage }: Setback,
  ): string {
    const skip = commandLine({
      command: "offset reset",
      args: [this.calls.group],
      flags: {
        topic: `${topic}:${partition}`,
        "to-offset": `${offset + 1}`,
        execute: true,
      },
    });
    const flag = this.options.deadLetters === null
      ? `--dead-letter-topic dlq.${topic}`
      : code && `--reject-code ${code}`;
    return (mayBeOutage
      ? "no other record has succeeded either, so check the command and its target; the next run starts with this record; if the record is bad, "
      : "the records before it are committed; to continue, ") +
      `${flag ? `pass ${flag}, or ` : ""}skip it with ${skip}`;
  }

  async #commitRecords(records: readonly PendingRecord[]): Promise<void> {
    const queue = this.#queue;
    const positions = queue.records.length === 0 ? this.#positions : null;
    if (positions !== null) this.#positions = null;
    const metadata = queue.isTargetInDoubt ? IN_DOUBT : "";
    const isCommitted = await this.calls.commit(
      (positions ?? offsetsAfter(records)).map((each) => ({
        ...each,
        metadata,
      })),
    );
    if (isCommitted || records.length === 0) return;
    this.context.note(
      `warning: group ${this.calls.group} has rebalanced without this member, so ${
        placesText(records)
      } may be delivered again`,
    );
  }
}

function offsetsAfter(records: readonly PendingRecord[]): OffsetToCommit[] {
  const offsets = new Map<string, OffsetToCommit>();
  records.forEach(({ stored }, index) => {
    const { topic, partition, offset, leaderEpoch } = stored;
    const next = records[index + 1]?.stored;
    if (next?.partition === partition && next.topic === topic) return;
    const after = { topic, partition, offset: offset + 1, leaderEpoch };
    offsets.set(partitionKey(stored), after);
  });
  return [...offsets.values()];
}
