// MBeans for a broker's connections and utilization. One event loop does the work of
// Kafka's acceptors, network threads and request handlers; it is reported as the only
// processor, number 0.
//
// Source: Kafka documentation, "Monitoring"; KIP-511 (clients' software).

import type { ListenerMetrics } from "../../platform/metrics/broker_metrics.ts";
import { Meter } from "../../platform/metrics/meter.ts";
import {
  type MbeanRow,
  only,
  type Rates,
  Rows,
  subjects,
  sumOf,
} from "../../platform/monitor/mbean.ts";
import { quotedIfOdd } from "../../platform/monitor/object_name.ts";
import type { Broker } from "../api/broker.ts";
import type { ClientConnection } from "../api/context.ts";

const SOCKETS = "kafka.server:type=socket-server-metrics";

/** Each is exported as `…-total` and as `…-rate`. */
const LISTENER_METERS = Object.entries(
  {
    "connection-creation": "opened",
    "connection-close": "closed",
    "request": "requests",
    "response": "responses",
    "incoming-byte": "bytesIn",
    "outgoing-byte": "bytesOut",
    "successful-authentication": "logins",
    "failed-authentication": "failedLogins",
  } as const,
);

export function networkRows(broker: Broker): MbeanRow[] {
  return [
    ...loopRows(broker),
    ...listenerRows(broker),
    ...softwareRows(broker),
  ];
}

function loopRows(
  { metrics, workers, monitoring: { parts } }: Broker,
): MbeanRow[] {
  const idleShare = () => idleOf(metrics.busy).oneMinuteRate;
  return [
    ...new Rows("kafka.server:type=KafkaRequestHandlerPool", only(metrics.busy))
      .meters(
        "percent",
        { RequestHandlerAvgIdlePercent: idleOf },
        "NANOSECONDS",
      ),
    ...new Rows("kafka.network:type=SocketServer", only(null)).gauges({
      double: { NetworkProcessorAvgIdlePercent: idleShare },
      long: { MemoryPoolUsed: () => parts.memory().bufferedBytes },
    }),
    ...new Rows(
      "kafka.network:type=Processor",
      subjects(() => [0], { networkProcessor: Number }),
    )
      .gauges({ double: { IdlePercent: idleShare } }),
    ...new Rows("kafka.network:type=RequestChannel", only(null)).gauges({
      int: {
        // Requests are served as they are read; only their jobs for worker threads queue.
        RequestQueueSize: () => workers.queuedCount,
        ResponseQueueSize: () =>
          sumOf(parts.connections(), (each) => each.queuedResponseCount),
      },
    }),
    ...new Rows("kq:type=WorkerPool", only(null)).plain({
      long: {
        ThreadCount: () => workers.threadCount,
        JobsTotal: () => workers.totals.jobs,
        ThreadFailuresTotal: () => workers.totals.deaths,
      },
      double: { BusySecondsTotal: () => workers.totals.busyMs / 1000 },
    }),
    ...new Rows("kq:type=Network", only(null)).plain({
      long: {
        RefusedConnectionsTotal: () => metrics.connectionsRejected,
        MalformedRequestsTotal: () => metrics.malformedRequests,
      },
    }),
  ];
}

/** Counts nanoseconds, as Kafka's does. Alerts read the mean, so it also covers only the last minute. */
function idleOf(busy: Meter): Rates {
  const rest = (share: number) => Math.max(0, 1 - share);
  return {
    count: Math.round(Math.max(0, busy.seconds - busy.count) * 1e9),
    meanRate: rest(busy.oneMinuteRate),
    oneMinuteRate: rest(busy.oneMinuteRate),
    fiveMinuteRate: rest(busy.fiveMinuteRate),
    fifteenMinuteRate: rest(busy.fifteenMinuteRate),
  };
}

function listenerRows({ metrics }: Broker): MbeanRow[] {
  const all = () => metrics.listeners.values();
  const listener = ({ name }: ListenerMetrics) => name;
  const meters = LISTENER_METERS.flatMap(([name, field]) => [
    [`${name}-total`, (each: ListenerMetrics) => each[field].count] as const,
    [
      `${name}-rate`,
      (each: ListenerMetrics) => each[field].oneMinuteRate,
    ] as const,
  ]);
  // A connection over the limit is rejected, so accepting never blocks.
  const never = new Meter();
  return [
    ...new Rows(SOCKETS, subjects(all, { listener, networkProcessor: () => 0 }))
      .plain({
        double: {
          "connection-count": ({ opened, closed }) =>
            opened.count - closed.count,
          ...Object.fromEntries(meters),
        },
      }),
    ...new Rows("kafka.network:type=Acceptor", subjects(all, { listener }))
      .meters(
        "blocked time",
        { AcceptorBlockedPercent: () => never },
        "NANOSECONDS",
      ),
  ];
}

function softwareRows({ monitoring: { parts } }: Broker): Iterable<MbeanRow> {
  const all = () => {
    const kinds = Array.from(
      parts.connections(),
      ({ attachment, listenerName }) => {
        const client = attachment as ClientConnection | null;
        return [
          client?.clientSoftwareName || "unknown",
          client?.clientSoftwareVersion || "unknown",
          listenerName,
        ];
      },
    );
    return Map.groupBy(kinds, (kind) => kind.join()).values();
  };
  return new Rows(
    SOCKETS,
    subjects(all, {
      clientSoftwareName: ([[name]]) => quotedIfOdd(name),
      clientSoftwareVersion: ([[, version]]) => quotedIfOdd(version),
      listener: ([[, , listener]]) => listener,
      networkProcessor: () => 0,
    }),
  ).plain({ int: { connections: (same) => same.length } });
}
