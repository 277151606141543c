// Sends the dead letters of one topic back, and records which ones were sent. Progress is
// committed after the records are written, so a crash may send some twice but loses none.

import {
  type DeadLetterSource,
  deadLetterSource,
  headerText,
  REDRIVE_GROUP,
  RedriveProgress,
} from "../../core/tools/admin/dead_letters.ts";
import { type Bounds, boundsOf } from "../../core/tools/admin/groups.ts";
import { partitionsOf } from "../../core/tools/admin/topic_partitions.ts";
import type { CommandContext } from "../../core/tools/cli/command.ts";
import { ExitCode } from "../../core/tools/cli/exit_code.ts";
import type { Condition } from "../../core/tools/cli/expressions/record_condition.ts";
import type { TopicSpec } from "../../core/tools/cli/expressions/topic_spec.ts";
import type { PrintedRecord } from "../../core/tools/cli/formats/printed_record.ts";
import { RecordFields } from "../../core/tools/cli/formats/record_fields.ts";
import type { Row } from "../../core/tools/cli/formats/rows.ts";
import { ExitError } from "../../core/tools/cli/usage_error.ts";
import { Admin } from "../../core/client/admin.ts";
import { asError } from "../../core/client/client_error.ts";
import type { Consumer } from "../../core/client/consumer.ts";
import {
  partitionKey,
  type TopicPartition,
} from "../../core/client/metadata.ts";
import type { Producer } from "../../core/client/producer.ts";
import type { Originals, Restored } from "./_originals.ts";
import { RangeReader } from "../../core/client/range_reader.ts";
import { incompleteRead } from "../../core/tools/admin/incomplete_read.ts";

const COUNT_HEADER = "kq.redrive.count";

interface RedriveOptions {
  readonly consumer: Consumer;
  readonly originals: Originals;
  /** `null` in a dry run. */
  readonly producer: Producer | null;
  readonly groups: readonly string[];
  readonly conditions: readonly Condition[];
  readonly target: string | undefined;
  readonly countMax: number;
  readonly isTracked: boolean;
}

interface Chosen {
  readonly letter: PrintedRecord;
  readonly source: DeadLetterSource;
  readonly restored: Restored;
  /** The offset after the previous record. */
  readonly after: number;
}

export class Redrive {
  /** One per dead letter that was sent, or would be. */
  readonly rows: Row[] = [];
  failedCount = 0;
  readonly #context: CommandContext;
  readonly #options: RedriveOptions;
  readonly #admin: Admin;
  #chosenCount = 0;

  constructor(context: CommandContext, options: RedriveOptions) {
    this.#context = context;
    this.#options = options;
    this.#admin = new Admin(options.consumer.cluster);
  }

