// kq registry start

import { untilInterrupted } from "../../core/tools/connection/wait_reporter.ts";
import { connectionFlags } from "../../core/tools/cli/args/flags.ts";
import { command } from "../../core/tools/cli/command.ts";
import { clientConfig } from "../../core/tools/cli/connection.ts";
import {
  authenticationOf,
  checkPort,
  isStrictEnvironment,
} from "../../core/platform/config/ports.ts";
import {
  type RegistryUser,
  respondFrom,
  serveRegistry,
} from "../../core/processing/schemas/registry/registry_server.ts";
import { TopicRegistry } from "../../core/processing/sql/registry/topic_registry.ts";
import { SqlTopics } from "../../core/tools/sql_shell/topics.ts";
import {
  anonymousFlags,
  certificateSeries,
  hostNameFlags,
  httpsFlags,
  listenAddress,
  loginsOf,
  servedKeys,
  userMechanismFlags,
} from "../../core/tools/servers/rest_server.ts";
import { printable } from "../../core/tools/cli/formats/rows.ts";
import { logAudit } from "../../core/platform/logging/audit.ts";
import { withLog } from "../../core/tools/servers/server_monitoring.ts";
import type { HttpExchange } from "../../core/platform/host/http.ts";
import { type Logger, WARN } from "../../core/platform/logging/logger.ts";
import { JobTurn } from "../../core/platform/host/turns.ts";
import { sendMetrics } from "../../core/platform/monitor/prometheus.ts";

export default command({
  details: `
    Stores schemas in the topic _schemas of any Kafka cluster. If it connects with SCRAM or PLAIN, clients
    authenticate as users of the cluster, and changes require the cluster's ACLs. With other
    credentials, it needs --anonymous.`,
  args: [],
  flags: {
    listen: {
      kind: "text",
      value: "HOST:PORT",
      default: "127.0.0.1:8081",
      doc: "The address to listen on",
    },
    ...hostNameFlags,
    ...httpsFlags,
    ...userMechanismFlags,
    ...anonymousFlags,
    ...connectionFlags,
  },
  permissions: {
    needs: "Create Topic _schemas, Read Topic _schemas, Write Topic _schemas",
    note: "for the server's own user",
  },
  examples: ["kq registry start"],
  finishesItself: true,
  isServer: true,
  run: async (context, { flags }) => {
    const { note } = withLog(context, "text", {
      logger: "registry",
      identity: () => ({}),
    });
    const address = listenAddress(flags.listen);
    using keys = await servedKeys(context, flags, note);
    const tls = keys && (() => keys.current);
    const config = await clientConfig(context, flags);
    const logins = loginsOf(context, config, flags);
    const warning = checkPort("schema registry", {
      ...address,
      authentication: authenticationOf(logins !== null, Boolean(tls)),
    }, isStrictEnvironment((name) => context.process.env(name)));
    const topics = new SqlTopics(context, config, flags.timeout);
    try {
      const registry = new TopicRegistry(
        topics,
        context.host.clock,
        "BACKWARD",
        (line) => note(printable(line), WARN),
      );
      await untilInterrupted(context, registry.withState(() => {}));
      const server = await serveRegistry({
        address,
        tls,
        hostNames: () => flags["host-name"],
        respond: (exchange, user) =>
          exchange.method === "GET" && exchange.path === "/metrics"
            ? sendMetrics(
              exchange,
              certificateSeries(keys),
              new JobTurn(context.host.clock),
            )
            : respondFrom(registry, exchange, user),
        authenticate: logins &&
          ((exchange, serve) =>
            logins.as(
              exchange.header("authorization"),
              (user, name, revoked) =>
                serve({
                  ...audited(user, name, exchange, note),
                  verify: () => revoked.throwIfAborted(),
                }),
            )),
      });
      if (warning !== null) note(warning, WARN);
      context.note(
        `schema registry ready on ${
          tls ? "https" : "http"
        }://${server.address.host}:${server.address.port}`,
      );
      await untilInterrupted(context, new Promise(() => {})).catch(() =>
        server.close()
      );
    } finally {
      await logins?.close();
      await topics.close();
    }
  },
});

/** The brokers see only this server's principal, so its own log names the user. */
function audited(
  user: RegistryUser,
  name: string,
  exchange: HttpExchange,
  logger: Logger,
): RegistryUser {
  const actor = {
    principal: `User:${name}`,
    address: exchange.peer ?? null,
    client: null,
  };
  return {
    require: (operation, topic) => user.require(operation, topic),
    audit: (change) => logAudit(logger, { ...actor, ...change }),
  };
}
