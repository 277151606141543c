// The one verdict on a cluster, which `cluster health`, `wait cluster --healthy` and the console share.

import type { Admin } from "../../client/admin.ts";
import type { Host } from "../../platform/host/host.ts";
import { brokerReports } from "../brokers/connections.ts";
import { type CheckResult, problemsIn } from "../cli/check_result.ts";
import { bootstrapProblems } from "../connection/bootstrap_clusters.ts";
import { type ClusterHealth, clusterHealth } from "./cluster_health.ts";
import { furtherChecks } from "./health_checks.ts";

export interface Verdict {
  /**
   * `unavailable` if some writes or all metadata changes fail, and `degraded` for any other problem.
   * `unknown` if the only problem is that ACLs hide topics.
   */
  readonly status: "healthy" | "degraded" | "unavailable" | "unknown";
  readonly health: ClusterHealth;
  /** One line each; none if the cluster is healthy. */
  readonly problems: readonly string[];
  /** The checks that `health` does not cover, and those that could not run. */
  readonly results: readonly CheckResult[];
  /** They fail no check. */
  readonly warnings: readonly string[];
}

/**
 * @param host Reaches the coordinator ensemble.
 * @param further Runs the checks for problems that do not keep the brokers from serving.
 */
export async function judgeCluster(
  host: Host,
  admin: Admin,
  further: typeof furtherChecks = furtherChecks,
): Promise<Verdict> {
  const health = await clusterHealth(admin);
  const serving = [...await bootstrapProblems(admin), ...health.problems];
  const results: CheckResult[] = [...health.notChecked];
  const verdict = (
    problems: readonly string[],
    warnings: readonly string[] = [],
  ): Verdict => ({
    status: statusOf(health, problems),
    health,
    problems,
    results,
    warnings,
  });
  // The other checks could wait for what is offline.
  if (serving.length > 0) return verdict([...serving, ...health.dataProblems]);
  const { warnings, stalledThreads, notChecked } = await brokerReports(
    admin.cluster,
    health.reportingBrokers,
  );
  results.push(...notChecked);
  if (stalledThreads.length > 0) {
    return verdict([...stalledThreads, ...health.dataProblems], warnings);
  }
  results.push(...await further(host, admin, health));
  return verdict(problemsIn(results), warnings);
}

function statusOf(
  { isAvailable, hiddenTopics }: ClusterHealth,
  problems: readonly string[],
): Verdict["status"] {
  if (problems.length === 0) return "healthy";
  if (!isAvailable) return "unavailable";
  return problems.every((line) => line === hiddenTopics)
    ? "unknown"
    : "degraded";
}
