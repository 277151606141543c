// Counts the replicas on each broker and warns if there are too many.

import type { CommandContext } from "../../core/tools/cli/command.ts";
import type { Admin } from "../../core/client/admin.ts";
import type { TopicListing } from "../../core/client/admin/types.ts";
import { REPLICAS_PER_BROKER_MAX } from "./_partition_plan.ts";

/** The current distribution of replicas in a cluster. */
export interface ReplicaCounts {
  readonly brokerCount: number;
  /** Mean of all brokers, rounded up. */
  readonly perBroker: number;
  /** All topics, also those that are not counted. */
  readonly topics: readonly TopicListing[];
}

/**
 * Counts the replicas of all topics.
 *
 * @param except Topics that are not counted.
 */
export async function replicaCounts(
  admin: Admin,
  except: ReadonlySet<string> = new Set(),
): Promise<ReplicaCounts> {
  const [{ nodes }, topics] = await Promise.all([
    admin.describeCluster(),
    admin.listTopics({ includeInternal: true }),
  ]);
  let count = 0;
  for (const { name, partitionCount, replicationFactor } of topics) {
    if (!except.has(name)) count += partitionCount * replicationFactor;
  }
  const brokerCount = Math.max(1, nodes.length);
  return { brokerCount, perBroker: Math.ceil(count / brokerCount), topics };
}

/** Warns if a broker has, or would have, too many partitions. */
export function warnOfReplicas(
  context: CommandContext,
  perBroker: number,
): void {
  if (perBroker <= REPLICAS_PER_BROKER_MAX) return;
  context.note(
    `warning: ${perBroker} partitions per broker, more than ` +
      `${REPLICAS_PER_BROKER_MAX}: startup, failover and requests for all ` +
      "partitions will be slow. Use fewer partitions or more brokers",
  );
}
