// Serves an application's metrics to Prometheus, as jmx_exporter names those of Kafka Streams:
//
//   stream-task-metrics, dropped-records-total, task-id=0_1
//     ─► kafka_streams_stream_task_metrics_dropped_records_total{task_id="0_1"}

import type { Address } from "../core/host/host.ts";
import type { HttpServer } from "../core/host/http.ts";
import { serveHttp } from "../core/host/node_http.ts";
import {
  METRICS_TYPE,
  metricsText,
  type Sample,
} from "../core/monitor/prometheus.ts";
import type { StreamsMetric } from "../core/streams/metrics/meters.ts";
import type { Streams } from "../core/streams/runtime/streams.ts";

/** Totals that fall, too. */
const LEVELS = ["restore-remaining-records-total", "cache-size-bytes-total"];

/** @throws {HostError} Where the address cannot be listened on. */
export function serveMetrics(
  address: Address,
  streams: Streams,
): Promise<HttpServer> {
  return serveHttp(address, async (exchange) => {
    const [status, text] = answerTo(exchange.path, streams);
    exchange.begin(status, { "content-type": METRICS_TYPE });
    await exchange.write(text);
    exchange.end();
  });
}

function answerTo(
  path: string,
  streams: Streams,
): [status: number, text: string] {
  const { state } = streams;
  switch (path) {
    case "/metrics":
      return [200, metricsText(streams.metrics().map(sampleOf))];
    case "/readyz":
      return [state === "RUNNING" ? 200 : 503, `${state}\n`];
    default:
      return [404, "there are /metrics and /readyz\n"];
  }
}

function sampleOf({ group, name, tags, value }: StreamsMetric): Sample {
  const plain = (text: string) => text.replaceAll("-", "_");
  return {
    name: plain(`kafka-streams-${group}-${name}`),
    kind: name.endsWith("-total") && !LEVELS.includes(name)
      ? "counter"
      : "gauge",
    labels: Object.fromEntries(
      Object.entries(tags).map(([tag, text]) => [plain(tag), text]),
    ),
    value,
  };
}
