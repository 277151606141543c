// kq mirror return

import { command, type CommandContext } from "../../core/tools/cli/command.ts";
import { on } from "../../core/tools/cli/permissions.ts";
import { ExitCode } from "../../core/tools/cli/exit_code.ts";
import {
  type FlagRows,
  type FlagValues,
  outputFlags,
} from "../../core/tools/cli/args/flags.ts";
import { printable, printRows } from "../../core/tools/cli/formats/rows.ts";
import { ExitError } from "../../core/tools/cli/usage_error.ts";
import { failbackFlowOf, type Flow } from "../../core/tools/mirror/flows.ts";
import { countOf } from "../../core/tools/mirror/offsets/lag.ts";
import { FlowClients } from "../../core/tools/mirror/clients.ts";
import {
  canFailBack,
  Failback,
} from "../../core/tools/mirror/failover/failback.ts";
import {
  type FailbackMethod,
  InUse,
} from "../../core/tools/mirror/failover/failback_method.ts";
import {
  confirmFlags,
  fileArgument,
  flowsOf,
  onlyFlow,
  statusFlags,
  transferFlags,
  withSurveys,
} from "./_mirror.ts";
import { requireConfirmation } from "../../core/tools/cli/confirmation.ts";
import { rateLimitOf } from "../../core/tools/mirror/rate_flag.ts";
import { requireOnTopics } from "../../core/tools/access/permissions.ts";
import { backwardOf } from "../../core/tools/mirror/direction.ts";
import type { Comparison } from "../../core/tools/mirror/compare/item.ts";
import { compareClusters } from "../../core/tools/mirror/compare/compare.ts";
import { noteItems, reportCutover } from "./_items.ts";
import {
  copyAtCutover,
  type CutoverFailure,
} from "../../core/tools/mirror/failover/cutover.ts";
import type { GroupOffset } from "../../core/tools/inventory/groups.ts";
import { failbackWarnings } from "../../core/tools/mirror/failover/warnings.ts";
import { commandLine } from "../../core/platform/base/command_call.ts";

const returnFlags = {
  ...confirmFlags,
  "copy-only": {
    kind: "switch",
    doc: "Only copy the records back; clients stay on the target",
  },
  ...statusFlags,
  ...transferFlags,
  ...outputFlags,
} as const satisfies FlagRows;

/** The maximum number of partitions that get a hint on saving their lost records. */
const HINTS_MAX = 10;

export default command({
  details: `
    Fails back after kq mirror promote, with the same file or flags. The source receives the records
    and group offsets of the promoted topics, which become mirror topics again. Shows the records
    that are lost, and what else differs. Asks for confirmation on a terminal; otherwise needs
    --yes. --copy-only asks only if records are lost. If interrupted, run it again.`,
  args: [fileArgument],
  flags: returnFlags,
  permissions: {
    needs: [
      on("Topic", "Read Write Alter AlterConfigs Delete"),
      "Read Group",
      on("Topic target:@t", "Read Write Alter AlterConfigs"),
      on("Topic target:kq-mirror.*", "Read Write"),
      "Read Group target:@g",
    ].join(", "),
    note:
      "with translated offsets, as on Apache Kafka, also those of kq mirror start in both directions; [group settings and other flows](../operate/mirror.md#permissions) need more",
  },
  noUndo: "kq mirror promote fails over again",
  examples: [
    "kq mirror return mm2.properties --copy-only",
    "kq mirror return --from east:9092 --to west:9092 --yes",
  ],
  run: (context, { flags, args }) => {
    const rateLimit = rateLimitOf(context, flags.rate);
    const flows = onlyFlow(flowsOf(context, flags, args[0]));
    return withSurveys(context, flows, flags, async ([survey]) => {
      const { clients, topics, sourceError } = survey;
      if (sourceError !== null) throw sourceError;
      const promoted = topics.filter(canFailBack);
      if (promoted.length === 0) {
        throw new ExitError(
          ExitCode.REFUSED,
          `no mirror topic is promoted on ${clients.flow.target.alias}`,
        );
      }
      const { host, flow, timeoutMs } = clients;
      const back = new FlowClients(host, failbackFlowOf(flow), timeoutMs);
      try {
        const plan = await Failback.plan(clients, {
          back,
          rateLimit,
          note: (line) => context.note(line),
        }, promoted);
        if (flags["dry-run"]) {
          const names = plan.methods.map(({ mirrored }) => mirrored.topic);
          await requireOnTopics(clients.source, "Alter", names);
          await requireOnTopics(clients.source, "Write", names);
        }
        return await failBack(context, plan, {
          ...backwardOf(clients),
          topics,
          isNarrowed: flags.topic.length > 0,
          isCutover: true,
        }, flags);
      } catch (error) {
        if (!(error instanceof InUse)) throw error;
        throw new ExitError(
          ExitCode.REFUSED,
          printable(`${error.message}; then run this again`),
        );
      } finally {
        back.close();
      }
    });
  },
});

