// kq run: runs a command against a throwaway cluster.

import { race } from "../../core/platform/base/race.ts";
import { parsePairs } from "../../core/tools/cli/args/key_values.ts";
import { command, type CommandContext } from "../../core/tools/cli/command.ts";
import { ExitError } from "../../core/tools/cli/usage_error.ts";
import { startCommand } from "../../core/platform/host/deno/commands.ts";
import { HostError } from "../../core/platform/host/host.ts";
import { ClusterProcess } from "../../core/tools/test_cluster/cluster_process.ts";
import {
  type ClusterInfo,
  TEST_CLUSTER_WORD,
} from "../../core/tools/test_cluster/types.ts";
import {
  applyFlags,
  faultFlags,
} from "../../core/tools/servers/startup_flags.ts";

/** The exit codes of a shell. */
const CANNOT_EXECUTE = 126;
const NOT_FOUND = 127;
const SIGNAL_EXIT_CODES = { SIGHUP: 129, SIGINT: 130, SIGTERM: 143 } as const;

export default command({
  details: `
    Starts a cluster on free ports, and runs the command with the address in
    KAFKA_BOOTSTRAP_SERVERS, SPRING_KAFKA_BOOTSTRAP_SERVERS and KQ_BOOTSTRAP_SERVER. Forwards
    signals, exits with the command's exit code, and deletes the cluster's data.`,
  args: [{
    name: "COMMAND",
    doc: "The command, after --",
    many: true,
    allowsEmpty: true,
  }],
  flags: {
    brokers: {
      kind: "whole",
      min: 1,
      max: 9,
      value: "N",
      doc: "Number of brokers (default 1)",
    },
    topic: { kind: "text", many: true, value: "NAME", doc: "Create a topic" },
    override: {
      kind: "text",
      many: true,
      value: "KEY=VALUE",
      doc: "A setting of all brokers",
    },
    sasl: { kind: "switch", doc: "Require SASL authentication" },
    tls: { kind: "switch", doc: "Require TLS" },
    registry: {
      kind: "switch",
      doc: "Serve a schema registry, at SCHEMA_REGISTRY_URL",
    },
    rest: {
      kind: "switch",
      doc: "Produce and consume over HTTP, at KAFKA_REST_URL",
    },
    ...applyFlags,
    ...faultFlags,
  },
  permissions: null,
  examples: [
    "kq run -- pytest",
    "kq run --brokers 3 --faults -- go test ./...",
    "kq run --apply cluster.yaml -- mvn test",
  ],
  handlesSignals: true,
  run: async (context, { flags, args }) => {
    const { process } = context;
    const { brokers, topic: topics, sasl, tls, registry, rest, apply, faults } =
      flags;
    const settings = Object.fromEntries(
      parsePairs("--override", flags.override),
    );
    const cluster = new ClusterProcess(
      (onLine) => process.startAnother([TEST_CLUSTER_WORD], onLine),
      (path) => context.host.disk.removeTree(path),
    );
    let child: ReturnType<typeof startCommand> | null = null;
    const cancelled = Promise.withResolvers<number>();
    const stops = (["SIGHUP", "SIGINT", "SIGTERM"] as const).map((name) =>
      process.onSignal(name, () => {
        if (child === null) cancelled.resolve(SIGNAL_EXIT_CODES[name]);
        // A terminal sends Ctrl-C to the command itself; a second one would abort its teardown.
        else if (name !== "SIGINT" || !process.stdinIsTerminal) {
          child.signal(name);
        }
      })
    );
    try {
      const info = await race([
        cancelled.promise,
        cluster.request<ClusterInfo>({
          kind: "start",
          options: {
            brokers,
            topics,
            settings,
            sasl,
            tls,
            registry,
            rest,
            apply,
            faults,
          },
        }),
      ]);
      if (typeof info === "number") return info;
      reportCrash(context, cluster);
      child = start(args, info);
      return await child.ended;
    } finally {
      await cluster.stop();
      for (const stop of stops) stop();
    }
  },
});

function start(words: readonly string[], { env }: ClusterInfo) {
  try {
    return startCommand(words, { ...env, KQ_NO_PROFILE: "1" });
  } catch (error) {
    if (!(error instanceof HostError)) throw error;
    const code = error.kind === "notFound" ? NOT_FOUND : CANNOT_EXECUTE;
    throw new ExitError(code, error.message);
  }
}

function reportCrash({ fail }: CommandContext, cluster: ClusterProcess): void {
  cluster.child.ended.then((code) => {
    if (code === 0) return;
    fail(`the cluster exited with code ${code} ${cluster.log.at(-1) ?? ""}`);
  });
}
