// The brokers with their load, disks and certificates; a single broker also with its
// settings.

import type {
  BrokerRow,
  CertificateRow,
  DirectoryRow,
  EventRecord,
} from "../../core/broker/features/console/rows.ts";
import {
  byteRate,
  bytes,
  duration,
  millis,
  moment,
  percent,
  visible,
} from "../format.ts";
import { Badge, Heading, Meter, Named, Warning } from "../parts/basics.tsx";
import { Card } from "../parts/card.tsx";
import { Configs } from "../parts/configs.tsx";
import { type Column, column, figure, Table } from "../parts/table.tsx";
import type { Params } from "../place.ts";
import { useCall } from "../use_call.ts";

type Of<T> = T & { readonly id: number };

const BROKER = column<Of<unknown>>(
  "Broker",
  (row) => `${row.id}`,
  (row) => <Named on="brokers" name={row.id} />,
);

/** What an operator has done to a broker. */
export function marksOf(row: BrokerRow): string[] {
  return [
    ...row.isDrained ? ["drained"] : [],
    ...row.isInMaintenance ? ["in maintenance"] : [],
    ...row.isRemoved ? ["removed"] : [],
  ];
}

export function reportsLoad({ version }: BrokerRow): boolean {
  return version !== null;
}

export function NoLoad() {
  return (
    <p class="notes">
      Only kq brokers report their load, disks and certificates, and only to
      users with the Describe permission on the cluster.
    </p>
  );
}

function stateOf({ state, address, isResponding }: BrokerRow): string {
  if (state === "away") return "offline";
  return address && !isResponding ? "not responding" : state;
}

const BROKER_COLUMNS: Column<BrokerRow>[] = [
  BROKER,
  column(
    "State",
    (row) => row.state,
    (row) => (
      <Badge
        tone={row.state === "away" || !row.isResponding && row.address
          ? "bad"
          : row.state === "gone" ||
              row.problems.length + marksOf(row).length > 0
          ? "warn"
          : "good"}
      >
        {[stateOf(row), ...marksOf(row)].join(
          ", ",
        )}
      </Badge>
    ),
  ),
  column(
    "Address",
    ({ address, rack }) => rack ? `${address} (${rack})` : address,
  ),
  column("Version", (row) => row.version),
  figure(
    "Uptime",
    ({ startTimeMs }) => startTimeMs && (Date.now() - startTimeMs) / 1000,
    duration,
  ),
  figure("Leads", (row) => row.leaderCount),
  figure("Replicas", (row) => row.replicaCount),
  figure("Busy", (row) => row.busyShare, percent),
  figure("Bytes in", (row) => row.bytesInPerSecond, byteRate),
  figure("Bytes out", (row) => row.bytesOutPerSecond, byteRate),
  figure("Produce, p99", (row) => row.produceP99Ms, millis),
  figure("Memory", (row) => row.residentBytes, bytes),
];

const usedShare = ({ freeBytes, totalBytes }: DirectoryRow) =>
  totalBytes ? 1 - (freeBytes ?? 0) / totalBytes : null;

const DIRECTORY_COLUMNS: Column<Of<DirectoryRow>>[] = [
  BROKER,
  column("Path", (row) => row.path),
  column(
    "Disk used",
    usedShare,
    (row) => (
      <Meter share={usedShare(row) ?? 0}>{percent(usedShare(row))}</Meter>
    ),
  ),
  figure("Free", (row) => row.freeBytes, bytes),
  figure("Full in", (row) => row.fullInSeconds, duration),
];

const CERTIFICATE_COLUMNS: Column<Of<CertificateRow>>[] = [
  BROKER,
  column("Listener", (row) => row.listener),
  column("Subject", (row) => row.subject),
  figure("Ends", (row) => row.notAfterMs, moment),
  figure(
    "Time left",
    (row) => Math.max(0, row.notAfterMs - Date.now()) / 1000,
    duration,
  ),
];

export function Brokers({ params: { name } }: { params: Params }) {
  const brokers = useCall<BrokerRow>({
    command: "broker list",
    flags: { all: true },
  });
  const rows = brokers.rows.filter(({ id }) => !name || `${id}` === name);
  const each = <T,>(parts: (row: BrokerRow) => readonly T[]) =>
    rows.flatMap((row) => parts(row).map((part) => ({ ...part, id: row.id })));
  const problems = rows.flatMap(({ id, problems }) =>
    problems.map((text) => `Broker ${id}: ${text}`)
  );
  return (
    <>
      {name
        ? <Heading title={`Broker ${name}`} within="Brokers" />
        : <Heading title="Brokers" />}
      <Card title="Load" of={brokers} output="yaml">
        {problems.map((text) => <Warning key={text}>{text}</Warning>)}
        {rows.some((row) => row.isResponding && !reportsLoad(row)) &&
          <NoLoad />}
        <Table
          rows={rows}
          columns={BROKER_COLUMNS}
          empty="There is no such broker."
        />
        <header>
          <h2>Log directories</h2>
        </header>
        <Table
          rows={each((row) => row.directories)}
          columns={DIRECTORY_COLUMNS}
          empty="No broker reports a log directory."
        />
        <header>
          <h2>Certificates</h2>
        </header>
        <Table
          rows={each((row) => row.certificates)}
          columns={CERTIFICATE_COLUMNS}
          empty="No broker reports a TLS listener."
        />
      </Card>
      {name && rows[0] && !rows[0].isResponding && <Offline of={rows[0]} />}
      {name && rows[0]?.isResponding && <Configs type="broker" name={name} />}
    </>
  );
}

/** Since when a broker is offline, why, and what to do. */
function Offline({ of: { id, state, address } }: { of: BrokerRow }) {
  const events = useCall<EventRecord>({
    command: "cluster events",
    flags: {
      kind: "broker-started,broker-reachable,broker-stopped,broker-unreachable",
    },
  });
  // A broker that is still registered has not left the cluster in this outage.
  const kinds = [
    "broker-unreachable",
    ...address === null ? ["broker-stopped"] : [],
  ];
  const latest = events.rows.filter(({ broker }) => broker === id)
    .toSorted((a, b) => a.lastTime.localeCompare(b.lastTime)).at(-1);
  const last = latest && kinds.includes(latest.kind) ? latest : undefined;
  return (
    // The command fails for the events of this very broker.
    <Card
      title="Offline"
      of={{ ...events, notes: [] }}
      outcome={
        <p class="diagnosis">
          <strong>
            {last
              ? `At ${moment(Date.parse(last.lastTime))}, ${last.kind}: ${
                visible(last.cause)
              }.`
              : events.exitCode !== null &&
                "When and why it stopped is unknown: no broker that responds has reported this outage."}
          </strong>{" "}
          {state === "gone"
            ? "It holds no replicas."
            : "Its replicas catch up when it is back."}{" "}
          Check its machine, read the end of its log, and start it. If it is
          lost for good, preview its removal with{" "}
          <code>kq broker remove {id} --dry-run</code>.
        </p>
      }
    />
  );
}
