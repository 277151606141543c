// ListConfigResources (key 74): the resources that DescribeConfigs can describe. Of
// groups, it lists those with settings of their own. Version 0 lists only client metrics
// subscriptions, of which kq has none.
//
// Source: Kafka protocol guide; KIP-1142.

import { ErrorCode, KafkaError } from "../../platform/wire/kafka/errors.ts";
import {
  listConfigResourcesRequest,
  listConfigResourcesResponse,
} from "../../platform/wire/kafka/messages/list_config_resources.ts";
import type { ClusterImage } from "../../replication/metadata/cluster_image.ts";
import { ResourceType } from "./configs/config_changes.ts";
import { serve } from "../api/context.ts";

export const listConfigResources = serve(
  listConfigResourcesRequest,
  listConfigResourcesResponse,
  {
    versions: [0, 1],
    requires: [["DescribeConfigs", "Cluster"]],
    handle: ({ resourceTypes }, { broker, apiVersion }) => {
      const types = apiVersion === 0
        ? [ResourceType.CLIENT_METRICS]
        : resourceTypes.length === 0
        ? Object.values(ResourceType)
        : [...new Set(resourceTypes)];
      const configResources = types.flatMap((resourceType) =>
        [...namesOf(broker.cluster.image, resourceType)].map((name) => ({
          resourceType,
          resourceName: String(name),
        }))
      );
      return { throttleTimeMs: 0, errorCode: ErrorCode.NONE, configResources };
    },
    failure: ({ errorCode }) => ({
      throttleTimeMs: 0,
      errorCode,
      configResources: [],
    }),
  },
);

function namesOf(image: ClusterImage, type: number): Iterable<string | number> {
  switch (type) {
    case ResourceType.TOPIC:
      return image.topics.keys();
    case ResourceType.BROKER:
    case ResourceType.BROKER_LOGGER:
      return image.brokers.keys();
    case ResourceType.GROUP:
      return image.groupConfigs.keys();
    case ResourceType.CLIENT_METRICS:
      return [];
    default:
      throw new KafkaError(
        "UNSUPPORTED_VERSION",
        `Unknown resource type ${type}.`,
      );
  }
}
