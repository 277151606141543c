// Tests health's promise that the cluster survives another failure, by causing that failure.

import { startCoordinator } from "./ensemble_site.ts";
import type { Site } from "./site.ts";

/** The fields of `kq cluster health --json` that rows read. */
export interface HealthDocument {
  readonly problems: readonly string[];
  readonly controllerId: number;
  readonly voters: readonly number[];
  readonly demotedBrokers: readonly number[];
  readonly maintenanceBrokers: readonly number[];
  readonly survivableNodeFailures: number | null;
}

export async function readHealth(site: Site): Promise<HealthDocument> {
  return JSON.parse((await site.tryKq("cluster health --json")).stdout);
}

export async function quorumLeader(site: Site): Promise<number> {
  return Number(/^(\d+) +\S+ +leader/m.exec(await site.kq("kraft status"))![1]);
}

interface Failure {
  /** If omitted, the quorum's leader, or the controller of a cluster with a coordinator ensemble. */
  readonly node?: number;
  readonly end?: "kill" | "stop";
  /** Runs while the node is down. If omitted, a write and a metadata change. */
  readonly check?: () => Promise<void>;
}

/**
 * If health promises it, ends a node, checks the service, and starts the node again.
 *
 * @returns Whether health made the promise.
 */
export async function checkPromise(
  site: Site,
  { node, end = "kill", check = () => useCluster(site) }: Failure = {},
): Promise<boolean> {
  const { survivableNodeFailures, voters, controllerId } = await readHealth(
    site,
  );
  if (!survivableNodeFailures) return false;
  const id = node ??
    (voters.length > 0 ? await quorumLeader(site) : controllerId);
  await site[end](id);
  await check();
  // A kill ends every process of the machine.
  if (end === "kill" && site.coordinators.has(id)) startCoordinator(site, id);
  await site.start(id);
  return true;
}

async function useCluster(site: Site): Promise<void> {
  await site.produce("afterwards", "--partitioner round-robin");
  await site.kq("config set topic afterwards retention.ms=-1");
}
