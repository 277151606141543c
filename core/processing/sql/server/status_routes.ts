// A server's status routes.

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
  const details = {
    metastore: { isHealthy: true },
    kafka: { isHealthy },
    commandRunner: { isHealthy },
  };
  await sendJson(exchange, isHealthy ? 200 : 503, {
    isHealthy,
    details,
    serverState: "READY",
  });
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
