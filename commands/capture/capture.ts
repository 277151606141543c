// kq capture

import { speedUpCrc32c } from "../../core/platform/base/crc32c.ts";
import { counted } from "../../core/platform/base/counted.ts";
import { processorCrc32c } from "../../core/platform/host/linux/crc32c.ts";
import type { TableName } from "../../core/platform/host/postgres.ts";
import { Capture } from "../../core/tools/capture/capture.ts";
import {
  ProblemsError,
  publicationSql,
} from "../../core/tools/capture/checks.ts";
import { debeziumFormat } from "../../core/tools/capture/formats/debezium.ts";
import type { Format } from "../../core/tools/capture/formats/format.ts";
import { rowFormat } from "../../core/tools/capture/formats/rows.ts";
import {
  CaptureCounts,
  type CaptureJob,
} from "../../core/tools/capture/job.ts";
import { preflight } from "../../core/tools/capture/preflight.ts";
import {
  isSameTable,
  parseTableName,
  tableSql,
} from "../../core/tools/capture/sql_text.ts";
import {
  connectionFlags,
  dryRunFlags,
} from "../../core/tools/cli/args/flags.ts";
import { command, type CommandContext } from "../../core/tools/cli/command.ts";
import { clientConfig } from "../../core/tools/cli/connection.ts";
import { noteDryRun } from "../../core/tools/cli/dry_run.ts";
import { ExitCode } from "../../core/tools/cli/exit_code.ts";
import { checkTopicName } from "../../core/tools/cli/expressions/topic_spec.ts";
import { printable } from "../../core/tools/cli/formats/rows.ts";
import { acceptingFlag, confirmHarms } from "../../core/tools/cli/harm.ts";
import { on } from "../../core/tools/cli/permissions.ts";
import { UsageError } from "../../core/tools/cli/usage_error.ts";
import { withAdminOf } from "../../core/tools/connection/connect.ts";
import { untilInterrupted } from "../../core/tools/connection/wait_reporter.ts";
import {
  checkMetricsPort,
  metricsAddress,
} from "../../core/tools/servers/metrics_address.ts";
import { withLog } from "../../core/tools/servers/server_monitoring.ts";
import {
  databaseOf,
  nameFlags,
  rethrowWithExitCode,
  urlArgument,
  withSource,
} from "./_capture.ts";

