// kq wait cluster

import { command } from "../../core/tools/cli/command.ts";
import {
  checkFlags,
  connectionFlags,
} from "../../core/tools/cli/args/flags.ts";
import type { Admin } from "../../core/client/admin.ts";
import { ConfigResourceType } from "../../core/client/admin/types.ts";
import { KafkaError } from "../../core/platform/wire/kafka/errors.ts";
import { hasName } from "../../core/tools/inventory/read_errors.ts";
import { nodesOf } from "../../core/replication/metadata/failure_domains.ts";
import { withAdmin } from "../../core/tools/connection/connect.ts";
import type { ClusterHealth } from "../../core/tools/health/cluster_health.ts";
import { judgeCluster } from "../../core/tools/health/verdict.ts";
import { checkIsrAgreement } from "../../core/tools/health/isr_agreement.ts";
import { restartRisks } from "../../core/tools/health/restart_safety.ts";
import {
  isRequiredByStrict,
  tryFurtherChecks,
} from "../../core/tools/health/health_checks.ts";
import {
  wayToCoordinator,
  zkTlsFlags,
} from "../../core/tools/zookeeper/zk_tls.ts";
import { waitFlags, waitUntil } from "./_waiting.ts";
import {
  type CheckResult,
  notCheckedLine,
  problemsIn,
  reportChecks,
} from "../../core/tools/cli/check_result.ts";
import type { Host } from "../../core/platform/host/host.ts";

export default command({
  details: `
    Waits until the cluster responds and has a controller.`,
  args: [],
  flags: {
    healthy: {
      kind: "switch",
      doc:
        "Wait until kq cluster health passes; warn of other risks to a restart",
    },
    ensemble: {
      kind: "switch",
      doc:
        "Also wait until all servers in the brokers' zookeeper.connect serve; warn if they cannot be queried",
    },
    ...zkTlsFlags,
    strict: {
      kind: "switch",
      doc: "Like --healthy, but also wait until there is no such risk",
    },
    brokers: {
      kind: "whole",
      min: 1,
      value: "N",
      doc: "Wait until at least N brokers are online",
    },
    nodes: {
      kind: "whole",
      min: 1,
      value: "N",
      doc:
        "Wait until at least N nodes are online, each with all its brokers (brokers.per.machine)",
    },
    ...waitFlags,
    ...checkFlags,
    ...connectionFlags,
  },
  permissions: {
    needs: "",
    note:
      "with --healthy, as kq cluster health; with --nodes, DescribeConfigs on the cluster",
  },
  examples: [
    "kq wait cluster --healthy",
    "kq wait cluster --brokers 3 --for 1m",
  ],
  run: (context, { flags }) =>
    withAdmin(context, flags, async (admin) => {
      const { tunnel } = admin.cluster.settings;
      const { host } = await wayToCoordinator(
        context,
        flags.ensemble ? flags : {},
        tunnel,
      );
      let health: ClusterHealth | undefined;
      // Those of the last attempt.
      let results: CheckResult[] = [];
      let hasServed = false;
      await waitUntil(context, flags, async (announce) => {
        results = [];
        const missing = await missingBrokers(admin, flags.brokers ?? 1) ??
          await missingNodes(admin, flags.nodes);
        if (missing !== null) return missing;
        if (flags.ensemble) results.push(await ensembleResult(host, admin));
        const offline = problemsIn(results).join("; ");
        if (
          offline !== "" || !(flags.healthy || flags.strict)
        ) return offline || null;
        const verdict = await judgeCluster(host, admin, tryFurtherChecks);
        // What remains, such as lost records, may need the user.
        if (!hasServed && verdict.health.problems.length === 0) {
          hasServed = true;
          announce();
        }
        if (verdict.status !== "healthy") return verdict.problems.join("; ");
        ({ health } = verdict);
        results.push(...verdict.results);
        if (flags.strict) {
          const risks = [...strictRisks(results), ...restartRisks(health)];
          if (risks.length > 0) return risks.join("; ");
        }
        results.push(...await checkIsrAgreement(admin, health));
        return problemsIn(results)[0] ?? null;
      });
      reportChecks(context, results);
      if (health === undefined) return;
      for (const line of [...health.caveats, ...restartRisks(health)]) {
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

async function missingNodes(
  admin: Admin,
  wanted: number | undefined,
): Promise<string | null> {
  if (wanted === undefined) return null;
  // The requests below go to each broker, so the client's own metadata must list it.
  const { cluster } = admin;
  await cluster.refreshNodes(cluster.deadline());
  const nodes = nodesOf([...cluster.metadata.nodes.values()]);
  const described = await admin.describeConfigs(
    nodes.map(([{ id }]) => ({
      type: ConfigResourceType.broker,
      name: String(id),
    })),
  );
  const completeCount = described.filter(({ error, entries }, index) => {
    if (hasName(error, "BROKER_NOT_AVAILABLE")) return false;
    if (hasName(error, "CLUSTER_AUTHORIZATION_FAILED")) {
      throw new KafkaError(
        "CLUSTER_AUTHORIZATION_FAILED",
        "--nodes needs DescribeConfigs on the cluster; grant it with kq acl add, or use --brokers",
      );
    }
    if (error !== null) throw error;
    const count = entries.find(({ name }) => name === "brokers.per.machine");
    return nodes[index].length >= Number(count?.value ?? 1);
  }).length;
  return completeCount >= wanted
    ? null
    : `${completeCount} of ${wanted} nodes are online with all their brokers`;
}

async function ensembleResult(host: Host, admin: Admin): Promise<CheckResult> {
  const { checkEnsemble } = await import(
    "../../core/tools/health/ensemble_health.ts"
  );
  const { nodes: [broker] } = await admin.describeCluster();
  return await checkEnsemble(host, admin, broker.id);
}

function strictRisks(results: readonly CheckResult[]): string[] {
  return results.filter((result) => result.status === "not-checked")
    .filter(isRequiredByStrict).map(notCheckedLine);
}
