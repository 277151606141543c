// Reads the status of each broker through the admin APIs, for the rule in broker_eligibility.ts.

import type { Admin } from "../../client/admin.ts";
import type { BrokerLogDirs } from "../../client/admin/types.ts";
import {
  errorOfCode,
  isNetworkFailure,
  isUnsupported,
} from "../../client/client_error.ts";
import { exchange } from "../../platform/rpc/exchange.ts";
import {
  describeClusterRequest,
  describeClusterResponse,
} from "../../platform/wire/kafka/messages/describe_cluster.ts";
import type { BrokerStatus } from "../../replication/metadata/broker_eligibility.ts";
import { closedBrokers } from "./cordoned_brokers.ts";
import { type Marks, readMarks } from "../brokers/broker_marks.ts";

const DESCRIBE_CLUSTER = exchange(
  describeClusterRequest,
  describeClusterResponse,
);

/** The brokers that are registered but offline; `null` before Apache Kafka 4.0, which cannot list them. */
export async function readFencedIds(
  { cluster }: Admin,
): Promise<number[] | null> {
  try {
    const { errorCode, errorMessage, brokers } = await cluster.callAny(
      DESCRIBE_CLUSTER,
      {
        includeClusterAuthorizedOperations: false,
        includeFencedBrokers: true,
      },
      { deadlineMs: cluster.deadline() },
    );
    const error = errorOfCode(errorCode, errorMessage);
    if (error !== null) throw error;
    return brokers.filter(({ isFenced }) => isFenced).map(({ brokerId }) =>
      brokerId
    );
  } catch (error) {
    if (isUnsupported(error)) return null;
    throw error;
  }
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
  // Earlier releases show a drain only in the broker's settings.
  const closed = await closedBrokers(admin, marks.drained.unsupported);
  const statuses = logDirs.map(({ brokerId: id, directories }) => ({
    id,
    isOnline: online.includes(id),
    isRemoved: marks.removed.ids.includes(id),
    isDrained: marks.drained.ids.includes(id) || closed.has(id),
    isCordoned: directories.length > 0 &&
      directories.every(({ isCordoned }) => isCordoned),
    isGone: false,
  }));
  return { statuses, marks };
}
