// DescribeConfigs (key 32): the configuration of topics, of groups, of this broker, and the
// cluster-wide broker defaults (an empty name), with the source of each value.
//
// Source: Kafka protocol guide; KIP-133, KIP-226 (synonyms), KIP-569 (types and
// documentation); observed: unknown keys are ignored, and an empty
// list of keys asks for all, as null does.

import { startInTurns } from "../../platform/host/turns.ts";
import {
  type ConfigEntry,
  ConfigSource,
  describeBrokerConfig,
  describeClusterConfig,
  describeGroupConfig,
  describeTopicConfig,
  withReplicationDefault,
} from "../../platform/config/describe.ts";
import { ErrorCode } from "../../platform/wire/kafka/errors.ts";
import {
  type DescribeConfigsRequest,
  describeConfigsRequest,
  describeConfigsResponse,
} from "../../platform/wire/kafka/messages/describe_configs.ts";
import type { InferInput } from "../../platform/wire/kafka/schema.ts";
import { followsMemoryLimit } from "../../platform/config/broker/memory_budgets.ts";
import type { BrokerView } from "../api/broker.ts";
import {
  configTarget,
  isOfLoggers,
  needConfigRight,
  overridesOf,
  ResourceType,
} from "./configs/config_changes.ts";
import { type HandlerContext, serve } from "../api/context.ts";
import { type Failure } from "../common/error_response.ts";
import { rejectionOf } from "../common/error_response.ts";
import { describeLoggers } from "../monitor/loggers.ts";
import { OWN_NAME } from "../api/api_negotiation.ts";
import { isMirrorState } from "../../platform/config/topic/mirror_state.ts";
import { settingsFromController } from "../common/metadata_quorum.ts";
import { configuredReplicationFactor } from "../../platform/config/broker/replication_defaults.ts";
import {
  automaticReplicationFactor,
  replicationFactorOf,
} from "../../replication/metadata/default_replicas.ts";

type Uses = "configLayers" | "listenerTls" | "log" | "quorum" | "tiered";

type ResourceRequest = DescribeConfigsRequest["resources"][number];
type Response = InferInput<typeof describeConfigsResponse>;
type ResourceResponse = Response["results"][number];
type EntryResponse = ResourceResponse["configs"][number];

/** First version that reports a value's source, not just whether it is the default. */
const SOURCE_SINCE = 1;

const THROTTLE_RATES = [
  "leader.replication.throttled.rate",
  "follower.replication.throttled.rate",
  "replica.alter.log.dirs.io.max.bytes.per.second",
];

export const describeConfigs = serve(
  describeConfigsRequest,
  describeConfigsResponse,
  {
    requires: "each",
    handle: async (request, context: HandlerContext<Uses>) => ({
      throttleTimeMs: 0,
      results: await startInTurns(
        context.broker.host.clock,
        request.resources,
        (resource) => describeOne(resource, request, context),
      ),
    }),
    failure: (failure, request) =>
      request === null ? null : {
        throttleTimeMs: 0,
        results: request.resources.map((each) => rejected(each, failure)),
      },
  },
);

function rejected(
  { resourceType, resourceName }: ResourceRequest,
  failure: Failure,
): ResourceResponse {
  return { ...failure, resourceType, resourceName, configs: [] };
}

function describeOne(
  resource: ResourceRequest,
  request: DescribeConfigsRequest,
  { broker, authorizer, apiVersion, connection }: HandlerContext<Uses>,
): ResourceResponse {
  const { resourceType, resourceName, configurationKeys } = resource;
  try {
    needConfigRight(authorizer, "DescribeConfigs", resource);
    const keys = new Set(configurationKeys ?? []);
    // Tools that manage topics would take a mirror's state for drift, and remove it.
    const hidesMirrorState = resourceType === ResourceType.TOPIC &&
      connection.clientSoftwareName !== OWN_NAME;
    const isWanted = (name: string) =>
      keys.size === 0
        ? !(hidesMirrorState && isMirrorState(name))
        : keys.has(name);
    // Kafka's reassignment tool takes a listed rate for a throttle that is set.
    const hidesUnsetRates = keys.size === 0 &&
      connection.clientSoftwareName !== OWN_NAME;
    const entries = entriesOf(broker, resource, isWanted).filter((
      { name, source },
    ) =>
      isWanted(name) &&
      !(hidesUnsetRates && source === ConfigSource.DEFAULT_CONFIG &&
        THROTTLE_RATES.includes(name))
    );
    return describedResource(resource, entries, request, apiVersion);
  } catch (error) {
    const action = `describe the configuration of "${resourceName}"`;
    return rejected(resource, rejectionOf(error, broker, action));
  }
}

/** The response for a resource with these settings. */
export function describedResource(
  { resourceType, resourceName }: ResourceRequest,
  entries: readonly ConfigEntry[],
  request: DescribeConfigsRequest,
  apiVersion: number,
): ResourceResponse {
  return {
    errorCode: ErrorCode.NONE,
    errorMessage: "",
    resourceType,
    resourceName,
    configs: entries.map((entry) => show(entry, request, apiVersion)),
  };
}

/** @throws {KafkaError} If there is no such resource. */
function entriesOf(
  broker: BrokerView<Uses>,
  resource: ResourceRequest,
  isWanted: (name: string) => boolean,
): ConfigEntry[] {
  if (isOfLoggers(broker, resource)) return describeLoggers(broker.log);
  const target = configTarget(broker, resource);
  const { image } = broker.cluster;
  switch (target.kind) {
    case "topic":
      return describeTopicConfig(
        overridesOf(broker, target),
        broker.configLayers,
        replicationFactorOf(image.topics.get(resource.resourceName)!),
        isWanted,
      );
    case "group":
      return describeGroupConfig(
        overridesOf(broker, target),
        broker.configLayers,
      );
    case "thisBroker": {
      const factor = configuredReplicationFactor(broker.config) ??
        automaticReplicationFactor(image);
      return describeBrokerConfig({
        ...broker.configLayers,
        fixed: new Map([
          ...broker.configLayers.fixed,
          ...settingsFromController(broker.quorum),
        ]),
      }).map((entry) =>
        entry.source === ConfigSource.DEFAULT_CONFIG &&
          followsMemoryLimit(entry.name)
          ? { ...entry, value: String(broker.config[entry.name]) }
          : withReplicationDefault(entry, factor)
      );
    }
    case "allBrokers":
      return describeClusterConfig(overridesOf(broker, target));
  }
}

function show(
  entry: ConfigEntry,
  request: DescribeConfigsRequest,
  apiVersion: number,
): EntryResponse {
  const { name, value, readOnly, isSensitive, source } = entry;
  const common = { name, value, readOnly, isSensitive };
  if (apiVersion < SOURCE_SINCE) {
    return { ...common, isDefault: source === ConfigSource.DEFAULT_CONFIG };
  }
  return {
    ...common,
    configSource: source,
    synonyms: request.includeSynonyms ? entry.synonyms : [],
    configType: entry.configType,
    documentation: request.includeDocumentation ? entry.documentation : null,
  };
}
