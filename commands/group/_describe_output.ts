// Prints the result of kq group describe in each output format.

import type { CommandContext } from "../../core/tools/cli/command.ts";
import { isCsv, type OutputFormat } from "../../core/tools/cli/args/flags.ts";
import { printRows, type Row } from "../../core/tools/cli/formats/rows.ts";
import { errorText } from "../../core/tools/cli/item_errors.ts";
import type { FailedGroup } from "../../core/tools/groups/groups.ts";
import { SHARE_COUNT_FIELDS } from "../../core/tools/groups/share_counts.ts";
import { wrapCell } from "../../core/tools/cli/formats/fit_table.ts";
import { causeWithClient } from "../../core/tools/events/rebalances.ts";
import type { EventRecord } from "../../core/broker/features/console/rows.ts";
import { escapeMatches, UNSEEN } from "../../core/platform/base/escapes.ts";
import type { Diagnosis } from "../../core/coordinators/groups/progress/diagnosis.ts";
import { printDiagnosis } from "./_diagnosis.ts";

/** One group, as the JSON formats print it. */
export type GroupDocument = Row & {
  readonly group: string;
  readonly partitions: readonly Row[];
  readonly members: readonly Row[];
  readonly lastRebalance: Pick<EventRecord, "time" | "client" | "cause"> | null;
  readonly diagnosis: Diagnosis | null;
  readonly history?: readonly Row[];
};

const GROUP_COLUMNS = [
  { field: "group" },
  { field: "state" },
  { field: "type", wide: true as const },
  { field: "assignor" },
  { field: "coordinator" },
  { field: "memberCount" },
  { field: "lag" },
  { field: "lagSeconds" },
  { field: "consumedPerSecond", wide: true as const },
  { field: "producedPerSecond", wide: true as const },
  { field: "drain" },
];

const MEMBER_COLUMNS = [
  { field: "group" },
  { field: "memberId" },
  { field: "instanceId" },
  { field: "clientId" },
  { field: "host" },
  { field: "partitionCount" },
  { field: "partitions" },
];

const PARTITION_COLUMNS = [
  { field: "group" },
  { field: "topic" },
  { field: "partition" },
  { field: "committed" },
  { field: "start", wide: true as const },
  { field: "end" },
  { field: "lag" },
  { field: "lagSeconds" },
  { field: "member" },
  { field: "memberId", wide: true as const },
];

const ACTIVITY_COLUMNS = [
  "group",
  "topic",
  "partition",
  "committed",
  "position",
  "end",
  "lastFetchSeconds",
  "lastCommitSeconds",
  "consumer",
].map((field) => ({ field }));

export async function printGroups(
  context: CommandContext,
  flags: {
    readonly output: OutputFormat;
    readonly members: boolean;
    readonly state: boolean;
    readonly offsets: boolean;
    readonly activity: boolean;
    readonly history: boolean;
  },
  found: {
    readonly groups: readonly GroupDocument[];
    readonly failed: readonly FailedGroup[];
  },
): Promise<void> {
  const { out } = context;
  const { groups, failed } = found;
  const format = flags.output;
  const of = (field: "members" | "partitions" | "history") =>
    groups.flatMap((group) =>
      (group[field] ?? []).map((row): Row => ({ group: group.group, ...row }))
    );
  const tables = {
    state: {
      columns: GROUP_COLUMNS,
      rows: groups.map((group): Row => ({ ...group, drain: drainText(group) })),
    },
    members: { columns: MEMBER_COLUMNS, rows: of("members") },
    offsets: { columns: PARTITION_COLUMNS, rows: of("partitions") },
    activity: { columns: ACTIVITY_COLUMNS, rows: of("partitions") },
    history: {
      columns: ["group", "time", "lag"].map((field) => ({ field })),
      rows: of("history"),
    },
    counts: {
      columns: ["group", "topic", "partition", ...SHARE_COUNT_FIELDS].map((
        field,
      ) => ({ field })),
      rows: of("partitions").filter((row) => "inFlight" in row),
    },
  };
  const nameField = "group";
  if (format === "table" || format === "wide") {
    const asked =
      (["state", "members", "offsets", "activity", "history"] as const)
        .filter((name) => flags[name]);
    let isFirst = true;
    for (
      const name of asked.length > 0
        ? asked
        : ["state", "offsets", "counts"] as const
    ) {
      if (tables[name].rows.length === 0) continue;
      if (!isFirst) await out.line("");
      isFirst = false;
      await printRows(out, format, { ...tables[name], nameField });
    }
    for (const { group, members, lastRebalance: last, diagnosis } of groups) {
      if (diagnosis !== null && (asked.length === 0 || flags.activity)) {
        await printDiagnosis(context, { group, members }, diagnosis);
      }
      if (last === null || asked.length > 0) continue;
      const text = escapeMatches(
        `Last rebalance of ${group} at ${last.time}, ${causeWithClient(last)}`,
        UNSEEN,
      );
      await out.line(`\n${wrapCell(text, out.width).join("\n")}`);
    }
    return;
  }
  if (isCsv(format)) {
    const name = (["members", "state", "activity", "history"] as const)
      .find((each) => flags[each]) ?? "offsets";
    return await printRows(out, format, { ...tables[name], nameField });
  }
  await printRows(out, format, {
    columns: GROUP_COLUMNS,
    nameField,
    rows: [
      ...groups,
      ...failed.map(({ name, error }) => ({
        group: name,
        error: errorText(error),
      })),
    ],
  });
}

/** The time to drain in human-readable form. */
function drainText(group: Row): string {
  if (group.isDraining === null) return group.lag === 0 ? "0s" : "-";
  if (!group.isDraining) {
    const mayCommitLater = group.consumedPerSecond === 0 &&
      Number(group.memberCount) > 0;
    return mayCommitLater ? "?" : "never";
  }
  const seconds = Math.round(Number(group.drainSeconds));
  const parts: [number, string][] = [
    [Math.floor(seconds / 86_400), "d"],
    [Math.floor(seconds / 3600) % 24, "h"],
    [Math.floor(seconds / 60) % 60, "m"],
    [seconds % 60, "s"],
  ];
  const shown = parts.filter(([count]) => count > 0).slice(0, 2);
  return shown.map(([count, unit]) => `${count}${unit}`).join("") || "0s";
}
