// kq compact

import { command, type CommandContext } from "../../core/tools/cli/command.ts";
import { ExitCode } from "../../core/tools/cli/exit_code.ts";
import {
  connectionFlags,
  dryRunFlags,
  outputFlags,
  type OutputFormat,
  partialFlags,
} from "../../core/tools/cli/args/flags.ts";
import { printRows } from "../../core/tools/cli/formats/rows.ts";
import { parseTopicSpec } from "../../core/tools/cli/expressions/topic_spec.ts";
import {
  errorField,
  nameList,
  reportItems,
} from "../../core/tools/cli/item_errors.ts";
import { withAdmin } from "../../core/tools/connection/connect.ts";
import { runFields } from "./_compaction.ts";
import { partitionsOf } from "../../core/tools/topics/topic_partitions.ts";
import { KafkaError } from "../../core/platform/wire/kafka/errors.ts";
import {
  failUncompacted,
  planJobs,
  type ReplicaJob,
  runJobs,
} from "./_replica_jobs.ts";
import { noteDryRun } from "../../core/tools/cli/dry_run.ts";
import { partitionKey } from "../../core/client/metadata.ts";
import { requireOnTopics } from "../../core/tools/access/permissions.ts";

export default command({
  details: `
    Compacts every replica now, regardless of the dirty ratio, keeping the last record of each key.
    Exits with 1 if a replica is offline, or if min.compaction.lag.ms or an open transaction holds
    records back. Compaction continues if this command is interrupted. Records without a key, from
    before the topic was compacted, are deleted. Requires kq brokers.`,
  args: [{
    name: "TOPIC",
    flag: "topic",
    doc: "A compacted topic, or some of its partitions (orders:0,2)",
    many: true,
  }],
  flags: {
    for: {
      kind: "duration",
      value: "TIME",
      doc: "Maximum time to wait; then exits with 5",
    },
    ...partialFlags,
    ...dryRunFlags,
    ...outputFlags,
    ...connectionFlags,
  },
  permissions: { needs: "Alter Topic" },
  noUndo: "deleted records come back only from a backup",
  examples: ["kq compact customers", "kq compact customers:0,2 -o json"],
  run: (context, { flags, args }) =>
    withAdmin(context, flags, async (admin) => {
      const specs = args.map((text) => parseTopicSpec(text));
      const partitions = await partitionsOf(admin, specs);
      const jobs = await planJobs(admin, partitions);
      if (flags["dry-run"]) {
        await requireOnTopics(admin, "Alter", specs.map(({ topic }) => topic));
        await failUncompacted(admin, jobs);
        noteDryRun(
          context,
          `compact ${jobs.filter(({ isOver }) => !isOver).length} replicas`,
        );
      } else await runJobs(context, admin, jobs, flags.for ?? Infinity);
      await print(context, flags.output, jobs);
      const nameOf = ({ topic, partition, broker }: ReplicaJob) =>
        `${topic}:${partition} on broker ${broker}`;
      const isPartial = (job: ReplicaJob) => PARTIAL.includes(errorNameOf(job));
      for (
        const [text, alike] of Map.groupBy(
          jobs.filter(isPartial),
          ({ error }) => error!.message,
        )
      ) {
        context.incomplete(`${nameList(alike.map(nameOf))}: ${text}`);
      }
      const exitCode = reportItems(
        context,
        jobs.filter((job) => !isPartial(job)).map((job) => ({
          name: nameOf(job),
          error: job.error,
        })),
      );
      return jobs.every((job) => errorNameOf(job) === "POLICY_VIOLATION")
        ? ExitCode.REFUSED
        : exitCode;
    }),
});

/** The errors that `--allow-partial` accepts. */
const PARTIAL = [
  "BROKER_NOT_AVAILABLE",
  "LEADER_NOT_AVAILABLE",
  "OFFSET_NOT_AVAILABLE",
];

function errorNameOf({ error }: ReplicaJob): string {
  return error instanceof KafkaError ? error.errorName : "";
}

/** A table has a row for each replica. The other formats have the leader's figures for each partition, and its `replicas`. */
function print(
  { out }: CommandContext,
  format: OutputFormat,
  jobs: readonly ReplicaJob[],
): Promise<void> {
  const rowOf = (
    { topic, partition, broker, description, error }: ReplicaJob,
  ) => ({
    topic,
    partition,
    broker,
    ...runFields(error === null ? description?.lastRun ?? null : null),
    ...errorField(error),
  });
  const isTable = format === "table" || format === "wide";
  return printRows(out, format, {
    columns: [
      { field: "topic" },
      { field: "partition" },
      { field: "bytesBefore" },
      { field: "bytesAfter" },
      { field: "recordsBefore" },
      { field: "recordsAfter" },
      { field: "elapsedMs", wide: true },
      ...isTable ? [{ field: "broker" }] : [],
    ],
    nameField: "topic",
    rows: isTable
      ? jobs.map(rowOf)
      : [...Map.groupBy(jobs, partitionKey).values()].map((own) => ({
        ...rowOf(own.find(({ isLeader }) => isLeader) ?? own[0]),
        ...errorField(own.find(({ error }) => error !== null)?.error ?? null),
        replicas: own.map(rowOf),
      })),
  });
}
