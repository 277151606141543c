// kq queue work

import { ShareReader } from "../../core/tools/queues/share_reading.ts";
import { connectionFlags } from "../../core/tools/cli/args/flags.ts";
import { command } from "../../core/tools/cli/command.ts";
import { resolveConfig } from "../../core/tools/cli/connection.ts";
import { checkTopicName } from "../../core/tools/cli/expressions/topic_spec.ts";
import { recordFormatter } from "../../core/tools/cli/formats/record_writer.ts";
import { UsageError } from "../../core/tools/cli/usage_error.ts";
import { UserCommand } from "../../core/tools/cli/user_command.ts";
import { jobFlags } from "../../core/tools/cli/args/job_flags.ts";
import { JobRules } from "../../core/tools/queues/job_rules.ts";
import { recordVariables, Worker } from "./_worker.ts";

export default command({
  details: `
    Joins a share group and runs COMMAND once per record, with the value on standard input. Exit
    code 0 accepts the record, 65 rejects it, and any other releases it for another attempt. Locks
    are renewed while a job runs. While jobs keep failing, the worker slows down.

    A new group starts at the oldest job, and keeps failed jobs in the topic dlq.TOPIC, which is
    created if it is missing. Any group skips aborted records. Settings that you have written on the
    group stay. Without --discard, the worker exits with 1 if a failed job was discarded.

    The job's environment has KQ_RECORD_TOPIC, _PARTITION, _OFFSET, _TIMESTAMP, _DELIVERY_COUNT,
    _KEY and _HEADERS (a JSON object).

    SIGTERM waits for the running jobs; a second signal stops them.`,
  args: [
    { name: "TOPIC", flag: "topic", doc: "The topic" },
    {
      name: "COMMAND",
      doc: "The command, after --",
      many: true,
      allowsEmpty: true,
    },
  ],
  flags: {
    group: { kind: "text", short: "g", doc: "The share group" },
    concurrency: {
      kind: "whole",
      min: 1,
      max: 1000,
      value: "N",
      doc: "Run up to N jobs at once (default 1)",
    },
    "from-beginning": {
      kind: "switch",
      doc: "Set share.auto.offset.reset=earliest, also on an existing group",
    },
    discard: {
      kind: "switch",
      doc:
        "Give a new group no dead-letter topic, and accept that failed jobs are discarded",
    },
    ...jobFlags,
    "max-messages": {
      kind: "whole",
      short: "n",
      min: 1,
      value: "N",
      doc: "Exit after N jobs",
    },
    "until-empty": {
      kind: "switch",
      doc: "Exit when the group has finished all records",
    },
    format: {
      kind: "text",
      short: "f",
      doc: "The job's standard input, as in kq consume (default '%v')",
    },
    ...connectionFlags,
  },
  permissions: {
    needs: "Read Group, DescribeConfigs Group, Read Topic",
    note:
      "to set up a group, also AlterConfigs on it, and Create and Write on its dead-letter topic; an existing group works without DescribeConfigs",
  },
  examples: [
    "kq queue work emails --group mailers --concurrency 8 -- ./send-email",
    "kq queue work videos -g encoders --job-timeout 1h --until-empty -- ./encode",
  ],
  handlesSignals: true,
  run: async (context, { flags, args: [topic, ...words] }) => {
    const { process } = context;
    checkTopicName(topic);
    const { config } = await resolveConfig(context, flags);
    const group = flags.group ?? config.get("group.id");
    if (!group) throw new UsageError("specify the share group: --group GROUP");
    const input = recordFormatter(flags.format ?? "%v");
    // Each start with a wrong command would use up a delivery attempt.
    const job = new UserCommand(process, words);
    const reader = new ShareReader(context, {
      config,
      group,
      topics: [topic],
      fromBeginning: flags["from-beginning"],
      skipsAborted: true,
      failedJobs: flags.discard ? "discard" : "keep",
      patienceMs: flags.timeout,
    });
    const worker = new Worker(context, reader, {
      group,
      rules: new JobRules(context.host.clock, flags, config),
      concurrency: flags.concurrency ?? 1,
      jobsMax: flags["max-messages"] ?? Infinity,
      untilEmpty: flags["until-empty"],
      mayDiscard: flags.discard,
      startJob: (record) => job.start(input(record), recordVariables(record)),
    });
    const stops = (["SIGHUP", "SIGINT", "SIGTERM"] as const).map((name) =>
      process.onSignal(name, () => worker.stop())
    );
    try {
      return await worker.run();
    } finally {
      await reader.close();
      await job.close();
      for (const stop of stops) stop();
    }
  },
});
