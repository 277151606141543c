// Finds out which cluster responds at an address.

import type { Admin } from "../../client/admin.ts";
import { Cluster } from "../../client/cluster.ts";
import type { ClusterMetadata } from "../../client/metadata.ts";
import type { Address } from "../../platform/host/host.ts";
import { formatAddress } from "../../platform/rpc/client.ts";

/** Limits the delay that a decommissioned bootstrap server adds to a health check. */
const PROBE_TIMEOUT_MS = 2000;

/** Sends one request with a separate client, because a response from another cluster must not be trusted. */
export async function metadataAt(
  { cluster: { host, settings } }: Admin,
  address: Address,
  timeoutMs: number = settings.apiTimeoutMs,
): Promise<ClusterMetadata> {
  const neverMs = 2 * timeoutMs;
  const cluster = new Cluster(host, {
    ...settings,
    bootstrap: [address],
    retryBackoff: { firstMs: neverMs, maxMs: neverMs },
  });
  try {
    await cluster.refreshNodes(cluster.deadline(timeoutMs));
    return cluster.metadata;
  } finally {
    cluster.close();
  }
}

/** One line if the reachable bootstrap servers belong to different clusters, otherwise none. */
export async function bootstrapProblems(admin: Admin): Promise<string[]> {
  const { bootstrap } = admin.cluster.settings;
  if (bootstrap.length < 2) return [];
  const servers = (await Promise.all(
    bootstrap.map((address) =>
      metadataAt(admin, address, PROBE_TIMEOUT_MS).then(
        (metadata) => [{ name: formatAddress(address), ...metadata }],
        () => [],
      )
    ),
  )).flat().filter(({ clusterId, nodes }) =>
    clusterId !== null && nodes.size > 0
  );
  // Clusters that were created with the same `cluster.id` have no broker in common.
  const byCluster = Map.groupBy(
    servers,
    (server) =>
      servers.find(({ clusterId, nodes }) =>
        clusterId === server.clusterId &&
        server.nodes.keys().some((id) => nodes.has(id))
      )!,
  );
  if (byCluster.size < 2) return [];
  const isIdShared =
    new Set(servers.map(({ clusterId }) => clusterId)).size < byCluster.size;
  const groups = [...byCluster].map(([{ clusterId, nodes }, members]) =>
    `${members.map(({ name }) => name).join(", ")} to ${clusterId}` +
    (isIdShared ? ` with broker ${[...nodes.keys()].join(", ")}` : "")
  ).join("; ");
  return [
    `the bootstrap servers belong to different clusters: ${groups} ` +
    "(correct the list, or stop the node that has created a second cluster)",
  ];
}
