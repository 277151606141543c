// What happened, and why: the list of all events, and those of one topic or group.

import type { EventRecord } from "../../core/broker/features/console/rows.ts";
import { count, moment, visible } from "../format.ts";
import { Badge, Heading } from "../parts/basics.tsx";
import { Card } from "../parts/card.tsx";
import { Choice, Field, Form, useFields } from "../parts/form.tsx";
import { type Column, column, Table } from "../parts/table.tsx";
import { link, type Params } from "../place.ts";
import { useCall } from "../use_call.ts";
import { localText, withZone } from "../time.ts";

const AREAS = [
  ["", "everything"],
  ["cluster", "brokers and disks"],
  ["partitions", "leaders and ISRs"],
  ["groups", "groups"],
  ["requests", "requests"],
  ["access", "logins and denials"],
  ["changes", "changes"],
] as const;

export const EVENT_COLUMNS: Column<EventRecord>[] = [
  column(
    "Time",
    (row) => row.time,
    ({ time }) => <time>{moment(Date.parse(time))}</time>,
  ),
  column(
    "Kind",
    (row) => row.kind,
    (row) => <Badge>{visible(row.kind)}</Badge>,
  ),
  column("Subject", (row) => row.subject, subjectCell),
  column("Client", (row) => row.client),
  column("Cause", (row) => row.cause),
  {
    title: "Count",
    kind: "figure",
    value: (row) => row.count,
    cell: (row) => (
      <span title={`Last at ${moment(Date.parse(row.lastTime))}`}>
        {count(row.count)}
      </span>
    ),
  },
];

function subjectCell({ subject, group, topic }: EventRecord) {
  const name = group ?? topic;
  return name === null ? <span class="unbroken">{visible(subject)}</span> : (
    <a
      class="unbroken"
      href={link(group === null ? "topics" : "groups", { name })}
    >
      {visible(subject)}
    </a>
  );
}

export function Events({ params }: { params: Params }) {
  const { kind, since, until, topic, group, client } = params;
  const filter = { kind, since, until, topic, group, client };
  return (
    <>
      <Heading title="Events" />
      <EventList key={JSON.stringify(filter)} filter={filter} hasForm />
    </>
  );
}

/** The newest first. */
export function EventList(
  { filter, hasForm }: { filter: Params; hasForm?: boolean },
) {
  const events = useCall<EventRecord>({
    command: "cluster events",
    flags: {
      ...filter,
      since: filter.since && withZone(filter.since),
      until: filter.until && withZone(filter.until),
    },
  });
  return (
    <Card
      title="Recent events"
      of={events}
      controls={hasForm ? { since: "Since", until: "Until" } : {}}
      form={hasForm && <Search filter={filter} />}
    >
      <Table
        rows={events.rows.toReversed()}
        columns={EVENT_COLUMNS}
        empty="No events."
      />
    </Card>
  );
}

function Search({ filter }: { filter: Params }) {
  const {
    kind = "",
    since = "",
    until = "",
    topic = "",
    group = "",
    client = "",
  } = filter;
  const [values, bind] = useFields({
    kind,
    since: localText(since),
    until: localText(until),
    topic,
    group,
    client,
  });
  const submit = () =>
    location.hash = link("events", {
      ...values,
      since: withZone(values.since),
      until: withZone(values.until),
    });
  return (
    <Form onSubmit={submit}>
      <Choice label="About" of={AREAS} {...bind("kind")} />
      <Field
        label="Since"
        placeholder="2h"
        {...bind("since")}
      />
      <Field label="Until" placeholder="2026-12-17 03:00" {...bind("until")} />
      <Field label="Topic" size="narrow" {...bind("topic")} />
      <Field label="Group" size="narrow" {...bind("group")} />
      <Field label="Client" size="narrow" {...bind("client")} />
      <button type="submit">Search</button>
    </Form>
  );
}
