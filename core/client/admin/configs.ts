// Admin calls for topic, broker and group configs.
//
// A broker's own config is read and changed on that broker. Everything else goes to any
// broker, which propagates the changes.
//
// Source: Kafka protocol guide, "DescribeConfigs", "AlterConfigs",
// "IncrementalAlterConfigs" (KIP-339).

import { type Exchange, exchange } from "../../platform/rpc/exchange.ts";
import { type AskedBroker, tooOld } from "../../platform/rpc/too_old.ts";
import { KafkaError } from "../../platform/wire/kafka/errors.ts";
import {
  alterConfigsRequest,
  alterConfigsResponse,
} from "../../platform/wire/kafka/messages/alter_configs.ts";
import {
  describeConfigsRequest,
  describeConfigsResponse,
} from "../../platform/wire/kafka/messages/describe_configs.ts";
import {
  incrementalAlterConfigsRequest,
  incrementalAlterConfigsResponse,
} from "../../platform/wire/kafka/messages/incremental_alter_configs.ts";
import {
  listConfigResourcesRequest,
  listConfigResourcesResponse,
} from "../../platform/wire/kafka/messages/list_config_resources.ts";
import type { Infer, MessageSchema } from "../../platform/wire/kafka/schema.ts";
import {
  type ConfigChanges,
  type ConfigDescription,
  type ConfigEntry,
  type ConfigOperation,
  type ConfigReplacement,
  type ConfigResource,
  ConfigResourceType,
  type ConfigResult,
  ConfigSource,
} from "./types.ts";
import { errorOfCode, isUnsupported } from "../client_error.ts";
import type { CallOptions, Cluster, RequestFor } from "../cluster.ts";
import { withChanges } from "./legacy_alter_configs.ts";

export const DESCRIBE_CONFIGS = exchange(
  describeConfigsRequest,
  describeConfigsResponse,
);
const ALTER_CONFIGS = exchange(alterConfigsRequest, alterConfigsResponse);
const INCREMENTAL_ALTER_CONFIGS = exchange(
  incrementalAlterConfigsRequest,
  incrementalAlterConfigsResponse,
);

const LIST_CONFIG_RESOURCES = exchange(
  listConfigResourcesRequest,
  listConfigResourcesResponse,
);

/** The first version of DescribeConfigs that reports a value's source. */
const SYNONYMS_VERSION = 1;

const OPERATION_CODES: Readonly<Record<ConfigOperation, number>> = {
  set: 0,
  delete: 1,
  append: 2,
  subtract: 3,
};

export interface DescribeConfigsOptions {
  readonly deadlineMs: number;
  /** The settings to describe; all if omitted. */
  readonly keys?: readonly string[];
  readonly includeSynonyms?: boolean;
  readonly includeDocumentation?: boolean;
  /** Rejects with a specific error if the broker could not change the settings that it reports. */
  readonly toChange?: boolean;
}

export interface AlterConfigsOptions {
  readonly deadlineMs: number;
  readonly validateOnly?: boolean;
}

/** The broker that a resource belongs to; `null` for any. */
function ownerOf(resource: ConfigResource): number | null {
  const isBrokers = resource.type === ConfigResourceType.broker ||
    resource.type === ConfigResourceType.brokerLogger;
  if (!isBrokers || !/^\d+$/.test(resource.name)) return null;
  return Number(resource.name);
}

/** Groups items by the broker that must receive them. */
function byOwner<T extends { readonly resource: ConfigResource }>(
  items: readonly T[],
): Map<number | null, T[]> {
  const owners = new Map<number | null, T[]>();
  for (const item of items) {
    const owner = ownerOf(item.resource);
    const list = owners.get(owner);
    if (list === undefined) owners.set(owner, [item]);
    else list.push(item);
  }
  return owners;
}

async function callOwner<Q extends MessageSchema, R extends MessageSchema>(
  cluster: Cluster,
  call: {
    readonly owner: number | null;
    readonly api: Exchange<Q, R>;
    readonly request: RequestFor<Q>;
  },
  options: CallOptions,
): Promise<Infer<R>> {
  const { owner, api, request } = call;
  if (owner === null) return await cluster.callAny(api, request, options);
  await cluster.ensureNodes(options.deadlineMs);
  return await cluster.callNode(owner, api, request, options);
}

function resourceKey(type: number, name: string): string {
  return `${type}/${name}`;
}

