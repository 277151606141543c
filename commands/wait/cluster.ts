// kq wait cluster

import { command } from "../../core/tools/cli/command.ts";
import { connectionFlags } from "../../core/tools/cli/args/flags.ts";
import type { Admin } from "../../core/client/admin.ts";
import { bootstrapProblems } from "../../core/tools/admin/bootstrap_clusters.ts";
import { withAdmin } from "../../core/tools/admin/connect.ts";
import { clusterHealth } from "../../core/tools/admin/cluster_health.ts";
import { waitFlags, waitUntil } from "./_waiting.ts";

export default command({
  details: "Waits until the cluster responds and has a controller.",
  args: [],
  flags: {
    healthy: {
      kind: "switch",
      doc:
        "Wait until all replicas are in sync; only kq cluster health also reports lost data",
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
  examples: [
    "kq wait cluster --healthy",
    "kq wait cluster --brokers 3 --for 1m",
  ],
  run: (context, { flags }) =>
    withAdmin(
      context,
      flags,
      (admin) =>
        waitUntil(
          context,
          flags,
          async () =>
            await missingBrokers(admin, flags.brokers ?? 1) ??
              (flags.healthy ? await problemsOf(admin) : null),
        ),
    ),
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

async function problemsOf(admin: Admin): Promise<string | null> {
  const [mismatch] = await bootstrapProblems(admin);
  if (mismatch !== undefined) return mismatch;
  const { problems } = await clusterHealth(admin);
  return problems.length === 0 ? null : problems.join("; ");
}
