// Translates the state of a KRaft cluster into znodes. Pure.

import { encodeUtf8 } from "../../platform/base/bytes.ts";
import { isPassword } from "../../platform/config/broker/listener_keys.ts";
import type { ZnodeOperation } from "../../platform/coordination/znode_client.ts";
import { NO_LEADER } from "../../replication/metadata/cluster_image.ts";
import {
  type ClientEntity,
  encodeName,
  entityPath,
} from "../../replication/metadata/entity_admin.ts";
import { groupEntity } from "../../replication/metadata/group_entity.ts";
import {
  createOperation,
  createTopicOperations,
  type SavedTopic,
} from "../../replication/metadata/saved_topic.ts";
import {
  encodeToken,
  TOKENS,
} from "../../replication/metadata/token_znodes.ts";
import {
  configPath,
  DEFAULT_ENTITY,
  encodeConfig,
  encodeProducerIds,
  type PartitionState,
  PERSISTENT_PATHS,
  PRODUCER_IDS,
} from "../../replication/metadata/znode_layout.ts";
import type {
  KraftConfig,
  KraftImage,
  KraftTopic,
} from "../../log/metadata_log/image.ts";
import {
  ConfigResource,
  type RecordOf,
} from "../../log/metadata_log/records.ts";
import {
  operations,
  patternTypes,
  permissions,
  type ResourcePattern,
  resourceTypes,
  type Rule,
  wordOf,
} from "../../platform/security/acl/rule.ts";
import { rangeField } from "../../platform/security/acl/address.ts";
import { encodeRules, rulesPath } from "../../platform/security/acl/znodes.ts";
import {
  encodeScramCredential,
  SCRAM_MECHANISMS,
} from "../../platform/security/sasl/scram_credential.ts";

/** Where client metrics subscriptions are kept for an export. */
const CLIENT_METRICS = "/config/client-metrics";

/** The fields of `ClientEntity`, by Kafka's entity type. */
export const ENTITY_FIELDS: ReadonlyMap<string, keyof ClientEntity> = new Map([
  ["user", "user"],
  ["client-id", "clientId"],
  ["ip", "ip"],
]);

/**
 * Lists the operations that create the cluster in an empty tree, parents first. The
 * cluster id is left to the caller.
 *
 * @param image One for which `checkImage` found no problem.
 * @param sealPassword Encrypts a dynamic broker setting.
 */
export function adoptionOperations(
  image: KraftImage,
  sealPassword: (password: string) => string,
): ZnodeOperation[] {
  const contents = new Map<string, Uint8Array | null>(
    PERSISTENT_PATHS.map((path) => [path, null]),
  );
  const put = (path: string, data: Uint8Array | null) => {
    const parent = path.slice(0, path.lastIndexOf("/"));
    if (parent !== "" && !contents.has(parent)) put(parent, null);
    contents.set(path, data);
  };
  for (const { name } of image.topics.values()) {
    const config = image.config(ConfigResource.TOPIC, name) ?? new Map();
    put(configPath({ kind: "topics", name }), encodeConfig(config));
  }
  for (const config of image.configs.values()) {
    const path = pathOfConfig(config);
    if (path === null) continue;
    const isBroker = config.resourceType === ConfigResource.BROKER;
    const values = [...config.values].map(([key, text]) =>
      [key, isBroker && isPassword(key) ? sealPassword(text) : text] as const
    );
    put(path, encodeConfig(new Map(values)));
  }
  for (const [path, config] of clientConfigs(image)) {
    put(path, encodeConfig(config));
  }
  const acls = [...image.acls.values()].map((record) => aclOf(record)!);
  const byResource = Map.groupBy(acls, ({ pattern }) => rulesPath(pattern));
  for (const [path, entries] of byResource) {
    put(path, encodeRules(entries.map(({ rule }) => rule)));
  }
  for (const token of image.tokens.values()) {
    put(
      `${TOKENS}/${token.tokenId}`,
      encodeToken({
        ...token,
        id: token.tokenId,
        issuedMs: token.issueTimestamp,
        expiresMs: token.expirationTimestamp,
        endsMs: token.maxTimestamp,
      }),
    );
  }
  const end = image.nextProducerId - 1;
  const block = end < 0
    ? encodeUtf8("")
    : encodeProducerIds(-1, { start: end, end });
  return [
    ...[...contents].map(([path, data]) => createOperation(path, data)),
    { kind: "set", path: PRODUCER_IDS, data: block, version: -1 },
    ...[...image.topics.values()].flatMap((topic) =>
      createTopicOperations(savedTopicOf(topic), topic.partitions.map(stateOf))
    ),
  ];
}

