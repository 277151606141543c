// kq doctor

import { command, type CommandContext } from "../../core/tools/cli/command.ts";
import { ExitCode } from "../../core/tools/cli/exit_code.ts";
import {
  checkFlags,
  connectionFlags,
  type FlagValues,
  outputFlags,
  partialFlags,
} from "../../core/tools/cli/args/flags.ts";
import { warnIgnored } from "../../core/tools/cli/args/ignored_flags.ts";
import { clientConfig } from "../../core/tools/cli/connection.ts";
import { javaLogins } from "../../core/tools/cli/jaas_file.ts";
import { UsageError } from "../../core/tools/cli/usage_error.ts";
import type { Admin } from "../../core/client/admin.ts";
import { ConfigError } from "../../core/platform/config/config_error.ts";
import { denoNames as names } from "../../core/platform/host/deno/names.ts";
import { withAdminOf } from "../../core/tools/connection/connect.ts";
import {
  brokerConfigFlags,
  namedBrokerConfig,
} from "../../core/tools/servers/broker_config.ts";
import {
  asAdvice,
  type Check,
  examine,
  type Examined,
  type Outcome,
  outcomesOf,
} from "../../core/tools/doctor/check.ts";
import { CHECKS } from "../../core/tools/doctor/checks.ts";
import {
  ExaminedCluster,
  NotAvailableError,
} from "../../core/tools/doctor/examined_cluster.ts";
import { readZooCfg } from "../../core/tools/doctor/coordinator_checks.ts";
import {
  addressCheck,
  networkChecks,
} from "../../core/tools/doctor/network_checks.ts";
import { isUnwell, printReport } from "../../core/tools/doctor/report.ts";
import { keyFileFlags } from "../../core/tools/backup/backup_source.ts";

const checkFlag = {
  kind: "choice",
  of: CHECKS.map(({ name }) => name),
  many: true,
  value: "CHECK",
} as const;

export default command({
  details: `
    Prints one line per finding: the problem, its impact, and the fix. Works with any Kafka cluster.
    With FILE, checks that configuration and this machine, and checks a cluster only if a flag
    specifies one. Changes nothing.

    Exits with 1 if there are findings, or a check fails or sees only a part of the cluster, and
    with 7 if no broker responds. A check that cannot run here is listed as skipped.

    --bundle saves the findings in a tar.gz archive, with the cluster's health, events, versions,
    settings, topics, groups and metrics, and without records, passwords or keys. With FILE, it adds
    that node's settings and saved events, also if the node is down. Findings then do not change
    the exit code: it is 1 if the archive is incomplete, and the archive lists what is missing.`,
  args: [{
    name: "FILE",
    doc: "A server.properties, or a zoo.cfg",
    optional: true,
  }],
  flags: {
    only: { ...checkFlag, doc: "Run only this check" },
    skip: { ...checkFlag, doc: "Skip this check" },
    backup: {
      kind: "text",
      value: "DIR|URL",
      doc:
        "Check this backup location, and a cluster only if a flag specifies one",
    },
    bundle: {
      kind: "text",
      value: "FILE",
      doc:
        "Save the state of the cluster in this new archive, instead of printing the findings",
    },
    ...keyFileFlags,
    ...brokerConfigFlags,
    ...partialFlags,
    ...checkFlags,
    ...outputFlags,
    ...connectionFlags,
  },
  permissions: {
    needs:
      "Describe Cluster, DescribeConfigs Cluster, Read Topic *, DescribeConfigs Topic *, Describe Group *",
    note:
      "also DescribeConfigs on groups that have settings; it skips the checks that lack one, and exits with 1",
  },
  examples: [
    "kq doctor",
    "kq doctor server.properties",
    "kq doctor --skip replication -o json",
    "kq doctor --bundle incident.tar.gz",
  ],
  run: async (context, { flags, args }) => {
    const hasFile = args.length + flags.override.length > 0 ||
      flags["from-env"];
    const hasCluster = !hasFile && flags.backup === undefined ||
      flags.X.length + flags["connect-to"].length > 0 ||
      (flags["bootstrap-server"] ?? flags["command-config"] ??
          flags.profile ?? flags.proxy) !==
        undefined;
    const checks = CHECKS.filter(({ name }) =>
      (flags.only.length === 0 || flags.only.includes(name)) &&
      !flags.skip.includes(name)
    );
    const read = hasFile ? readFile(context, args[0], flags) : {};
    const files: Examined = read instanceof ConfigError ? {} : read;
    if (flags["key-file"] !== undefined && flags.backup === undefined) {
      throw new UsageError("--key-file needs --backup");
    }
    const ofBackups = async (admin: Admin | null) => {
      if (flags.backup === undefined) return [];
      const { examineLocation } = await import(
        "../../core/tools/backup/doctor_check.ts"
      );
      return await examineLocation(context, flags, admin);
    };
    const config = hasCluster ? await clientConfig(context, flags) : null;
    const diagnose = async (
      config: Map<string, string> | null,
      textOf: (error: ConfigError) => string,
    ): Promise<Outcome[]> => [
      ...read instanceof ConfigError ? rejectionOf(textOf(read)) : [],
      ...config === null
        ? [...await examine(checks, files), ...await ofBackups(null)]
        : await withAdminOf(context, config, async (admin) => [
          ...await both(context, checks, files, admin, flags.only.length > 0),
          ...await ofBackups(admin),
        ]),
    ];
    if (flags.bundle !== undefined) {
      const { saveBundle } = await import("../../core/tools/bundle/bundle.ts");
      const { shownRejection } = await import(
        "../../core/tools/bundle/secrets.ts"
      );
      if (flags.output !== "table") {
        warnIgnored(context, flags, ["output"], "with --bundle");
      }
      warnIgnored(context, flags, ["require-checks"], "with --bundle");
      return await saveBundle(context, flags.bundle, {
        cluster: config && { config, profile: flags.profile },
        hasFile,
        file: files.file,
        diagnose: (hasCluster) =>
          diagnose(hasCluster ? config : null, shownRejection),
      });
    }
    const outcomes = await diagnose(config, ({ message }) => message);
    if (outcomes.length === 0) {
      throw new UsageError(
        "none of these checks applies to " +
          `${hasCluster ? "a cluster" : "this file"}`,
      );
    }
    await printReport(context, flags.output, outcomes);
    const lacksChecks = flags["require-checks"] &&
      outcomes.some(({ status }) => status === "skipped");
    return outcomes.some(isUnwell) || lacksChecks
      ? ExitCode.FAILED
      : ExitCode.DONE;
  },
});

