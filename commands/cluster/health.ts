// kq cluster health

import { ClusterUnreachableError } from "../../core/client/client_error.ts";
import { hasName } from "../../core/tools/inventory/read_errors.ts";
import { command } from "../../core/tools/cli/command.ts";
import { ExitCode } from "../../core/tools/cli/exit_code.ts";
import {
  checkFlags,
  connectionFlags,
  outputFlags,
} from "../../core/tools/cli/args/flags.ts";
import { printDocument } from "../../core/tools/cli/formats/rows.ts";
import type { DescribedPartition } from "../../core/client/admin/types.ts";
import { bootstrapProblems } from "../../core/tools/connection/bootstrap_clusters.ts";
import { withAdmin } from "../../core/tools/connection/connect.ts";
import {
  type ClusterHealth,
  clusterHealth,
  toleranceLines,
  unreplicatedWarnings,
} from "../../core/tools/health/cluster_health.ts";
import { furtherChecks } from "../../core/tools/health/health_checks.ts";
import { maintenanceLine } from "../../core/tools/brokers/broker_marks.ts";
import { demotionLine } from "../../core/tools/health/link_health.ts";
import { colored } from "../../core/tools/cli/formats/color.ts";
import { brokerReports } from "../../core/tools/brokers/connections.ts";
import { reportChecks } from "../../core/tools/cli/check_result.ts";
import { throughTunnel } from "../../core/tools/connection/tunneled_host.ts";

export default command({
  details: `
    Exits with 1, and prints why, if an acks=all write, an offset commit or a metadata change would
    fail, a broker or a voter is offline or unreachable, a link between two nodes is blocked or
    loses packets, a partition is under-replicated, an
    internal topic still needs replicas to survive a restart, or a broker reports lost records or a
    bad replica. Also prints how many more failures of nodes, and of racks or machines, the cluster
    survives.

    A check that cannot run is listed as not checked, and does not change the exit code.`,
  args: [],
  flags: {
    json: { kind: "switch", doc: "Same as -o json" },
    ...checkFlags,
    ...outputFlags,
    ...connectionFlags,
  },
  permissions: {
    needs: "Describe Topic *",
    note:
      "for the full check, also Describe and DescribeConfigs on the cluster, and DescribeConfigs on the topics",
  },
  examples: ["kq cluster health", "kq cluster health --json"],
  run: async (context, { flags }) => {
    const health = await withAdmin(context, flags, async (admin) => {
      const health = await clusterHealth(admin).catch(explainSilence);
      const problems = [...await bootstrapProblems(admin), ...health.problems];
      reportChecks(context, health.notChecked);
      if (problems.length > 0) return { ...health, problems };
      const { warnings, stalledThreads, notChecked } = await brokerReports(
        admin.cluster,
        health.reportingBrokers,
      );
      for (const line of warnings) context.note(`warning: ${line}`);
      reportChecks(context, notChecked);
      if (stalledThreads.length > 0) {
        return { ...health, problems: stalledThreads };
      }
      const host = throughTunnel(context.host, admin.cluster.settings.tunnel);
      const dataProblems = reportChecks(
        context,
        await furtherChecks(host, admin, health),
      );
      if (dataProblems.length === 0) return health;
      const { toleranceWithEnsemble } = await import(
        "../../core/tools/health/ensemble_health.ts"
      );
      const tolerance = await toleranceWithEnsemble(
        host,
        admin,
        health,
      );
      return { ...health, dataProblems, tolerance };
    });
    for (const line of [...health.caveats, ...unreplicatedWarnings(health)]) {
      context.note(`warning: ${line}`);
    }
    const problems = [...health.problems, ...health.dataProblems];
    const format = flags.json ? "json" : flags.output;
    if (format === "table" || format === "wide") {
      const state = problems.length === 0
        ? colored(context.out, "good", "healthy")
        : colored(context.out, "bad", "not healthy");
      await context.out.line(`${state}: ${sizeOf(health)}`);
      for (
        const line of [
          ...problems,
          ...context.out.notChecked.map(({ check }) => `not checked: ${check}`),
          ...health.maintenanceBrokers.map(maintenanceLine),
          ...health.demotedBrokers.map(demotionLine),
          ...toleranceLines(health),
        ]
      ) {
        await context.out.line(line);
      }
    } else {
      context.out.isPartial = health.isPartial;
      await printDocument(
        context.out,
        format,
        documentOf({ ...health, problems }),
      );
    }
    return problems.length === 0 ? ExitCode.DONE : ExitCode.FAILED;
  },
});

/** A node that waits for the quorum accepts connections, but cannot respond yet. */
function explainSilence(error: Error): never {
  if (
    error instanceof ClusterUnreachableError &&
    hasName(error.cause, "REQUEST_TIMED_OUT")
  ) {
    error.message +=
      "; a starting node responds only once the quorum has a leader: " +
      "check that a majority of the voters is running, and read the node's log";
  }
  throw error;
}

function sizeOf({ facts, topicCount, partitions }: ClusterHealth): string {
  const counted = (count: number, what: string) =>
    `${count} ${what}${count === 1 ? "" : "s"}`;
  return `${counted(facts.liveBrokers.size, "broker")}, ` +
    `${counted(topicCount, "topic")}, ` +
    counted(partitions.length, "partition");
}

function documentOf(
  {
    facts,
    topicCount,
    partitions,
    missingBrokers,
    maintenanceBrokers,
    demotedBrokers,
    troubled,
    problems,
    voters,
    tolerance,
    unreplicatedTopics,
  }: ClusterHealth,
) {
  const { controllerId, liveBrokers } = facts;
  const rows = (troubled: readonly DescribedPartition[]) =>
    troubled.map(({ topic, partition, leader, replicas, isr }) => ({
      topic,
      partition,
      leader,
      replicas,
      isr,
    }));
  return {
    isHealthy: problems.length === 0,
    problems,
    controllerId,
    brokers: [...liveBrokers].sort((a, b) => a - b),
    missingBrokers,
    maintenanceBrokers,
    demotedBrokers: demotedBrokers.map(({ id }) => id),
    topicCount,
    partitionCount: partitions.length,
    unavailable: rows(troubled.unavailable),
    underMinIsr: rows(troubled.underMinIsr),
    underReplicated: rows(troubled.underReplicated),
    unreplicatedTopics,
    voters: voters.map(({ id }) => id),
    offlineVoters: voters.filter(({ isOnline }) => !isOnline).map(({ id }) =>
      id
    ),
    failureDomain: tolerance.domainKind,
    survivableNodeFailures: tolerance.nodes?.failureCount ?? null,
    survivableDomainFailures: tolerance.domains?.failureCount ?? null,
    sharingDomain: rows(tolerance.sharingDomain),
  };
}
