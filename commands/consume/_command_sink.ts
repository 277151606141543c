// `consume --group G -- COMMAND`: runs the command for each batch of records, and commits the
// batch after exit code 0. At least once: a crash before the commit repeats the records.

import type { OffsetToCommit } from "../../core/client/group_consumer.ts";
import {
  partitionKey,
  type TopicPartition,
} from "../../core/client/metadata.ts";
import { MIB } from "../../core/platform/base/units.ts";
import type { CommandContext } from "../../core/tools/cli/command.ts";
import { ExitCode } from "../../core/tools/cli/exit_code.ts";
import type { PrintedRecord } from "../../core/tools/cli/formats/printed_record.ts";
import { ExitError } from "../../core/tools/cli/usage_error.ts";
import { UserCommand } from "../../core/tools/cli/user_command.ts";
import { rangeText } from "../../core/tools/records/incomplete_read.ts";
import type { Batch, Batches } from "../../core/tools/sinks/batch.ts";
import type { CommandDestination } from "./_destination.ts";
import type { GroupSink } from "../../core/tools/sinks/group_sink.ts";
import type { MemberCalls } from "../../core/tools/sinks/member_calls.ts";

const BATCH_BYTES_MAX = 16 * MIB;

/** The records of one partition in a batch. */
interface Range extends TopicPartition {
  readonly from: number;
  to: number;
  leaderEpoch: number;
}

export class CommandSink implements GroupSink {
  readonly isExport = true;
  dueMs = Infinity;
  readonly #command: UserCommand;
  #batch: Batch | null = null;
  readonly #ranges = new Map<string, Range>();
  #lastRange: Range | null = null;
  /** The consumer's positions, if no record was printed after them. They have passed transaction markers. */
  #positions: readonly OffsetToCommit[] | null = null;
  #hasFailed = false;

  /** @throws {ExitError} If there is no such program. */
  constructor(
    private readonly context: CommandContext,
    private readonly calls: MemberCalls,
    private readonly batches: Batches,
    private readonly options: CommandDestination,
  ) {
    this.#command = new UserCommand(context.process, options.words);
  }

  print(record: PrintedRecord): Promise<void> | void {
    if (this.#batch === null) {
      this.#batch = this.batches.create();
      this.dueMs = this.context.host.clock.monotonicMs() + this.options.ageMs;
    }
    const batch = this.#batch, range = this.#rangeOf(record);
    this.#positions = null;
    range.to = record.offset + 1;
    range.leaderEpoch = record.leaderEpoch;
    const wait = batch.add(record);
    const isFull = batch.recordCount >= this.options.countMax ||
      batch.sizeBytes >= BATCH_BYTES_MAX;
    return isFull ? Promise.resolve(wait).then(() => this.commit()) : wait;
  }

  async take<T>(_: boolean, print: () => Promise<T>): Promise<T> {
    const result = await print();
    this.#positions = this.calls.consumer.positions();
    if (this.context.host.clock.monotonicMs() >= this.dueMs) {
      await this.commit();
    }
    return result;
  }

  end(): Promise<void> {
    return this.commit();
  }

  async commit(): Promise<void> {
    const batch = this.#batch, ranges = [...this.#ranges.values()];
    const offsets = this.#positions ??
      ranges.map(({ to, ...range }) => ({ ...range, offset: to }));
    this.#clear();
    // Once a batch is dropped, no later one may be committed.
    if (this.#hasFailed || this.calls.isExpelled) return;
    if (this.context.interrupted.aborted) return;
    this.#hasFailed = true;
    const text = ranges.map(rangeText).join(", ");
    const code = await batch?.deliver((input) => this.#run(input)) ?? 0;
    if (code !== 0) {
      throw new ExitError(
        ExitCode.FAILED,
        `${this.options.words[0]} exited with ${code} for ${text}; ` +
          "the batch is not committed, so the next run gets its records again",
      );
    }
    if (!await this.calls.commit(offsets) && batch !== null) {
      this.context.note(
        `warning: group ${this.calls.group} has rebalanced without this member, so ${text} may be delivered again`,
      );
    }
    this.#hasFailed = false;
  }

  release(): void {
    this.#clear();
    this.calls.isExpelled = false;
  }

  close(): Promise<void> {
    return this.#command.close();
  }

  async #run(input: Uint8Array): Promise<number> {
    const { interrupted, note } = this.context;
    const explain = () =>
      note(`waiting for ${this.options.words[0]}; a second signal stops it`);
    interrupted.addEventListener("abort", explain);
    try {
      return await this.#command.start(input).ended;
    } finally {
      interrupted.removeEventListener("abort", explain);
    }
  }

  #rangeOf({ topic, partition, offset }: PrintedRecord): Range {
    const last = this.#lastRange;
    if (last?.partition === partition && last.topic === topic) return last;
    const key = partitionKey({ topic, partition });
    const range = this.#ranges.get(key) ??
      { topic, partition, from: offset, to: offset, leaderEpoch: -1 };
    this.#ranges.set(key, range);
    return this.#lastRange = range;
  }

  #clear(): void {
    this.#batch = this.#lastRange = this.#positions = null;
    this.#ranges.clear();
    this.dueMs = Infinity;
  }
}
