// Lists the brokers that are registered with a KRaft-style quorum, but offline.

import type { Admin } from "../../client/admin.ts";
import { errorOfCode, isUnsupported } from "../../client/client_error.ts";
import type { ClusterNode } from "../../client/metadata.ts";
import { exchange } from "../../platform/rpc/exchange.ts";
import {
  describeClusterRequest,
  describeClusterResponse,
} from "../../platform/wire/kafka/messages/describe_cluster.ts";

const DESCRIBE_CLUSTER = exchange(
  describeClusterRequest,
  describeClusterResponse,
);

/** @returns `null` if the cluster cannot list them. */
export async function readFencedBrokers(
  { cluster }: Admin,
  timeoutMs?: number,
): Promise<ClusterNode[] | null> {
  try {
    const { errorCode, errorMessage, brokers } = await cluster.callAny(
      DESCRIBE_CLUSTER,
      { includeClusterAuthorizedOperations: false, includeFencedBrokers: true },
      { deadlineMs: cluster.deadline(timeoutMs) },
    );
    const error = errorOfCode(errorCode, errorMessage);
    if (error !== null) throw error;
    return brokers.filter(({ isFenced }) => isFenced).map((
      { brokerId, host, port, rack },
    ) => ({ id: brokerId, host, port, rack }));
  } catch (error) {
    if (isUnsupported(error)) return null;
    throw error;
  }
}
