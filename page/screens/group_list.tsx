// Groups with their lag, those furthest behind first.

import { useState } from "preact/hooks";
import { count, duration } from "../format.ts";
import { Badge, Named } from "../parts/basics.tsx";
import { Card } from "../parts/card.tsx";
import {
  type Column,
  column,
  figure,
  filtered,
  Table,
} from "../parts/table.tsx";
import { type Called, useCall } from "../use_call.ts";
import { type Diagnosis, DiagnosisBadge } from "./group_progress.tsx";
import { REDRIVE_GROUP } from "../../core/tools/queues/dead_letters.ts";

export interface GroupRow {
  readonly group: string;
  readonly state: string;
  readonly type: string;
  readonly protocolType: string;
  readonly memberCount: number | null;
  readonly topics: readonly string[];
  readonly lag: number | null;
  /** True if the lag of every partition is known. */
  readonly isComplete?: boolean;
}

/** A diagnosis and the lag in seconds need a fetch from each partition, so only this many groups get them. */
const DIAGNOSED_MAX = 10;
const TOPICS_SHOWN = 4;

export const GROUP_COLUMNS: Column<GroupRow>[] = [
  column(
    "Group",
    (row) => row.group,
    (row) => <Named on="groups" name={row.group} />,
  ),
  column(
    "State",
    (row) => row.state,
    (row) => <GroupState state={row.state} />,
  ),
  column("Protocol", protocolOf),
  column("Topics", (row) => row.topics.join(), ({ topics }) => [
    topics.slice(0, TOPICS_SHOWN).map((name) => (
      <Named key={name} on="topics" name={name} />
    )),
    topics.length > TOPICS_SHOWN && ` and ${topics.length - TOPICS_SHOWN} more`,
  ]),
  figure("Members", (row) => row.memberCount),
  {
    ...figure("Lag in offsets", (row: GroupRow) => row.lag),
    cell: (row) =>
      row.isComplete ? count(row.lag) : <Badge tone="warn">unknown</Badge>,
  },
];

/** `Stable` is not green, because it says nothing about progress. */
export function GroupState({ state }: { state: string }) {
  return (
    <Badge
      tone={state === "Stable" || state === "Empty" ? "plain" : "warn"}
    >
      {state}
    </Badge>
  );
}

/** The rebalance protocol. A classic group that has no consumers, such as Kafka Connect's, also shows its protocol type. */
export function protocolOf(
  { type, protocolType }: Pick<GroupRow, "type" | "protocolType">,
): string {
  if (type === "consumer") return "KIP-848";
  return type !== "classic" || ["", "consumer"].includes(protocolType)
    ? type
    : `classic (${protocolType})`;
}

/** The group of redrives has no consumer that could catch up. */
export function mayBeBehind({ group, lag, isComplete }: GroupRow): boolean {
  return group !== REDRIVE_GROUP && (Boolean(lag) || !isComplete);
}

export function byLag(groups: readonly GroupRow[]): GroupRow[] {
  // An unknown lag may be the highest.
  const lagOf = ({ lag, isComplete }: GroupRow) =>
    isComplete ? lag ?? 0 : Number.MAX_SAFE_INTEGER;
  return groups.toSorted((a, b) => lagOf(b) - lagOf(a));
}

export function GroupList({ title, topic }: { title: string; topic?: string }) {
  const groups = useCall<GroupRow>({
    command: "group list",
    flags: { lag: true, topic },
  });
  const [filter, setFilter] = useState("");
  const rows = byLag(groups.rows);
  const behind = rows.filter(mayBeBehind);
  const largest = behind.slice(0, DIAGNOSED_MAX);
  // A filter may name a diagnosis, so it adds to the diagnosed groups and does not replace them.
  const wanted = filtered(behind, GROUP_COLUMNS, filter).slice(0, DIAGNOSED_MAX)
    .filter((row) => !largest.includes(row));
  const calls = [useDetails(largest), useDetails(wanted)];
  const detailsOf = ({ group }: GroupRow) =>
    calls.flatMap(({ rows }) => rows).find((each) => each.group === group);
  const seconds = (row: GroupRow) =>
    mayBeBehind(row) ? detailsOf(row)?.lagSeconds : 0;
  const diagnosisCell = (row: GroupRow) => {
    if (!mayBeBehind(row)) return null;
    const found = detailsOf(row)?.diagnosis;
    if (found) return <DiagnosisBadge of={found} />;
    const own = calls.find(({ call }) => call?.args?.includes(row.group));
    if (own === undefined) return <Badge>not diagnosed</Badge>;
    return own.exitCode === null ? "…" : "–";
  };
  return (
    <Card title={title} of={groups} also={calls}>
      {behind.length > DIAGNOSED_MAX && (
        <p class="notes">
          {count(behind.length)} groups are behind. This list diagnoses the{" "}
          {DIAGNOSED_MAX}{" "}
          largest lags. To diagnose another group, filter for it or open it.
        </p>
      )}
      <Table
        rows={rows}
        columns={[
          ...GROUP_COLUMNS,
          figure(
            topic ? "Lag in time, all topics" : "Lag in time",
            seconds,
            duration,
          ),
          column(
            "Diagnosis",
            (row) => detailsOf(row)?.diagnosis?.kind.replaceAll("-", " "),
            diagnosisCell,
          ),
        ]}
        hasFilter={!topic || behind.length > DIAGNOSED_MAX || undefined}
        onFilter={setFilter}
        empty="No matching group is visible to you."
      />
    </Card>
  );
}

interface Details {
  readonly group: string;
  readonly lagSeconds?: number | null;
  readonly diagnosis?: Diagnosis | null;
}

function useDetails(groups: readonly GroupRow[]): Called<Details> {
  return useCall<Details>(
    groups.length === 0 ? null : {
      command: "group describe",
      args: groups.map(({ group }) => group).sort(),
      flags: { state: true, sample: "0s" },
    },
  );
}
