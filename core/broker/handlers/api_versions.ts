// ApiVersions (key 18): which APIs and versions this broker serves. The ranges come
// from the table of served APIs.
//
// A client that uses an unsupported, newer version gets a version 0 response with
// UNSUPPORTED_VERSION and the ranges, and retries.
//
// Source: KIP-35, KIP-511, KIP-584.

import { ErrorCode } from "../../platform/wire/kafka/errors.ts";
import {
  apiVersionsRequest,
  apiVersionsResponse,
} from "../../platform/wire/kafka/messages/api_versions.ts";
import {
  apiRanges,
  checkApiVersionsRequest,
  SOFTWARE_NAME_SINCE,
} from "../api/api_negotiation.ts";
import { type HandlerContext, serve, type ServedApi } from "../api/context.ts";
import { featureFields, FEATURES_EPOCH } from "../common/feature_levels.ts";
import { shareApis } from "./share_groups/apis.ts";
import type { ClusterMembership } from "../../replication/controller/cluster.ts";
import { apiKeys } from "../../platform/wire/kafka/api_keys.ts";

/**
 * Builds the row for ApiVersions.
 *
 * @param served All rows, this one included; read at each request.
 */
export function apiVersions(served: () => readonly ServedApi[]): ServedApi {
  const ranges = (
    softwareName: string,
    { isMixed }: ClusterMembership,
  ) =>
    apiRanges(
      // Share consumers and Kafka Streams check the APIs, not the feature.
      served().filter(({ key }) =>
        !isMixed ||
        key !== apiKeys.StreamsGroupHeartbeat &&
          !shareApis.some((api) => api.key === key)
      ),
      softwareName,
    );
  return serve(apiVersionsRequest, apiVersionsResponse, {
    versions: [0, 5],
    requires: "nothing",
    handle: (
      request,
      { apiVersion, connection, broker }: HandlerContext<"clusterId">,
    ) => {
      const { brokerId: nodeId, clusterId, cluster } = broker;
      checkApiVersionsRequest(request, apiVersion, { nodeId, clusterId });
      if (apiVersion >= SOFTWARE_NAME_SINCE) {
        connection.clientSoftwareName = request.clientSoftwareName;
        connection.clientSoftwareVersion = request.clientSoftwareVersion;
      }
      connection.login?.onApiVersionsSent();
      return {
        errorCode: ErrorCode.NONE,
        apiKeys: ranges(connection.clientSoftwareName, cluster),
        exceededLimit: connection.exceededLimit ?? "",
        // A client that has seen a feature uses it with all brokers.
        ...cluster.isMixed
          ? { finalizedFeaturesEpoch: FEATURES_EPOCH }
          : featureFields(broker.config, apiVersion),
      };
    },
    failure: ({ errorCode }, _request, { broker }) => ({
      errorCode,
      // Only a client that used too high a version needs the supported range.
      apiKeys: errorCode === ErrorCode.UNSUPPORTED_VERSION
        ? ranges("", broker.cluster)
        : [],
    }),
  });
}