function leftOut(resource: ConfigResource): KafkaError {
  return new KafkaError(
    "UNKNOWN_SERVER_ERROR",
    `The broker's response is missing ${resource.name}`,
  );
}

/** Combines the responses of several brokers into one result per item. */
async function perOwner<
  T extends { readonly resource: ConfigResource },
  E extends { readonly resource: ConfigResource },
>(
  items: readonly T[],
  ask: (owner: number | null, items: readonly T[]) => Promise<E[]>,
  failed: (resource: ConfigResource, error: KafkaError) => E,
): Promise<E[]> {
  const results = new Map<string, E>();
  await Promise.all([...byOwner(items)].map(async ([owner, group]) => {
    try {
      for (const result of await ask(owner, group)) {
        const { type, name } = result.resource;
        results.set(resourceKey(type, name), result);
      }
    } catch (error) {
      // One broker's error affects only its own items.
      if (owner === null || !(error instanceof KafkaError)) throw error;
      for (const { resource } of group) {
        const key = resourceKey(resource.type, resource.name);
        results.set(key, failed(resource, error));
      }
    }
  }));
  return items.map(({ resource }) =>
    results.get(resourceKey(resource.type, resource.name)) ??
      failed(resource, leftOut(resource))
  );
}

export function describeConfigs(
  cluster: Cluster,
  resources: readonly ConfigResource[],
  options: DescribeConfigsOptions,
): Promise<ConfigDescription[]> {
  return perOwner(
    resources.map((resource) => ({ resource })),
    async (owner, items): Promise<ConfigDescription[]> => {
      const response = await callOwner(cluster, {
        owner,
        api: DESCRIBE_CONFIGS,
        request: (version, broker) => {
          if (options.toChange) checkChange(broker, items);
          return {
            resources: items.map(({ resource }) => ({
              resourceType: resource.type,
              resourceName: resource.name,
              configurationKeys: options.keys ?? null,
            })),
            includeSynonyms: version >= SYNONYMS_VERSION &&
              (options.includeSynonyms ?? false),
            includeDocumentation: version >= 3 &&
              (options.includeDocumentation ?? false),
          };
        },
      }, options);
      return response.results.map((result) => ({
        resource: { type: result.resourceType, name: result.resourceName },
        error: errorOfCode(result.errorCode, result.errorMessage),
        entries: result.configs.map((entry) =>
          configEntry(result.resourceType, entry)
        ),
      }));
    },
    (resource, error) => ({ resource, error, entries: [] }),
  );
}

type ConfigResourceResult = Infer<
  typeof describeConfigsResponse
>["results"][number][
  "configs"
][number];

function configEntry(type: number, entry: ConfigResourceResult): ConfigEntry {
  const isVersion0 = entry.configSource === -1;
  const source = isVersion0
    ? sourceOfVersion0(type, entry)
    : entry.configSource;
  // There, the only reported value is its own synonym.
  const { name, value } = entry;
  const synonyms = isVersion0 ? [{ name, value, source }] : entry.synonyms;
  return {
    name,
    value,
    source,
    isReadOnly: entry.readOnly,
    isSensitive: entry.isSensitive,
    type: entry.configType,
    synonyms: synonyms.map(({ name, value, source }) => ({
      name,
      value,
      source,
    })),
    documentation: entry.documentation,
  };
}

/** Version 0 reports only whether a value is the default. */
function sourceOfVersion0(type: number, entry: ConfigResourceResult): number {
  if (entry.isDefault) return ConfigSource.default;
  return type === ConfigResourceType.topic
    ? ConfigSource.dynamicTopic
    : ConfigSource.staticBroker;
}

/**
 * Brokers support dynamic broker configs from the release that reports a value's source;
 * no API indicates this directly.
 *
 * @throws {KafkaError} UNSUPPORTED_VERSION if the change is for an older broker.
 */
function checkChange(
  broker: AskedBroker,
  items: readonly { readonly resource: ConfigResource }[],
): void {
  const isOfBroker = items.some(({ resource }) =>
    resource.type === ConfigResourceType.broker
  );
  const range = broker.apis.get(describeConfigsRequest.key);
  const isNewer = (range?.maxVersion ?? -1) >= SYNONYMS_VERSION;
  if (!isOfBroker || isNewer) return;
  throw tooOld(broker, describeConfigsRequest, {
    versionMin: SYNONYMS_VERSION,
    purpose: "change the configuration of brokers",
  });
}

