// Finds the brokers that seem to be down, but are running: behind a network fault, paused or overloaded.

import type { Admin } from "../../client/admin.ts";
import {
  asError,
  ClusterUnreachableError,
  isNetworkFailure,
} from "../../client/client_error.ts";
import type { ClusterNode } from "../../client/metadata.ts";
import { tunneledHost } from "../../client/tunnel.ts";
import { type Address, HostError, sleep } from "../../platform/host/host.ts";
import { formatAddress } from "../../platform/rpc/client.ts";
import { RESPONDING_MS } from "../../replication/metadata/link_faults.ts";
import { mbeansOf } from "../brokers/broker_metrics.ts";
import { readFencedBrokers } from "../brokers/fenced_brokers.ts";
import { scaledLimitMs } from "../connection/time_limits.ts";
import { metadataAt } from "../connection/bootstrap_clusters.ts";
import { hasName } from "../inventory/read_errors.ts";
import type { BrokerReport } from "./data_health.ts";
import { availabilityIds } from "./link_health.ts";

const PROBE_TIMEOUT_MS = 2000;

/** The advice for a node that accepts connections, but does not respond. */
export const CHECK_PROCESS =
  "its port is open: check whether its process is paused, overloaded or still starting";

/** The brokers that respond to other brokers, but not to this client. */
export async function hiddenFromClient(
  admin: Admin,
  reports: readonly BrokerReport[],
): Promise<Set<number>> {
  const suspects = heardOnlyByBrokers(reports);
  if (suspects.size === 0) return suspects;
  // A broker that has just stopped still counts as responding.
  await sleep(admin.cluster.host.clock, RESPONDING_MS);
  const later = await Promise.all(
    reports.map(async ({ id }) => ({
      id,
      ...await mbeansOf(admin, id, ["kq:type=Availability"]),
    })),
  );
  return suspects.intersection(heardOnlyByBrokers(later));
}

function heardOnlyByBrokers(reports: readonly BrokerReport[]): Set<number> {
  const heard = reports.flatMap(({ mbeans }) =>
    availabilityIds(mbeans, "RespondingBrokers")
  );
  return new Set(
    reports.filter(({ id, error }) =>
      isNetworkFailure(error) && heard.includes(id)
    ).map(({ id }) => id),
  );
}

/** Brokers that would otherwise seem to be down. */
export interface RunningBrokers {
  /** They have no session, but respond to this client. */
  readonly cutOff: ReadonlySet<number>;
  /** Their ports accept connections, but requests time out. */
  readonly unresponsive: ReadonlySet<number>;
  /** The absent nodes that are registered as brokers, whether or not they are running. */
  readonly fenced: ReadonlySet<number>;
}

/**
 * Probes the registered brokers whose reports timed out, and the offline ones. Never rejects.
 *
 * @param absentIds The brokers and voters that the cluster misses.
 */
export async function probeBrokers(
  admin: Admin,
  reports: readonly BrokerReport[],
  absentIds: readonly number[],
): Promise<RunningBrokers> {
  const { clusterId, nodes } = admin.cluster.metadata;
  const timeoutMs = scaledLimitMs(admin.cluster, PROBE_TIMEOUT_MS);
  const cutOff = new Set<number>();
  const unresponsive = new Set<number>();
  const { host, settings: { tunnel } } = admin.cluster;
  const { net } = tunneledHost(host, tunnel);
  const isListening = (address: Address): Promise<boolean> =>
    net.connect(address, { timeoutMs })
      .then((io) => (io.close(), true), () => false);
  const probeRegistered = async (
    { id, error }: BrokerReport,
  ): Promise<void> => {
    const node = nodes.get(id);
    if (node && isTimeout(error) && await isListening(node)) {
      unresponsive.add(id);
    }
  };
  const probeFenced = async (broker: ClusterNode): Promise<void> => {
    const [found, isOpen] = await Promise.all([
      metadataAt(admin, broker, timeoutMs).catch(asError),
      isListening(broker),
    ]);
    if (!(found instanceof Error)) {
      if (found.clusterId === clusterId) cutOff.add(broker.id);
    } else if (isOpen && isTimeout(found)) unresponsive.add(broker.id);
  };
  const fenced = fencedAmong(admin, absentIds, timeoutMs);
  await Promise.all([
    ...reports.map(probeRegistered),
    fenced.then((brokers) => Promise.all(brokers.map(probeFenced))),
  ]);
  return {
    cutOff,
    unresponsive,
    fenced: new Set((await fenced).map(({ id }) => id)),
  };
}

async function fencedAmong(
  admin: Admin,
  ids: readonly number[],
  timeoutMs: number,
): Promise<ClusterNode[]> {
  const { nodes } = admin.cluster.metadata;
  if (ids.every((id) => nodes.has(id))) return [];
  // A new node may have taken over the address.
  const taken = new Set(nodes.values().map(formatAddress));
  const fenced = await readFencedBrokers(admin, timeoutMs).catch(() => null);
  return (fenced ?? []).filter((broker) =>
    ids.includes(broker.id) && !taken.has(formatAddress(broker))
  );
}

/** A proxy in front of a stopped broker accepts connections too, but closes them. */
function isTimeout(error: unknown): boolean {
  if (error instanceof ClusterUnreachableError) return isTimeout(error.cause);
  return error instanceof HostError
    ? error.kind === "timedOut"
    : hasName(error, "REQUEST_TIMED_OUT");
}
