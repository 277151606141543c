// Browses, searches, follows and exports a topic's records.

import { Fragment } from "preact";
import { useEffect, useLayoutEffect, useState } from "preact/hooks";
import { count, digits, moment, visible } from "../format.ts";
import { Badge, Heading } from "../parts/basics.tsx";
import { Card, Notes } from "../parts/card.tsx";
import { type Payload, PayloadLine, PayloadWhole } from "../parts/payload.tsx";
import { type Column, column, figure, Table } from "../parts/table.tsx";
import { link, type Params } from "../place.ts";
import { TAIL_ROWS, useCall } from "../use_call.ts";
import {
  callOf,
  isDecoding,
  OFFSETS_TOPIC,
  SearchForm,
  searchOf,
  startOf,
  withInstants,
} from "./message_search.tsx";
import { Export } from "./message_export.tsx";
import { Resend } from "./message_resend.tsx";
import {
  coverageOf,
  FULL_NOTE,
  isCutShort,
  NEWEST_ROWS,
  nextOf,
  Pages,
  RESUME_NOTE,
} from "./message_pages.tsx";
import {
  isConverted,
  type Side,
  SIDES,
  useTopicSchemas,
} from "./topic_schemas.ts";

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
  /** The sides that were decoded, if decoding is on. */
  readonly decoded?: readonly Side[];
}

const TOPICS_OFFERED = 30;
/** A slow registry delays the records by at most this long. */
const SUBJECTS_WAIT_MS = 1000;

/** The command counts other things than the badge does, so only its reason is shown. */
const UNDECODED_NOTE = /^left \d+ keys or values undecoded; the first: c/;
const LIMIT_NOTE = /; stopped at \S+, there may be more/;
const SCHEMA_ADVICE = /: pass --schema-registry URL, or --decode none .*/;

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

/** @param encoded The sides that are expected to need decoding. */
function undecodedMark(row: Message, side: Side, encoded: readonly Side[]) {
  const isMissed = row.decoded?.includes(side) === false &&
    row[side] !== null && (encoded.includes(side) || isFramed(row[side]));
  return isMissed && (
    <>
      <Badge tone="bad">not decoded</Badge>
      {" "}
    </>
  );
}

function columnsOf(encoded: readonly Side[]): Column<Message>[] {
  const cell = (row: Message, side: Side) => (
    <>
      {undecodedMark(row, side, encoded)}
      <PayloadLine of={row[side]} />
    </>
  );
  return [
    column(
      "Time",
      (row) => row.timestamp,
      (row) => <time>{moment(row.timestamp)}</time>,
    ),
    figure("Partition", (row) => row.partition, digits),
    figure("Offset", (row) => row.offset, digits),
    column(
      "Key",
      (row) => textOf(row.key),
      (row) => (
        <div class={row.decoded?.includes("key") ? "key long" : "key"}>
          {cell(row, "key")}
        </div>
      ),
    ),
    {
      title: "Value",
      kind: "rest",
      value: (row) => textOf(row.value),
      cell: (row) => cell(row, "value"),
    },
    figure("Headers", (row) => row.headers.length),
  ];
}

export function Messages({ params }: { params: Params }) {
  const url = link("messages", withInstants(params, Date.now()));
  const isShareable = url === link("messages", params);
  useLayoutEffect(() => {
    if (!isShareable) location.replace(url);
  }, [isShareable]);
  return isShareable ? <Records params={params} /> : null;
}

