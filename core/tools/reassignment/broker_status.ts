// Reads the status of each broker through the admin APIs, for the rule in broker_eligibility.ts.

import type { Admin } from "../../client/admin.ts";
import type { BrokerLogDirs } from "../../client/admin/types.ts";
import { isNetworkFailure } from "../../client/client_error.ts";
import { readFencedBrokers } from "../brokers/fenced_brokers.ts";
import type { BrokerStatus } from "../../replication/metadata/broker_eligibility.ts";
import {
  nodeKey,
  nodeLookup,
} from "../../replication/metadata/failure_domains.ts";
import { type Marks, readMarks } from "../brokers/broker_marks.ts";

/** The brokers that are registered but offline; `null` before Apache Kafka 4.0, which cannot list them. */
export async function readFencedIds(
  admin: Admin,
): Promise<number[] | null> {
  return (await readFencedBrokers(admin))?.map(({ id }) => id) ?? null;
}

/** Returns a function that finds a broker's node, from the client's current metadata. */
export function knownNodes({ cluster }: Admin): (brokerId: number) => string {
  return nodeLookup(
    [...cluster.metadata.nodes.values()].map((broker) => ({
      id: broker.id,
      node: nodeKey(broker),
    })),
  );
}

/**
 * The status of the brokers that were asked for their log directories, and the cluster's marks.
 * A dead broker is among them until its session expires.
 */
export async function readStatuses(
  admin: Admin,
  logDirs: readonly BrokerLogDirs[],
): Promise<{ readonly statuses: BrokerStatus[]; readonly marks: Marks }> {
  const online = logDirs.filter(({ error }) =>
    error === null || !isNetworkFailure(error)
  )
    .map(({ brokerId }) => brokerId);
  const marks = await readMarks(admin, online);
  const nodeOf = knownNodes(admin);
  const statuses = logDirs.map(({ brokerId: id, directories }) => ({
    id,
    node: nodeOf(id),
    isOnline: online.includes(id),
    isRemoved: marks.removed.ids.includes(id),
    isDrained: marks.drained.ids.includes(id),
    isCordoned: directories.length > 0 &&
      directories.every(({ isCordoned }) => isCordoned),
    isGone: false,
  }));
  return { statuses, marks };
}