export default command({
  details: `
    Copies the rows of PostgreSQL tables into one topic each, and then follows their changes, exactly
    once. It needs PostgreSQL 14 or later, wal_level=logical, and a primary key on each table. A dry
    run checks that, and prints the SQL for an administrator.

    It creates a replication slot, which makes PostgreSQL keep its WAL until kq has read it, also
    while kq is stopped. Exits with 3 if the database needs a fix, changes were lost, or another
    instance has taken over.`,
  args: [urlArgument],
  flags: {
    table: {
      kind: "text",
      many: true,
      value: "[SCHEMA.]TABLE",
      doc: "A table to capture; the default schema is public",
    },
    format: {
      kind: "choice",
      of: ["rows", "debezium"],
      default: "rows",
      value: "FORMAT",
      doc:
        "With rows, a compacted topic equals its table; debezium writes Debezium's change events",
    },
    "topic-prefix": {
      kind: "text",
      value: "PREFIX",
      doc:
        "Name the topics PREFIX.TABLE, or PREFIX.SCHEMA.TABLE with --format debezium, where the default is the capture's name",
    },
    ...nameFlags,
    "until-end": {
      kind: "switch",
      doc: "Exit after the changes that are committed now",
    },
    metrics: {
      kind: "text",
      value: "[HOST:]PORT",
      doc: "Serve /metrics on this address",
    },
    yes: acceptingFlag(
      "a topic has other records, or a captured table is left out",
    ),
    ...dryRunFlags,
    ...connectionFlags,
  },
  permissions: {
    needs: [
      on("Topic", "Create Read Write DescribeConfigs"),
      on("Topic kq-capture.*", "Create Read Write"),
      "Write TransactionalId kq-capture.*",
    ].join(", "),
  },
  noUndo: "kq capture remove drops the slot and the publication",
  examples: [
    "kq capture postgres://kq@db.example.com/shop --table orders --table customers --dry-run",
    "kq capture postgres://kq@db.example.com/shop --table orders --table customers",
    "kq capture postgres://kq@db.example.com/shop --table orders --format debezium --topic-prefix shop --until-end",
  ],
  finishesItself: true,
  isServer: true,
  run: async (context, { flags, args }) => {
    const { host, interrupted } = context;
    const database = databaseOf(context, args[0], flags.name),
      { names } = database;
    const prefix = flags["topic-prefix"];
    if (prefix !== undefined) checkTopicName(prefix);
    const format = flags.format === "rows"
      ? rowFormat(prefix)
      : debeziumFormat(prefix ?? names.name, database.database, () =>
        host.clock.wallMs());
    const tables = tablesOf(flags.table, format),
      address = metricsAddress(flags.metrics, 1);
    if (address) checkMetricsPort(context, "capture metrics port", address);
    const { note } = withLog(context, "text", {
      logger: "capture",
      identity: () => ({}),
    });
    const config = await clientConfig(context, flags);
    const job: CaptureJob = {
      host,
      names,
      config,
      openSource: database.openSource,
      tables,
      formatName: flags.format,
      format,
      isUntilEnd: flags["until-end"],
      interrupted,
      log: (line, facts) => note(printable(line), facts),
      counts: new CaptureCounts(host.clock.wallMs()),
    };
    try {
      const isDryRun = flags["dry-run"];
      const checking = {
        ...job,
        log: (line: string) => context.note(`warning: ${printable(line)}`),
      };
      const { inspection, stored, harms } = await withSource(
        database,
        (source) =>
          withAdminOf(
            context,
            config,
            (admin) =>
              untilInterrupted(
                context,
                preflight(checking, source, admin, isDryRun),
              ),
          ),
      );
      await confirmHarms(context, flags, { found: harms, flag: "yes" });
      if (!isDryRun) {
        const server = address &&
          await (await import("./_metrics.ts")).serveMetrics(job, address);
        return await runCapture(context, job, inspection.slot !== null).finally(
          () => server?.close(),
        );
      }
      await printSql(context, publicationSql(inspection, names.slot));
      if (inspection.slot === null) {
        noteDryRun(context, `create the slot ${names.slot}`);
      }
      for (const table of tables) {
        const topic = format.topicOf(table),
          verb = stored.tables.get(topic)?.copied ? "continue with" : "copy";
        noteDryRun(
          context,
          `${verb} ${
            tableSql(table)
          }, and write its changes to the topic ${topic}`,
        );
      }
    } catch (error) {
      if (!(error instanceof ProblemsError)) throw error;
      for (const { text } of error.problems) context.fail(text);
      await printSql(context, error.problems.flatMap(({ sql = [] }) => sql));
      return error.exitCode;
    }
  },
});

function tablesOf(texts: readonly string[], { topicOf }: Format): TableName[] {
  if (texts.length === 0) {
    throw new UsageError(
      "name the tables to capture, as in --table orders --table customers",
    );
  }
  const byTopic = new Map<string, TableName>();
  for (const table of texts.map(parseTableName)) {
    const topic = topicOf(table), other = byTopic.get(topic) ?? table;
    checkTopicName(topic);
    if (!isSameTable(other, table)) {
      throw new UsageError(
        `${tableSql(other)} and ${
          tableSql(table)
        } would share the topic ${topic}; capture one with another --name and --topic-prefix`,
      );
    }
    byTopic.set(topic, table);
  }
  return [...byTopic.values()];
}

async function printSql(
  { out }: CommandContext,
  statements: readonly string[],
): Promise<void> {
  for (const sql of new Set(statements)) await out.text(`${sql};\n`);
}

async function runCapture(
  context: CommandContext,
  job: CaptureJob,
  hadSlot: boolean,
): Promise<number> {
  const { counts, names: { slot, name } } = job;
  counts.hasSlot = hadSlot;
  speedUpCrc32c(processorCrc32c());
  try {
    const isComplete = await new Capture(job).run().catch(rethrowWithExitCode);
    context.note(
      `wrote ${counted(counts.copiedRowCount, "copied row")} and ${
        counted(counts.changeCount, "change")
      }`,
    );
    return isComplete || !job.isUntilEnd ? ExitCode.DONE : ExitCode.INTERRUPTED;
  } finally {
    if (counts.hasSlot) {
      context.note(
        `note: the slot ${slot} keeps holding WAL, which fills the database's disk, until the capture runs again or kq capture remove URL --name ${name} drops it`,
      );
    }
  }
}
