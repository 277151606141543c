// The cluster overview: problems in plain sentences, traffic, and lagging groups.

import { useMemo, useRef, useState } from "preact/hooks";
import type {
  BrokerRow,
  EventRecord,
  LoadRow,
} from "../../core/broker/features/console/rows.ts";
import {
  byteRate,
  bytes,
  count,
  duration,
  millis,
  percent,
  rate,
  visible,
} from "../format.ts";
import { Heading, Tiles } from "../parts/basics.tsx";
import { Card, failureOf } from "../parts/card.tsx";
import { Chart } from "../parts/chart.tsx";
import { Table } from "../parts/table.tsx";
import { link } from "../place.ts";
import { historyGaps, noteTraffic, withHistory } from "../traffic.ts";
import { useCall } from "../use_call.ts";
import {
  byLag,
  GROUP_COLUMNS,
  type GroupRow,
  mayBeBehind,
} from "./group_list.tsx";
import { marksOf, NoLoad, reportsLoad } from "./brokers.tsx";
import { EVENT_COLUMNS } from "./events.tsx";
import { Choice } from "../parts/form.tsx";
import { type Health, type Problem, Verdict } from "./verdict.tsx";

/** A lag is reported if it is above this and has grown for this many samples in a row. */
const LAG_HIGH = 1000;
const LAG_LOOKS = 3;
const GROUPS_SHOWN = 5;
const EVENTS_SHOWN = 4;
/** In seconds. */
const SPANS = [
  ["900", "15 minutes"],
  ["3600", "1 hour"],
  ["21600", "6 hours"],
  ["86400", "24 hours"],
] as const;

/** The newest first. The events of a recovery do not displace each broker's last crash. */
function latestEvents(events: readonly EventRecord[]): EventRecord[] {
  const crashes = events.filter(({ kind }) => kind === "broker-crashed");
  const lastOfEach = new Map(crashes.map((crash) => [crash.subject, crash]));
  const shown = new Set(
    [events, [...lastOfEach.values()]].flatMap((some) =>
      some.slice(-EVENTS_SHOWN)
    ),
  );
  return events.filter((event) => shown.has(event)).reverse();
}

export function Overview() {
  const health = useCall<Health>({
    command: "cluster health",
    flags: { groups: true },
  });
  const brokers = useCall<BrokerRow>({
    command: "broker list",
    flags: { all: true },
  });
  // The most expensive call waits until the first response is shown.
  const groups = useCall<GroupRow>(
    health.exitCode === null
      ? null
      : { command: "group list", flags: { lag: true } },
  );
  const history = useCall<LoadRow>({ command: "broker history" }, "minutely");
  const events = useCall<EventRecord>({
    command: "cluster events",
    flags: { since: "24h", kind: "cluster,leader-changed,partition-offline" },
  });
  const [span, setSpan] = useState("86400");
  const isKq = brokers.rows.some(reportsLoad);
  const behind = byLag(groups.rows).filter(mayBeBehind);
  const others = [
    // The verdict names the brokers that do not respond, and is more recent.
    ...brokers.rows.filter((row) => row.isResponding).flatMap(brokerProblems),
    ...brokers.rows.flatMap(brokerNotes),
    ...useGrowingLags(groups.rows),
  ];
  return (
    <>
      <Heading title="Overview" />
      <Card title="Health" of={health}>
        <Verdict
          health={health.rows[0]}
          others={others}
          failedChecks={[
            ...failureOf(brokers) ? ["the brokers' own reports"] : [],
            ...failureOf(groups) ? ["the lag of groups"] : [],
          ]}
        />
      </Card>
      <Card
        title="Load"
        of={brokers}
        output="wide"
        also={isKq ? [history] : []}
        tools={<Choice label="Period" of={SPANS} value={span} set={setSpan} />}
      >
        <Load
          brokers={brokers.rows}
          history={history.rows}
          events={events.rows}
          spanSeconds={Number(span)}
        />
      </Card>
      {(events.rows.length > 0 || isKq && failureOf(events)) && (
        <Card
          title="Latest cluster events"
          of={{
            ...events,
            notes: events.notes.filter((note) => !note.startsWith("note:")),
          }}
          tools={<a href={link("events")}>All events</a>}
        >
          <Table
            rows={latestEvents(events.rows)}
            columns={EVENT_COLUMNS.filter(({ title }) => title !== "Client")}
            empty=""
          />
        </Card>
      )}
      <Card
        title="Highest lag"
        of={groups}
        tools={behind.length > GROUPS_SHOWN && (
          <a href={link("groups")}>
            {count(behind.length - GROUPS_SHOWN)} more with lag
          </a>
        )}
      >
        <Table
          rows={behind.slice(0, GROUPS_SHOWN)}
          columns={GROUP_COLUMNS}
          empty={groups.exitCode === 0
            ? "No group is behind."
            : "The lag of some groups is unknown."}
        />
      </Card>
    </>
  );
}

