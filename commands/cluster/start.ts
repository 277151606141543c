// kq cluster start: an ensemble of coordinators and brokers on this machine.

import { command, type CommandContext } from "../../core/tools/cli/command.ts";
import { UsageError } from "../../core/tools/cli/usage_error.ts";
import { HostError } from "../../core/platform/host/host.ts";
import { DEFAULT_BROKERS, DEFAULT_PORT } from "./_cluster_files.ts";
import {
  consoleFlags,
  consolePort,
} from "../../core/tools/servers/console_flags.ts";
import {
  registryPort,
  servedRegistryFlags,
} from "../../core/tools/registry/registry_flags.ts";
import {
  applyFlags,
  faultFlags,
  prepareApply,
} from "../../core/tools/servers/startup_flags.ts";
import { runLocalCluster } from "./_local_cluster.ts";
import { resolveFolder } from "../../core/platform/host/paths.ts";
import { commandLine } from "../../core/platform/base/command_call.ts";

const DEFAULT_DATA = "./kq-cluster";

export default command({
  details: `
    Each broker and coordinator runs in its own process. Prints \`ready on HOST:PORT,…\` when
    clients can connect. A process that crashes is restarted; one that you stop (kill PID) stays
    down until you start it with its configuration file. SIGTERM and Ctrl-C stop them all. The same
    command restarts the same cluster.`,
  args: [],
  flags: {
    brokers: {
      kind: "whole",
      min: 1,
      max: 99,
      value: "N",
      doc: `Number of brokers (default: as before, or ${DEFAULT_BROKERS} for ` +
        "a new cluster)",
    },
    coordinators: {
      kind: "whole",
      min: 1,
      max: 15,
      value: "N",
      doc: "Number of coordinators in a new cluster (default 3, or 1 for one " +
        "or two brokers)",
    },
    data: {
      kind: "text",
      value: "DIR",
      doc: `Directory for all files (default ${DEFAULT_DATA})`,
    },
    port: {
      kind: "whole",
      short: "p",
      min: 0,
      max: 65_000,
      value: "PORT",
      doc: "Port of the first broker, followed by the others; 0 picks free " +
        `ports (default: as before, or ${DEFAULT_PORT})`,
    },
    override: {
      kind: "text",
      many: true,
      value: "KEY=VALUE",
      doc: "A setting for all brokers, saved in their configuration files",
    },
    ...consoleFlags,
    ...servedRegistryFlags,
    ...applyFlags,
    ...faultFlags,
  },
  permissions: null,
  examples: [
    "kq cluster start",
    "kq cluster start --console",
    "kq cluster start --brokers 3 --data /tmp/kafka --port 19092",
    "kq cluster start --override num.partitions=6",
  ],
  finishesItself: true,
  isServer: true,
  run: async (context, { flags }) => {
    const { disk } = context.host;
    const directory = absolute(context, flags.data ?? DEFAULT_DATA);
    const apply = await prepareApply(context, flags.apply);
    if (disk.stat(`${directory}/meta.properties`) !== null) {
      context.note(
        `warning: ${directory} holds a single broker's data, which this cluster does not use; ` +
          `${
            commandLine({ command: "broker start", flags: { data: directory } })
          } serves those topics`,
      );
    }
    disk.makeDirectory(directory);
    const lock = lockFolder(context, directory);
    try {
      return await runLocalCluster(context, {
        directory,
        brokerCount: flags.brokers,
        port: flags.port,
        overrides: flags.override,
        coordinatorCount: flags.coordinators,
        consolePort: consolePort(flags),
        registryPort: registryPort(flags),
        apply,
        hasFaults: flags.faults,
      });
    } finally {
      lock.release();
    }
  },
});

function absolute(context: CommandContext, path: string): string {
  if (path.includes(",")) {
    throw new UsageError(
      "--data: the path cannot contain a comma, because log.dirs is " +
        "comma-separated",
    );
  }
  return resolveFolder(context.process.workingDirectory, path);
}

function lockFolder({ host }: CommandContext, directory: string) {
  try {
    return host.disk.lock(`${directory}/.lock`);
  } catch (error) {
    if (!(error instanceof HostError) || error.kind !== "locked") throw error;
    throw new UsageError(
      `${error.message}: a cluster is already running in ${directory}; stop ` +
        "it, or use another --data",
    );
  }
}
