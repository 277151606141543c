// One run of a loader's command: formats the records, and checks that the command has read them.

import { asError } from "../../client/client_error.ts";
import { partitionKey } from "../../client/metadata.ts";
import type { CommandContext } from "../cli/command.ts";
import { ExitCode } from "../cli/exit_code.ts";
import { detached, type PrintedRecord } from "../cli/formats/printed_record.ts";
import { ExitError } from "../cli/usage_error.ts";
import { UserCommand } from "../cli/user_command.ts";
import type { JobOutcome, JobRules } from "../queues/job_rules.ts";
import { rangeText } from "../records/incomplete_read.ts";
import type { RecordDecoder } from "../registry/record_decoder.ts";
import type { Batches } from "../sinks/batch.ts";

/** A record that waits for the command. */
export interface PendingRecord {
  /** As the topic has it, for a dead letter. */
  readonly stored: PrintedRecord;
  /** As the command gets it; `null` while it cannot be decoded. */
  decoded: PrintedRecord | null;
  readonly sizeBytes: number;
}

export interface BatchCommandOptions {
  readonly words: readonly string[];
  readonly rules: JobRules;
  readonly batches: Batches;
  readonly decoder: RecordDecoder | null;
  /** Whether a reader of the format skips parts of its input, as with Parquet. */
  readonly isSeekable: boolean;
}

export class BatchCommand {
  readonly #command: UserCommand;

  /** @throws {ExitError} If there is no such program. */
  constructor(
    private readonly context: CommandContext,
    private readonly options: BatchCommandOptions,
  ) {
    this.#command = new UserCommand(context.process, options.words);
  }

  /**
   * Copies and decodes a record.
   *
   * @param keepsUndecodable Whether such a record fails its runs, instead of throwing here.
   */
  prepare(
    record: PrintedRecord,
    keepsUndecodable: boolean,
  ): PendingRecord | Promise<PendingRecord> {
    const stored = detached(record);
    const pending = (decoded: PrintedRecord | null): PendingRecord => ({
      stored,
      decoded,
      sizeBytes: Math.max(sizeOf(stored), decoded ? sizeOf(decoded) : 0),
    });
    const undecodable = (error: unknown): PendingRecord => {
      if (keepsUndecodable) return pending(null);
      throw error;
    };
    try {
      const decoded = this.options.decoder?.decode(stored) ?? stored;
      return decoded instanceof Promise
        ? decoded.then(pending, undecodable)
        : pending(decoded);
    } catch (error) {
      return undecodable(error);
    }
  }

  /**
   * @returns An outcome whose reason names the program.
   * @throws {ExitError} If the command cannot run, or succeeds without reading its input.
   */
  async run(records: readonly PendingRecord[]): Promise<JobOutcome> {
    const { batches, decoder } = this.options;
    try {
      for (const record of records) {
        record.decoded ??= await decoder!.decode(record.stored);
      }
    } catch (error) {
      // The registry may be the cause, so this is no rejection.
      return { type: "release", reason: asError(error).message, code: null };
    }
    const batch = batches.create();
    for (const { decoded } of records) {
      const wait = batch.add(decoded!);
      if (wait !== undefined) await wait;
    }
    return await batch.deliver((input) => this.#start(input, records));
  }

  close(): Promise<void> {
    return this.#command.close();
  }

  async #start(
    input: Uint8Array,
    records: readonly PendingRecord[],
  ): Promise<JobOutcome> {
    const { interrupted, note } = this.context;
    const { words: [program], rules, isSeekable } = this.options;
    const explain = () =>
      note(`waiting for ${program}; a second signal stops it`);
    const job = this.#command.start(input, {}, { watchesInput: true });
    interrupted.addEventListener("abort", explain);
    const outcome = await rules.supervise(job).outcome;
    interrupted.removeEventListener("abort", explain);
    if (outcome.fatal !== undefined) throw outcome.fatal;
    const unreadBytes = await job.unreadBytes ?? 0;
    if (
      outcome.type === "accept" && unreadBytes > 0 &&
      (!isSeekable || unreadBytes === input.length)
    ) {
      throw new ExitError(
        ExitCode.FAILED,
        `${program} exited with 0 after reading ${
          input.length - unreadBytes
        } of ${input.length} bytes, so ${
          placesText(records)
        } stayed uncommitted; the command must read its standard input to the end`,
      );
    }
    const { code, reason } = outcome;
    return {
      ...outcome,
      reason: `${program} ${code === null ? reason : `exited with ${code}`}`,
    };
  }
}

/** The offsets of some records, for a message. */
export function placesText(records: readonly PendingRecord[]): string {
  const ranges = new Map<string, Parameters<typeof rangeText>[0]>();
  for (const { stored: { topic, partition, offset } } of records) {
    const key = partitionKey({ topic, partition });
    const from = ranges.get(key)?.from ?? offset;
    ranges.set(key, { topic, partition, from, to: offset + 1 });
  }
  return [...ranges.values()].map(rangeText).join(", ");
}

function sizeOf({ key, value, headers }: PrintedRecord): number {
  let sizeBytes = (key?.length ?? 0) + (value?.length ?? 0) + 1;
  for (const header of headers) {
    sizeBytes += header.key.length + (header.value?.length ?? 0);
  }
  return sizeBytes;
}
