// kq streams run

import { INFO, STATUS, WARN } from "../../core/platform/logging/logger.ts";
import { race } from "../../core/platform/base/race.ts";
import { withLog } from "../../core/tools/servers/server_monitoring.ts";
import { speedUpCrc32c } from "../../core/platform/base/crc32c.ts";
import { unknownStreamsSettings } from "../../core/client/library/unknown_settings.ts";
import { buildInfo } from "../../core/tools/cli/build_info.ts";
import { command, type CommandContext } from "../../core/tools/cli/command.ts";
import {
  type ConnectionFlags,
  resolveConfig,
} from "../../core/tools/cli/connection.ts";
import { quoted } from "../../core/platform/base/command_call.ts";
import { ExitCode } from "../../core/tools/cli/exit_code.ts";
import { connectionFlags } from "../../core/tools/cli/args/flags.ts";
import { ExitError, UsageError } from "../../core/tools/cli/usage_error.ts";
import { processorCrc32c } from "../../core/platform/host/linux/crc32c.ts";
import type { Address } from "../../core/platform/host/host.ts";
import { oneLine } from "../../core/platform/monitor/server_log.ts";
import { nodeDatabases } from "../../core/platform/host/node/databases.ts";
import {
  createStreams,
  type Hooks,
} from "../../core/processing/streams/runtime/streams.ts";
import { ProcessingError } from "../../core/processing/streams/task/processing_error.ts";
import { parsePairs } from "../../core/tools/cli/args/key_values.ts";
import { ProcessGroup } from "../../core/tools/servers/process_group.ts";
import { loadProgram, type StreamsProgram } from "./_program.ts";
import {
  checkMetricsPort,
  metricsAddress,
} from "../../core/tools/servers/metrics_address.ts";
import { fileNameOf } from "../../core/platform/host/paths.ts";

/** Defaults for short-lived commands that do not suit a long-running one. */
const OF_SHORT_COMMANDS = [
  "client.id",
  "default.api.timeout.ms",
  "max.block.ms",
];

/** An instance is ready before it reads a record, so a bad record fails it only afterwards. */
const STABLE_MS = 60_000;

export default command({
  details: `
    FILE is a TypeScript or JavaScript module whose default export is a topology. It exports
    \`config\` with settings, which -b and --override take precedence over; \`application.id\` is
    required. It may export \`hooks\` (onBadRecord, onError) to handle bad records and failures.
    An application with a store processes each record exactly once. All instances of an application
    share the work. SIGTERM and Ctrl-C commit and stop.`,
  args: [{ name: "FILE", doc: "The application" }],
  flags: {
    instances: {
      kind: "whole",
      min: 1,
      max: 99,
      value: "N",
      doc: "Number of processes (default 1)",
    },
    override: {
      kind: "text",
      many: true,
      value: "KEY=VALUE",
      doc: "A setting of the application",
    },
    metrics: {
      kind: "text",
      value: "[HOST:]PORT",
      doc: "Serve /metrics and /readyz on this address; further instances " +
        "use the next ports",
    },
    ...connectionFlags,
  },
  permissions: {
    needs:
      "Read Group, Read Topic, Write Topic @out, Create Topic @g-*, Read Topic @g-*, Write Topic @g-*, Write TransactionalId @g-*",
    note:
      "the transactional ids only with exactly_once_v2; purging its repartition topics also needs Delete on them",
  },
  examples: [
    "kq streams run words.ts",
    "kq streams run words.ts --instances 2 --override num.standby.replicas=1",
  ],
  finishesItself: true,
  isServer: true,
  run: async (context, { flags, args: [file] }) => {
    const overrides = parsePairs("override", flags.override);
    const metrics = metricsAddress(flags.metrics, flags.instances ?? 1);
    if (flags.instances !== undefined && flags.instances > 1) {
      return await runSeveral(context, file, flags.instances, metrics, flags);
    }
    if (metrics) checkMetricsPort(context, "streams metrics port", metrics);
    const program = await loadProgram(context, file);
    const config = await configOf(context, file, program, flags, overrides);
    const hooks = tellingHooks(context, config, program.hooks);
    // The connection's settings have been checked already.
    const own = new Map([...Object.entries(program.config), ...overrides]);
    for (const line of unknownStreamsSettings(own)) hooks.onWarning?.(line);
    speedUpCrc32c(processorCrc32c());
    const streams = createStreams(
      { ...context.host, databases: nodeDatabases() },
      program.topology,
      config,
      hooks,
    );
    const server = metrics &&
      await (await import("./_metrics.ts")).serveMetrics(
        context.host,
        metrics,
        streams,
      );
    const stop = () => void streams.close();
    context.interrupted.addEventListener("abort", stop);
    if (context.interrupted.aborted) stop();
    else await streams.start().catch(() => {});
    await streams.ended;
    server?.close();
    if (streams.failure !== null) {
      const hint = streams.failure instanceof ProcessingError &&
          program.hooks.onBadRecord === undefined
        ? '; to skip bad records: export const hooks = { onBadRecord: () => "skip" }'
        : "";
      throw new ExitError(ExitCode.FAILED, streams.failure.message + hint);
    }
    return context.interrupted.reason === "SIGINT"
      ? ExitCode.INTERRUPTED
      : ExitCode.DONE;
  },
});

