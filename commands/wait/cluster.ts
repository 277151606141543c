// kq wait cluster

import { command, type CommandContext } from "../../core/tools/cli/command.ts";
import { connectionFlags } from "../../core/tools/cli/args/flags.ts";
import type { Admin } from "../../core/client/admin.ts";
import { bootstrapProblems } from "../../core/tools/connection/bootstrap_clusters.ts";
import { withAdmin } from "../../core/tools/connection/connect.ts";
import {
  type ClusterHealth,
  clusterHealth,
} from "../../core/tools/health/cluster_health.ts";
import { restartRisks } from "../../core/tools/health/restart_safety.ts";
import { healthWarnings } from "../../core/tools/health/health_checks.ts";
import { waitFlags, waitUntil } from "./_waiting.ts";

export default command({
  details: `
    Waits until the cluster responds and has a controller.`,
  args: [],
  flags: {
    healthy: {
      kind: "switch",
      doc:
        "Wait until all replicas are in sync and all voters online; warn of other risks to a restart",
    },
    strict: {
      kind: "switch",
      doc: "Like --healthy, but also wait until there is no such warning",
    },
    brokers: {
      kind: "whole",
      min: 1,
      value: "N",
      doc: "Wait until at least N brokers are online",
    },
    ...waitFlags,
    ...connectionFlags,
  },
  permissions: { needs: "", note: "with --healthy, as kq cluster health" },
  examples: [
    "kq wait cluster --healthy",
    "kq wait cluster --brokers 3 --for 1m",
  ],
  run: (context, { flags }) =>
    withAdmin(context, flags, async (admin) => {
      let health: ClusterHealth | undefined;
      await waitUntil(context, flags, async () => {
        const missing = await missingBrokers(admin, flags.brokers ?? 1);
        if (missing !== null || !(flags.healthy || flags.strict)) {
          return missing;
        }
        const [mismatch] = await bootstrapProblems(admin);
        if (mismatch !== undefined) return mismatch;
        health = await clusterHealth(admin);
        const reasons = health.problems.length === 0 && flags.strict
          ? await risksOf(context, admin, health)
          : health.problems;
        return reasons.join("; ") || null;
      });
      if (health === undefined || flags.strict) return;
      for (const line of await risksOf(context, admin, health)) {
        context.note(`warning: ${line}`);
      }
    }),
});

async function missingBrokers(
  admin: Admin,
  wanted: number,
): Promise<string | null> {
  const { controllerId, nodes } = await admin.describeCluster();
  if (nodes.length < wanted) {
    return `${nodes.length} of ${wanted} brokers are online`;
  }
  const hasController = nodes.some(({ id }) => id === controllerId);
  return hasController ? null : "there is no controller";
}

/** What else would fail `kq cluster health` or `kq cluster restart-order`. */
async function risksOf(
  context: CommandContext,
  admin: Admin,
  health: ClusterHealth,
): Promise<string[]> {
  return [
    ...await healthWarnings(context, admin, health),
    ...restartRisks(health),
  ];
}
