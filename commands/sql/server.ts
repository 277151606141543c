// kq sql server

import { withDeadline } from "../../core/platform/host/deadline.ts";
import { VERSION } from "../../core/platform/base/version.ts";
import { command, type CommandContext } from "../../core/tools/cli/command.ts";
import { on } from "../../core/tools/cli/permissions.ts";
import { clientConfig } from "../../core/tools/cli/connection.ts";
import {
  connectionFlags,
  type FlagValues,
} from "../../core/tools/cli/args/flags.ts";
import { printable } from "../../core/tools/cli/formats/rows.ts";
import { UsageError } from "../../core/tools/cli/usage_error.ts";
import { serveHttp } from "../../core/platform/host/node/http.ts";
import { newSqlContext } from "../../core/processing/sql/engine/apply.ts";
import { changeSetting } from "../../core/processing/sql/plan/settings.ts";
import { Engine } from "../../core/processing/sql/server/engine.ts";
import { Routes } from "../../core/processing/sql/server/routes.ts";
import { SqlError } from "../../core/processing/sql/sql_error.ts";
import { parseKeyValues } from "../../core/tools/cli/args/key_values.ts";
import { registryFlags } from "../../core/tools/sql_shell/http_clients.ts";
import { SqlTopics } from "../../core/tools/sql_shell/topics.ts";
import {
  certificateSeries,
  httpsFlags,
  listenAddress,
  loginsOf,
  servedKeys,
  userMechanismFlags,
} from "../../core/tools/servers/rest_server.ts";
import { checkRelease, lockState, worldOf } from "./_server_environment.ts";
import {
  lookingUp,
  untilInterrupted,
} from "../../core/tools/connection/wait_reporter.ts";
import {
  authenticationOf,
  checkPort,
  isStrictEnvironment,
} from "../../core/platform/config/ports.ts";
import { functionFlags, hashFunctions, loadFunctions } from "./_functions.ts";
import { WARN } from "../../core/platform/logging/logger.ts";
import { withLog } from "../../core/tools/servers/server_monitoring.ts";
import { commandRegistryUrls } from "../../core/tools/connection/registry_urls.ts";

const DEFAULT_PORT = 8088;

/** How often to poll for the commands of other servers. */
const FOLLOW_MS = 1000;
const CLOSE_MS = 10_000;

const FLAGS = {
  listen: {
    kind: "text",
    value: "HOST:PORT",
    default: `127.0.0.1:${DEFAULT_PORT}`,
    doc: "Address to listen on",
  },
  "service-id": {
    kind: "text",
    value: "ID",
    default: "default_",
    doc: "Servers with the same id share their streams and queries",
  },
  "state-dir": {
    kind: "text",
    value: "DIRECTORY",
    default: "kq-sql-state",
    doc: "Directory for query state",
  },
  set: {
    kind: "text",
    short: "c",
    many: true,
    value: "KEY=VALUE",
    doc: "A setting for all queries, such as num.standby.replicas=1",
  },
  "host-name": {
    kind: "text",
    many: true,
    value: "NAME",
    doc: "A DNS name under which clients reach this server over plain HTTP",
  },
  ...httpsFlags,
  ...userMechanismFlags,
  anonymous: {
    kind: "switch",
    doc:
      "Do not authenticate clients: all of them get the server's permissions",
  },
  ...registryFlags,
  ...functionFlags,
  ...connectionFlags,
} as const;

type Flags = FlagValues<typeof FLAGS>;