function readFile(
  context: CommandContext,
  path: string | undefined,
  flags: FlagValues<typeof brokerConfigFlags>,
): Examined | ConfigError {
  try {
    const zooCfg = path === undefined ? null : readZooCfg(context, path);
    if (zooCfg !== null) return { zooCfg };
    const loaded = namedBrokerConfig(context, path, flags);
    const { host } = context;
    return {
      file: {
        ...loaded,
        path: path ?? "the configuration",
        host,
        names,
        readJaas: () => javaLogins(context),
      },
    };
  } catch (error) {
    if (error instanceof ConfigError) return error;
    throw error;
  }
}

function rejectionOf(message: string): Outcome[] {
  return outcomesOf("keys", [{
    what: message,
    why: "kq cannot start with it",
    mend: "fix it, then rerun for the other checks",
  }]);
}

/**
 * If no broker is at its advertised address, the other checks would hang or describe another cluster.
 *
 * @param isSelection A full report says in `health` and `visibility` what its checks cannot see.
 */
async function both(
  { host, incomplete }: CommandContext,
  checks: readonly Check[],
  files: Examined,
  admin: Admin,
  isSelection: boolean,
): Promise<Outcome[]> {
  admin.cluster.isolateSlowRequests();
  const cluster = await ExaminedCluster.open(host, names, admin);
  const first = checks.filter((check) => networkChecks.includes(check));
  const outcomes = await examine(first, { ...files, cluster });
  const lost = outcomes.filter((each) =>
    each.check === addressCheck.name && isUnwell(each)
  );
  const nobody = () =>
    Promise.reject(new NotAvailableError("no broker is reachable"));
  const rest = checks.filter((check) => !first.includes(check)).map((check) =>
    lost.length < cluster.metadata.nodes.size
      ? check
      : { ...check, ofCluster: check.ofCluster && nobody }
  );
  outcomes.push(...await examine(rest, { ...files, cluster }));
  if (isSelection && !outcomes.some(isUnwell)) {
    for (const gap of await cluster.gaps()) incomplete(gap);
  }
  if (isSelection) return outcomes;
  const advisory = checks.filter(({ isAdvisory }) => isAdvisory);
  return outcomes.map((each) =>
    advisory.some(({ name }) => name === each.check) ? asAdvice(each) : each
  );
}