async function failBack(
  context: CommandContext,
  plan: Failback,
  comparison: Comparison,
  flags: FlagValues<typeof returnFlags>,
): Promise<number | void> {
  const { flow } = comparison;
  const [home, standby] = await Promise.all([
    plan.offsets("source"),
    plan.offsets("target"),
  ]);
  const readAgain = await plan.readAgain(standby);
  await printRows(context.out, flags.output, {
    columns: [
      { field: "topic" },
      { field: "copy" },
      { field: "lost" },
      { field: "toCopy" },
      { field: "groups" },
      { field: "readAgainAtMost" },
    ],
    nameField: "topic",
    rows: plan.methods.map((method, index) => ({
      ...rowOf(method, standby),
      readAgainAtMost: readAgain[index],
    })),
  });
  await context.out.flush();
  const items = await compareClusters(comparison);
  noteItems(context, items);
  noteTails(context, plan.methods, flow);
  for (const line of failbackWarnings(flow, plan.methods)) context.note(line);
  await plan.checkIdle("source", [...home, ...standby]);
  if (!flags["copy-only"]) await plan.checkIdle("target", standby);
  if (flags["dry-run"]) return;
  await requireConfirmation(
    context,
    flags.yes ||
      (flags["copy-only"] &&
        plan.methods.every(({ tail }) => tail.length === 0)),
    flags["copy-only"]
      ? `Copy these topics back to ${flow.source.alias}, and lose the records above?`
      : `Fail back these topics to ${flow.source.alias}?`,
  );
  await plan.copyBack();
  if (flags["copy-only"]) {
    return context.note(
      `copied so far: stop the clients on ${flow.target.alias}, then run ` +
        "this without --copy-only",
    );
  }
  let failures: CutoverFailure[] = [];
  const kept = await plan.finish(async () => {
    failures = await copyAtCutover(
      comparison,
      plan.methods.map(({ mirrored }) => mirrored),
      items,
    );
  });
  const ahead = Map.groupBy(kept, ({ group }) => group);
  for (const [group, [{ topic, partition, offset, keptOffset }]] of ahead) {
    context.note(printable(
      `group ${group} is further ahead on ${flow.source.alias} and keeps ` +
        `those offsets (${topic}:${partition} at ${keptOffset}, not ${offset}); ` +
        `if you rewound it on ${flow.target.alias}, run kq offset reset again`,
    ));
  }
  return reportCutover(
    context,
    `failed back: clients can continue on ${flow.source.alias}`,
    items,
    failures,
  );
}

function rowOf(
  { mirrored, tail, toCopy, truncates }: FailbackMethod,
  offsets: readonly GroupOffset[],
) {
  const own = offsets.filter(({ topic }) => topic === mirrored.copyName);
  return {
    topic: mirrored.topic,
    copy: mirrored.copyName,
    lost: countOf(tail),
    lostRanges: tail.map(({ partition, offset, end }) => ({
      partition,
      fromOffset: offset,
      toOffset: end,
    })),
    deletesLost: truncates,
    toCopy,
    groups: [...new Set(own.map(({ group }) => group))],
  };
}

function noteTails(
  context: CommandContext,
  methods: readonly FailbackMethod[],
  { source, target }: Flow,
): void {
  const lines = methods.flatMap(({ tail, truncates }) =>
    tail.map(({ topic, partition, offset, end }) =>
      `${topic}:${partition} has records that never reached ${target.alias}, which ${
        truncates ? "are deleted" : "groups that resume there will skip"
      }; ` +
      `to save them: ${
        commandLine({
          command: "consume",
          args: [`${topic}:${partition}`],
          flags: {
            s: `${offset}`,
            e: `${end}`,
            o: "ndjson",
            b: source.client.get("bootstrap.servers")!.replaceAll(" ", ""),
          },
        })
      }`
    )
  );
  for (const line of lines.slice(0, HINTS_MAX)) context.note(line);
  if (lines.length > HINTS_MAX) {
    context.note(
      `and ${lines.length - HINTS_MAX} more partitions: -o json lists all`,
    );
  }
}
