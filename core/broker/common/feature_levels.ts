// The feature levels that ApiVersions reports, and UpdateFeatures. The levels are fixed by
// the release and the configuration, so an update succeeds only if it changes nothing.
//
// Source: KIP-584, KIP-778, KIP-1022.

import type { BrokerConfig } from "../../platform/config/broker/broker_config.ts";
import { kraftSettings } from "../../platform/config/broker/kraft_settings.ts";
import { ErrorCode, KafkaError } from "../../platform/wire/kafka/errors.ts";
import type { UpdateFeaturesRequest } from "../../platform/wire/kafka/messages/update_features.ts";
import type { Failure } from "./error_response.ts";
import { STREAMS_FEATURE } from "../../replication/metadata/cluster_image.ts";

interface Feature {
  readonly name: string;
  readonly minLevel: number;
  readonly maxLevel: number;
  /** 0 if it is off. */
  readonly level: number;
}

/** The `metadata.version` of Kafka 4.4, whose API versions kq serves. */
const METADATA_VERSION = 33;

/** No request can change the levels. */
export const FEATURES_EPOCH = 0;

/** Clients that use an older version of ApiVersions fail on a minimum level of 0. */
const ZERO_MINIMUM_SINCE = 4;

function fixed(name: string, level: number, minLevel = 1): Feature {
  return { name, minLevel, maxLevel: level, level };
}

function featuresOf(
  config: BrokerConfig,
): Feature[] {
  const features = [
    fixed("group.version", 1),
    fixed("share.version", 2),
    fixed(STREAMS_FEATURE, 1),
    fixed("transaction.version", 2),
  ];
  // Tools take `metadata.version` to mean that the cluster has no ZooKeeper.
  if (config["zookeeper.connect"]) return features;
  const isDynamic = kraftSettings(config)?.staticVoters === null;
  return [
    ...features,
    fixed("eligible.leader.replicas.version", 1),
    { name: "kraft.version", minLevel: 0, maxLevel: 1, level: +isDynamic },
    fixed("metadata.version", METADATA_VERSION, METADATA_VERSION),
  ];
}

/** The feature fields of an ApiVersions response. */
export function featureFields(
  config: BrokerConfig,
  apiVersion: number,
) {
  const features = featuresOf(config);
  return {
    supportedFeatures: features
      .filter(({ minLevel, level }) =>
        minLevel > 0 || level > 0 || apiVersion >= ZERO_MINIMUM_SINCE
      )
      .map(({ name, minLevel, maxLevel }) => ({
        name,
        minVersion: Math.max(minLevel, +(apiVersion < ZERO_MINIMUM_SINCE)),
        maxVersion: maxLevel,
      })),
    finalizedFeaturesEpoch: FEATURES_EPOCH,
    finalizedFeatures: features.filter(({ level }) => level > 0)
      .map(({ name, level }) => ({
        name,
        minVersionLevel: level,
        maxVersionLevel: level,
      })),
  };
}

/** @throws {KafkaError} INVALID_UPDATE_VERSION if a level would change. */
export function updateFeatures(
  { featureUpdates }: UpdateFeaturesRequest,
  config: BrokerConfig,
) {
  const features = featuresOf(config);
  for (const { feature: name, maxVersionLevel: wanted } of featureUpdates) {
    const feature = features.find((each) => each.name === name);
    if (wanted === (feature?.level ?? 0)) continue;
    throw new KafkaError(
      "INVALID_UPDATE_VERSION",
      `Invalid update version ${wanted} for feature ${name}: ` +
        whyFixed(feature),
    );
  }
  const done = { errorCode: ErrorCode.NONE, errorMessage: null };
  return {
    throttleTimeMs: 0,
    ...done,
    results: featureUpdates.map(({ feature }) => ({ feature, ...done })),
  };
}

export function updateFeaturesFailure(failure: Failure) {
  return { throttleTimeMs: 0, ...failure };
}

function whyFixed(feature: Feature | undefined): string {
  if (feature === undefined) return "kq does not support this feature.";
  return feature.name === "kraft.version"
    ? "it is 1 with controller.quorum.bootstrap.servers and 0 with " +
      "controller.quorum.voters; change that setting and restart the nodes."
    : `its level is fixed at ${feature.level} in this release of kq.`;
}
