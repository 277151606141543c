// Creates the sink that the command line of `consume --group` names.

import type { GroupConsumer } from "../../core/client/group_consumer.ts";
import { DAY_MS, MINUTE_MS } from "../../core/platform/base/units.ts";
import type { CommandContext } from "../../core/tools/cli/command.ts";
import { Batches } from "../../core/tools/sinks/batch.ts";
import type { GroupSink } from "../../core/tools/sinks/group_sink.ts";
import { MemberCalls } from "../../core/tools/sinks/member_calls.ts";
import { outputSink } from "./_output_sink.ts";
import type { Destination } from "./_destination.ts";
import type { ReadJob } from "./_read_job.ts";
import type { PrinterOutput } from "../../core/tools/sinks/record_printer.ts";

const POLL_INTERVAL = "max.poll.interval.ms";

/** Prepares the consumer's settings for files or a command. */
export function tuneForSink(
  config: Map<string, string>,
  destination: Destination,
): void {
  if (!config.has("max.poll.records")) config.set("max.poll.records", "6000");
  // A slow command or store keeps the membership. Heartbeats still show whether the process lives.
  // A command that outlasts the interval would get the same batch forever; it has --job-timeout instead.
  if (!config.has(POLL_INTERVAL) || destination.name !== "--output-dir") {
    config.set(POLL_INTERVAL, `${20 * DAY_MS}`);
  }
  // A cooperative member reads during a rebalance, when it cannot commit.
  config.delete("partition.assignment.strategy");
}

export async function openSink(
  context: CommandContext,
  consumer: GroupConsumer,
  job: ReadJob,
): Promise<GroupSink> {
  const { destination, flags } = job;
  if (destination === null) return outputSink(context, consumer, job);
  let { printerFor } = job;
  if (flags.output === "parquet") {
    const { parquetFilePrinter } = await import("./_parquet_printer.ts");
    printerFor = (out: PrinterOutput) => parquetFilePrinter(out, flags);
  }
  const batches = new Batches(printerFor);
  const calls = new MemberCalls(context, consumer, {
    group: job.group!,
    isByHand: job.isByHand,
    retryTimeoutMs: flags.timeout ?? Math.max(job.limits.clusterMs, MINUTE_MS),
  });
  if (destination.name !== "--output-dir") {
    const { openLoader } = await import(
      "../../core/tools/loader/open_loader.ts"
    );
    return await openLoader(context, calls, batches, {
      ...destination,
      flags,
      config: job.config,
      decoder: job.decoder,
      hasEnd: !job.isEndless,
    });
  }
  const { openFileSink } = await import("./_open_export.ts");
  return await openFileSink(context, calls, job, destination);
}