/** The program's own hooks, which also log state changes and warnings. */
function tellingHooks(
  context: CommandContext,
  config: ReadonlyMap<string, string>,
  own: Hooks,
): Hooks {
  const application = config.get("application.id")!;
  const ready =
    `kq ${buildInfo().version}: application ${application} ready on ` +
    config.get("bootstrap.servers");
  const { note } = withLog(context, "text", {
    logger: "streams",
    identity: () => ({}),
  });
  let skippedCount = 0;
  return {
    ...own,
    onBadRecord(step, error, from, raw) {
      const decision = own.onBadRecord?.(step, error, from, raw) ?? "fail";
      // Only the 1st, 10th, 100th and so on, since every record may be bad.
      if (decision === "skip" && Number.isInteger(Math.log10(++skippedCount))) {
        note(
          `${application}: skipped a bad record (${skippedCount} so far): ` +
            oneLine(error.message),
          WARN,
        );
      }
      return decision;
    },
    onState(now, before) {
      const state = `${application}: ${now.toLowerCase().replace("_", " ")}`;
      if (now === "RUNNING") note(ready, STATUS);
      else note(state, now === "NOT_RUNNING" ? STATUS : INFO);
      own.onState?.(now, before);
    },
    onWarning(message) {
      note(`${application}: ${message}`, WARN);
      own.onWarning?.(message);
    },
  };
}

async function configOf(
  context: CommandContext,
  file: string,
  program: StreamsProgram,
  flags: ConnectionFlags,
  overrides: readonly [string, string][],
): Promise<Map<string, string>> {
  const { config: connection } = await resolveConfig(context, flags);
  for (const key of OF_SHORT_COMMANDS) connection.delete(key);
  const isNamed = flags["bootstrap-server"] !== undefined ||
    flags.profile !== undefined || flags["command-config"] !== undefined;
  const own = Object.entries(program.config);
  const config = new Map([
    ...isNamed ? [...own, ...connection] : [...connection, ...own],
    ...overrides,
  ]);
  if (config.has("application.id")) return config;
  // Projects with the same id share their offsets and state, so the file's name will not do.
  const name = fileNameOf(file).replace(/\.\w+$/, "");
  throw new UsageError(
    `${file} has no application.id: add export const config = { "application.id": "NAME" }, with a name that no other project has; ` +
      `to continue an application that kq 1 ran without an id, pass --override ${
        quoted(`application.id=${name}`)
      }`,
  );
}

/** Each instance is a separate process, and is restarted if it dies. */
async function runSeveral(
  context: CommandContext,
  file: string,
  count: number,
  metrics: Address | null,
  flags: ConnectionFlags & { readonly override: readonly string[] },
): Promise<number> {
  const group = new ProcessGroup(context, { stableMs: STABLE_MS });
  const words = ["streams", "run", file, ...wordsOf(flags)];
  const ready = Promise.all(
    Array.from(
      { length: count },
      (_, index) =>
        group.start({
          name: `instance ${index + 1}`,
          words: metrics === null ? words : [
            ...words,
            "--metrics",
            `${metrics.host}:${metrics.port + index}`,
          ],
        }),
    ),
  );
  const interrupted = new Promise<void>((done) => {
    if (context.interrupted.aborted) done();
    context.interrupted.addEventListener("abort", () => done());
  });
  try {
    await race([ready, interrupted, group.failed]);
    if (!context.interrupted.aborted) {
      context.note(`${count} instances of ${file} are ready`);
    }
    group.speak();
    await race([interrupted, group.failed]);
  } finally {
    await group.stop();
  }
  return context.interrupted.reason === "SIGINT"
    ? ExitCode.INTERRUPTED
    : ExitCode.DONE;
}

/** The flags that every instance gets as they were given. */
function wordsOf(
  flags: ConnectionFlags & { readonly override: readonly string[] },
): string[] {
  const given: [string, string | undefined][] = [
    ["--bootstrap-server", flags["bootstrap-server"]],
    ["--command-config", flags["command-config"]],
    ["--profile", flags.profile],
    ["--connect-to", flags["connect-to"]?.join(",") || undefined],
    ["--proxy", flags.proxy],
    [
      "--timeout",
      flags.timeout === undefined ? undefined : `${flags.timeout}ms`,
    ],
    ...flags.X.map((item): [string, string] => ["-X", item]),
    ...flags.override.map((item): [string, string] => ["--override", item]),
  ];
  return given.flatMap(([flag, value]) =>
    value === undefined ? [] : [flag, value]
  );
}
