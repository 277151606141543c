// kq queue redrive

import {
  connectionFlags,
  outputFlags,
} from "../../core/tools/cli/args/flags.ts";
import {
  RECORD_BYTES_MAX,
  REDRIVE_GROUP,
} from "../../core/tools/queues/dead_letters.ts";
import { command } from "../../core/tools/cli/command.ts";
import {
  clientConfig,
  DEFAULT_TIMEOUT_MS,
} from "../../core/tools/cli/connection.ts";
import { ExitCode } from "../../core/tools/cli/exit_code.ts";
import {
  checkTopicName,
  parseTopicSpec,
} from "../../core/tools/cli/expressions/topic_spec.ts";
import { printRows } from "../../core/tools/cli/formats/rows.ts";
import { UsageError } from "../../core/tools/cli/usage_error.ts";
import { createConsumer } from "../../core/client/consumer.ts";
import { createProducer } from "../../core/client/producer.ts";
import { Redrive } from "./_redrive.ts";
import { RecordSearch } from "../../core/tools/registry/record_search.ts";
import { contentFlags } from "../../core/tools/cli/args/content_flags.ts";
import { registryFlags } from "../../core/tools/cli/args/registry_flags.ts";
import { warnIgnored } from "../../core/tools/cli/args/ignored_flags.ts";
import { previewFlags } from "../../core/tools/cli/preview.ts";
import { ProgressLock } from "./_progress_lock.ts";
import { counted } from "../../core/platform/base/counted.ts";

const SELECTING_FLAGS = [
  "group",
  "where",
  "grep",
  "offset",
  "max-messages",
  "to",
  "any-record",
  "source",
  "again",
  "outdated",
] as const;

