// kq broker start: runs a broker, a KRaft-style controller, or both. Without a quorum or
// an ensemble in its settings, an embedded coordinator runs in the same process.

import { withDiskWriters } from "../../core/log/writer/queued_disk.ts";
import { STATUS, WARN } from "../../core/platform/logging/logger.ts";
import { race } from "../../core/platform/base/race.ts";
import { buildInfo } from "../../core/tools/cli/build_info.ts";
import { command, type CommandContext } from "../../core/tools/cli/command.ts";
import { javaLogins } from "../../core/tools/cli/jaas_file.ts";
import { ExitCode, exitCodeOf } from "../../core/tools/cli/exit_code.ts";
import type { ServiceManager } from "../../core/tools/cli/service_manager.ts";
import { ExitError, UsageError } from "../../core/tools/cli/usage_error.ts";
import { openObjectStore } from "../../core/platform/objects/open_store.ts";
import type { RunningBroker } from "../../core/broker/lifecycle/broker_options.ts";
import { startBroker } from "../../core/broker/lifecycle/server.ts";
import { retiredBrokerFolders } from "../../core/broker/lifecycle/retired_brokers.ts";
import { portOf } from "../../core/platform/config/broker/machine_brokers.ts";
import type { FurtherBrokers } from "./_machine.ts";
import { dataDirectories } from "../../core/platform/config/broker/broker_checks.ts";
import type { BrokerConfig } from "../../core/platform/config/broker/broker_config.ts";
import { speedUpCrc32c } from "../../core/platform/base/crc32c.ts";
import { speedUpZstd } from "../../core/platform/compress/zlib_codecs.ts";
import { describeImageRules } from "../../core/tools/images/container_setup.ts";
import { propertyLines } from "../../core/platform/config/properties.ts";
import { BrokerLogger } from "../../core/platform/config/log_levels.ts";
import { processorCrc32c } from "../../core/platform/host/linux/crc32c.ts";
import { systemZstd } from "../../core/platform/host/linux/zstd.ts";
import { HostError } from "../../core/platform/host/host.ts";
import { kraftSettings } from "../../core/platform/config/broker/kraft_settings.ts";
import {
  brokerConfigFlags,
  DEFAULT_DATA,
  type NamedBrokerConfig,
  namedBrokerConfig,
} from "../../core/tools/servers/broker_config.ts";
import { describeBrokerConfig } from "../../core/platform/config/describe.ts";
import { controllerWarnings } from "../../core/tools/configs/controller_warnings.ts";
import { outsideNameWarnings } from "../../core/tools/configs/outside_names.ts";
import { configRemarks } from "../../core/tools/configs/config_warnings.ts";
import {
  consoleFlags,
  consoleOverrides,
} from "../../core/tools/servers/console_flags.ts";
import {
  registryOverrides,
  servedRegistryFlags,
} from "../../core/tools/registry/registry_flags.ts";
import {
  createRestServer,
  restOverrides,
  servedRestFlags,
} from "../../core/tools/rest/rest_flags.ts";
import { BrokerRest } from "../../core/broker/features/rest/feature.ts";
import { type BrokerCoordinator, brokerCoordinator } from "./_coordinator.ts";
import { serve, serviceManager } from "../../core/tools/servers/run_server.ts";
import {
  brokerPhrases,
  printReadyPhrases,
} from "../../core/tools/servers/ready_phrases.ts";
import {
  applyFlags,
  faultFlags,
  faultOverrides,
  prepareApply,
} from "../../core/tools/servers/startup_flags.ts";
import {
  imageStartError,
  startError,
} from "../../core/tools/servers/start_error.ts";
import {
  inheritedJmxPort,
  type ServerContext,
  spanSender,
  thisProgram,
  withLog,
} from "../../core/tools/servers/server_monitoring.ts";
import { BrokerSchemas } from "../../core/broker/features/validation/broker_schemas.ts";
import { checkSettings } from "../../core/broker/lifecycle/check_settings.ts";

