// A coordinator's /metrics, /jolokia, /livez and /readyz. Dashboards know ZooKeeper by
// two sets of names, and both are exported: those of its own provider for Prometheus
// (`znode_count`), and those that jmx_exporter makes of its MBeans
// (`zookeeper_nodecount`).
//
// Source: ZooKeeper documentation, "ZooKeeper Monitor Guide".

import { plainReply } from "../../platform/http/http_reply.ts";
import { expectMethod } from "../../platform/http/http_request.ts";
import type { HttpRoute } from "../../platform/http/http_server.ts";
import { jolokiaRoute } from "../../platform/monitor/jolokia.ts";
import { only, subjects } from "../../platform/monitor/mbean.ts";
import { JobTurn } from "../../platform/host/turns.ts";
import { processSeries } from "../../platform/monitor/process_mbeans.ts";
import {
  mbeanSeries,
  metricsReply,
  metricsText,
  type Naming,
  type Series,
  type SeriesName,
} from "../../platform/monitor/prometheus.ts";
import {
  QUOTA_ERRORS,
  quotaErrorCounts,
  serverFacts,
} from "./monitor_facts.ts";
import { DOMAIN, serverMbeans, TREE } from "./server_mbeans.ts";
import { roleOf, type ServerView } from "./server_view.ts";
import { strimzi } from "../../platform/monitor/kafka_names.ts";
import { certificateRows } from "../../platform/security/tls/certificate_mbeans.ts";
import { quorumRows } from "./quorum_mbeans.ts";

export function monitorRoutes(view: ServerView): HttpRoute {
  const { host: { clock }, program } = view;
  const table = serverMbeans(view);
  const jolokia = jolokiaRoute(table, clock);
  const lasting = [
    ...mbeanSeries(table.rows, exporterNames),
    ...mbeanSeries(
      [
        ...certificateRows(clock, () => view.certificates),
        ...quorumRows(() => view),
      ],
      strimzi.naming,
    ),
    ...program === null ? [] : processSeries(program),
  ];
  return async (request) => {
    if (/^\/jolokia(\/|$)/.test(request.path)) return await jolokia(request);
    expectMethod(request, "GET");
    switch (request.path) {
      case "/metrics":
        return metricsReply(
          metricsText([...providerSeries(view), quotaSeries(view), ...lasting]),
          new JobTurn(clock),
        );
      case "/livez":
        return plainReply(200, "alive");
      case "/readyz":
        return (roleOf(view) ?? "readOnly") === "readOnly"
          ? plainReply(
            503,
            "The server has no leader: most of its ensemble must run and reach each other.",
          )
          : plainReply(200, "ready");
      default:
        return plainReply(
          404,
          "Available paths: /metrics, /jolokia, /livez and /readyz.",
        );
    }
  };
}

const exporterNames: Naming = ({ domain, keys }, attribute) => {
  if (domain !== DOMAIN) return [];
  const replicaId = /^replica\.(\d+)$/.exec(keys.name1 ?? "")?.[1];
  const labels = {
    ...replicaId && { replicaId },
    ...keys.name2 && { memberType: keys.name2 },
  };
  const prefixes = Object.values(keys).includes(TREE) ? ["", `${TREE}_`] : [""];
  return prefixes.map((prefix) => ({
    name: `zookeeper_${prefix}${attribute.name}`.toLowerCase(),
    kind: "untyped",
    labels,
  }));
};

function providerSeries(view: ServerView): Series[] {
  return serverFacts(view).filter(([, value]) => !Number.isNaN(Number(value)))
    .map(([name, value]) => ({
      ...providerName(name),
      help: "As reported by mntr.",
      subjects: only(value),
      read: Number,
    }));
}

function quotaSeries(view: ServerView): Series {
  const counts = new Map(quotaErrorCounts(view));
  return {
    name: QUOTA_ERRORS,
    kind: "untyped",
    help: "Writes that a hard quota has rejected.",
    subjects: subjects(() => [...counts.keys()], {
      key: (namespace) => namespace,
    }),
    read: (namespace) => counts.get(String(namespace))!,
  };
}

function providerName(name: string): SeriesName {
  const [, part, whole] = /^(cnt|sum)_(.*)/.exec(name) ?? [];
  if (part === undefined) return { name, kind: "untyped" };
  return {
    name: whole,
    kind: "summary",
    suffix: part === "cnt" ? "_count" : "_sum",
  };
}
