// The health of the coordinator ensemble that the brokers are configured with.

import { type Admin, ConfigResourceType } from "../../client/admin.ts";
import {
  parseConnectString,
  serverText,
} from "../../client/zookeeper/connect_string.ts";
import {
  ensembleStatus,
  type ServerStatus,
  serverStatus,
} from "../../ensemble/server_status.ts";
import { METADATA_VERSION } from "../../log/metadata_log/feature_levels.ts";
import type { Address, Host } from "../../platform/host/host.ts";
import { describeFeatures, featureLevel } from "../../client/admin/features.ts";
import { scaledLimitMs } from "../connection/time_limits.ts";
import { ifAvailable } from "../topics/replica_status.ts";
import { majorityOf } from "../../replication/metadata/quorum_voters.ts";
import type { ClusterHealth } from "./cluster_health.ts";
import type { FaultTolerance, Margin } from "./fault_tolerance.ts";
import {
  checked,
  type CheckResult,
  type NotChecked,
  notChecked,
} from "../cli/check_result.ts";
import { type Tunnel, tunnelFlagsText } from "../../client/tunnel.ts";
import { isDenied } from "../inventory/read_errors.ts";
import { quoted } from "../../platform/base/command_call.ts";

export const CONNECT = "zookeeper.connect";
const ENSEMBLE = "the coordinator ensemble";
export const RESPONSE_TIMEOUT_MS = 3000;

/** The ensemble's servers in a broker's settings. */
export function serversOf(
  texts: ReadonlyMap<string, string>,
): readonly Address[] {
  const connect = texts.get(CONNECT);
  return connect ? parseConnectString(connect).servers : [];
}

/**
 * The servers in a broker's `zookeeper.connect`; none if the cluster has a metadata quorum.
 *
 * @returns What cannot be checked if the user may not read that setting.
 */
async function configuredServers(
  admin: Admin,
  brokerId: number,
): Promise<readonly Address[] | NotChecked> {
  const [described] = await ifAvailable(
    admin.describeConfigs([{
      type: ConfigResourceType.broker,
      name: `${brokerId}`,
    }], { keys: [CONNECT] }),
  );
  if (described?.error === null) {
    return serversOf(
      new Map(described.entries.map(({ name, value }) => [name, value ?? ""])),
    );
  }
  if (await hasMetadataQuorum(admin)) return [];
  return notChecked(
    ENSEMBLE,
    described === undefined || isDenied(described.error)
      ? `cannot read ${CONNECT}, which needs DescribeConfigs on the cluster`
      : described.error,
  );
}

/** Any user may read the features, and only a cluster without an ensemble has this one. */
export async function hasMetadataQuorum({ cluster }: Admin): Promise<boolean> {
  return featureLevel(await describeFeatures(cluster), METADATA_VERSION) > 0;
}

/** The command that shows these servers, through the client's tunnel. */
export function statusCommand(
  servers: readonly Address[],
  tunnel: Tunnel | undefined,
): string {
  return `kq coordinator status ${quoted(servers.map(serverText).join())}${
    tunnelFlagsText(tunnel)
  }`;
}

/**
 * Checks that all servers of a broker's ensemble serve.
 *
 * @param host Reaches the servers, with the client's tunnel if it has one.
 */
export async function checkEnsemble(
  host: Host,
  admin: Admin,
  brokerId: number,
): Promise<CheckResult> {
  const servers = await configuredServers(admin, brokerId);
  if ("status" in servers) return servers;
  // With fewer, there is no quorum without one of them, and the brokers report that.
  if (servers.length < 3) return checked(ENSEMBLE, []);
  const statuses = await statusesOf(host, admin, servers);
  const command = statusCommand(servers, admin.cluster.settings.tunnel);
  if (!ensembleStatus(statuses).hasQuorum) {
    return notChecked(
      ENSEMBLE,
      `no server responds to this machine with its status; the ensemble may be closed to it, or need TLS (${command})`,
    );
  }
  return checked(
    ENSEMBLE,
    statuses.filter(({ error }) => error !== null).map(({ address }) =>
      `server ${
        serverText(address)
      } of the coordinator ensemble is unreachable or not serving (${command})`
    ),
  );
}

/** Lowers a cluster's tolerance if servers of its ensemble are down. */
export async function toleranceWithEnsemble(
  host: Host,
  admin: Admin,
  { tolerance, brokers, voters }: ClusterHealth,
): Promise<FaultTolerance> {
  if (voters.length > 0 || !tolerance.nodes?.failureCount) return tolerance;
  const servers = await configuredServers(admin, brokers[0].id);
  if ("status" in servers) return tolerance;
  const statuses = await statusesOf(host, admin, servers);
  const downCount = statuses.filter(({ error }) => error !== null).length;
  if (downCount === 0) return tolerance;
  const { hasQuorum, voterCount } = ensembleStatus(statuses);
  // The ensemble may be closed to this machine.
  if (!hasQuorum) return tolerance;
  const count = voterCount ?? servers.length;
  const failureCount = Math.max(0, count - downCount - majorityOf(count));
  const lower = (margin: Margin | null): Margin | null =>
    margin !== null && margin.failureCount > failureCount
      ? { failureCount, limitedBy: ENSEMBLE }
      : margin;
  return {
    ...tolerance,
    nodes: lower(tolerance.nodes),
    domains: lower(tolerance.domains),
  };
}

function statusesOf(
  host: Host,
  { cluster }: Admin,
  servers: readonly Address[],
): Promise<ServerStatus[]> {
  const timeoutMs = scaledLimitMs(cluster, RESPONSE_TIMEOUT_MS);
  return Promise.all(
    servers.map((address) => serverStatus(host, address, timeoutMs)),
  );
}
