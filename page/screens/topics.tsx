// All topics, unhealthy ones first; and one topic with its partitions, consumers and
// settings.

import type { TopicUsage } from "../../core/broker/features/console/rows.ts";
import { byteRate, bytes, count, digits, rate, sum } from "../format.ts";
import { Badge, Heading, Named, Tiles } from "../parts/basics.tsx";
import { Card } from "../parts/card.tsx";
import { Configs } from "../parts/configs.tsx";
import { Check, useFields } from "../parts/form.tsx";
import { type Column, column, figure, Table } from "../parts/table.tsx";
import { link, type Params } from "../place.ts";
import { useCall } from "../use_call.ts";
import { GroupList } from "./group_list.tsx";
import {
  AddPartitions,
  ConfigureTopic,
  CreateTopic,
  DeletedTopics,
  DeleteTopic,
} from "./topic_actions.tsx";
import { ProduceRecord } from "./topic_produce.tsx";
import { useState } from "preact/hooks";
import { PurgeTopic } from "./topic_purge.tsx";
import { TopicSummary } from "./topic_summary.tsx";
import { useVisit } from "../visit.ts";
import { EventList } from "./events.tsx";

interface TopicRow extends TopicUsage {
  readonly name: string;
  readonly partitionCount: number;
  readonly replicationFactor: number;
}

interface Partition {
  readonly partition: number;
  readonly leader: number;
  readonly replicas: readonly number[];
  readonly isr: readonly number[];
  readonly earliestOffset?: number | null;
  readonly latestOffset?: number | null;
}

export function Topics({ params: { name, tab } }: { params: Params }) {
  return name ? <Topic key={name} name={name} tab={tab} /> : <TopicList />;
}

const TOPIC_COLUMNS: Column<TopicRow>[] = [
  column(
    "Topic",
    (row) => row.name,
    (row) => <Named on="topics" name={row.name} />,
  ),
  column(
    "State",
    (row) => stateOf(row)[1],
    (row) => <Badge tone={stateOf(row)[0]}>{stateOf(row)[1]}</Badge>,
  ),
  figure("Partitions", (row) => row.partitionCount),
  figure("Replicas", (row) => row.replicationFactor),
  figure("On disk", (row) => row.sizeBytes, bytes),
  figure("Records in", (row) => row.recordsInPerSecond, rate),
  figure("Bytes in", (row) => row.bytesInPerSecond, byteRate),
  figure("Bytes out", (row) => row.bytesOutPerSecond, byteRate),
];

function stateOf({ unavailableCount, underReplicatedCount }: TopicRow) {
  if (unavailableCount > 0) {
    return ["bad", `${unavailableCount} without a leader`] as const;
  }
  if (underReplicatedCount > 0) {
    return ["warn", `${underReplicatedCount} under-replicated`] as const;
  }
  return ["good", "in sync"] as const;
}

function TopicList() {
  const [{ internal }, bind] = useFields({ internal: "" });
  const topics = useCall<TopicRow>({
    command: "topic list",
    flags: { usage: true, sort: "health", internal: internal !== "" },
  });
  return (
    <>
      <Heading title="Topics" />
      <Card
        title="All topics"
        of={topics}
        tools={<Check label="Internal ones too" {...bind("internal")} />}
      >
        <Table
          rows={topics.rows}
          columns={TOPIC_COLUMNS}
          hasFilter
          empty="There is no topic that you may see. kq topic create NAME makes one."
        />
      </Card>
      <CreateTopic onChanged={topics.again} />
      <DeletedTopics onChanged={topics.again} />
    </>
  );
}

const PARTITION_COLUMNS: Column<Partition>[] = [
  column("Partition", (row) => `${row.partition}`),
  column(
    "Leader",
    (row) => row.leader,
    ({ leader }) =>
      leader < 0
        ? <Badge tone="bad">none</Badge>
        : <Named on="brokers" name={leader} />,
  ),
  column(
    "Replicas",
    (row) => row.isr.length,
    ({ replicas, isr, leader }) =>
      replicas.map((id) =>
        leader >= 0 && isr.includes(id)
          ? <Badge key={id} tone="good">{id}</Badge>
          : <Badge key={id} tone="warn">{id}: not in sync</Badge>
      ),
  ),
  figure("First offset", (row) => row.earliestOffset, digits),
  figure("End offset", (row) => row.latestOffset, digits),
];

const READ_TABS = ["Partitions", "Consumers", "Events", "Settings"];
const WRITE_TABS = ["Produce", "Purge or delete"];

function Topic({ name, tab: wanted }: { name: string; tab?: string }) {
  const tabs = [...READ_TABS, ...useVisit().mayWrite ? WRITE_TABS : []];
  const tab = tabs.find((each) => each === wanted) ?? tabs[0];
  const described = useCall<{ partitions: readonly Partition[] }>({
    command: "topic describe",
    args: [name],
  });
  const [revision, setRevision] = useState(0);
  const refresh = () => {
    described.again();
    setRevision(revision + 1);
  };
  const partitions = described.rows[0]?.partitions ?? [];
  const kept = partitions.map((each) =>
    (each.latestOffset ?? NaN) - (each.earliestOffset ?? NaN)
  );
  return (
    <>
      <Heading title={name} within="Topics">
        <a class="button primary" href={link("messages", { topic: name })}>
          Browse messages
        </a>
      </Heading>
      <TopicSummary key={revision} name={name} />
      <nav class="tabs" aria-label="Views of the topic">
        {tabs.map((each) => (
          <a
            key={each}
            href={link("topics", { name, tab: each })}
            aria-current={each === tab ? "page" : undefined}
          >
            {each}
          </a>
        ))}
      </nav>
      {tab === "Partitions" && (
        <Card
          title="Partitions"
          // A topic that could not be described has a row without partitions.
          of={partitions.length > 0 ? described : { ...described, rows: [] }}
        >
          <Tiles
            of={{
              "Partitions": count(partitions.length),
              "Replicas of each": count(partitions[0]?.replicas.length),
              "Offsets kept": kept.some(Number.isNaN)
                ? "unknown"
                : count(sum(kept)),
            }}
          />
          <Table
            rows={partitions}
            columns={PARTITION_COLUMNS}
            empty="It has no partitions."
          />
        </Card>
      )}
      {tab === "Consumers" && (
        <GroupList title="Groups that read it" topic={name} />
      )}
      {tab === "Events" && <EventList filter={{ topic: name }} />}
      {tab === "Settings" && (
        <>
          <Configs key={revision} type="topic" name={name} />
          <ConfigureTopic name={name} onChanged={refresh} />
          <AddPartitions name={name} onChanged={refresh} />
        </>
      )}
      {tab === "Produce" && (
        <ProduceRecord name={name} onChanged={described.again} />
      )}
      {tab === "Purge or delete" && (
        <>
          <PurgeTopic name={name} onChanged={described.again} />
          <DeleteTopic name={name} />
        </>
      )}
    </>
  );
}