/** Changes individual settings; on brokers that cannot, replaces the entity's whole config. */
export function incrementalAlterConfigs(
  cluster: Cluster,
  changes: readonly ConfigChanges[],
  options: AlterConfigsOptions,
): Promise<ConfigResult[]> {
  return perOwner(changes, async (owner, items) => {
    try {
      return await sendChanges(cluster, owner, items, options);
    } catch (error) {
      if (!isUnsupported(error)) throw error;
      return await replaceChanged(cluster, items, options);
    }
  }, (resource, error) => ({ resource, error }));
}

async function sendChanges(
  cluster: Cluster,
  owner: number | null,
  items: readonly ConfigChanges[],
  options: AlterConfigsOptions,
): Promise<ConfigResult[]> {
  const response = await callOwner(cluster, {
    owner,
    api: INCREMENTAL_ALTER_CONFIGS,
    request: {
      resources: items.map(({ resource, changes }) => ({
        resourceType: resource.type,
        resourceName: resource.name,
        configs: changes.map(({ name, operation, value }) => ({
          name,
          configOperation: OPERATION_CODES[operation],
          value,
        })),
      })),
      validateOnly: options.validateOnly ?? false,
    },
  }, options);
  return response.responses.map(configResult);
}

async function replaceChanged(
  cluster: Cluster,
  items: readonly ConfigChanges[],
  options: AlterConfigsOptions,
): Promise<ConfigResult[]> {
  const resources = items.map(({ resource }) => resource);
  const { deadlineMs } = options;
  const described = await describeConfigs(cluster, resources, {
    deadlineMs,
    toChange: true,
  });
  const rejected: ConfigResult[] = [];
  const replacements: ConfigReplacement[] = [];
  described.forEach(({ resource, error, entries }, index) => {
    if (error !== null) {
      rejected.push({ resource, error });
      return;
    }
    const configs = withChanges(resource, entries, items[index].changes);
    replacements.push({ resource, configs });
  });
  const replaced = await alterConfigs(cluster, replacements, options);
  return [...rejected, ...replaced];
}

export function alterConfigs(
  cluster: Cluster,
  replacements: readonly ConfigReplacement[],
  options: AlterConfigsOptions,
): Promise<ConfigResult[]> {
  return perOwner(replacements, async (owner, items) => {
    const response = await callOwner(cluster, {
      owner,
      api: ALTER_CONFIGS,
      request: (_version, broker) => {
        checkChange(broker, items);
        return {
          resources: items.map(({ resource, configs }) => ({
            resourceType: resource.type,
            resourceName: resource.name,
            configs: Object.entries(configs).map(([name, value]) => ({
              name,
              value,
            })),
          })),
          validateOnly: options.validateOnly ?? false,
        };
      },
    }, options);
    return response.responses.map(configResult);
  }, (resource, error) => ({ resource, error }));
}

function configResult(response: {
  readonly resourceType: number;
  readonly resourceName: string;
  readonly errorCode: number;
  readonly errorMessage: string | null;
}): ConfigResult {
  return {
    resource: { type: response.resourceType, name: response.resourceName },
    error: errorOfCode(response.errorCode, response.errorMessage),
  };
}

export async function listConfigResources(
  cluster: Cluster,
  types: readonly number[],
  options: CallOptions,
): Promise<ConfigResource[]> {
  const response = await cluster.callAny(
    LIST_CONFIG_RESOURCES,
    (version, broker) => {
      if (version >= 1) return { resourceTypes: types };
      throw tooOld(broker, listConfigResourcesRequest, {
        versionMin: 1,
        purpose: "list the groups that have settings",
      });
    },
    options,
  );
  const error = errorOfCode(response.errorCode);
  if (error !== null) throw error;
  return response.configResources.map(({ resourceType, resourceName }) => ({
    type: resourceType,
    name: resourceName,
  }));
}

/** One setting as one broker has it now; brokers learn of a change at different times. */
export async function settingOnBroker(
  cluster: Cluster,
  nodeId: number,
  resource: ConfigResource,
  key: string,
  options: CallOptions,
): Promise<string | null> {
  const { results: [result] } = await cluster.callNode(
    nodeId,
    DESCRIBE_CONFIGS,
    {
      resources: [{
        resourceType: resource.type,
        resourceName: resource.name,
        configurationKeys: [key],
      }],
    },
    options,
  );
  const error = errorOfCode(result.errorCode, result.errorMessage);
  if (error !== null) throw error;
  return result.configs[0]?.value ?? null;
}
