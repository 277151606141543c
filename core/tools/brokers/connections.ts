// The client connections of a kq broker.

import { errorOfCode } from "../../client/client_error.ts";
import type { Cluster } from "../../client/cluster.ts";
import { exchange } from "../../platform/rpc/exchange.ts";
import {
  describeConnectionsRequest,
  describeConnectionsResponse,
} from "../../platform/wire/kafka/messages/describe_connections.ts";
import type { Infer } from "../../platform/wire/kafka/schema.ts";

const DESCRIBE_CONNECTIONS = exchange(
  describeConnectionsRequest,
  describeConnectionsResponse,
);

export type DescribedConnection = Infer<
  typeof describeConnectionsResponse
>["connections"][number];

/** All connections but the caller's. @param topic Also requests their last appends to it. */
export async function connectionsOf(
  cluster: Cluster,
  broker: number,
  topic = "",
): Promise<DescribedConnection[]> {
  const options = { deadlineMs: cluster.deadline() };
  await cluster.ensureNodes(options.deadlineMs);
  const response = await cluster.callNode(broker, DESCRIBE_CONNECTIONS, {
    topic,
  }, options);
  const error = errorOfCode(response.errorCode, response.errorMessage);
  if (error !== null) throw error;
  return response.connections.filter(({ isCaller }) => !isCaller);
}