export default command({
  details: `
    Without a configuration, starts one broker on 127.0.0.1:9092 with an embedded coordinator and
    its data in ${DEFAULT_DATA}. With process.roles, it is a node of a KRaft-style cluster: a
    broker, a controller or both. With zookeeper.connect, it joins the cluster of that ensemble (kq
    or ZooKeeper). SIGTERM and Ctrl-C shut it down cleanly.`,
  args: [{
    name: "FILE",
    doc: "A Kafka server.properties file",
    optional: true,
  }, {
    name: "KEY=VALUE",
    doc: "Same as --override",
    optional: true,
    many: true,
  }],
  flags: {
    config: {
      kind: "text",
      short: "c",
      value: "FILE",
      doc: "Same as the argument",
    },
    data: {
      kind: "text",
      value: "DIR",
      doc: `Data directory; sets log.dirs (default ${DEFAULT_DATA})`,
    },
    port: {
      kind: "whole",
      short: "p",
      min: 0,
      max: 65_535,
      value: "PORT",
      doc: "Port of the only listener; 0 picks a free one (default 9092)",
    },
    id: { kind: "whole", min: 0, doc: "Broker id; sets node.id and broker.id" },
    ...brokerConfigFlags,
    ...consoleFlags,
    ...servedRegistryFlags,
    ...servedRestFlags,
    ...applyFlags,
    ...faultFlags,
    "print-config": {
      kind: "switch",
      doc:
        "Print the settings, with passwords, as a server.properties file and exit",
    },
    "broker-index": {
      kind: "whole",
      min: 1,
      doc:
        "Only this further broker of brokers.per.machine; the first broker passes it",
    },
    strict: {
      kind: "switch",
      doc: "Reject unsupported and questionable settings",
    },
  },
  permissions: null,
  examples: [
    "kq broker start",
    "kq broker start --console",
    "kq broker start --port 9093 --data /tmp/second num.partitions=3",
    "kq broker start server.properties --override log.dirs=/var/lib/kq",
    "kq broker start --override broker.id=1 --override zookeeper.connect=zk1,zk2,zk3/kafka",
  ],
  finishesItself: true,
  isServer: true,
  supervisedFlag: "--broker-index",
  run: async (given, { flags, args }) => {
    const isSetting = (text: string): boolean =>
      /^\w[\w.-]*=/.test(text) && !isFile(given, text);
    const [path, ...otherPaths] = args.filter((text) => !isSetting(text))
      .concat(flags.config ?? []);
    if (otherPaths.length > 0) {
      throw new UsageError("the configuration file is given twice");
    }
    const override = [
      ...consoleOverrides(flags),
      ...registryOverrides(flags),
      ...restOverrides(flags),
      ...faultOverrides(flags),
      ...flags.data === undefined ? [] : [`log.dirs=${flags.data}`],
      ...flags.id === undefined
        ? []
        : [`node.id=${flags.id}`, `broker.id=${flags.id}`],
      ...args.filter(isSetting),
      ...flags.override,
    ];
    const loaded = namedBrokerConfig(given, path, { ...flags, override });
    if (flags["print-config"]) {
      if (loaded.container) {
        given.note(describeImageRules(loaded.container.image));
        for (const line of loaded.doubts) given.note(line);
      }
      for (const line of propertyLines(loaded.texts)) {
        await given.out.line(line);
      }
      return ExitCode.DONE;
    }
    let brokerId = Math.max(
      loaded.config["broker.id"],
      loaded.config["node.id"],
    );
    let context = withLog(given, loaded.config["log.format"], {
      logger: BrokerLogger.server,
      identity: () => ({ broker: brokerId < 0 ? null : brokerId }),
    });
    speedUpCrc32c(processorCrc32c());
    speedUpZstd(systemZstd);
    const index = flags["broker-index"];
    if (index !== undefined) {
      return await runFurtherBroker(given, loaded, index);
    }
    if (loaded.container) {
      context.note(describeImageRules(loaded.container.image));
    }
    for (const line of configRemarks(loaded)) context.note(line, WARN);
    const manager = await serviceManager(context);
    const retired = retiredBrokerFolders(given.host.disk, loaded.config);
    let others: FurtherBrokers | null = null;
    try {
      const kraft = kraftSettings(loaded.config);
      const { container } = loaded;
      const node = { ...loaded, host: context.host, jaas: javaLogins(context) };
      for (const line of await outsideNameWarnings(node, node.host)) {
        context.note(line, WARN);
      }
      // Stored passwords may complete the file, and are known only after connecting.
      if (loaded.config["password.encoder.secret"] === null) {
        await checkSettings(node);
      }
      if (container?.users.length || container?.initialControllers.length) {
        const { formatNewController } = await import("./_container.ts");
        await formatNewController(context, loaded.config, container);
      }
      if (kraft?.isBroker === false) {
        const { runController } = await import("./_controller.ts");
        await runController(context, loaded, kraft, manager);
      } else {
        if (loaded.config["brokers.per.machine"] > 1) {
          const { FurtherBrokers } = await import("./_machine.ts");
          others = new FurtherBrokers(context, loaded.config, [
            ...[
              "broker",
              "start",
              ...path === undefined ? [] : ["--config", path],
            ],
            ...override.flatMap((each) => ["--override", each]),
            ...flags.port === undefined ? [] : ["--port", `${flags.port}`],
            ...flags["from-env"] ? ["--from-env"] : [],
          ]);
          context = {
            ...context,
            interrupted: AbortSignal.any([given.interrupted, others.failure]),
          };
        }
        const started = await start(context, loaded, {
          manager,
          others,
          applyPath: flags.apply,
        });
        brokerId = started.broker.broker.brokerId;
        // Only now that it holds the directories' locks.
        removeRetired(context, retired);
        await runBroker(context, loaded, started, { manager, others });
      }
    } catch (error) {
      const isDenied = error instanceof HostError &&
        error.kind === "permission";
      if (isDenied && loaded.container?.isImage) throw imageStartError(error);
      const { aborted, reason } = context.interrupted;
      if (!aborted || error !== reason) throw error;
      if (given.interrupted.aborted) {
        context.note("stopped while waiting for the controller quorum", STATUS);
      }
    } finally {
      await others?.stop();
    }
    others?.failure.throwIfAborted();
    return context.interrupted.reason === "SIGINT"
      ? ExitCode.INTERRUPTED
      : ExitCode.DONE;
  },
});

