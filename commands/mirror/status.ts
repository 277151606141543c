// kq mirror status

import { command, type CommandContext } from "../../core/tools/cli/command.ts";
import { on } from "../../core/tools/cli/permissions.ts";
import { ExitCode } from "../../core/tools/cli/exit_code.ts";
import { outputFlags } from "../../core/tools/cli/args/flags.ts";
import {
  printable,
  printRows,
  type RowShape,
} from "../../core/tools/cli/formats/rows.ts";
import { asError } from "../../core/client/client_error.ts";
import { lagOf } from "../../core/tools/mirror/offsets/lag.ts";
import { mapAtOnce } from "../../core/tools/mirror/clients.ts";
import type { MirroredTopic } from "../../core/tools/mirror/mirrored_topic.ts";
import { errorField } from "../../core/tools/cli/item_errors.ts";
import {
  checkSources,
  fileArgument,
  flowsOf,
  noteRetention,
  statusFlags,
  type Surveyed,
  withSurveys,
} from "./_mirror.ts";
import {
  isFailingBack,
  isPromoted,
} from "../../core/tools/mirror/topic_state.ts";
import { readMembers } from "../../core/tools/mirror/membership.ts";

const SHAPE: RowShape = {
  columns: [
    { field: "flow" },
    { field: "topic" },
    { field: "copy" },
    { field: "state" },
    { field: "offsets" },
    { field: "secondsBehind" },
    { field: "bytesBehind" },
    { field: "recordsBehind" },
    { field: "processes", wide: true },
  ],
  nameField: "topic",
};

export default command({
  details: `
    Queries the clusters, not a mirror process. Exits with 1 if a topic is stopped or lags more than
    --max-lag, with 4 if there are no topics, and with 7 if a cluster is unreachable.`,
  args: [fileArgument],
  flags: {
    "max-lag": {
      kind: "duration",
      value: "TIME",
      doc: "Fail if the lag exceeds this time, such as 30s",
    },
    ...statusFlags,
    ...outputFlags,
  },
  permissions: {
    needs: [
      on("Topic", "Read DescribeConfigs"),
      on("Topic target:@t", "Read DescribeConfigs"),
      "Read Topic target:kq-mirror.*",
      "Describe Group target:kq-mirror.*",
    ].join(", "),
    note:
      "[group settings and other flows](../operate/mirror.md#permissions) need more",
  },
  examples: [
    "kq mirror status mm2.properties --max-lag 30s",
    "kq mirror status --from east:9092 --to west:9092 -o json",
  ],
  run: (context, { flags, args }) =>
    withSurveys(
      context,
      flowsOf(context, flags, args[0]),
      flags,
      async (surveys) => {
        const rows = (await Promise.all(surveys.map((each) =>
          rowsOf(context, each)
        ))).flat();
        await printRows(context.out, flags.output, { ...SHAPE, rows });
        for (const each of surveys) noteRetention(context, each);
        const exitCode = judge(context, rows, flags["max-lag"]);
        checkSources(surveys, rows);
        return exitCode;
      },
    ),
});

function judge(
  context: CommandContext,
  rows: Awaited<ReturnType<typeof rowsOf>>,
  maxLagMs: number | undefined,
): number {
  let exitCode: number = ExitCode.DONE;
  for (const row of rows) {
    if (row.missed !== null) {
      context.note(printable(`${row.topic}: ${row.missed}`));
    }
    const fault = row.error ?? lateness(row, maxLagMs);
    if (fault === null) continue;
    context.fail(printable(`${row.topic}: ${fault}`));
    exitCode = ExitCode.FAILED;
  }
  return exitCode;
}

async function rowsOf(
  context: CommandContext,
  { clients, topics, sourceError }: Surveyed,
) {
  const { flow } = clients, members = await readMembers(clients);
  const processesOf = ({ store, topic }: MirroredTopic): number | null =>
    members?.filter(({ selection }) =>
      selection === null || selection === store.owner(topic)
    ).length ?? null;
  const unattended = topics.find((each) =>
    each.state === "mirroring" && each.original !== null &&
    processesOf(each) === 0
  );
  if (members?.length === 0) context.note(`${flow.name}: no mirror is running`);
  else if (unattended !== undefined) {
    context.note(`${flow.name}: no running mirror selects ${unattended.topic}`);
  }
  return await mapAtOnce(topics, async (mirrored) => {
    const state = stateOf(
      mirrored,
      sourceError === null && processesOf(mirrored) !== 0,
      sourceError === null,
    );
    const { stopped, missed = null } = mirrored.store.note(mirrored.topic);
    const follows = mirrored.original !== null &&
      ["copying", "waiting", "stopped"].includes(state);
    const found = follows ? await lagOf(mirrored).catch(asError) : null;
    const lag = found instanceof Error ? null : found;
    return {
      flow: flow.name,
      topic: mirrored.topic,
      copy: mirrored.copyName,
      state,
      offsets: !mirrored.isCopied
        ? null
        : mirrored.keepsOffsets
        ? "kept"
        : "translated",
      secondsBehind: lag === null || lag.ms === null
        ? null
        : Math.round(lag.ms) / 1000,
      bytesBehind: lag?.bytes ?? null,
      recordsBehind: lag?.records ?? null,
      processes: members?.length ?? null,
      missed,
      ...errorField(
        state === "stopped"
          ? new Error(stopped)
          : found instanceof Error
          ? found
          : null,
      ),
    };
  });
}

function stateOf(
  mirrored: MirroredTopic,
  isFlowing: boolean,
  hasSource: boolean,
): string {
  const { state, store, topic } = mirrored;
  if (isFailingBack(state)) return "returning";
  if (isPromoted(state)) return "promoted";
  if (state === "closed") return state;
  if (hasSource && mirrored.original === null) return "orphaned";
  if (store.note(topic).stopped !== undefined) return "stopped";
  return isFlowing && state === "mirroring" ? "copying" : "waiting";
}

function lateness(
  { recordsBehind, secondsBehind }: {
    readonly recordsBehind: number | null;
    readonly secondsBehind: number | null;
  },
  maxMs: number | undefined,
): string | null {
  if (maxMs === undefined || !recordsBehind) return null;
  if (secondsBehind === null) {
    return `${recordsBehind} records behind, with no timestamps to compare ` +
      "with --max-lag";
  }
  return secondsBehind * 1000 >= maxMs
    ? `${secondsBehind} s behind, more than --max-lag`
    : null;
}
