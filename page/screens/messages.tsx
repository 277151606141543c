// Browses, searches, follows and exports a topic's records.

import { Fragment } from "preact";
import { useEffect, useState } from "preact/hooks";
import { count, moment, visible } from "../format.ts";
import { Badge, Heading } from "../parts/basics.tsx";
import { Card } from "../parts/card.tsx";
import { type Payload, PayloadLine, PayloadWhole } from "../parts/payload.tsx";
import { type Column, column, figure, Table } from "../parts/table.tsx";
import { link, type Params } from "../place.ts";
import { TAIL_ROWS, useCall } from "../use_call.ts";
import { callOf, SearchForm, searchOf, startOf } from "./message_search.tsx";
import { Resend } from "./message_resend.tsx";
import { Pages } from "./message_pages.tsx";

export interface Message {
  readonly topic: string;
  readonly partition: number;
  readonly offset: number;
  readonly timestamp: number;
  readonly timestampType: string;
  readonly key: Payload;
  readonly value: Payload;
  readonly headers: readonly {
    readonly key: string;
    readonly value: Payload;
  }[];
}

const TOPICS_OFFERED = 30;
/** A slow registry delays the records by at most this long. */
const SUBJECTS_WAIT_MS = 1000;

const textOf = (payload: Payload) =>
  typeof payload === "string" ? payload : null;

/** Whether it begins with a zero byte and a schema id below 2^24. */
function isFramed(payload: Payload): boolean {
  if (payload === null) return false;
  const start = typeof payload === "string"
    ? payload.slice(0, 5)
    : atob(payload.base64.slice(0, 8));
  return start.length >= 5 && start.startsWith("\0\0") &&
    !start.startsWith("\0\0\0\0\0");
}

const COLUMNS: Column<Message>[] = [
  column(
    "Time",
    (row) => row.timestamp,
    (row) => <time>{moment(row.timestamp)}</time>,
  ),
  figure("Partition", (row) => row.partition),
  figure("Offset", (row) => row.offset),
  column("Key", (row) => textOf(row.key), (row) => (
    <div class="key">
      <PayloadLine of={row.key} />
    </div>
  )),
  {
    title: "Value",
    kind: "rest",
    value: (row) => textOf(row.value),
    cell: (row) => <PayloadLine of={row.value} />,
  },
  figure("Headers", (row) => row.headers.length),
];

export function Messages({ params }: { params: Params }) {
  const subjects = useCall<{ subject: string }>(
    { command: "schema list" },
    "once",
  );
  const [hasWaited, setHasWaited] = useState(false);
  useEffect(() => {
    const timer = setTimeout(() => setHasWaited(true), SUBJECTS_WAIT_MS);
    return () => clearTimeout(timer);
  }, []);
  const encoded = ["key", "value"].filter((part) =>
    subjects.rows.some(({ subject }) => subject === `${params.topic}-${part}`)
  );
  const search = searchOf(params, encoded.length > 0);
  const start = startOf(search);
  const topics = useCall<{ name: string }>({ command: "topic list" }, "once")
    .rows.map(({ name }) => name);
  const found = useCall<Message>(
    subjects.exitCode !== null || hasWaited ? callOf(search) : null,
    start === "live" ? "tail" : "once",
  );
  const isRunning = found.call !== null && found.exitCode === null;
  const rows = found.rows.toSorted((a, b) => a.timestamp - b.timestamp);
  if (start === "live" || start === "end") rows.reverse();
  const tools = (
    <>
      {isRunning && start === "live" && (
        <Badge tone="good">live, keeps the last {count(TAIL_ROWS)}</Badge>
      )}
      {!search.decode && rows.some(({ value }) => isFramed(value)) && (
        <a
          class="button primary"
          href={link("messages", { ...params, decode: "yes" })}
        >
          Decode these records
        </a>
      )}
      {isRunning && <button type="button" onClick={found.stop}>Stop</button>}
      <button
        type="button"
        disabled={rows.length === 0}
        title={`For kq produce TOPIC -i ndjson${
          search.decode &&
          ` --encode ${encoded.length > 1 ? "both" : encoded[0] ?? "value"}`
        }`}
        onClick={() => save(`${search.topic}.ndjson`, found.lines)}
      >
        {search.decode ? "Export decoded ndjson" : "Export as ndjson"}
      </button>
    </>
  );
  return (
    <>
      <Heading title="Messages" />
      <Card
        title="Records"
        of={found}
        output="ndjson"
        tools={tools}
        form={
          <SearchForm
            key={JSON.stringify(search)}
            search={search}
            topics={topics}
            decodeParam={params.decode}
            onSame={found.again}
          />
        }
      >
        <Table
          rows={rows}
          columns={COLUMNS}
          hasFilter={false}
          detail={(row) => (
            <>
              {detailOf(row)}
              <Resend
                topic={row.topic}
                partition={row.partition}
                offset={row.offset}
              />
            </>
          )}
          empty="No record was found."
        />
        {!isRunning && <Pages params={params} rows={found.rows} />}
      </Card>
      {search.topic === "" && (
        <p class="offers">
          {topics.slice(0, TOPICS_OFFERED).map((topic) => (
            <a key={topic} class="button" href={link("messages", { topic })}>
              {topic}
            </a>
          ))}
        </p>
      )}
    </>
  );
}

function detailOf({ key, value, headers, timestamp, timestampType }: Message) {
  const parts = [
    { key: "Key", value: key },
    { key: "Value", value },
    ...headers.map(({ key, value }) => ({ key: `Header ${key}`, value })),
    { key: timestampType, value: `${timestamp}` },
  ];
  return (
    <dl class="record">
      {parts.map(({ key, value }, index) => (
        <Fragment key={index}>
          <dt>{visible(key)}</dt>
          <dd>
            <PayloadWhole of={value} />
          </dd>
        </Fragment>
      ))}
    </dl>
  );
}

/** Saves the lines as `kq consume` printed them. */
function save(name: string, lines: readonly string[]): void {
  const anchor = document.createElement("a");
  anchor.download = name;
  anchor.href = URL.createObjectURL(
    new Blob(lines.map((line) => `${line}\n`), {
      type: "application/x-ndjson",
    }),
  );
  anchor.click();
  setTimeout(() => URL.revokeObjectURL(anchor.href), 10_000);
}

/** One record, whose row opens like those of a search. */
export function OneRecord({ of }: { of: Message }) {
  return <Table rows={[of]} columns={COLUMNS} detail={detailOf} empty="" />;
}
