// zkServer.sh

import { decodeUtf8 } from "../../core/platform/base/bytes.ts";
import { command, type CommandContext } from "../../core/tools/cli/command.ts";
import { ExitCode } from "../../core/tools/cli/exit_code.ts";
import { readNamedFile } from "../../core/tools/cli/read_text.ts";
import { UsageError } from "../../core/tools/cli/usage_error.ts";
import { parseProperties } from "../../core/platform/config/properties.ts";
import { serverStatus } from "../../core/ensemble/server_status.ts";
import { HostError, sleep } from "../../core/platform/host/host.ts";
import { text } from "./_script.ts";
import { runServer, startDaemon, startedServers } from "./_servers.ts";
import {
  fileNameOf,
  normalPath,
  resolvePath,
  splitSearchPath,
} from "../../core/platform/host/paths.ts";

const WAIT_MS = 30_000;
const POLL_MS = 100;
/** A server that is still running after this time has accepted its configuration. */
const SETTLE_MS = 1000;

type Action = (context: CommandContext, path: string) => Promise<number>;

const serverOf = (context: CommandContext, path: string) =>
  startedServers(context, "coordinator").find(({ labels }) =>
    normalPath(labels.config ?? "") === path
  );

async function until(
  { host: { clock } }: CommandContext,
  holds: () => boolean,
): Promise<boolean> {
  const deadlineMs = clock.monotonicMs() + WAIT_MS;
  while (!holds() && clock.monotonicMs() < deadlineMs) {
    await sleep(clock, POLL_MS);
  }
  return holds();
}

const start: Action = async (context, path) => {
  const running = serverOf(context, path);
  await context.out.text("Starting zookeeper ... ");
  if (running !== undefined) {
    await context.out.line(`already running as process ${running.pid}.`);
    return ExitCode.FAILED;
  }
  const daemon = startDaemon(
    context,
    ["zkServer.sh", "start-foreground", path],
    "zookeeper.out",
    context.process.env("ZOO_LOG_DIR"),
  );
  const isRunning = () => serverOf(context, path) !== undefined;
  if (await until(context, isRunning)) {
    await sleep(context.host.clock, SETTLE_MS);
  }
  const hasStarted = isRunning();
  await context.out.line(hasStarted ? "STARTED" : "FAILED TO START");
  if (!hasStarted) context.fail(`see ${daemon.path}`);
  return hasStarted ? ExitCode.DONE : ExitCode.FAILED;
};

const stop: Action = async (context, path) => {
  const running = serverOf(context, path);
  if (running !== undefined) context.process.terminate(running.pid);
  const hasStopped = await until(
    context,
    () => serverOf(context, path) === undefined,
  );
  await context.out.line(
    `Stopping zookeeper ... ${
      running === undefined
        ? "no zookeeper to stop"
        : hasStopped
        ? "STOPPED"
        : "FAILED TO STOP"
    }`,
  );
  return hasStopped ? ExitCode.DONE : ExitCode.FAILED;
};

const status: Action = async (context, path) => {
  const { texts } = parseProperties(readNamedFile(context, path), path);
  // Without clientPort, a server.N line ends with ;[HOST:]PORT.
  const own = () => {
    const id = decodeUtf8(
      readNamedFile(context, `${texts.get("dataDir")}/myid`),
    ).trim();
    const dynamic = texts.get("dynamicConfigFile")?.trim();
    const servers = dynamic
      ? parseProperties(readNamedFile(context, dynamic), dynamic).texts
      : texts;
    return servers.get(`server.${id}`)?.split(/[;:]/).at(-1);
  };
  const port = Number(texts.get("clientPort") ?? own());
  const host = texts.get("clientPortAddress")?.trim() ?? "localhost";
  await context.out.line(
    `Client port found: ${port}. Client address: ${host}. Client SSL: false.`,
  );
  const { mode } = await serverStatus(
    context.host,
    { host, port },
    WAIT_MS / 10,
  );
  await context.out.line(
    mode === null
      ? "Error contacting service. It is probably not running."
      : `Mode: ${mode}`,
  );
  return mode === null ? ExitCode.FAILED : ExitCode.DONE;
};

const ACTIONS: Readonly<Record<string, Action>> = {
  start,
  "start-foreground": (context, path) =>
    runServer(context, "coordinator", [path], { config: path }),
  stop,
  restart: async (context, path) =>
    await stop(context, path) || await start(context, path),
  status,
};

/** The absolute path of the first configuration that exists, or else of the preferred one. */
function configPath(
  { process: own, host: { disk } }: CommandContext,
  { config, link = "zkServer.sh" }: {
    readonly config?: string;
    readonly link?: string;
  },
  name = own.env("ZOOCFG") ?? "zoo.cfg",
): string {
  const absolute = (path: string) =>
    normalPath(resolvePath(own.workingDirectory, path));
  if (name !== fileNameOf(name)) return absolute(name);
  const exists = (path: string) => {
    try {
      return disk.stat(path) !== null;
    } catch (error) {
      // PATH may list directories that this user cannot read.
      if (error instanceof HostError) return false;
      throw error;
    }
  };
  const beside = (bin: string) => [`${bin}/../conf`, `${bin}/../etc/zookeeper`];
  // A compiled executable learns only the name of a link in PATH.
  const inPath = splitSearchPath(own.env("PATH") ?? "").find((bin) =>
    exists(absolute(`${bin}/${link}`))
  );
  const named = config ?? own.env("ZOOCFGDIR") ?? own.env("ZOO_CONF_DIR");
  const bin = link !== fileNameOf(link) ? `${link}/..` : inPath;
  // Unlike in ZooKeeper, the working directory comes first: scripts for kq 0.12 rely on it.
  const directories = named !== undefined
    ? [named, "."]
    : ["conf", ".", ...bin ? beside(bin) : []];
  const paths = directories.map((directory) =>
    absolute(`${directory}/${name}`)
  );
  return paths.find(exists) ?? paths[0];
}

/** ZooKeeper's script runs these files, which often turn on authentication. */
function warnOfEnvironmentFiles(
  { host, note }: CommandContext,
  configPath: string,
): void {
  for (const name of ["zookeeper-env.sh", "java.env"]) {
    const path = normalPath(`${configPath}/../${name}`);
    if (host.disk.stat(path) === null) continue;
    note(
      `kq does not run ${path}: export its variables, such as SERVER_JVMFLAGS, before the start`,
    );
  }
}

export default command({
  args: [
    { name: "ACTION", doc: Object.keys(ACTIONS).join(", ") },
    {
      name: "FILE",
      doc:
        "The configuration (ZOOCFG; default zoo.cfg in the directory of --config)",
      optional: true,
    },
  ],
  flags: {
    config: text(
      "The configuration directory (ZOOCFGDIR; default conf, or else ../conf beside a link)",
    ),
    link: text("The path of the link to kq; a link sets it itself"),
  },
  examples: ["kq zkServer.sh status zoo.cfg"],
  handlesSignals: true,
  run(context, { flags, args: [action, file] }) {
    if (!Object.hasOwn(ACTIONS, action)) {
      throw new UsageError(
        `expected one of ${Object.keys(ACTIONS).join(", ")}, got ${
          JSON.stringify(action)
        }`,
      );
    }
    const path = configPath(context, flags, file);
    context.note(`Using config: ${path}`);
    readNamedFile(context, path);
    if (action.includes("start")) warnOfEnvironmentFiles(context, path);
    return ACTIONS[action](context, path);
  },
});