export default command({
  details: `
    Writes the record of each dead letter to its source partition again, where every group of that
    topic receives it. The record is read from the source topic, with its headers.

    Any producer can write a dead letter's headers, so its source must be a topic that its share
    group reads. The dead letters of a loader (kq consume --dead-letter-topic) need its group in
    --group. If the record is gone there, the dead letter's copy is sent only with --source or
    --to. A loader's dead letter is not sent if its key has a newer record in the partition, because
    a table would go back to the old value. To find out, kq reads the partition from that record on.

    The dead letters of Spring Kafka, Kafka Connect and Kafka Streams are sent only with --source or
    --to, and without their error headers. A record without the headers of a dead letter needs --to,
    and also --any-record or --offset.

    The group kq-redrive records which dead letters were sent, so a second run skips them. That
    record expires after the brokers' offsets.retention.minutes (7 days by default), so the command
    warns of older dead letters. It also warns of a missing target. On a terminal, it asks first.
    Runs with the same progress group take turns: a run waits for the others, or until --timeout.

    The header kq.redrive.count of a sent record counts its redrives. Filters see the record's key,
    value and headers, and the dead letter's headers, offset and timestamp.`,
  args: [{
    name: "TOPIC",
    flag: "topic",
    doc: "The dead-letter topic, or some of its partitions (dlq.emails:0)",
  }],
  flags: {
    group: {
      kind: "text",
      short: "g",
      many: true,
      doc:
        "Only dead letters of this share group, or of this consumer group of a loader, Spring Kafka or Kafka Connect",
    },
    where: {
      kind: "text",
      many: true,
      value: "CONDITION",
      doc: "Only records that match this condition, as in kq consume",
    },
    grep: {
      kind: "text",
      many: true,
      value: "TEXT",
      doc:
        "Only records whose key, value or headers contain this text (case-insensitive)",
    },
    decode: {
      kind: "choice",
      of: ["auto", "none"],
      doc:
        "With none, --where and --grep compare the stored bytes of records that have a schema",
    },
    ...contentFlags,
    ...registryFlags,
    offset: {
      kind: "whole",
      min: 0,
      value: "N",
      doc: "Only the record at this offset of one partition",
    },
    "max-messages": {
      kind: "whole",
      short: "n",
      min: 1,
      value: "N",
      doc: "Stop after N records",
    },
    to: {
      kind: "text",
      value: "TOPIC",
      doc: "Send to this topic instead of the source topic",
    },
    "any-record": {
      kind: "switch",
      doc: "With --to, also send records that have no dead-letter headers",
    },
    source: {
      kind: "text",
      many: true,
      value: "TOPIC",
      doc:
        "Trust dead letters that name this source topic, including their copy of the record",
    },
    outdated: {
      kind: "switch",
      doc: "Also send a loader's dead letters whose key has a newer record",
    },
    "progress-group": {
      kind: "text",
      value: "GROUP",
      doc:
        "The consumer group that records the progress; needs Read on it (default kq-redrive)",
    },
    again: {
      kind: "switch",
      doc: "Include dead letters that were already sent, and record this run",
    },
    untracked: {
      kind: "switch",
      doc:
        "Include dead letters that were already sent, and do not record this run",
    },
    yes: { kind: "switch", short: "y", doc: "Send in spite of warnings" },
    "dry-run": { kind: "switch", doc: "Show what would be sent" },
    ...previewFlags,
    ...outputFlags,
    ...connectionFlags,
  },
  permissions: {
    needs: "Read Topic, Read Group @p",
    note:
      "the topic is the dead-letter topic; also Read and Write on the source topics, Describe on the share groups, and DescribeConfigs on those that --group does not name; without DescribeConfigs on the cluster, it warns, and assumes that the progress lasts 7 days",
  },
  noUndo: "consumers may read the records at once",
  examples: [
    "kq queue redrive dlq.emails --dry-run",
    "kq queue redrive dlq.emails --group mailers --where 'timestamp > -2h'",
    "kq queue redrive orders-dlt --source orders",
    "kq queue redrive orders-dlt:0 --offset 7 --to orders",
  ],
  finishesItself: true,
  run: async (context, { flags, args: [topic] }) => {
    const { host } = context;
    const spec = parseTopicSpec(topic);
    if (flags.to !== undefined) checkTopicName(flags.to);
    else if (flags["any-record"]) {
      throw new UsageError("--any-record needs --to");
    }
    if (flags.untracked) {
      warnIgnored(
        context,
        flags,
        ["progress-group", "again"],
        "with --untracked",
      );
    }
    const config = await clientConfig(context, flags);
    config.delete("group.id");
    const search = new RecordSearch(flags, host.clock.wallMs(), {
      context,
      config: new Map(config),
      patience: { limitMs: flags.timeout ?? DEFAULT_TIMEOUT_MS, hasEnd: true },
    });
    config.set("allow.auto.create.topics", "false");
    config.set("auto.offset.reset", "earliest");
    // A fetch at the end of a partition would delay the next seek.
    config.set("fetch.max.wait.ms", "10");
    // An application with exactly-once processing writes a dead letter again after an abort.
    const consumer = createConsumer(
      host,
      new Map([["isolation.level", "read_committed"], ...config]),
    );
    const sources = createConsumer(host, config);
    const producer = flags["dry-run"] ? null : createProducer(
      host,
      new Map([["max.request.size", `${RECORD_BYTES_MAX}`], ...config]),
    );
    const progressGroup = flags["progress-group"] ?? REDRIVE_GROUP;
    const lock = producer === null || flags.untracked
      ? null
      : new ProgressLock(context, consumer.cluster, progressGroup, config);
    const redrive = new Redrive(context, {
      consumer,
      sourceConsumer: sources,
      producer,
      groups: flags.group,
      sourceTopics: flags.source,
      progressGroup,
      lock,
      lockWaitMs: flags.timeout ?? Infinity,
      request: SELECTING_FLAGS.map((name) => flags[name]),
      search,
      target: flags.to,
      offset: flags.offset,
      sendsAnyRecord: flags["any-record"] || flags.offset !== undefined,
      countMax: flags["max-messages"] ?? Infinity,
      isTracked: !flags.untracked,
      sendsAgain: flags.again,
      sendsOutdated: flags.outdated,
      yes: flags.yes,
    });
    try {
      await redrive.run(spec);
    } finally {
      await lock?.release();
      consumer.close();
      sources.close();
      await producer?.close();
      for (const line of redrive.unsent.lines()) context.fail(line);
      search.report(context);
      // What was sent is printed after an error too.
      await printRows(context.out, flags.output, {
        columns: [
          { field: "deadLetter" },
          { field: "source" },
          { field: "group" },
          { field: "deliveryCount" },
          { field: "sentTo" },
          { field: "readFrom", wide: true },
          { field: "reason", wide: true },
        ],
        nameField: "deadLetter",
        rows: redrive.rows,
      });
    }
    const count = redrive.rows.length;
    context.preview?.count("sentRecords", count);
    if (redrive.unsent.count > 0) {
      context.preview?.count("unsentRecords", redrive.unsent.count);
    }
    // With --to, a record need not be a dead letter.
    const noun = redrive.rows.some(({ source }) => source === null)
      ? `${counted(count, "record")} to ${flags.to}`
      : `${counted(count, "dead letter")} back`;
    context.note(`${producer === null ? "would send" : "sent"} ${noun}`);
    if (count > 0 && flags.untracked && flags.offset === undefined) {
      context.note(
        "note: this run is not recorded, so a later run may send the same dead letters; --again records it",
      );
    }
    if (count === 0 && redrive.hasSkipped) {
      context.note(
        "note: dead letters that an earlier run has sent were skipped; --again sends them again",
      );
    }
    if (count === 0 && redrive.hasOtherGroups) {
      context.note(
        "note: dead letters of other groups were skipped; --dry-run without --group lists them",
      );
    }
    if (context.interrupted.aborted) return ExitCode.INTERRUPTED;
    return redrive.unsent.count > 0 ? ExitCode.FAILED : ExitCode.DONE;
  },
});
