// The loop of `consume`: prints the records of a range reader.

import type { CommandContext } from "../../core/tools/cli/command.ts";
import { ExitCode } from "../../core/tools/cli/exit_code.ts";
import { ExitError } from "../../core/tools/cli/usage_error.ts";
import type { Consumer, RecordChunk } from "../../core/client/consumer.ts";
import {
  NewPartitions,
  type PartitionChange,
  type PartitionSource,
} from "./_new_partitions.ts";
import type { Reading } from "../../core/tools/records/read_plan.ts";
import type { RecordPrinter } from "../../core/tools/sinks/record_printer.ts";
import type { RecordDecoder } from "../../core/tools/registry/record_decoder.ts";
import type { RecordSearch } from "../../core/tools/registry/record_search.ts";
import type { WaitLimits } from "../../core/tools/connection/wait_reporter.ts";
import {
  type MissingRange,
  RangeReader,
} from "../../core/client/range_reader.ts";
import {
  incompleteRead,
  readerOptions,
} from "../../core/tools/records/incomplete_read.ts";
import type { TopicPartition } from "../../core/client/metadata.ts";
import { sleep } from "../../core/platform/host/host.ts";
import { exitCodeOfRead } from "./_partial_result.ts";
import { TransferProgress } from "../../core/tools/records/transfer_progress.ts";
import { Turn } from "../../core/platform/host/turns.ts";
import { useNativeCodecs } from "../../core/tools/records/native_codecs.ts";
import { ByTime } from "./_by_time.ts";
import { ChunkCursor } from "./_chunk_cursor.ts";
import { isWithin, type TimeRange } from "./_time_range.ts";

interface ReadingLoop {
  readonly consumer: Consumer;
  readonly readings: readonly Reading[];
  /** The partitions that were skipped because they had no leader. */
  readonly offline: readonly TopicPartition[];
  /** The offsets behind transactions that were open at the start. */
  readonly held: readonly MissingRange[];
  readonly allowsPartial: boolean;
  readonly printer: RecordPrinter;
  /** Merges the partitions by timestamp. All readings have an end. */
  readonly isByTime: boolean;
  /** Records with other timestamps are skipped. */
  readonly times: TimeRange | null;
  /** Selects the records to print; without it, all are printed. */
  readonly search?: RecordSearch | null;
  /** Applied to the records that are printed. */
  readonly decoder?: RecordDecoder | null;
  /** Stops after this many records. */
  readonly countMax: number;
  /** Gives up when no record comes for this long. */
  readonly idleMs: number;
  readonly limits: WaitLimits;
  /** Tracks added and removed partitions; `null` if all are named. */
  readonly source: PartitionSource | null;
}

const NO_TOPICS_MS = 200;

/**
 * Prints records until all partitions have been read to their ends, the count is
 * reached or the user interrupts.
 *
 * @returns The exit code.
 * @throws {ExitError} If no record came for too long, or the result is incomplete.
 */
export function readAll(
  context: CommandContext,
  loop: ReadingLoop,
): Promise<number> {
  const isBounded = loop.countMax < Infinity ||
    loop.readings.every(({ to }) => to < Infinity);
  const progress = new TransferProgress(
    context,
    isBounded && (loop.printer.isAtomic || !context.out.isTerminal),
  );
  return printAll(progress.context, loop, progress).finally(() =>
    progress.end()
  );
}

