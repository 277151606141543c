// kq rest start

import { allowedOrigins } from "../../core/platform/config/broker/rest_listeners.ts";
import {
  authenticationOf,
  checkPort,
  isStrictEnvironment,
} from "../../core/platform/config/ports.ts";
import { WARN } from "../../core/platform/logging/logger.ts";
import { certificateRows } from "../../core/platform/security/tls/certificate_mbeans.ts";
import { connectionFlags } from "../../core/tools/cli/args/flags.ts";
import { registryFlags } from "../../core/tools/cli/args/registry_flags.ts";
import { command } from "../../core/tools/cli/command.ts";
import { clientConfig } from "../../core/tools/cli/connection.ts";
import { setDeliveryTimeout } from "../../core/tools/connection/delivery_timeout.ts";
import { commandRegistryUrls } from "../../core/tools/connection/registry_urls.ts";
import { untilInterrupted } from "../../core/tools/connection/wait_reporter.ts";
import { RestServer } from "../../core/tools/rest/rest_server.ts";
import {
  STANDALONE_MEMORY_BYTES,
  standaloneAccess,
} from "../../core/tools/rest/standalone.ts";
import {
  anonymousFlags,
  hostNameFlags,
  httpsFlags,
  listenAddress,
  servedKeys,
  userMechanismFlags,
  userMechanismOf,
} from "../../core/tools/servers/rest_server.ts";
import { withLog } from "../../core/tools/servers/server_monitoring.ts";
import { openRegistry } from "../../core/tools/sql_shell/http_clients.ts";
import { SqlTopics } from "../../core/tools/sql_shell/topics.ts";

export default command({
  details: `
    Works with any Kafka cluster, and keeps no state, so several servers can run behind a load balancer. If it
    connects with SASL, clients authenticate as users of the cluster, with HTTP Basic or a bearer token, and have
    their own ACLs and quotas. With a client certificate or Kerberos, it needs --anonymous.`,
  args: [],
  flags: {
    listen: {
      kind: "text",
      value: "HOST:PORT",
      default: "127.0.0.1:8082",
      doc: "The address to listen on",
    },
    ...hostNameFlags,
    "allow-origin": {
      kind: "text",
      many: true,
      value: "ORIGIN",
      doc: "Let the web pages of this origin use the server",
    },
    ...httpsFlags,
    ...userMechanismFlags,
    ...anonymousFlags,
    ...registryFlags,
    ...connectionFlags,
  },
  permissions: {
    needs: "Read Topic _schemas",
    note:
      "for the server's own user; also Create and Write, if requests bring new schemas",
  },
  examples: ["kq rest start"],
  finishesItself: true,
  isServer: true,
  run: async (context, { flags }) => {
    const { host } = context;
    const { note: logger } = withLog(context, "text", {
      logger: "rest",
      identity: () => ({}),
    });
    const address = listenAddress(flags.listen);
    const origins = allowedOrigins(flags["allow-origin"], "--allow-origin");
    using keys = await servedKeys(context, flags, logger);
    const config = await clientConfig(context, flags);
    setDeliveryTimeout(config, flags.timeout);
    const urls = commandRegistryUrls(context, flags["schema-registry"], config);
    const mechanism = userMechanismOf(config, flags, urls, true);
    const warning = checkPort("REST server", {
      ...address,
      authentication: authenticationOf(mechanism !== null, Boolean(keys)),
    }, isStrictEnvironment((name) => context.process.env(name)));
    const topics = new SqlTopics(context, config, flags.timeout);
    const registry = await openRegistry(
      context,
      flags["schema-registry"],
      topics,
      { defaultLevel: "BACKWARD", busyLimitMs: 0 },
    );
    const access = standaloneAccess({
      host,
      logger,
      topics,
      registry,
      mechanism,
    });
    const server = new RestServer({
      ...access,
      host,
      logger,
      origins,
      memoryBytes: STANDALONE_MEMORY_BYTES,
      hostNames: () => flags["host-name"],
      metrics: keys ? [...certificateRows(host.clock, () => [keys])] : [],
    });
    try {
      // It fails if the server cannot find out which topics have schemas.
      await untilInterrupted(context, registry.version("-", "latest"));
      const url = await server.listen(address, keys && (() => keys.current));
      if (warning !== null) logger(warning, WARN);
      context.note(`REST server ready on ${url}`);
      await untilInterrupted(context, new Promise(() => {})).catch(() => {});
    } finally {
      await server.drain();
      await server.close();
      await access.close();
      await topics.close();
    }
  },
});
