// Finds the brokers that seem to be down, but are running behind a network fault.

import type { Admin } from "../../client/admin.ts";
import { isNetworkFailure } from "../../client/client_error.ts";
import { sleep } from "../../platform/host/host.ts";
import { formatAddress } from "../../platform/rpc/client.ts";
import { RESPONDING_MS } from "../../replication/metadata/link_faults.ts";
import { mbeansOf } from "../brokers/broker_metrics.ts";
import { readFencedBrokers } from "../brokers/fenced_brokers.ts";
import { metadataAt } from "../connection/bootstrap_clusters.ts";
import type { BrokerReport } from "./data_health.ts";
import { availabilityIds } from "./link_health.ts";

const PROBE_TIMEOUT_MS = 2000;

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

/** Those of some brokers whose sessions have expired, but that respond to this client. Never rejects. */
export async function runningWithoutSession(
  admin: Admin,
  ids: readonly number[],
): Promise<Set<number>> {
  const { clusterId, nodes } = admin.cluster.metadata;
  const running = new Set<number>();
  if (ids.every((id) => nodes.has(id))) return running;
  // A new node may have taken over the address.
  const taken = new Set(nodes.values().map(formatAddress));
  const fenced = await readFencedBrokers(admin, PROBE_TIMEOUT_MS).catch(() =>
    null
  );
  await Promise.all((fenced ?? []).map(async (broker) => {
    if (!ids.includes(broker.id) || taken.has(formatAddress(broker))) return;
    const found = await metadataAt(admin, broker, PROBE_TIMEOUT_MS).catch(() =>
      null
    );
    if (found?.clusterId === clusterId) running.add(broker.id);
  }));
  return running;
}
