// The settings for monitoring a server.

import type { ConfigRows } from "./row.ts";
import type { RowValues } from "./table.ts";

/** Of brokers and of coordinators. */
const monitorRows = {
  "jmx.access.file": {
    type: "string",
    default: null,
    doc:
      "The users of jmx.password.file that may connect, as USER readonly on each line; if unset, all. Specific to kq.",
  },
  "jmx.advertised.host": {
    type: "string",
    default: null,
    doc: "Host name advertised to JMX clients; if unset, the address they " +
      "connected to. Specific to kq.",
  },
  "jmx.host": {
    type: "string",
    default: "127.0.0.1",
    doc: "Address that JMX listens on. Remote access requires " +
      "jmx.password.file and jmx.ssl. Specific to kq.",
  },
  "jmx.password.file": {
    type: "string",
    default: null,
    doc: "JMX users, as USER PASSWORD on each line. Specific to kq.",
  },
  "jmx.port": {
    type: "int",
    default: null,
    min: 0,
    max: 65_535,
    doc: "JMX port; if unset, the JMX_PORT variable, or JMX is off. Specific " +
      "to kq.",
  },
  "jmx.ssl": {
    type: "boolean",
    default: false,
    doc: "Whether JMX uses TLS, with the server's keystore. Specific to kq.",
  },
  "log.format": {
    type: "string",
    default: "text",
    oneOf: ["text", "json"],
    doc: "Format of the server's log messages. Specific to kq.",
  },
  "log.level": {
    type: "string",
    default: "info",
    doc: "Log level: error, warn, info or debug, and comma-separated " +
      "LOGGER=LEVEL. Specific to kq.",
  },
} as const satisfies ConfigRows;

export type MonitorConfig = RowValues<typeof monitorRows>;

export const brokerRowsMonitor = {
  ...monitorRows,
  "otel.sample.every": {
    type: "int",
    default: 0,
    min: 0,
    dynamic: "cluster-wide",
    doc: "With OTEL_DENO=true, also trace one in this many requests that are " +
      "not slow; 0 for none. Specific to kq.",
  },
  "otel.slow.ms": {
    type: "int",
    default: 100,
    min: 0,
    dynamic: "cluster-wide",
    doc: "With OTEL_DENO=true, trace requests that take at least this long. " +
      "Specific to kq.",
  },
} as const satisfies ConfigRows;

export const coordinatorRowsMonitor = {
  ...monitorRows,
  "http.host.names": {
    type: "list",
    default: [],
    doc:
      "Host names under which the HTTP ports may be requested, besides IP addresses, localhost and the server's own name. Specific to kq.",
  },
  "metricsProvider.className": {
    type: "class",
    default: null,
    doc: "A name containing prometheus, such as ZooKeeper's " +
      "PrometheusMetricsProvider, serves /metrics on its own port.",
  },
  "metricsProvider.httpHost": {
    type: "string",
    default: "0.0.0.0",
    doc:
      "Address that the metrics provider listens on. Without a zoo.cfg, the default is 127.0.0.1.",
  },
  "metricsProvider.httpPort": {
    type: "int",
    default: 7000,
    min: 0,
    max: 65_535,
    doc: "Port of the metrics provider.",
  },
} as const satisfies ConfigRows;
