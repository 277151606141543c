// Every port that a kq process can open, and what guards it. `scripts/lint/ports_test.ts` fails
// for code that listens without a row here.
//
// HTTP ports get their Host and Origin checks from the HTTP servers themselves
// (core/platform/http/site_guard.ts), so a new port cannot leave them out.

import { isLoopback } from "../base/ip_network.ts";
import { ConfigError } from "./config_error.ts";

export interface PortRow {
  /** The source files that open it. */
  readonly openedIn: readonly string[];
  /** How the operator closes it to unauthenticated clients. */
  readonly fix: string;
  /** The file with its own `security.strict` check, if it does not call `checkPort`. */
  readonly checkedIn?: string;
}

export const PORTS = {
  "broker listener": {
    openedIn: [
      "core/broker/network/server.ts",
      "core/broker/config/bound_listeners.ts",
    ],
    fix: "use SASL_SSL, or SSL with ssl.client.auth=required",
    checkedIn: "core/platform/config/broker/open_listeners.ts",
  },
  "controller listener": {
    openedIn: [
      "core/broker/kraft/controller_listeners.ts",
      "core/broker/kraft/relay.ts",
    ],
    fix: "use SASL_SSL, or SSL with ssl.client.auth=required",
    checkedIn: "core/platform/config/broker/open_listeners.ts",
  },
  "broker HTTP listener": {
    openedIn: [
      "core/broker/kraft/controller_http.ts",
      "core/broker/monitor/monitor_server.ts",
    ],
    fix: "use https://HOST:PORT in http.listeners",
    checkedIn: "core/platform/config/broker/http_listeners.ts",
  },
  "JMX port": {
    openedIn: ["core/platform/monitor/jmx/jmx_server.ts"],
    fix: "set jmx.password.file and jmx.ssl=true",
    checkedIn: "core/platform/monitor/jmx/jmx_server.ts",
  },
  "coordinator client port": {
    openedIn: [
      "core/ensemble/server/client_service.ts",
      "core/ensemble/coordinator_server.ts",
    ],
    fix: "use secureClientPort",
    checkedIn: "core/ensemble/open_ports.ts",
  },
  "coordinator quorum port": {
    openedIn: [
      "core/ensemble/quorum/peer.ts",
      "core/ensemble/quorum/leader_role.ts",
      "core/ensemble/quorum/election_links.ts",
    ],
    fix: "set sslQuorum=true",
    checkedIn: "core/ensemble/open_ports.ts",
  },
  "coordinator admin server": {
    openedIn: ["core/ensemble/server/admin_server.ts"],
    fix: "set admin.serverAddress=127.0.0.1 or admin.enableServer=false",
  },
  "coordinator metrics provider": {
    openedIn: ["core/ensemble/server/monitor_ports.ts"],
    fix: "set metricsProvider.httpHost=127.0.0.1",
  },
  "schema registry": {
    openedIn: ["core/processing/schemas/registry/registry_server.ts"],
    fix:
      "listen on 127.0.0.1, or connect to the cluster with SASL and serve HTTPS with --keystore",
  },
  "broker's schema registry": {
    openedIn: ["core/processing/schemas/registry/registry_server.ts"],
    fix:
      "add a SASL listener, and use https://HOST:PORT in schema.registry.listeners",
  },
  "REST server": {
    openedIn: ["core/tools/rest/rest_server.ts"],
    fix:
      "listen on 127.0.0.1, or connect to the cluster with SASL and serve HTTPS with --keystore",
  },
  "broker's REST server": {
    openedIn: ["core/broker/features/rest/feature.ts"],
    fix: "add a SASL listener, and use https://HOST:PORT in rest.listeners",
  },
  "SQL server": {
    openedIn: ["commands/sql/server.ts"],
    fix:
      "listen on 127.0.0.1, or connect to the cluster with SASL and serve HTTPS with --keystore",
  },
  "console": {
    openedIn: ["commands/console/console.ts"],
    fix: "it listens on 127.0.0.1 only; use an SSH tunnel",
  },
  "test cluster port reservation": {
    openedIn: [
      "core/tools/test_cluster/ports.ts",
      "core/broker/features/faults/pausable_net.ts",
    ],
    fix: "it listens on 127.0.0.1 only, and closes every connection",
    checkedIn: "core/platform/config/broker/open_listeners.ts",
  },
  "backup metrics port": {
    openedIn: ["core/tools/servers/metrics_server.ts"],
    fix: "use --metrics 127.0.0.1:PORT",
  },
  "capture metrics port": {
    openedIn: ["core/tools/servers/metrics_server.ts"],
    fix: "use --metrics 127.0.0.1:PORT",
  },
  "streams metrics port": {
    openedIn: ["commands/streams/_metrics.ts"],
    fix: "use --metrics 127.0.0.1:PORT",
  },
} as const satisfies Record<string, PortRow>;

export type PortName = keyof typeof PORTS;

interface PortUse {
  readonly host: string;
  readonly port: number;
  /** `cleartext`: clients authenticate, but their passwords are not encrypted. */
  readonly authentication: "none" | "cleartext" | "encrypted";
}

/** Whether a process without a configuration file runs under `security.strict`. */
export function isStrictEnvironment(
  env: (name: string) => string | undefined,
): boolean {
  return !/^(false|0|)$/i.test(env("KQ_SECURITY_STRICT") ?? "");
}

/**
 * Checks a port before it is opened.
 *
 * @returns A warning if the port is open to the network without protection.
 * @throws {ConfigError} Instead of the warning, under `security.strict`.
 */
export function checkPort(
  name: PortName,
  { host, port, authentication }: PortUse,
  isStrict: boolean,
): string | null {
  if (authentication === "encrypted" || isLoopback(host)) return null;
  const risk = authentication === "none"
    ? "clients are not authenticated"
    : "passwords are not encrypted";
  const warning = `the ${name} is open to the network (${
    host || "all addresses"
  }, port ${port}): ${risk}; ${PORTS[name].fix}`;
  if (!isStrict) return warning;
  const key = "security.strict";
  throw new ConfigError(`${key}: ${warning}`, { key });
}

/** How a server's port protects its clients' passwords. */
export function authenticationOf(
  hasLogins: boolean,
  usesTls: boolean,
): PortUse["authentication"] {
  if (!hasLogins) return "none";
  return usesTls ? "encrypted" : "cleartext";
}