export default command({
  details: `
    Serves the ksqlDB REST API and works with ksqlDB clients. Streams, tables and queries are stored
    in the cluster, so a restarted server resumes them. If the server authenticates with SCRAM or PLAIN,
    its clients must too, and their own ACLs apply. With other credentials, it needs --anonymous.`,
  args: [],
  flags: FLAGS,
  permissions: {
    needs: [
      "Read Topic",
      "Write Topic @out",
      on("Topic _confluent-ksql-s*", "Create Read Write"),
      "Read Group _confluent-ksql-s*",
      "Write TransactionalId _confluent-ksql-s*",
    ].join(", "),
    note:
      "for the server's own user; `s` stands for its service id; purging its repartition topics also needs Delete on them",
  },
  examples: ["kq sql server", "kq sql server --listen 0.0.0.0:8088"],
  finishesItself: true,
  isServer: true,
  run: async (context, { flags }) => {
    const { host } = context;
    const log = withLog(context, "text", {
      logger: "sql",
      identity: () => ({}),
    });
    const note = (line: string) => log.note(printable(line), WARN);
    const address = listenAddress(flags.listen);
    const settings = givenSettings(flags.set);
    using keys = await servedKeys(context, flags, note);
    const tls = keys && (() => keys.current);
    const config = new Map([
      ["isolation.level", "read_committed"],
      ...await clientConfig(context, flags),
    ]);
    const logins = loginsOf(
      context,
      config,
      flags,
      commandRegistryUrls(context, flags["schema-registry"], config),
    );
    const warning = checkPort("SQL server", {
      ...address,
      authentication: authenticationOf(logins !== null, Boolean(tls)),
    }, isStrictEnvironment((name) => context.process.env(name)));
    const site = {
      host: address.host,
      names: flags["host-name"],
      usesTls: tls !== null,
    };
    const topics = new SqlTopics(context, config, flags.timeout);
    const undo: (() => unknown)[] = [
      () => topics.close(),
      () => logins?.close(),
    ];
    try {
      const world = await worldOf({ ...context, note }, topics, flags);
      const { clusterId } = await lookingUp(
        context,
        topics.admin.cluster,
        () => topics.admin.describeCluster(),
      );
      const lock = lockState(host.disk, world.directory);
      const addFunctions = await loadFunctions(context, flags.functions);
      const engine = new Engine(
        {
          ...world,
          functionsHash: hashFunctions(context, flags.functions),
          guarantee: settings.get("processing.guarantee"),
        },
        addFunctions(newSqlContext({
          nowMs: () => host.clock.wallMs(),
          random: () => host.random(),
          warn: (text) => world.note(`warning: ${text}`),
        })),
      );
      undo.push(
        () => lock.release(),
        () => closeInTime(engine, flags.timeout ?? CLOSE_MS),
      );
      await checkRelease(topics.admin);
      await engine.start();
      const routes = new Routes(
        engine,
        {
          version: VERSION,
          clusterId: clusterId ?? "",
          series: certificateSeries(keys),
          settings,
        },
        logins,
        site,
      );
      const server = await serveHttp(
        address,
        (exchange) => routes.respond(exchange),
        tls,
      );
      undo.push(() => server.close());
      if (warning !== null) note(warning);
      context.note(
        `SQL server ready on ${
          tls ? "https" : "http"
        }://${server.address.host}:${server.address.port}`,
      );
      await follow(context, engine);
    } finally {
      for (const step of undo.reverse()) await step();
    }
  },
});

/** Queries commit once more, unless the cluster is gone. */
async function closeInTime(engine: Engine, limitMs: number): Promise<void> {
  const { clock, note } = engine.world;
  await withDeadline(clock, limitMs, engine.close(), () =>
    note(
      `queries did not stop within ${limitMs} ms; they will resume from ` +
        "their last commit",
    ));
}

/** Runs until interrupted. */
async function follow(context: CommandContext, engine: Engine): Promise<void> {
  let said = "";
  while (true) {
    const pause = Promise.withResolvers<void>();
    const cancel = context.host.clock.after(FOLLOW_MS, pause.resolve);
    try {
      await untilInterrupted(context, pause.promise);
      await engine.catchUp();
      await engine.tables.dropErased();
      said = "";
    } catch (error) {
      if (context.interrupted.aborted) return cancel();
      const { message } = error as Error;
      if (message !== said) {
        engine.world.note(`${engine.commandTopic} cannot be read: ${message}`);
      }
      said = message;
    }
  }
}

/** @throws {UsageError} For an unknown setting. */
function givenSettings(texts: readonly string[]): Map<string, string> {
  const settings = new Map<string, string>();
  try {
    for (const [name, value] of parseKeyValues("--set", texts)) {
      changeSetting(settings, { name, value });
    }
  } catch (error) {
    if (!(error instanceof SqlError)) throw error;
    throw new UsageError(`--set: ${error.message}`);
  }
  return settings;
}