  /** Reads up to the end offsets as of now, so that records that fail again are not sent twice. */
  async run(spec: TopicSpec): Promise<void> {
    const admin = this.#admin;
    const partitions = await partitionsOf(admin, [spec]);
    const bounds = await boundsOf(admin, partitions);
    const stored = new Map<string, RedriveProgress>();
    if (this.#options.isTracked) {
      const [{ error, value }] = await admin.listGroupOffsets([{
        group: REDRIVE_GROUP,
        partitions,
      }]);
      if (error !== null) throw error;
      for (const each of value!) {
        if (each.error !== null) throw each.error;
        stored.set(partitionKey(each), progressOf(each));
      }
    }
    for (const place of partitions) {
      const key = partitionKey(place);
      await this.#redrivePartition(
        place,
        bounds.get(key)!,
        stored.get(key) ?? new RedriveProgress(0, ""),
      );
    }
  }

  get #isDone(): boolean {
    return this.#chosenCount >= this.#options.countMax ||
      this.#context.interrupted.aborted;
  }

  async #redrivePartition(
    place: TopicPartition,
    { start, end, error }: Bounds,
    progress: RedriveProgress,
  ): Promise<void> {
    if (start === null || end === null) throw error;
    const { consumer } = this.#options;
    progress.add(0, start);
    let next = progress.offset;
    if (next >= end) return;
    // What will be stored if all sends succeed: nothing is sent that could not be stored.
    const planned = new RedriveProgress(progress.offset, progress.metadata);
    const reader = new RangeReader(consumer, [{
      ...place,
      from: next,
      to: end,
    }], {
      signal: this.#context.interrupted,
    });
    while (!this.#isDone && !reader.isDone) {
      const chosen: Chosen[] = [];
      let isFull = false;
      const letters = (await reader.poll()).flatMap((
        { records, ...chunk },
      ) => records.map((record) => ({ ...chunk, ...record })));
      for (const letter of letters) {
        if (this.#isDone) break;
        const after = next;
        next = letter.offset + 1;
        const found = progress.has(letter.offset)
          ? null
          : await this.#choose(letter);
        if (found === null) continue;
        isFull = this.#options.isTracked && !planned.add(after, next);
        if (isFull) break;
        this.#chosenCount++;
        chosen.push({ ...found, letter, after });
      }
      await this.#send(place, chosen, progress);
      if (isFull) {
        throw new ExitError(
          ExitCode.REFUSED,
          `${place.topic}:${place.partition}: the selected dead letters are too scattered to record which were sent; ` +
            "run again with fewer filters, or with --untracked",
        );
      }
    }
    const incomplete = incompleteRead(reader.missing);
    if (incomplete !== null && !this.#context.interrupted.aborted) {
      throw incomplete;
    }
  }

  async #choose(
    letter: PrintedRecord,
  ): Promise<Pick<Chosen, "source" | "restored"> | null> {
    const { groups, conditions, originals } = this.#options;
    const source = deadLetterSource(letter.headers);
    if (groups.length > 0 && !groups.includes(source?.group ?? "")) return null;
    const restored = source && await originals.restore(letter, source);
    const fields = new RecordFields(
      restored === null ? letter : {
        ...letter,
        ...restored,
        headers: [...restored.headers, ...letter.headers],
      },
    );
    if (!conditions.every((condition) => condition(fields))) return null;
    if (source !== null && restored !== null) return { source, restored };
    this.#fail(
      letter,
      source === null
        ? "not a dead letter: it has no __dlq.errors headers"
        : `offset ${source.offset} of ${source.topic}:${source.partition} is gone, and the dead letter has no copy of it`,
    );
    return null;
  }

  async #send(
    place: TopicPartition,
    chosen: readonly Chosen[],
    progress: RedriveProgress,
  ): Promise<void> {
    const { producer, target, isTracked } = this.#options;
    const results = await Promise.all(
      chosen.map(({ source, restored: { key, value, headers } }) =>
        producer?.send({
          topic: target ?? source.topic,
          partition: target === undefined ? source.partition : undefined,
          key,
          value,
          headers: [
            ...headers.filter(({ key }) => key !== COUNT_HEADER),
            {
              key: COUNT_HEADER,
              value: (Number(headerText(headers, COUNT_HEADER)) || 0) + 1,
            },
          ],
        }).catch(asError)
      ),
    );
    chosen.forEach(({ letter, source, restored, after }, index) => {
      const result = results[index];
      if (result instanceof Error) return this.#fail(letter, result.message);
      progress.add(after, letter.offset + 1);
      this.rows.push({
        deadLetter: `${letter.topic}:${letter.partition}:${letter.offset}`,
        source: `${source.topic}:${source.partition}:${source.offset}`,
        group: source.group,
        deliveryCount: source.deliveryCount,
        reason: source.reason,
        readFrom: restored.readFrom,
        sentTo: result === undefined
          ? null
          : `${result.topic}:${result.partition}:${result.offset}`,
      });
    });
    if (producer === null || !isTracked || chosen.length === 0) return;
    const { offset, metadata } = progress;
    const [{ error }] = await this.#admin.alterGroupOffsets(REDRIVE_GROUP, [{
      ...place,
      offset,
      metadata,
    }]);
    if (error !== null) throw error;
  }

  #fail({ topic, partition, offset }: PrintedRecord, reason: string): void {
    this.failedCount++;
    this.#context.fail(`${topic}:${partition} offset ${offset}: ${reason}`);
  }
}

function progressOf(
  { topic, partition, offset, metadata }: TopicPartition & {
    offset: number;
    metadata: string;
  },
): RedriveProgress {
  try {
    return new RedriveProgress(offset, metadata);
  } catch (error) {
    throw new ExitError(
      ExitCode.FAILED,
      `group ${REDRIVE_GROUP}, ${topic}:${partition}: ${
        asError(error).message
      }; use --untracked`,
    );
  }
}
