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
import { printable, printDocument } from "../../core/tools/cli/formats/rows.ts";
import type { DescribedPartition } from "../../core/client/admin/types.ts";
import { withAdmin } from "../../core/tools/connection/connect.ts";
import {
  type ClusterHealth,
  toleranceLines,
  unreplicatedWarnings,
} from "../../core/tools/health/cluster_health.ts";
import { judgeCluster, type Verdict } from "../../core/tools/health/verdict.ts";
import { stuckGroups } from "../../core/tools/health/stuck_groups.ts";
import type { Admin } from "../../core/client/admin.ts";
import type { Host } from "../../core/platform/host/host.ts";
import { counted } from "../../core/platform/base/counted.ts";
import { maintenanceLine } from "../../core/tools/brokers/broker_marks.ts";
import { demotionLine } from "../../core/tools/health/link_health.ts";
import { colored } from "../../core/tools/cli/formats/color.ts";
import { problemsIn, reportChecks } from "../../core/tools/cli/check_result.ts";
import { throughTunnel } from "../../core/tools/connection/tunneled_host.ts";

export default command({
  details: `
    Exits with 1, and prints why, if an acks=all write, an offset commit or a metadata change would
    fail, a broker or a voter is offline or unreachable, a link between two nodes is blocked or
    loses packets, a partition is under-replicated, an
    internal topic still needs replicas to survive a restart, or a broker reports lost records or a
    bad replica. Also prints how many more failures of nodes, and of racks or machines, the cluster
    survives.

    The verdict is "healthy", "unavailable" if there is no quorum or some writes fail, and otherwise
    "degraded". JSON has it as "status", which is "unknown" if ACLs hide topics from the user.

    A check that cannot run is listed as not checked, and does not change the exit code.`,
  args: [],
  flags: {
    json: { kind: "switch", doc: "Same as -o json" },
    groups: {
      kind: "switch",
      doc:
        "Also list the groups that are stuck; they do not change the verdict",
    },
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
    const { verdict, stuck } = await withAdmin(
      context,
      flags,
      async (admin) => {
        const host = throughTunnel(context.host, admin.cluster.settings.tunnel);
        const found = await judgeCluster(host, admin).catch(explainSilence);
        for (const line of found.warnings) context.note(`warning: ${line}`);
        return {
          verdict: await withEnsemble(host, admin, found),
          // The group coordinators of an unavailable cluster would delay the verdict.
          stuck: flags.groups && found.status !== "unavailable"
            ? await stuckGroups(context, admin)
            : undefined,
        };
      },
    );
    const { status, health, problems, results } = verdict;
    reportChecks(context, results);
    const warnings = [...health.caveats, ...unreplicatedWarnings(health)];
    for (const line of warnings) context.note(`warning: ${line}`);
    const format = flags.json ? "json" : flags.output;
    if (format === "table" || format === "wide") {
      const state = problems.length === 0
        ? colored(context.out, "good", "healthy")
        : colored(context.out, "bad", "not healthy");
      await context.out.line(`${state}: ${summaryOf(verdict)}`);
      for (
        const line of [
          ...problems,
          ...(stuck ?? []).map(({ group, summary }) =>
            printable(`group ${group} is stuck: ${summary}`)
          ),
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
        {
          status,
          ...documentOf({ ...health, problems }),
          ...stuck && { stuckGroups: stuck },
        },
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

/** Lowers the tolerance if a further check has found a server of the coordinator ensemble down. */
async function withEnsemble(
  host: Host,
  admin: Admin,
  verdict: Verdict,
): Promise<Verdict> {
  const { health, results } = verdict;
  if (problemsIn(results).length === 0) return verdict;
  const { toleranceWithEnsemble } = await import(
    "../../core/tools/health/ensemble_health.ts"
  );
  const tolerance = await toleranceWithEnsemble(host, admin, health);
  return { ...verdict, health: { ...health, tolerance } };
}

function summaryOf({ status, health }: Verdict): string {
  const { reachedBrokers, brokerCount, topicCount, partitions } = health;
  const brokers = counted(brokerCount, "broker");
  return [
    status === "healthy"
      ? brokers
      : `${status}, ${reachedBrokers.length} of ${brokers} reached`,
    counted(topicCount, "topic"),
    counted(partitions.length, "partition"),
  ].join(", ");
}

function documentOf(
  {
    facts,
    topicCount,
    partitions,
    reachedBrokers,
    brokerCount,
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
    reachedBrokers,
    brokerCount,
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