function Records({ params }: { params: Params }) {
  const schemas = useTopicSchemas(params.topic?.trim() ?? "");
  const [hasWaited, setHasWaited] = useState(false);
  useEffect(() => {
    const timer = setTimeout(() => setHasWaited(true), SUBJECTS_WAIT_MS);
    return () => clearTimeout(timer);
  }, []);
  const search = searchOf(params, schemas.sides.length > 0);
  const searchKey = JSON.stringify(search);
  const [exported, setExported] = useState({ searchKey, note: "" });
  const start = startOf(search);
  const topics = useCall<{ name: string }>({ command: "topic list" });
  const names = topics.rows.map(({ name }) => name);
  const found = useCall<Message>(
    !schemas.isLoading || hasWaited ? callOf(search) : null,
    start === "live" ? "tail" : "once",
  );
  const again = (): void => {
    found.again();
    void schemas.refresh();
  };
  const isRunning = found.call !== null && found.exitCode === null;
  // The other searches are merged by the command.
  const rows = start === "live" || start === "end"
    ? found.rows.toSorted((a, b) => a.timestamp - b.timestamp).reverse()
    : found.rows;
  const encoded = SIDES.filter((side) =>
    (search[`${side}Type`]
      ? isConverted(search[`${side}Type`])
      : schemas.sides.includes(side)) ||
    search.topic === OFFSETS_TOPIC ||
    rows.some(({ decoded }) => decoded?.includes(side))
  );
  const next = nextOf(search, found);
  // A full page that has a next one is not a failure.
  const exitCode = next && isCutShort(found) ? 0 : found.exitCode;
  const isInterrupted = start === "live" && isRunning && found.endsWithNote;
  const hasRecovered = useIsReadable(
    isInterrupted ? search.topic.trim() : null,
  );
  const isLastPage = start !== "end" && start !== "live" && !next &&
    !isCutShort(found);
  const notes = [
    ...found.notes.filter((note) =>
      !RESUME_NOTE.test(note) && !(hasRecovered && note.startsWith("waiting"))
    )
      .map((note) => isLastPage ? note.replace(LIMIT_NOTE, "") : note).map((
        note,
      ) =>
        next && FULL_NOTE.test(note)
          ? "This page is full at 50 MB."
          : note.replace(UNDECODED_NOTE, "C").replace(SCHEMA_ADVICE, ".")
      ),
    exitCode === 0 && (next || !found.isStopped) &&
    coverageOf(search, found.rows, next !== undefined),
    exported.searchKey === searchKey && exported.note,
  ].filter((note): note is string => Boolean(note));
  const undecodedCount =
    rows.filter((row) =>
      SIDES.some((side) => undecodedMark(row, side, encoded))
    ).length;
  const isWaiting = found.isStale || isInterrupted && !hasRecovered;
  const tools = (
    <>
      {start === "live" && (isRunning || rows.length >= TAIL_ROWS) && (
        <Badge tone={!isRunning ? "plain" : isWaiting ? "warn" : "good"}>
          {isRunning && (isWaiting ? "waiting, " : "live, ")}
          keeps the last {count(TAIL_ROWS)}
        </Badge>
      )}
      {undecodedCount > 0 && (
        <Badge tone="bad">{count(undecodedCount)} not decoded</Badge>
      )}
      {!isDecoding(search) &&
        rows.some(({ key, value }) => isFramed(key) || isFramed(value)) && (
        <a
          class="button primary"
          href={link("messages", { ...params, decode: "yes" })}
        >
          Decode these records
        </a>
      )}
      {found.notes.some((note) => SCHEMA_ADVICE.test(note)) && (
        <a
          class="button"
          href={link("messages", { ...params, decode: "no", raw: "yes" })}
        >
          Search the stored bytes
        </a>
      )}
      {isRunning && <button type="button" onClick={found.stop}>Stop</button>}
      {found.call !== null && (
        <Export
          key={searchKey}
          search={search}
          listed={found.rows}
          isWhole={found.exitCode === 0 && !isCutShort(found) &&
            !search.resume &&
            !found.notes.some((note) => LIMIT_NOTE.test(note))}
          sides={schemas.sides}
          onNote={(note) => setExported({ searchKey, note })}
        />
      )}
    </>
  );
  return (
    <>
      <Heading title="Messages" />
      <Card
        title="Records"
        of={{ ...found, notes, exitCode, again }}
        canRefresh={start !== "live"}
        output="ndjson"
        tools={tools}
        form={
          <SearchForm
            key={searchKey}
            search={search}
            topics={names}
            decodeParam={params.decode}
            onSame={again}
          />
        }
      >
        <Table
          rows={rows}
          columns={columnsOf(encoded)}
          hasFilter={false}
          partRows={start === "live"
            ? undefined
            : start === "end"
            ? NEWEST_ROWS
            : Infinity}
          detail={(row) => (
            <>
              {detailOf(row, encoded)}
              <Resend
                topic={row.topic}
                partition={row.partition}
                offset={row.offset}
              />
            </>
          )}
          empty={found.isStopped || next
            ? "No record was found so far."
            : "No record was found."}
        />
        {!isRunning && <Pages params={params} rows={rows} next={next} />}
      </Card>
      {search.topic === "" && <Notes of={topics} />}
      {search.topic === "" && (
        <p class="offers">
          {names.slice(0, TOPICS_OFFERED).map((topic) => (
            <a key={topic} class="button" href={link("messages", { topic })}>
              {topic}
            </a>
          ))}
          {names.length > TOPICS_OFFERED && (
            <a href={link("topics")}>
              and {count(names.length - TOPICS_OFFERED)} more
            </a>
          )}
        </p>
      )}
    </>
  );
}

/** Whether all partitions of a topic can be read. After an outage, a quiet topic's live view prints nothing that shows it. */
function useIsReadable(topic: string | null): boolean {
  const { rows, exitCode, isStale } = useCall<
    { partitions: readonly { latestOffset?: number | null }[] }
  >(
    topic === null ? null : { command: "topic describe", args: [topic] },
  );
  return exitCode === 0 && !isStale &&
    rows[0].partitions.every(({ latestOffset }) =>
      typeof latestOffset === "number"
    );
}

function detailOf(row: Message, encoded: readonly Side[] = []) {
  const { headers, timestamp, timestampType } = row;
  const parts: { key: string; value: Payload; side?: Side }[] = [
    { key: "Key", value: row.key, side: "key" },
    { key: "Value", value: row.value, side: "value" },
    ...headers.map(({ key, value }) => ({ key: `Header ${key}`, value })),
    { key: timestampType, value: `${timestamp}` },
  ];
  return (
    <dl class="record">
      {parts.map(({ key, value, side }, index) => (
        <Fragment key={index}>
          <dt>
            {visible(key)} {side && undecodedMark(row, side, encoded)}
            {side && row.decoded?.includes(side) && <Badge>decoded</Badge>}
          </dt>
          <dd>
            <PayloadWhole of={value} />
          </dd>
        </Fragment>
      ))}
    </dl>
  );
}

/** One record, whose row opens like those of a search. */
export function OneRecord({ of }: { of: Message }) {
  return (
    <Table rows={[of]} columns={columnsOf([])} detail={detailOf} empty="" />
  );
}
