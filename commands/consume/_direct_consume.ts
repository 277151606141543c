// Reads partitions without joining a group or committing offsets.

import {
  type CommandContext,
  isInConsole,
} from "../../core/tools/cli/command.ts";
import { Admin } from "../../core/client/admin.ts";
import { createConsumer } from "../../core/client/consumer.ts";
import { UnpackMemory } from "../../core/platform/record/decompress.ts";
import { startsOfLast } from "../../core/tools/records/last_records.ts";
import { LOOK_INTERVAL_MS } from "./_new_partitions.ts";
import {
  noteEarlyEnds,
  noteStartsOutside,
  planReading,
} from "../../core/tools/records/read_plan.ts";
import {
  onlinePartitions,
  skippedPartitions,
  withoutSkipped,
} from "../../core/tools/topics/online_partitions.ts";
import { readAll } from "./_poll_loop.ts";
import { lookingUp } from "../../core/tools/connection/wait_reporter.ts";
import { newestPrinter } from "./_summaries.ts";
import { parseResume } from "./_by_time.ts";
import { IN_PLACE } from "./_chunk_cursor.ts";
import { chosenPartitions, partitionsNow } from "./_topic_choice.ts";
import type { ReadJob } from "./_read_job.ts";

/** Without a group, no poll interval limits the time for printing them. */
const POLL_RECORDS = 6000;

/** @returns The exit code. */
export async function readDirectly(
  context: CommandContext,
  job: ReadJob,
): Promise<number> {
  const { flags, args, config, expressions, hasEnd, isByHand, group } = job;
  const { isolationLevel, countMax, limits, printer, search, decoder } = job;
  const parquet = flags.output !== "parquet"
    ? null
    : await (await import("./_parquet_printer.ts")).parquetPrinter(
      context,
      flags,
    );
  if (!config.has("max.poll.records")) {
    // A short read does not decode thousands of records that it will not print.
    const neededCount = search === null && job.times === null &&
        !flags["by-time"]
      ? Math.max(countMax, 1)
      : Infinity;
    config.set("max.poll.records", `${Math.min(POLL_RECORDS, neededCount)}`);
  }
  const isByTime = flags["by-time"];
  // A fetch that waits at the end of one partition keeps the next partition's from being sent.
  if (isByTime && !config.has("fetch.max.wait.ms")) {
    config.set("fetch.max.wait.ms", "5");
  }
  const consumer = createConsumer(context.host, config, {
    ...IN_PLACE,
    takesWholeBatches: true,
    // A merge copies the records that it keeps.
    unpackMemory: isByTime ? new UnpackMemory() : undefined,
  });
  const saying = <T>(use: () => Promise<T>) =>
    lookingUp(context, consumer.cluster, use);
  try {
    const admin = new Admin(consumer.cluster);
    const all = await saying(() =>
      chosenPartitions(context, admin, args, flags)
    );
    const partitions = isByHand
      ? all
      : await onlinePartitions(context, admin, all);
    const { from } = expressions;
    // The last N records, with a limit no higher than their total: they all exist
    // already.
    const areLast = from.kind === "beforeEnd" &&
      countMax <= from.count * partitions.length;
    const held = await saying(() => job.awaitTransactions(admin, partitions));
    const readings = await saying(() =>
      planReading(admin, {
        partitions,
        ...expressions,
        untilEnd: flags["until-end"] || areLast,
        group,
        isolationLevel,
        resumed: flags.resume === undefined
          ? undefined
          : parseResume(flags.resume, all),
        startsOfLast: (count, ends) =>
          startsOfLast(context, {
            admin,
            partitions,
            count,
            ends,
            config,
            isolationLevel,
            limits,
          }),
      })
    );
    noteStartsOutside(context, readings);
    if (job.isEndless && !isInConsole(context)) {
      context.note(
        "reading new records until Ctrl-C; --until-end stops at the current end",
      );
    }
    noteEarlyEnds(
      context,
      expressions.to,
      readings.map((reading) => ({ ...reading, end: reading.to })),
    );
    return await readAll(context, {
      consumer,
      readings,
      offline: skippedPartitions(all, partitions),
      held,
      allowsPartial: flags["allow-partial"],
      printer: flags.last === undefined
        ? parquet ?? printer
        : newestPrinter(parquet ?? printer, flags.last),
      isByTime,
      times: job.times,
      search,
      decoder,
      countMax,
      idleMs: flags["idle-timeout"] ?? Infinity,
      limits,
      source: isByHand || hasEnd || areLast ? null : {
        list: () =>
          partitionsNow(admin, args, flags.regex).then(
            withoutSkipped(all, partitions),
          ),
        intervalMs: Number(
          config.get("metadata.max.age.ms") ?? LOOK_INTERVAL_MS,
        ),
        forgets: flags.regex,
      },
    });
  } finally {
    consumer.close();
    await parquet?.close();
    decoder?.noteSkipped();
  }
}