interface Started {
  readonly broker: RunningBroker;
  readonly coordinator: BrokerCoordinator;
}

/** What a broker's process has besides the broker. */
interface Service {
  readonly manager: ServiceManager | null;
  readonly others: FurtherBrokers | null;
}

/** Runs a broker that is not the first of its machine. The first does all that is done once. */
async function runFurtherBroker(
  given: CommandContext,
  machine: NamedBrokerConfig,
  index: number,
): Promise<number> {
  const { awaitPredecessor, logToFirstBroker, respondToFirstBroker } =
    await import(
      "./_machine.ts"
    );
  const context = { ...given, note: logToFirstBroker(given.note) };
  const container = machine.container &&
    { ...machine.container, users: [], topics: [] };
  const service = { manager: null, others: null };
  try {
    await awaitPredecessor(context, machine.config);
    given.interrupted.throwIfAborted();
    const started = await start(context, { ...machine, container }, {
      ...service,
      index,
    });
    respondToFirstBroker(context, started.broker);
    await runBroker(context, { ...machine, container: null }, started, service);
  } catch (error) {
    if (error !== given.interrupted.reason) throw error;
  }
  return ExitCode.DONE;
}

function removeRetired(
  { host, note }: ServerContext,
  paths: readonly string[],
): void {
  for (const path of paths) {
    try {
      host.disk.removeTree(path);
      note(
        `Removed "${path}": it held no log, and brokers.per.machine no longer includes its broker`,
      );
    } catch (error) {
      if (!(error instanceof HostError)) throw error;
      note(error.message, WARN);
    }
  }
}

async function start(
  context: ServerContext,
  loaded: NamedBrokerConfig,
  { manager, others, applyPath, index = 0 }: Service & {
    readonly applyPath?: string;
    readonly index?: number;
  },
): Promise<Started> {
  const { note } = context;
  const { config, texts, container } = loaded;
  // The coordinator's files may be in a log directory too.
  const host = withDiskWriters(context.host, dataDirectories(config));
  const setup = container?.users.length || container?.topics.length
    ? container
    : null;
  const apply = await prepareApply(context, applyPath);
  const injector = config["fault.injection.enable"]
    ? new (await import("../../core/broker/features/faults/injector.ts"))
      .FaultInjector(host)
    : null;
  if (injector !== null) {
    note("fault injection is enabled: use this broker for tests only", WARN);
  }
  const jaas = javaLogins(context);
  const coordinator = await brokerCoordinator(
    { ...context, host },
    loaded,
    jaas,
  );
  const jmxPort = inheritedJmxPort(context, "JMX_PORT");
  try {
    const broker = await startBroker({
      host,
      config,
      overrides: texts,
      provided: loaded.provided,
      nodeTls: coordinator.tls,
      jaas,
      wrapApis: injector?.wrap,
      openStore: (url, credentialsFile) =>
        openObjectStore(url, {
          credentialsFile,
          host,
          env: (name) => context.process.env(name),
        }),
      beforeReady: apply === null && setup === null
        ? undefined
        : async (broker, listener, apis) => {
          const { localNet } = await import(
            "../../core/broker/dispatch/local_net.ts"
          );
          const net = localNet(broker, listener, apis);
          await apply?.("localhost:9092", net);
          if (setup === null) return;
          const { createUsersAndTopics } = await import("./_container.ts");
          await createUsersAndTopics(context, config, setup, net);
        },
      createRestServer,
      forConsole: {
        startAnother: context.process.startAnother.bind(context.process),
        page: async () =>
          (await import("../../core/platform/host/deno/page.ts")).builtPage(),
      },
      // Called only after the listeners are bound, so that a port conflict leaves no
      // state behind.
      connectZnodes: (logger) => {
        const session = coordinator.connect(logger);
        return manager && coordinator.quorum?.kind === "controllers"
          ? manager.waitingForQuorum(session)
          : session;
      },
      quorum: coordinator.quorum,
      interrupted: context.interrupted,
      logger: note,
      program: thisProgram(context),
      jmxPort: jmxPort && portOf(jmxPort, index),
      extendReply: others?.extendReply,
      sendSpan: await spanSender(context),
      onLoading: manager?.recovering.bind(manager),
    });
    return { broker, coordinator };
  } catch (error) {
    await coordinator.close();
    if (error === context.interrupted.reason) throw error;
    // After a power failure the ensemble may start later, so systemd should retry.
    const isPassing = (manager !== null || index > 0) &&
      exitCodeOf(error) === ExitCode.UNREACHABLE;
    if (isPassing) throw error;
    throw container?.isImage ? imageStartError(error) : startError(error);
  }
}

