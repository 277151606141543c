// A server's status routes.

import { JobTurn } from "../../../platform/host/turns.ts";
import { only } from "../../../platform/monitor/mbean.ts";
import {
  sendMetrics,
  type Series,
} from "../../../platform/monitor/prometheus.ts";
import { DROP_REASONS } from "../plan/scope.ts";
import { changeSetting } from "../plan/settings.ts";
import type { Entity } from "./entities.ts";
import { type Call, RequestError, type Route, sendJson } from "./requests.ts";

export const STATUS_ROUTES: readonly Route[] = [
  [
    "GET",
    /^\/$/,
    ({ exchange }) => sendJson(exchange, 307, {}, { location: "/info" }),
  ],
  ["GET", /^\/info$/, ({ facts, engine }) => ({
    KsqlServerInfo: {
      version: facts.version,
      kafkaClusterId: facts.clusterId,
      ksqlServiceId: engine.world.serviceId,
      serverStatus: "RUNNING",
    },
  })],
  ["GET", /^\/healthcheck$/, health],
  ["GET", /^\/metrics$/, metrics],
  ["GET", /^\/status$/, ({ engine }) => ({
    commandStatuses: Object.fromEntries(
      engine.outcomes.filter(({ key }) => key !== "").map((
        { key, status },
      ) => [key, status]),
    ),
  })],
  ["GET", /^\/status\/(.+)$/, commandStatus],
  ["GET", /^\/clusterStatus$/, clusterStatus],
  [
    "GET",
    /^\/v1\/metadata$/,
    (call) => ({ version: call.facts.version, clusterId: identity(call) }),
  ],
  ["GET", /^\/v1\/metadata\/id$/, identity],
  ["GET", /^\/is_valid_property\/(.+)$/, (_call, name) => {
    changeSetting(new Map(), { name, value: null });
    return true;
  }],
];

async function health({ engine, exchange }: Call): Promise<void> {
  const isHealthy = await engine.world.cluster.offsets(
    engine.commandTopic,
    "latest",
  ).then(() => true, () => false);
  // Only counts, because this route needs no authentication.
  const states = [...engine.catalogFor().queries.values()].map((query) =>
    engine.queries.stateOf(query)
  );
  const failed = states.filter((state) => state === "ERROR").length;
  const paused = states.filter((state) => state === "PAUSED").length;
  const details = {
    metastore: { isHealthy: true },
    kafka: { isHealthy },
    commandRunner: { isHealthy },
    queries: { isHealthy: failed === 0, failed, paused },
  };
  // A failed query keeps the status 200: a probe must not take down the servers that can fix it.
  await sendJson(exchange, isHealthy ? 200 : 503, {
    isHealthy: isHealthy && failed === 0,
    details,
    serverState: "READY",
  });
}

async function metrics({ engine, exchange, facts }: Call): Promise<void> {
  const { queries, world } = engine;
  const series = [...engine.catalogFor().queries.values()].flatMap((query) =>
    ["RUNNING", "PAUSED", "ERROR"].map((state): Series => ({
      name: "kq_sql_query_state",
      kind: "gauge",
      labels: { query: query.id, state },
      help: "1 if the persistent query is in this state",
      subjects: only(null),
      read: () => Number(queries.stateOf(query) === state),
    }))
  );
  series.push({
    name: "kq_sql_skipped_records_total",
    kind: "counter",
    help:
      "Records that queries have skipped because they did not fit the columns",
    subjects: only(null),
    read: () => queries.log.skippedCount,
  });
  for (const { id } of engine.catalogFor().queries.values()) {
    for (const [reason, text] of Object.entries(DROP_REASONS)) {
      series.push({
        name: "kq_sql_dropped_rows_total",
        kind: "counter",
        labels: { query: id, reason },
        help: "Rows that the persistent query has dropped on this server",
        subjects: only(null),
        read: () => queries.dropsOf(id).get(text) ?? 0,
      });
    }
  }
  for (const { id } of engine.catalogFor().queries.values()) {
    series.push({
      name: "kq_sql_failed_expressions_total",
      kind: "counter",
      labels: { query: id },
      help:
        "Expressions of the persistent query that have failed on this server, and gave NULL",
      subjects: only(null),
      read: () => queries.failedCountOf(id),
    });
  }
  series.push(...facts.series ?? []);
  await sendMetrics(exchange, series, new JobTurn(world.clock));
}

function commandStatus({ engine }: Call, id: string): Entity {
  const found = engine.outcomes.findLast(({ key }) =>
    key === id || key.replaceAll("`", "") === id
  );
  if (found === undefined) {
    throw new RequestError(`there is no command ${id}`, 40400);
  }
  const { status, message, queryId } = found;
  return { status, message, queryId };
}

/** Servers do not know each other: each serves all keys. */
function clusterStatus({ exchange, engine }: Call): Entity {
  const nowMs = engine.world.clock.wallMs();
  const own = {
    hostAlive: true,
    lastStatusUpdateMs: nowMs,
    activeStandbyPerQuery: {},
    hostStoreLags: { stateStoreLags: {}, updateTimeMs: nowMs },
  };
  return { clusterStatus: { [exchange.header("host") ?? ""]: own } };
}

function identity({ facts, engine }: Call): Entity {
  const clusters = {
    "kafka-cluster": facts.clusterId,
    "ksql-cluster": engine.world.serviceId,
  };
  return { scope: { path: [], clusters }, id: "" };
}