/** `null` for topics, which are written with their assignment. */
function pathOfConfig(
  { resourceType, resourceName: name }: KraftConfig,
): string | null {
  switch (resourceType) {
    case ConfigResource.BROKER:
      return configPath({ kind: "brokers", name: name || DEFAULT_ENTITY });
    case ConfigResource.GROUP:
      return configPath(groupEntity(name));
    case ConfigResource.CLIENT_METRICS:
      return `${CLIENT_METRICS}/${encodeName(name)}`;
    default:
      return null;
  }
}

/** SCRAM credentials and quotas, by znode path. */
function clientConfigs(image: KraftImage): Map<string, Map<string, string>> {
  const configs = new Map<string, Map<string, string>>();
  const set = (entity: ClientEntity, key: string, text: string) => {
    const path = `/config/${entityPath(entity)}`;
    configs.set(path, (configs.get(path) ?? new Map()).set(key, text));
  };
  for (const credential of image.credentials.values()) {
    const { name } = SCRAM_MECHANISMS.find(({ type }) =>
      type === credential.mechanism
    )!;
    set({ user: credential.name }, name, encodeScramCredential(credential));
  }
  for (const { entity, key, value } of image.quotas.values()) {
    const fields = entity.map(({ entityType, entityName }) => [
      ENTITY_FIELDS.get(entityType)!,
      entityName,
    ]);
    set(Object.fromEntries(fields), key, String(value));
  }
  return configs;
}

/** `null` if the record has a code that kq does not know. */
export function aclOf(
  record: RecordOf<"acl">,
): { pattern: ResourcePattern; rule: Rule } | null {
  const resourceType = wordOf(resourceTypes, record.resourceType);
  const patternType = wordOf(patternTypes, record.patternType);
  const operation = wordOf(operations, record.operation);
  const permission = wordOf(permissions, record.permissionType);
  if (!resourceType || !patternType || !operation || !permission) return null;
  const { resourceName: name, principal, host } = record;
  return {
    pattern: { resourceType, patternType, name },
    rule: { principal, host, operation, permission, ...rangeField(host) },
  };
}

function savedTopicOf({ name, topicId, partitions }: KraftTopic): SavedTopic {
  return {
    name,
    topicId,
    config: new Map(),
    partitions: partitions.map((partition) => ({
      ...partition,
      adding: partition.addingReplicas,
      removing: partition.removingReplicas,
    })),
  };
}

/** The broker epoch from which a broker that shut down cleanly counts as intact. */
const TRUSTED_EPOCH = 1;
/** Makes the controller compare the replicas' logs. */
const UNTRUSTED_EPOCH = 0;

/**
 * A state without a leader, from which the controller elects the replica that Kafka
 * would. With eligible leader replicas (ELR), Kafka's ISR is empty after a shutdown.
 */
function stateOf(partition: RecordOf<"partition">): PartitionState {
  const elr = partition.eligibleLeaderReplicas ?? [];
  const complete = partition.isr.length > 0 ? partition.isr : elr;
  const lastKnown = partition.lastKnownElr?.length
    ? partition.lastKnownElr
    : partition.replicas;
  const isr = complete.length > 0 ? complete : lastKnown;
  const epoch = complete.length > 0 ? TRUSTED_EPOCH : UNTRUSTED_EPOCH;
  const eligible = elr.filter((id) => !isr.includes(id));
  return {
    controllerEpoch: 0,
    leader: NO_LEADER,
    leaderEpoch: partition.leaderEpoch,
    isr,
    isrEpochs: isr.map(() => epoch),
    ...eligible.length > 0 && { elr: eligible.map((id) => ({ id, epoch })) },
  };
}
