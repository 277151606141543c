// Serves the numbers of a long-running command to Prometheus.

import type { Address, Host } from "../../platform/host/host.ts";
import { JobTurn } from "../../platform/host/turns.ts";
import { plainReply } from "../../platform/http/http_reply.ts";
import {
  type HttpServer,
  startHttpServer,
} from "../../platform/http/http_server.ts";
import { only } from "../../platform/monitor/mbean.ts";
import {
  kindOf,
  metricsReply,
  metricsText,
} from "../../platform/monitor/prometheus.ts";

export type MetricRow = readonly [
  name: string,
  help: string,
  read: () => number,
];

/** @throws {HostError} If the address cannot be listened on. */
export function startMetricsServer(
  host: Host,
  address: Address,
  rows: readonly MetricRow[],
): Promise<HttpServer> {
  const text = metricsText(rows.map(([name, help, read]) => (
    { name, help, read, kind: kindOf(name), labels: {}, subjects: only(null) }
  )));
  return startHttpServer(host, address, ({ path }) =>
    Promise.resolve(
      path === "/metrics"
        ? metricsReply(text, new JobTurn(host.clock))
        : plainReply(404, "not found; use /metrics"),
    ));
}
