// A broker's own HTTP addresses:
//
//   /metrics   all that it counts, as Prometheus reads it
//   /livez     whether it still answers
//   /readyz    whether it serves: 503 with the reason where it does not
//
// They answer from the start on, so that one sees why a broker does not serve yet.

import type { HttpAddress } from "../../config/http_listeners.ts";
import type { Host } from "../../host/host.ts";
import { plainAnswer } from "../../http/http_answer.ts";
import {
  type HttpRoute,
  type HttpServer,
  startHttpServer,
} from "../../http/http_server.ts";
import type { Monitored } from "./metrics_routes.ts";

/** @throws {HostError} Where an address cannot be bound; those before it are closed again. */
export async function startMonitorServers(
  host: Host,
  addresses: readonly HttpAddress[],
  monitored: () => Monitored | null,
): Promise<HttpServer[]> {
  let metrics: HttpRoute | null = null;
  const answer: HttpRoute = async (request) => {
    const { path } = request;
    const found = monitored();
    if (path === "/livez") return plainAnswer(200, "alive");
    const obstacle = obstacleOf(found);
    if (path === "/readyz") {
      return obstacle === null
        ? plainAnswer(200, "ready")
        : plainAnswer(503, obstacle);
    }
    if (!/^\/(metrics$|jolokia(\/|$))/.test(path)) {
      return plainAnswer(404, "Here are /metrics, /livez and /readyz.");
    }
    if (found === null) return plainAnswer(503, obstacle!);
    const { metricsRoutes } = await import("./metrics_routes.ts");
    metrics ??= metricsRoutes(found);
    return metrics(request);
  };
  const servers: HttpServer[] = [];
  try {
    for (const address of addresses) {
      servers.push(
        await startHttpServer(host, address, answer, {
          onFault: (error) => monitored()?.broker.trace(`HTTP: ${error}`),
        }),
      );
    }
  } catch (error) {
    for (const server of servers) server.close();
    throw error;
  }
  return servers;
}

/** Why the broker does not serve; `null` where it does. */
function obstacleOf(monitored: Monitored | null): string | null {
  if (monitored === null) {
    return "The broker is opening its logs and joining the cluster.";
  }
  const { cluster } = monitored.broker;
  if (cluster.isFenced) {
    return "The coordinator has not been heard for so long that others may lead.";
  }
  return cluster.image.brokers.has(cluster.brokerId)
    ? null
    : "The broker is not registered in its cluster.";
}