async function printAll(
  context: CommandContext,
  loop: ReadingLoop,
  progress: TransferProgress,
): Promise<number> {
  const { out, host, interrupted } = context;
  const { consumer, readings, printer, countMax, idleMs, source } = loop;
  const reader = new RangeReader(
    consumer,
    readings,
    readerOptions(context, loop.limits),
  );
  const byTime = loop.isByTime ? new ByTime(consumer, reader, loop) : null;
  const isDone = () => reader.isDone && !byTime?.isHolding;
  let leftCount = countMax;
  let readCount = 0;
  const offsetCount = reader.leftCount;
  const shareDone = () =>
    Math.max(
      1 - reader.leftCount / offsetCount || 0,
      1 - leftCount / countMax || 0,
    );
  const turn = new Turn(host.clock);
  let lastMs = host.clock.monotonicMs();
  const changes = source && new NewPartitions(host.clock, source, readings);
  const { search } = loop;
  let owesWarning = readings.some(({ to }) => to === Infinity);
  while (!interrupted.aborted) {
    const change = changes?.take() ?? null;
    if (change !== null) follow(change, consumer, reader);
    if (isDone() && changes === null) break;
    if (leftCount <= 0 || search?.isSpent) break;
    const waitMs = lastMs + idleMs - host.clock.monotonicMs();
    // All topics of a pattern may be gone for now.
    if (isDone()) await sleep(host.clock, NO_TOPICS_MS);
    const polled = await reader.poll(waitMs);
    const chunks = byTime ? await byTime.merge(polled, leftCount) : polled;
    const polledMs = host.clock.monotonicMs();
    for (const chunk of chunks) {
      leftCount -= await print(chunk, loop, leftCount);
    }
    // A search without an end would report its unread records only when it is stopped.
    if (owesWarning && search?.firstUnread) {
      owesWarning = false;
      context.note(`warning: the search skips records: ${search.firstUnread}`);
    }
    for (const chunk of polled) readCount += chunk.records.length;
    if (polled.length + chunks.length > 0) {
      await out.send();
      useNativeCodecs(readCount);
      progress.update(readCount, shareDone);
      // The next response arrives while the buffered records are printed.
      if (turn.use(host.clock.monotonicMs() - lastMs)) await turn.next();
      lastMs = host.clock.monotonicMs();
      continue;
    }
    await out.flush();
    // Waiting for the reader of the output is not idle time.
    lastMs += host.clock.monotonicMs() - polledMs;
    out.checkReader();
    if (isDone() && changes === null) break;
    if (host.clock.monotonicMs() >= lastMs + idleMs) {
      progress.end();
      await printer.end();
      search?.report(context);
      throw new ExitError(
        ExitCode.TIMED_OUT,
        `no record received for ${idleMs} ms`,
      );
    }
  }
  progress.end();
  await out.flush();
  // Any partitions may supply the records that --max-messages asks for, unless they must be the earliest.
  const incomplete = leftCount > 0 || byTime !== null
    ? incompleteRead([...reader.missing, ...loop.held], loop.offline)
    : incompleteRead(reader.missing);
  // Ctrl-C is the normal end of a read that has no end offsets. The records before an open
  // transaction are all that any reader of committed records gets, so they are printed.
  const hasFailed = incomplete !== null && !loop.allowsPartial &&
    reader.missing.length + loop.offline.length > 0 &&
    loop.readings.every(({ to }) => to < Infinity);
  if (hasFailed && printer.isAtomic) throw incomplete;
  await printer.end();
  search?.missingFieldWarnings().forEach((line) => context.note(line));
  if (search) context.note(search.summary(countMax));
  const resumeValue = interrupted.aborted ? null : byTime?.resumeValue;
  if (resumeValue) {
    context.note(`more records follow; continue with --resume ${resumeValue}`);
  }
  await out.flush();
  const unread = search?.incomplete ?? null;
  if (unread !== null && (incomplete !== null || interrupted.aborted)) {
    context.note(unread.message);
  }
  return exitCodeOfRead(context, incomplete ?? unread, loop.allowsPartial);
}

/** Reads new partitions from their start, since all that is in them is new. */
function follow(
  { added, gone }: PartitionChange,
  consumer: Consumer,
  reader: RangeReader,
): void {
  reader.remove(gone);
  reader.add(added.map((place) => ({ ...place, from: 0, to: Infinity })));
  consumer.seekToBeginning(added);
}

/** @returns How many records were printed. */
async function print(
  chunk: RecordChunk,
  { printer, times, search, decoder }: ReadingLoop,
  countMax: number,
): Promise<number> {
  const { records } = chunk;
  const cursor = new ChunkCursor(chunk);
  let count = 0;
  for (let index = 0; index < records.length; index++) {
    if (count >= countMax || search?.isSpent) break;
    if (times !== null && !isWithin(times, records[index].timestampMs)) {
      search?.skip();
      continue;
    }
    let printed = cursor.at(index);
    if (search) {
      const found = search.finds(printed);
      if (found === false || found !== true && !await found) continue;
    }
    if (decoder) {
      const decoded = decoder.decode(printed, search?.lastDecodings);
      printed = decoded instanceof Promise ? await decoded : decoded;
    }
    const wait = printer.print(printed);
    if (wait !== undefined) await wait;
    count++;
  }
  return count;
}
