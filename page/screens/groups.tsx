// All groups; and one group with its offsets, its members, and an offset reset form.

import { useRef } from "preact/hooks";
import { ExitCode } from "../../core/tools/cli/exit_code.ts";
import { count, digits, duration, visible } from "../format.ts";
import { Heading, Named, Tiles } from "../parts/basics.tsx";
import { Card } from "../parts/card.tsx";
import { Configs } from "../parts/configs.tsx";
import { type Column, column, figure, Table } from "../parts/table.tsx";
import { link, type Params } from "../place.ts";
import { useCall } from "../use_call.ts";
import { GroupList, GroupState, protocolOf } from "./group_list.tsx";
import { DeadLetters, type QueueCounts, QueueTiles } from "./group_queue.tsx";
import {
  type Diagnosis,
  DiagnosisBadge,
  DiagnosisText,
  LagChart,
} from "./group_progress.tsx";
import { Reset } from "./group_reset.tsx";
import { Action } from "../parts/action.tsx";
import { Field, trimmed, useFields } from "../parts/form.tsx";
import { EventList } from "./events.tsx";

interface Lag {
  readonly lag: number | null;
  readonly lagSeconds: number | null;
}

interface Offset extends Lag {
  readonly topic: string;
  readonly partition: number;
  readonly committed: number | null;
  readonly end: number | null;
  readonly member: string | null;
  readonly consumer: string | null;
  readonly position: number | null;
  readonly startedAt: number | null;
  readonly lastFetchSeconds: number | null;
  readonly lastCommitSeconds: number | null;
}

interface Member {
  readonly clientId: string;
  readonly instanceId: string | null;
  readonly host: string;
  readonly partitions: readonly string[];
  readonly activeTasks?: readonly string[];
  readonly standbyTasks?: readonly string[];
}

interface Described extends Lag, QueueCounts {
  readonly isComplete: boolean;
  readonly error?: string;
  readonly state: string;
  readonly type: string;
  readonly protocolType: string;
  readonly assignor: string | null;
  readonly coordinator: number;
  readonly diagnosis: Diagnosis | null;
  readonly partitions: readonly Offset[];
  readonly members: readonly Member[];
}

export function Groups({ params: { name } }: { params: Params }) {
  if (name) return <Group name={name} />;
  return (
    <>
      <Heading title="Groups" />
      <GroupList title="All groups" />
    </>
  );
}

const OFFSET_COLUMNS: Column<Offset>[] = [
  column(
    "Topic",
    (row) => row.topic,
    (row) => <Named on="topics" name={row.topic} />,
  ),
  figure("Partition", (row) => row.partition, digits),
  {
    title: "Committed",
    kind: "figure",
    value: (row) => row.committed,
    cell: linkToUnread,
  },
  figure("End offset", (row) => row.end, digits),
  figure("Lag in offsets", (row) => row.lag),
  figure("Lag in time", (row) => row.lagSeconds, duration),
];

const CONSUMER_COLUMNS: Column<Offset>[] = [
  ...OFFSET_COLUMNS,
  figure("Fetch position", (row) => row.position, digits),
  figure("Since last fetch", (row) => row.lastFetchSeconds, duration),
  figure("Since last commit", (row) => row.lastCommitSeconds, duration),
  column("Member", (row) => row.member ?? row.consumer),
];

/** Members of a share group read the same partitions, so no member is named. */
const SHARE_OFFSET_COLUMNS = OFFSET_COLUMNS.map((each) =>
  each.title === "Committed" ? { ...each, title: "Start offset" } : each
);

function linkToUnread({ topic, partition, committed, startedAt, lag }: Offset) {
  if (!lag) return digits(committed);
  const href = link("messages", {
    topic,
    partition: `${partition}`,
    from: "offset",
    offset: `${committed ?? startedAt ?? 0}`,
  });
  return <a href={href} title="Show what it reads next">{digits(committed)}</a>;
}

const MEMBER_COLUMNS: Column<Member>[] = [
  column("Member's client", (row) => row.clientId),
  column("Instance", (row) => row.instanceId),
  column("Host", (row) => row.host),
  column("Partitions", (row) => row.partitions.join(", ")),
];

const STREAMS_MEMBER_COLUMNS: Column<Member>[] = [
  ...MEMBER_COLUMNS.filter(({ title }) => title !== "Partitions"),
  column("Active tasks", (row) => row.activeTasks!.join(", ")),
  column("Standby tasks", (row) => row.standbyTasks!.join(", ")),
];

function Group({ name }: { name: string }) {
  const described = useCall<Described>({
    command: "group describe",
    args: [name],
    flags: { sample: "0s" },
  });
  const group = described.rows.find(({ error }) => error === undefined);
  // The cards that change the group outlast an outage, with their results and undo commands.
  const last = useRef(group);
  if (group || described.exitCode === ExitCode.NOT_FOUND) last.current = group;
  const known = last.current;
  const isShare = known?.type === "share";
  const isStreams = group?.type === "streams";
  return (
    <>
      <Heading title={name} within="Groups">
        {group && <GroupState state={group.state} />}
        {group?.diagnosis && <DiagnosisBadge of={group.diagnosis} />}
      </Heading>
      <Card title="Offsets and members" of={described} output="yaml">
        {group && (
          <>
            {group.diagnosis && <DiagnosisText of={group.diagnosis} />}
            <Tiles
              of={{
                "Lag in offsets": group.isComplete
                  ? count(group.lag)
                  : "unknown",
                "Lag in time": duration(group.lagSeconds),
                "Members": count(group.members.length),
                "Coordinator": `broker ${group.coordinator}`,
                "Protocol": visible(protocolOf(group)),
                "Assignor": visible(group.assignor || "–"),
              }}
            />
            <QueueTiles of={group} />
            <Table
              rows={group.partitions}
              columns={isShare ? SHARE_OFFSET_COLUMNS : CONSUMER_COLUMNS}
              empty="No committed offsets."
            />
            <Table
              rows={group.members}
              columns={isStreams ? STREAMS_MEMBER_COLUMNS : MEMBER_COLUMNS}
              empty="No active members."
            />
          </>
        )}
      </Card>
      {group?.diagnosis && !isShare && <LagChart group={name} />}
      {known && (
        <Reset
          group={name}
          topics={[...new Set(known.partitions.map(({ topic }) => topic))]}
          isShare={isShare}
          onChanged={described.again}
        />
      )}
      {isShare && <DeadLetters group={name} />}
      {(isShare || isStreams) && <Configs type="group" name={name} />}
      <DeleteGroup name={name} />
      <EventList filter={{ group: name }} />
    </>
  );
}

function DeleteGroup({ name }: { name: string }) {
  const [{ typed }, bind] = useFields({ typed: "" });
  return (
    <Action
      title="Delete the group"
      button="Preview the deletion"
      confirm="Delete the group"
      canUndo
      call={typed === trimmed(name)
        ? { command: "group delete", args: [name], flags: { yes: true } }
        : null}
      done={(group) => `Deleted ${group} and its offsets.`}
    >
      <Field label="Type the group's name" {...bind("typed")} />
    </Action>
  );
}