function httpLines({ broker, httpAddresses }: RunningBroker): string[] {
  return httpAddresses.map(({ url, kind }) =>
    kind === "open" || broker.config["http.console"] === "off"
      ? `metrics on ${url}/metrics`
      : `console on ${url}, metrics on ${url}/metrics`
  );
}

function readyLine(broker: RunningBroker, config: BrokerConfig): string {
  const addresses = broker.addresses.map(
    ({ listener, address, ...advertisedAs }) => {
      const bound = hostAndPort(address);
      const known = hostAndPort(advertisedAs);
      const forClients = known === bound ? "" : ` (clients are told ${known})`;
      return `${listener}://${bound}${forClients}`;
    },
  );
  const { version } = buildInfo();
  return `kq ${version}: broker ${broker.broker.brokerId} of cluster ` +
    `${broker.broker.clusterId} ready on ${addresses.join(", ")}, data in ` +
    dataDirectories(config).join(", ");
}

function hostAndPort({ host, port }: { host: string; port: number }): string {
  return `${host.includes(":") ? `[${host}]` : host}:${port}`;
}

/** Serves until a signal or a failure, then stops the broker before its coordinator. */
async function runBroker(
  context: ServerContext,
  { config, open, container }: NamedBrokerConfig,
  { broker, coordinator }: Started,
  { manager, others }: Service,
): Promise<void> {
  const { note, interrupted } = context;
  const failed = race([
    broker.failed,
    coordinator.failed ?? broker.failed,
  ]);
  await race([others?.untilReady(manager, interrupted), failed]);
  for (const line of open) note(line, WARN);
  const { quorum } = coordinator;
  if (quorum?.kind === "controllers" && quorum.controllerSettings.length > 0) {
    const { brokerId, configLayers } = broker.broker;
    const own = new Map([[brokerId, describeBrokerConfig(configLayers)]]);
    for (const line of controllerWarnings(quorum.controllerSettings, own)) {
      note(line, WARN);
    }
  }
  for (const line of httpLines(broker)) note(line, STATUS);
  for (const url of broker.broker.features.get(BrokerSchemas).urls) {
    note(`schema registry on ${url}`, STATUS);
  }
  for (const url of broker.broker.features.get(BrokerRest).urls) {
    note(`REST server on ${url}`, STATUS);
  }
  if (context.scriptPath || container?.isImage) {
    await printReadyPhrases(
      context,
      config["log.format"],
      brokerPhrases(broker.broker.brokerId, broker.addresses),
    );
  }
  const failure = others?.failure.aborted
    ? null
    : await serve(context, manager, {
      readyLine: readyLine(broker, config),
      failed,
    });
  const [isClean] = await Promise.all([broker.shutdown(), others?.stop()]);
  await coordinator.close();
  if (failure !== null) {
    throw new ExitError(ExitCode.FAILED, failure.message);
  }
  note(
    isClean
      ? `broker ${broker.broker.brokerId} stopped`
      : `broker ${broker.broker.brokerId} stopped, and will recover its logs at the next start`,
    STATUS,
  );
}

/** A setting may be too long for a path, or have characters that a path cannot have. */
function isFile({ host }: CommandContext, text: string): boolean {
  try {
    return host.disk.stat(text) !== null;
  } catch (error) {
    if (error instanceof HostError) return false;
    throw error;
  }
}