function brokerProblems({ id, problems }: BrokerRow): Problem[] {
  return problems.map((text) => ({
    text: `broker ${id}: ${text}`,
    href: link("brokers", { name: `${id}` }),
  }));
}

function brokerNotes(row: BrokerRow): Problem[] {
  const states = [
    ...row.state === "gone" ? ["registered but gone"] : [],
    ...marksOf(row),
  ];
  return states.length === 0 ? [] : [{
    text: `broker ${row.id} is ${states.join(", and ")}`,
    href: link("brokers", { name: `${row.id}` }),
  }];
}

function useGrowingLags(groups: readonly GroupRow[]): Problem[] {
  const seen = useRef(new Map<string, { lag: number; rises: number }>());
  return useMemo(() => {
    seen.current = new Map(
      byLag(groups).filter(mayBeBehind).map(({ group, lag }) => {
        const before = seen.current.get(group);
        const rises = before && lag && lag > before.lag ? before.rises + 1 : 0;
        return [group, { lag: lag ?? 0, rises }];
      }),
    );
    return [...seen.current].filter(([, { lag, rises }]) =>
      lag > LAG_HIGH && rises >= LAG_LOOKS
    )
      .slice(0, GROUPS_SHOWN).map(([name, { lag }]) => ({
        text: `group ${name} is ${count(lag)} offsets behind, and its lag is ` +
          "growing",
        href: link("groups", { name }),
      }));
  }, [groups]);
}

interface LoadProps {
  readonly brokers: readonly BrokerRow[];
  readonly history: readonly LoadRow[];
  readonly events: readonly EventRecord[];
  readonly spanSeconds: number;
}

function Load({ brokers, history, events, spanSeconds }: LoadProps) {
  const recent = useMemo(() => noteTraffic(brokers), [brokers]);
  const { times, bytesIn, bytesOut, recordsIn } = withHistory(history, recent);
  const gaps = historyGaps(history, brokers);
  const marks = events.map(({ time, kind, subject, cause }) => ({
    seconds: Date.parse(time) / 1000,
    text: visible(`${kind} (${subject}): ${cause}`),
  }));
  if (!brokers.some(reportsLoad)) return <NoLoad />;
  const silent = brokers.filter((row) => row.address && !reportsLoad(row));
  const sorted = (figures: (number | null)[]) =>
    figures.filter((each) => each !== null).sort((a, b) => a - b);
  const disks = brokers.flatMap(({ directories }) => directories);
  const [fullInSeconds] = sorted(disks.map((disk) => disk.fullInSeconds));
  return (
    <>
      <Tiles
        of={{
          "Bytes in": byteRate(recent.bytesIn.at(-1)),
          "Bytes out": byteRate(recent.bytesOut.at(-1)),
          "Busiest broker": percent(
            sorted(brokers.map((each) => each.busyShare)).at(-1),
          ),
          "Produce, p99": millis(
            sorted(brokers.map((each) => each.produceP99Ms)).at(-1),
          ),
          "Least free disk": bytes(
            sorted(disks.map((disk) => disk.freeBytes))[0],
          ),
          "Disk full in": fullInSeconds === undefined
            ? "no forecast"
            : duration(fullInSeconds),
        }}
      />
      <div class="charts">
        <Chart
          names={["Bytes in", "Bytes out"]}
          data={[times, bytesIn, bytesOut]}
          text={byteRate}
          marks={marks}
          spanSeconds={spanSeconds}
        />
        <Chart
          names={["Records in"]}
          data={[times, recordsIn]}
          text={rate}
          marks={marks}
          spanSeconds={spanSeconds}
        />
      </div>
      {silent.length > 0 && (
        <p class="empty">
          These figures lack broker{" "}
          {silent.map(({ id }) => id).join(", ")}, which has not reported its
          load.
        </p>
      )}
      {gaps.length > 0 && (
        <p class="empty">
          The charts lack the past traffic of {gaps.join(", and of ")}.
        </p>
      )}
    </>
  );
}
