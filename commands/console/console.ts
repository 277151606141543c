// kq console: the web console as a process of its own, for any Kafka cluster.

import { withLog } from "../../core/tools/servers/server_monitoring.ts";
import { withAdmin } from "../../core/tools/connection/connect.ts";
import { ERROR, stackOf } from "../../core/platform/logging/logger.ts";
import { connectionFlags } from "../../core/tools/cli/args/flags.ts";
import { registryFlags } from "../../core/tools/cli/args/registry_flags.ts";
import { isClientKey } from "../../core/platform/config/client/client_keys.ts";
import { command } from "../../core/tools/cli/command.ts";
import {
  APPLICATION_IDS,
  clientConfig,
  tunnelFlagsOf,
} from "../../core/tools/cli/connection.ts";
import { ExitCode } from "../../core/tools/cli/exit_code.ts";
import { USUAL_HTTP_PORT } from "../../core/platform/config/broker/http_listeners.ts";
import {
  checkPort,
  isStrictEnvironment,
} from "../../core/platform/config/ports.ts";
import { ConsoleRoutes } from "../../core/broker/features/console/console_routes.ts";
import { HttpUsers } from "../../core/broker/auth/http_users.ts";
import { builtPage } from "../../core/platform/host/deno/page.ts";
import { startHttpServer } from "../../core/platform/http/http_server.ts";
import { serve } from "../../core/tools/servers/run_server.ts";
import { encodeHex } from "../../core/platform/base/bytes.ts";
import { CONSOLE_CLIENT_ID } from "../../core/platform/base/command_call.ts";
import { Secret } from "../../core/platform/config/secret.ts";

export default command({
  details: `
    Listens on 127.0.0.1 only, and prints a URL with a token on standard output. A client with that
    token acts with the credentials that you give here. Each start has a new token.`,
  args: [],
  flags: {
    port: {
      kind: "whole",
      short: "p",
      min: 1,
      max: 65_535,
      default: USUAL_HTTP_PORT,
      value: "PORT",
      doc: "The HTTP port",
    },
    write: {
      kind: "switch",
      doc: "Allow changes: topics, records and offsets",
    },
    ...registryFlags,
    ...connectionFlags,
  },
  permissions: {
    needs: "",
    note: "each page needs those of the commands that it runs",
  },
  examples: [
    "kq console -b kafka:9092",
    "kq console --profile staging --write",
  ],
  finishesItself: true,
  isServer: true,
  run: async (context, { flags }) => {
    const { host, process, interrupted } = context;
    const { note } = withLog(context, "text", {
      logger: "console",
      identity: () => ({}),
    });
    const config = await clientConfig(context, flags);
    // The page's commands get these settings with -X, where they would apply.
    for (const key of [...APPLICATION_IDS, "auto.offset.reset"]) {
      config.delete(key);
    }
    if (!config.has("client.id")) config.set("client.id", CONSOLE_CLIENT_ID);
    // Reports a wrong address or password here rather than in the browser.
    await withAdmin(context, flags, (admin) => admin.describeCluster());
    const token = encodeHex(host.randomBytes(32));
    const routes = new ConsoleRoutes({
      clock: host.clock,
      brokerId: null,
      mayWrite: flags.write,
      users: new HttpUsers({
        host,
        ways: [],
        failureDelayMs: () => 0,
        logger: note,
      }),
      waysIn: () => [],
      connection: {
        token: new Secret(token),
        settings: [...config].filter(([key]) => isClientKey(key)).map((
          [key, text],
        ) => `${key}=${text}`),
        flags: {
          b: config.get("bootstrap.servers"),
          "command-config": flags["command-config"],
          profile: flags.profile,
          ...tunnelFlagsOf(flags),
        },
        registryUrl: flags["schema-registry"] ??
          process.env("KQ_SCHEMA_REGISTRY"),
      },
      startAnother: process.startAnother.bind(process),
      page: builtPage,
      logger: note,
    });
    const address = { host: "127.0.0.1", port: flags.port };
    const isStrict = isStrictEnvironment((name) => process.env(name));
    checkPort("console", { ...address, authentication: "cleartext" }, isStrict);
    const server = await startHttpServer(
      host,
      address,
      (request) => routes.respond(request, true),
      {
        onFault: (error) => note(stackOf(error), ERROR),
      },
    );
    const url = `http://${address.host}:${address.port}`;
    // A browser sends no fragment. The ready line goes to the log, so it has no token.
    await context.out.line(`${url}/#token=${token}`);
    await context.out.flush();
    await serve(context, null, {
      readyLine:
        `console on ${url}; open the URL with the token, from standard output`,
      failed: new Promise(() => {}),
    });
    server.close();
    routes.close();
    return interrupted.reason === "SIGINT"
      ? ExitCode.INTERRUPTED
      : ExitCode.DONE;
  },
});
