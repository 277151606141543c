// The feature levels of a cluster, which brokers report in ApiVersions.

import { API_VERSIONS, SOFTWARE } from "../../platform/rpc/negotiation.ts";
import { KafkaError } from "../../platform/wire/kafka/errors.ts";
import type { ApiVersionsResponse } from "../../platform/wire/kafka/messages/api_versions.ts";
import type { Cluster } from "../cluster.ts";

export type Features = Pick<
  ApiVersionsResponse,
  "supportedFeatures" | "finalizedFeatures" | "finalizedFeaturesEpoch"
>;

export async function describeFeatures(cluster: Cluster): Promise<Features> {
  const response = await cluster.callAny(API_VERSIONS, SOFTWARE, {
    deadlineMs: cluster.deadline(),
  });
  if (response.errorCode !== 0) throw KafkaError.ofCode(response.errorCode);
  return response;
}

/** The finalized level of a feature; 0 if it is off or unknown. */
export function featureLevel(features: Features, name: string): number {
  return features.finalizedFeatures.find((each) => each.name === name)
    ?.maxVersionLevel ?? 0;
}
