// The loop of `consume`: polls, prints, and detects when everything has been read.

import type { CommandContext } from "../../core/tools/cli/command.ts";
import { ExitCode } from "../../core/tools/cli/exit_code.ts";
import type { PrintedRecord } from "../../core/tools/cli/formats/printed_record.ts";
import { ExitError } from "../../core/tools/cli/usage_error.ts";
import type { Consumer, RecordChunk } from "../../core/client/consumer.ts";
import {
  NewPartitions,
  type PartitionChange,
  type PartitionSource,
} from "./_new_partitions.ts";
import type { Reading } from "../../core/tools/admin/read_plan.ts";
import type { RecordPrinter } from "./_record_printer.ts";
import type { RecordDecoder } from "./_record_decoder.ts";
import type { RecordSearch } from "./_record_search.ts";
import {
  type WaitLimits,
  WaitReporter,
} from "../../core/tools/admin/wait_reporter.ts";

export interface ReadingLoop {
  readonly consumer: Consumer;
  readonly readings: readonly Reading[];
  readonly printer: RecordPrinter;
  /** Says which records are printed; without it, all are. */
  readonly search?: RecordSearch | null;
  /** Applied before the search. */
  readonly decoder?: RecordDecoder | null;
  /** Stops after so many records. */
  readonly countMax: number;
  /** Gives up when no record comes for this long. */
  readonly idleMs: number;
  readonly limits: WaitLimits;
  /** Where partitions may come and go; `null` if all are named. */
  readonly source: PartitionSource | null;
}

/** The longest that a poll waits, so that ends and interrupts are seen. */
const POLL_MS = 1000;

/**
 * Prints records until all partitions have been read to their ends, the count is
 * reached or the user interrupts.
 *
 * @returns The exit code.
 * @throws {ExitError} If no record came for too long.
 */
export async function readAll(
  context: CommandContext,
  loop: ReadingLoop,
): Promise<number> {
  const { out, host, interrupted } = context;
  const { consumer, readings, printer, countMax, idleMs, source } = loop;
  const open = new Map(readings.map((reading) => [keyOf(reading), reading]));
  let leftCount = countMax;
  let lastMs = host.clock.monotonicMs();
  const changes = source && new NewPartitions(host.clock, source, readings);
  const waits = new WaitReporter(context, loop.limits);
  interrupted.addEventListener("abort", () => consumer.wakeup());
  consumer.assign(readings);
  for (const reading of readings) consumer.seek(reading, reading.position);
  while (!interrupted.aborted) {
    const change = changes?.take() ?? null;
    if (change !== null) follow(change, consumer, open);
    closeFinished(consumer, open);
    const isDone = open.size === 0 && changes === null;
    if (isDone || leftCount <= 0 || loop.search?.isSpent) break;
    const waitMs = Math.min(
      POLL_MS,
      lastMs + idleMs - host.clock.monotonicMs(),
    );
    const chunks = await consumer.poll(Math.max(0, waitMs));
    for (const chunk of chunks) {
      const reading = open.get(keyOf(chunk));
      if (reading === undefined) continue;
      leftCount -= await print(chunk, reading, loop, leftCount);
    }
    await out.flush();
    waits.look(consumer.obstacles());
    if (chunks.length > 0) {
      lastMs = host.clock.monotonicMs();
      continue;
    }
    out.checkReader();
    if (host.clock.monotonicMs() >= lastMs + idleMs) {
      await printer.end();
      throw new ExitError(
        ExitCode.TIMED_OUT,
        `no record received for ${idleMs} ms`,
      );
    }
  }
  await printer.end();
  if (loop.search) context.note(loop.search.summary(countMax));
  return interrupted.aborted ? ExitCode.INTERRUPTED : ExitCode.DONE;
}

/** Reads new partitions from their start, since all that is in them is new. */
function follow(
  { added, gone }: PartitionChange,
  consumer: Consumer,
  open: Map<string, Reading>,
): void {
  for (const place of gone) open.delete(keyOf(place));
  for (const place of added) {
    open.set(keyOf(place), { ...place, from: 0, position: 0, to: Infinity });
  }
  consumer.assign([...open.values()]);
  consumer.seekToBeginning(added);
}

function keyOf({ topic, partition }: { topic: string; partition: number }) {
  return `${topic}:${partition}`;
}

// Fetch positions pass markers of transactions and holes of compaction, where counted
// records would wait forever.
function closeFinished(consumer: Consumer, open: Map<string, Reading>): void {
  const finished = [...open].filter(([, reading]) => {
    const position = consumer.currentPosition(reading) ?? reading.position;
    return position >= reading.to;
  });
  if (finished.length === 0) return;
  for (const [key] of finished) open.delete(key);
  consumer.assign([...open.values()]);
}

/** @returns How many records were printed. */
async function print(
  chunk: RecordChunk,
  reading: Reading,
  { printer, search, decoder }: ReadingLoop,
  countMax: number,
): Promise<number> {
  const { topic, partition, leaderEpoch, timestampType } = chunk;
  let count = 0;
  for (const record of chunk.records) {
    if (count >= countMax || record.offset >= reading.to) break;
    if (record.offset < reading.from) continue;
    if (search?.isSpent) break;
    let printed: PrintedRecord = {
      ...record,
      topic,
      partition,
      leaderEpoch,
      timestampType: record.timestampMs < 0 ? "NoTimestampType" : timestampType,
    };
    if (decoder) {
      const decoded = decoder.decode(printed);
      printed = decoded instanceof Promise ? await decoded : decoded;
    }
    if (search?.finds(printed) === false) continue;
    await printer.print(printed);
    count++;
  }
  return count;
}
