// DescribeCluster (key 60): which cluster this is, its brokers and controller.
//
// Source: Kafka protocol guide; KIP-700, KIP-919 (endpoint types), KIP-1073 (fenced
// brokers).

import { ErrorCode, KafkaError } from "../../platform/wire/kafka/errors.ts";
import {
  describeClusterRequest,
  describeClusterResponse,
} from "../../platform/wire/kafka/messages/describe_cluster.ts";
import {
  OPERATIONS_NOT_ASKED,
  operationsOnCluster,
} from "../auth/authorized_operations.ts";
import { brokersFor } from "../api/broker_endpoints.ts";
import { type HandlerContext, serve } from "../api/context.ts";
import type { Failure } from "../common/error_response.ts";

export const EndpointType = { brokers: 1, controllers: 2 } as const;

export const describeCluster = serve(
  describeClusterRequest,
  describeClusterResponse,
  {
    versions: [0, 2],
    requires: "nothing",
    handle: async (request, context: HandlerContext<"fencedBrokers">) => {
      const { broker, connection: { listenerName }, authorizer } = context;
      checkEndpointType(
        request.endpointType,
        EndpointType.brokers,
        context.apiVersion,
      );
      const fenced = request.includeFencedBrokers
        ? await broker.fencedBrokers()
        : [];
      const { image } = broker.cluster;
      const live = brokersFor(broker, listenerName).map((
        { nodeId, ...rest },
      ) => ({
        brokerId: nodeId,
        ...rest,
        isFenced: false,
        machine:
          request.includeMachines && image.brokers.get(nodeId)?.machine || "",
      }));
      const offline = fenced.flatMap(({ id, endpoints, rack }) =>
        endpoints.filter(({ listener }) =>
          listener === listenerName && !image.brokers.has(id)
        ).map(({ host, port }) => ({
          brokerId: id,
          host,
          port,
          rack,
          isFenced: true,
        }))
      );
      const isReachable = live.some(({ brokerId }) =>
        brokerId === image.controllerId
      );
      return {
        throttleTimeMs: 0,
        errorCode: ErrorCode.NONE,
        errorMessage: null,
        clusterId: image.clusterId,
        controllerId: isReachable ? image.controllerId : -1,
        brokers: [...live, ...offline].sort((a, b) => a.brokerId - b.brokerId),
        clusterAuthorizedOperations: request.includeClusterAuthorizedOperations
          ? operationsOnCluster(authorizer)
          : OPERATIONS_NOT_ASKED,
      };
    },
    failure: describeClusterFailure,
  },
);

export function describeClusterFailure(failure: Failure) {
  return { throttleTimeMs: 0, ...failure, clusterId: "", brokers: [] };
}

/**
 * @param served The type of the listener that received the request.
 * @throws {KafkaError} MISMATCHED_ENDPOINT_TYPE, UNSUPPORTED_ENDPOINT_TYPE; INVALID_REQUEST
 *   in version 0, whose clients know neither.
 */
export function checkEndpointType(
  requested: number,
  served: number,
  version: number,
): void {
  if (requested === served) return;
  if (
    requested !== EndpointType.brokers && requested !== EndpointType.controllers
  ) {
    throw new KafkaError(
      "UNSUPPORTED_ENDPOINT_TYPE",
      `Unsupported endpoint type ${requested}: 1 is for brokers, 2 for controllers.`,
    );
  }
  throw new KafkaError(
    version === 0 ? "INVALID_REQUEST" : "MISMATCHED_ENDPOINT_TYPE",
    served === EndpointType.brokers
      ? "The request asks for controllers, and this is a broker."
      : "The request asks for brokers, and this is a controller.",
  );
}
